/**
 * Validation of the registry's data: kinds, names, tags, keys, definitions.
 *
 * Pure. A definition is any JSON object that does not change when it is stored: well-formed text, a few levels, no
 * `__proto__`.
 */
import { LIMITS, NAMES, TAG_KEY, TAG_VALUE } from '@hivemind/base'
import { type Check, check, isObject, listOf, named, text, utf8Bytes } from '../entries/shape.ts'

export const KEY = NAMES.key.pattern

export const kind = named(NAMES.word)
export const name = named(NAMES.resource)
export const key = named(NAMES.key)
export const holder = text(/^[\x21-\x7e]{1,128}$/, '1 to 128 printable characters without blanks')
export const keys = listOf(key, LIMITS.resourceKeysMax)

export const tagKey = text(TAG_KEY, 'the key of a tag: up to 63 lower-case letters, digits and signs')
export const tags = check(`at most ${LIMITS.resourceTagsMax} tags, as zone=ams`, value => {
  if (!isObject(value)) return false
  const rows = Object.entries(value)
  return (
    rows.length <= LIMITS.resourceTagsMax &&
    rows.every(([tag, one]) => TAG_KEY.test(tag) && typeof one === 'string' && TAG_VALUE.test(one))
  )
})

/** Nesting of a definition. */
const LEVELS_MAX = 8

/** What `isPlain` demands besides, for errors. */
export const PLAIN_RULES = 'without the key __proto__ or half a surrogate pair'

export const definition: Check = check(
  `a JSON object of at most ${LIMITS.definitionBytesMax} bytes and ${LEVELS_MAX} levels, ${PLAIN_RULES}`,
  value =>
    isObject(value) && isPlain(value, LEVELS_MAX) && utf8Bytes(JSON.stringify(value)) <= LIMITS.definitionBytesMax
)

/** Whether a value does not change when it is stored as JSON. */
export function isPlain(value: unknown, levels: number): boolean {
  if (value === null || typeof value === 'boolean') return true
  if (typeof value === 'number') return Number.isFinite(value)
  if (typeof value === 'string') return value.isWellFormed()
  if (levels === 0) return false
  if (Array.isArray(value)) return Array.from(value).every(one => isPlain(one, levels - 1))
  return (
    isObject(value) &&
    Object.keys(value).every(
      field => field !== '__proto__' && field.isWellFormed() && isPlain(value[field], levels - 1)
    )
  )
}
