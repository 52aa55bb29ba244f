/**
 * Collects the differences between two answers, and separates those of the candidate from noise. Pure.
 *
 * A field names where answers differ, such as `items[].price` or `(status)`. It can have several places, such as the
 * price of each item. A field is noise if two answers of the old release differ in it, and odd if only the candidate
 * differs.
 */
import { haveSameShape } from './shapes.ts'

/** The two sides of a difference, as text. They may be the data of a user. */
export interface Values {
  readonly old: string
  readonly candidate: string
  /** Both values uncut, without the quotes or neighbouring words that are shown with them. */
  readonly bare?: readonly [old: string, candidate: string]
}

/** `later` are the further places of the same field. */
interface Difference extends Values {
  readonly later?: Values[]
}

/** By field. The name of a field has no value of an answer, since every viewer sees it. */
export type Differences = Map<string, Difference>

/** Whether two words or numbers that are not equal mean the same. */
export type Alike = (old: string, candidate: string) => boolean

const VALUE_MAX = 200
const FIELDS_MAX = 100
const FIELD_MAX = 160
const OTHER_FIELDS = '(other fields)'

/** Record a difference. The first place of a field becomes its example. */
export function note(found: Differences, field: string, old: string, candidate: string, bare?: Values['bare']): void {
  const own = field.slice(0, FIELD_MAX)
  const name = found.has(own) || found.size < FIELDS_MAX - 1 ? own : OTHER_FIELDS
  const values = {
    old: old.slice(0, VALUE_MAX),
    candidate: candidate.slice(0, VALUE_MAX),
    bare: bare ?? ([old, candidate] as const)
  }
  const first = found.get(name)
  if (first === undefined) found.set(name, { ...values, later: [] })
  else first.later?.push(values)
}

const placesOf = (first: Difference | undefined): readonly Values[] =>
  first === undefined ? [] : [first, ...(first.later ?? [])]

/** Whether both values are complete, and were not cut to `VALUE_MAX`. */
export const isWhole = ({ old, candidate }: Values): boolean => Math.max(old.length, candidate.length) < VALUE_MAX

/** Remove some places. A field stays as long as it has any place left. */
export function withoutPlaces(found: Differences, isLeftOut: (field: string, place: Values) => boolean): Differences {
  const rest: Differences = new Map()
  for (const [field, first] of found)
    for (const place of placesOf(first))
      if (!isLeftOut(field, place)) note(rest, field, place.old, place.candidate, place.bare)
  return rest
}

/** The places of a field in which the two sides do not even have the same shape. */
export const reshapedPlaces = (found: Differences, field: string, nowMs: number): readonly Values[] =>
  placesOf(found.get(field)).filter(({ bare }) => bare !== undefined && !haveSameShape(...bare, nowMs))

export interface Weighed {
  /** `odd` has the fields in which only the candidate differs, and `noise` those in which the old answers differ. */
  readonly odd: Differences
  readonly noise: readonly string[]
  /** Whether the second old answer alone differs somewhere. */
  readonly isUnsteady: boolean
}

/**
 * Sort the differing fields into odd ones and noise.
 *
 * The cells of a table share a field, and a random ID in one cell must not hide a wrong price in another. So a noisy
 * field still counts if the candidate differs in more places, as `(more)`, or changes more shapes, as `(shape)`.
 *
 * @param between - the differences between the two old answers
 * @param fromBefore - those between the first old answer and the candidate
 * @param fromAfter - those between the second old answer and the candidate
 */
export function weigh(between: Differences, fromBefore: Differences, fromAfter: Differences, nowMs: number): Weighed {
  const odd: Differences = new Map()
  const noise = [...between.keys()]
  let isUnsteady = noise.some(field => fromAfter.has(field) && !fromBefore.has(field))
  const weighPlaces = (name: string, select: (found: Differences) => readonly Values[]): void => {
    const noisy = select(between)
    const first = select(fromBefore)
    const second = select(fromAfter)
    const fewest = Math.min(first.length, second.length)
    const known = new Set(noisy.map(place => place.old))
    const example = first.find(place => !known.has(place.old)) ?? first[0]
    if (noisy.length > fewest) noise.push(name)
    else if (noisy.length < fewest && example !== undefined) odd.set(name, example)
    isUnsteady ||= first.length < Math.min(noisy.length, second.length)
  }
  for (const [field, values] of fromBefore) {
    if (!fromAfter.has(field)) continue
    if (between.has(field)) {
      weighPlaces(`${field} (more)`, found => placesOf(found.get(field)))
      if (!odd.has(`${field} (more)`)) weighPlaces(`${field} (shape)`, found => reshapedPlaces(found, field, nowMs))
    } else odd.set(field, values)
  }
  return { odd, noise, isUnsteady }
}
