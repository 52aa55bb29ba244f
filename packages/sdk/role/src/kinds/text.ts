/** `text()`: a string that databases and UTF-8 files can store. Pure. */
import * as z from 'zod'
import { checksOf, fieldsOf } from './fields.ts'

/** Its `format` in zod and in the log. */
export const TEXT_FORMAT = 'storable-text'

/**
 * A string without NUL, which PostgreSQL refuses, and without lone surrogates, which UTF-8 cannot encode. Use it like
 * `z.string()` in `defineEvent` and `defineKind`. A field of an existing type may change from one to the other.
 */
export const text = (): z.ZodCustomStringFormat<typeof TEXT_FORMAT> =>
  z.stringFormat(
    TEXT_FORMAT,
    value => !value.includes('\0') && value.isWellFormed(),
    'expected text without NUL characters or lone surrogates'
  )

type Schemas = ReadonlyMap<string, { readonly schema: z.core.$ZodType }>

/** Whether one of the kinds or types of events of a role has such a field. @throws {HivemindError} as `fieldsOf` */
export const usesText = (kinds: Schemas, events: Schemas): boolean =>
  Object.entries({ kinds, events })
    .flatMap(([part, named]) => [...named].flatMap(([name, { schema }]) => fieldsOf(schema, `${part}: ${name}`)))
    .some(({ schema }) => checksOf(schema).some(({ format }) => format === TEXT_FORMAT))

/**
 * Read the payload of a logged event. The cluster may have accepted it while a `text()` field was a plain string:
 * before an update, or after a rollback. Such an event must not stop its consumer, so the characters that `text()`
 * excludes become U+FFFD. That keeps the length of the string.
 */
export function readPayload(schema: z.ZodType, payload: unknown): z.ZodSafeParseResult<unknown> {
  const read = schema.safeParse(payload)
  if (read.success) return read
  const issues = read.error.issues.filter(issue => issue.code === 'invalid_format' && issue.format === TEXT_FORMAT)
  if (issues.length === 0) return read
  const copy = { payload: structuredClone(payload) }
  for (const { path } of issues) repairAt(copy, ['payload', ...path])
  return schema.safeParse(copy.payload)
}

function repairAt(parent: Record<PropertyKey, unknown>, [key = '', ...rest]: readonly PropertyKey[]): void {
  const value = parent[key]
  if (rest.length > 0) repairAt(Object(value), rest)
  else if (typeof value === 'string') parent[key] = value.toWellFormed().replaceAll('\0', '\uFFFD')
}
