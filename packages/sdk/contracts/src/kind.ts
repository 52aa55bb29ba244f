/** The kinds of shipped roles: one zod schema for all readers, and the JSON schema for the log. Pure. */
import {
  type DefinitionOf,
  defineKind as defineNamedKind,
  type Fields,
  type InputOf,
  type Kind as NamedKind
} from '@hivemind/role/kind'
import * as z from 'zod'

export type { DefinitionOf, InputOf }

interface Row {
  readonly kind: string
  readonly definition: unknown
}

export interface Kind<Shape extends Fields = Fields> extends NamedKind<Shape> {
  /** Whether the schema in the log has the descriptions of the fields. */
  readonly logsDescriptions?: boolean
}

/** That of the SDK. The name has the type of any text, because shipped roles compare it with those of untyped rows. */
export const defineKind: <Shape extends Fields>(name: string, fields: Shape) => Kind<Shape> = defineNamedKind

/** A field with a text of limited length, empty by default. */
export const textField = (length: number, about: string, value = ''): z.ZodDefault<z.ZodString> =>
  z.string().max(length).describe(about).default(value)

/** The kind for a reader that needs only some fields, so that the others cannot make a resource unreadable. */
export const pickFields = <Shape extends Fields, Name extends keyof Shape & string>(
  { name, schema: { shape } }: Kind<Shape>,
  ...names: readonly Name[]
): Kind<Pick<Shape, Name>> =>
  defineKind(name, Object.fromEntries(names.map(field => [field, shape[field]])) as Pick<Shape, Name>)

type Bare<Field> = Field extends z.ZodDefault<infer Inner> ? Inner : Field

/** Fields without their defaults, for options of commands that change only what is given. */
export const withoutDefaults = <Shape extends Fields>(fields: Shape): { [Name in keyof Shape]: Bare<Shape[Name]> } =>
  Object.fromEntries(
    Object.entries(fields).map(([name, field]) => [name, field instanceof z.ZodDefault ? field.unwrap() : field])
  ) as { [Name in keyof Shape]: Bare<Shape[Name]> }

/** @returns the definition, or its first invalid field and what is wrong with it */
export function readDefinition<Schema extends z.ZodType<object>>(
  { schema }: { readonly schema: Schema },
  definition: unknown
): z.output<Schema> | string {
  const { data, error } = schema.safeParse(definition)
  return data ?? `${error?.issues[0]?.path.join('.')}: ${error?.issues[0]?.message}`
}

/** The resources of a kind that can be read, each with its definition. */
export const readRows = <Of extends Kind, Given extends Row>(
  { name, schema }: Of,
  rows: readonly Given[]
): Array<{ readonly row: Given; readonly definition: DefinitionOf<Of> }> =>
  rows
    .filter(({ kind }) => kind === name)
    .flatMap(row => {
      const { data } = schema.safeParse(row.definition)
      return data === undefined ? [] : [{ row, definition: data as DefinitionOf<Of> }]
    })

type LogSchema = Record<string, z.core.util.JSONType>

/**
 * The field `kinds` of a role: what the log checks, and the defaults that it fills in. The log refuses unknown fields.
 * It has no patterns and formats, so only readers check those; the SDK would refuse them in a list of kinds.
 */
export const logSchemas = (...kinds: readonly Kind[]): Record<string, LogSchema> =>
  Object.fromEntries(kinds.map(kind => [kind.name, logSchema(kind)]))

function logSchema({ schema, logsDescriptions = false }: Kind): LogSchema {
  const { $schema: _dialect, ...derived } = z.toJSONSchema(schema, {
    io: 'input',
    override({ jsonSchema: part }) {
      if (part.type === 'object') part.additionalProperties = false
      if (JSON.stringify(part.items) === '{}') delete part.items
      if (part.minimum === Number.MIN_SAFE_INTEGER) delete part.minimum
      if (part.maximum === Number.MAX_SAFE_INTEGER) delete part.maximum
      if (!logsDescriptions) delete part.description
      delete part.pattern
      delete part.format
    }
  })
  return derived as LogSchema
}
