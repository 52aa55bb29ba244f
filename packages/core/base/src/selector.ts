/**
 * Selectors: choose members and resources by their tags.
 *
 * Pure. `key=value`, `key!=value`, `key` (the tag exists), `!key` (it does not); a comma means "and". An empty selector
 * matches everything.
 */
import { type ErrorDetails, errorFactory, HivemindError } from './error.ts'
import { errors } from './errors.ts'

export const TAG_KEY = /^[a-z][a-z0-9._/-]{0,62}$/
export const TAG_VALUE = /^[A-Za-z0-9._:/@+-]{0,128}$/

const errorOf = errorFactory(errors)

/** Tags by key; a tag without a value has an empty one. */
export type Tags = Readonly<Record<string, string>>

/** Why a tag is invalid; null for a valid one. */
export function tagProblem(key: string, value: string): string | null {
  if (!TAG_KEY.test(key)) {
    const lower = key.toLowerCase()
    const hint = TAG_KEY.test(lower) ? `; use ${lower}` : ''
    return (
      `the tag name "${key.slice(0, 80)}" is invalid; expected up to 63 lower-case letters, digits and . _ / -, ` +
      `a letter first${hint}`
    )
  }
  if (TAG_VALUE.test(value)) return null
  return `the value "${value.slice(0, 140)}" of tag ${key} is invalid; expected up to 128 letters, digits and . _ : / @ + -`
}

/** One condition. `value` is null when only the key matters. */
export interface Condition {
  readonly key: string
  readonly value: string | null
  readonly wanted: boolean
}
export type Selector = readonly Condition[]

/** Conditions in one selector. */
const CONDITIONS_MAX = 16

/**
 * Parse a selector. @returns its conditions, or HIVE_SELECTOR with the invalid one
 */
export function readSelector(text: string): Selector | ErrorDetails {
  const parts = text.trim() === '' ? [] : text.split(',')
  if (parts.length > CONDITIONS_MAX) {
    return errorOf('HIVE_SELECTOR', `${parts.length} conditions, expected at most ${CONDITIONS_MAX}`)
  }
  const read = parts.map(part => condition(part.trim()))
  const wrong = read.indexOf(null)
  if (wrong < 0) return read.filter(one => one !== null)
  return errorOf(
    'HIVE_SELECTOR',
    `"${parts[wrong]?.trim().slice(0, 80)}" is invalid, expected key=value, key!=value, key or !key`
  )
}

/** The same for I/O adapters. @throws {HivemindError} HIVE_SELECTOR */
export function parseSelector(text = ''): Selector {
  const selector = readSelector(text)
  if ('code' in selector) throw new HivemindError(selector)
  return selector
}

function condition(text: string): Condition | null {
  const at = text.indexOf('=')
  if (at < 0) {
    const wanted = !text.startsWith('!')
    const key = wanted ? text : text.slice(1)
    return TAG_KEY.test(key) ? { key, value: null, wanted } : null
  }
  const wanted = text[at - 1] !== '!'
  const key = text.slice(0, wanted ? at : at - 1)
  const value = text.slice(at + 1)
  return TAG_KEY.test(key) && TAG_VALUE.test(value) ? { key, value, wanted } : null
}

/** Whether tags match all conditions. A missing tag differs from every value. */
export const selects = (selector: Selector, tags: Tags): boolean =>
  selector.every(({ key, value, wanted }) => {
    const found = Object.hasOwn(tags, key) ? tags[key] : undefined
    return (value === null ? found !== undefined : found === value) === wanted
  })
