/** Compares JSON by path. The items of a list share one path, and their order is a field of its own. Pure. */
import { type Alike, type Differences, note } from './differences.ts'
import { areTextsAlike, compareTexts } from './text.ts'

const DEPTH_MAX = 32
/** A longer string is compared word by word, so that a timestamp in it does not hide the rest. */
const SHORT_STRING = 60
/** Keys that may appear in the name of a field. Any other key may be an ID or an address, and is shown as `*`. */
const NAME = /^[A-Za-z_$@][A-Za-z_-]{0,39}\d{0,2}$/

type Fields = Readonly<Record<string, unknown>>
interface Comparison {
  readonly alike: Alike
  readonly found: Differences
}

/** An ID of 64 bits has more digits than a number keeps, so it is read as a string. */
const keepDigits = (_key: string, value: unknown, context?: { readonly source?: string }): unknown =>
  Number.isInteger(value) && !Number.isSafeInteger(value) ? context?.source : value

/** @returns undefined for what is no JSON */
export function parseJson(text: string): unknown {
  try {
    return /\d{16}/.test(text) ? JSON.parse(text, keepDigits) : JSON.parse(text)
  } catch {
    return undefined
  }
}

const typeOf = (value: unknown): string => (value === null ? 'null' : Array.isArray(value) ? 'list' : typeof value)
const isScalar = (value: unknown): boolean => value === null || typeof value !== 'object'
const shown = (value: unknown): string => (isScalar(value) ? (JSON.stringify(value) ?? '(none)') : `(${typeOf(value)})`)
const spacesOf = (value: unknown): string => String(value).replace(/\S+/g, '.')
const about = (path: string, what: string): string => (path === '' ? `(${what})` : `${path} (${what})`)

export const compareJson = (old: unknown, candidate: unknown, alike: Alike, found: Differences): void =>
  compareValues(old, candidate, '', 0, { alike, found })

function compareValues(old: unknown, candidate: unknown, path: string, depth: number, comparison: Comparison): void {
  if (old === candidate || depth > DEPTH_MAX) return
  const { alike, found } = comparison
  if (typeOf(old) !== typeOf(candidate)) {
    const what = old === undefined ? 'added' : candidate === undefined ? 'missing' : 'type'
    note(found, about(path, what), shown(old), shown(candidate))
  } else if (Array.isArray(old)) compareLists(old, candidate as unknown[], path, depth + 1, comparison)
  else if (typeof old === 'object') compareObjects(old as Fields, candidate as Fields, path, depth + 1, comparison)
  else if (typeof old === 'string' && old.length > SHORT_STRING && /\s/.test(old))
    compareTexts(old, String(candidate), alike, found, `${path} `)
  else if (!areTextsAlike(String(old), String(candidate), alike) || spacesOf(old) !== spacesOf(candidate))
    note(found, path || '(body)', shown(old), shown(candidate), [String(old), String(candidate)])
}

function compareObjects(old: Fields, candidate: Fields, path: string, depth: number, comparison: Comparison): void {
  const below = (key: string): string => `${path}${path === '' ? '' : '.'}${NAME.test(key) ? key : '*'}`
  const added = Object.keys(candidate).filter(key => !Object.hasOwn(old, key))
  let paired = 0
  for (const [key, value] of Object.entries(old)) {
    // A key may be an id that the candidate has made itself.
    const twin = Object.hasOwn(candidate, key)
      ? key
      : comparison.alike(key, added[paired] ?? '')
        ? added[paired++]
        : undefined
    compareValues(value, twin === undefined ? undefined : candidate[twin], below(key), depth, comparison)
  }
  for (const key of added.slice(paired)) compareValues(undefined, candidate[key], below(key), depth, comparison)
}

function compareLists(old: unknown[], candidate: unknown[], path: string, depth: number, comparison: Comparison): void {
  if (old.length !== candidate.length) {
    // An empty list has another shape than a list of any other length.
    const bare = [String(old.length || ''), String(candidate.length || '')] as const
    note(comparison.found, about(path, 'length'), String(old.length), String(candidate.length), bare)
    return
  }
  const order = orderOf(old, candidate)
  const moved = order?.findIndex((to, index) => to !== index) ?? -1
  if (moved >= 0) note(comparison.found, about(path, 'order'), `item ${moved + 1}`, `item ${(order?.[moved] ?? 0) + 1}`)
  for (const [index, item] of old.entries())
    compareValues(item, candidate[order?.[index] ?? index], `${path}[]`, depth, comparison)
}

const IDENTITY = /^_?(id|uuid|key|sku|slug|name)$/i
const KEYS_TRIED_MAX = 8

/** @returns where each old item is in the other list, by a field that tells items apart; null if there is none */
function orderOf(old: readonly unknown[], candidate: readonly unknown[]): readonly number[] | null {
  const [first] = old
  if (old.length < 2) return null
  const keys =
    typeOf(first) !== 'object'
      ? [null]
      : Object.keys(first as Fields)
          .sort((one, other) => Number(IDENTITY.test(other)) - Number(IDENTITY.test(one)))
          .slice(0, KEYS_TRIED_MAX)
  for (const key of keys) {
    const identityOf = (item: unknown): unknown => (key === null ? item : (item as Fields | null)?.[key])
    const places = Map.groupBy(candidate.keys(), index => identityOf(candidate[index]))
    if (key !== null && places.size < old.length) continue
    const order = old.map(item => places.get(identityOf(item))?.shift() ?? -1)
    if (!order.includes(-1)) return order
  }
  return null
}
