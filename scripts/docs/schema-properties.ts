/** The properties of a JSON schema as rows of a reference. Pure. */
import type { Property } from '@hivemind/catalogue'

interface Schema {
  readonly type?: string | readonly string[]
  readonly description?: string
  readonly default?: unknown
  readonly const?: unknown
  readonly enum?: readonly unknown[]
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
  readonly minimum?: number
  readonly maximum?: number
  readonly items?: Schema
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
}

const WORDS: Readonly<Record<string, string>> = {
  string: 'text',
  integer: 'whole number',
  boolean: 'true or false',
  array: 'list'
}

const choicesOf = (schema: Schema): readonly Schema[] => schema.anyOf ?? schema.oneOf ?? [schema]

/** Each property, followed by those inside it. */
export function propertiesOf(given: object, prefix = ''): Property[] {
  const rows = choicesOf(given).flatMap(({ properties = {}, required = [], items }) =>
    items !== undefined
      ? propertiesOf(items, `${prefix.slice(0, -1)}[].`)
      : Object.entries(properties).flatMap(([name, schema]): Property[] => [
          {
            name: prefix + name,
            type: typeOf(schema),
            about: schema.description ?? '',
            required: required.includes(name) && schema.default === undefined,
            ...(schema.default !== undefined && { default: JSON.stringify(schema.default) })
          },
          ...propertiesOf(schema, `${prefix}${name}.`)
        ])
  )
  // A property that several choices have is one row.
  return [...Map.groupBy(rows, ({ name }) => name).values()].flatMap(same =>
    same.slice(0, 1).map(first => ({ ...first, type: [...new Set(same.map(({ type }) => type))].join(', ') }))
  )
}

const typeOf = (schema: Schema): string => [...new Set(choicesOf(schema).map(choiceText))].join(' or ')

function choiceText({ type = 'JSON', enum: choices, const: only, items, minimum, maximum }: Schema): string {
  const values = only === undefined ? choices : [only]
  if (values !== undefined) return values.map(value => JSON.stringify(value)).join(', ')
  const name = [type]
    .flat()
    .map(one => WORDS[one] ?? one)
    .join(' or ')
  if (items !== undefined) return `list of ${typeOf(items)}`
  // zod limits every whole number to those that are safe.
  const [from, to] = [minimum, maximum].map(end =>
    Math.abs(end ?? Infinity) < Number.MAX_SAFE_INTEGER ? end : undefined
  )
  if (from === undefined) return to === undefined ? name : `${name}, up to ${to}`
  return to === undefined ? `${name}, from ${from}` : `${name}, ${from} to ${to}`
}
