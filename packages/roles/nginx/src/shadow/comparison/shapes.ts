/**
 * The shape of a value is what stays the same when the value is noise: its kind, its rough length, and the host of a
 * URL. Pure.
 */
import { areCloseTimes } from './times.ts'

/** More than a copy usually waits, and less than any two time zones are apart. */
const NEAR_SECONDS = 600
/** What templates print for a value that is missing. */
const NOTHING = /^(|none|null|nil|undefined|nan)$/i
const NUMBER = /^(-?)(\d+)(?:\.\d+)?$/
const ORIGIN = /^https?:\/\/[^/?#]*/i
/** From this length on, digits may be a random ID that happens to have no letter. */
const ID_LENGTH = 6

export function haveSimilarLengths (one: string, other: string): boolean {
  return Math.max(one.length, other.length) <= 1.25 * Math.min(one.length, other.length) + 2
}

export function haveSameShape (one: string, other: string, nowMs: number): boolean {
  if (NOTHING.test(one) || NOTHING.test(other)) return one === other
  if (ORIGIN.exec(one)?.[0] !== ORIGIN.exec(other)?.[0]) return false
  const isTime = (value: string): boolean => areCloseTimes(value, value, 0, nowMs)
  if (isTime(one) || isTime(other)) return areCloseTimes(one, other, NEAR_SECONDS, nowMs)
  const [first, second] = [NUMBER.exec(one), NUMBER.exec(other)]
  if (first === null && second === null) return haveSimilarLengths(one, other)
  if (first === null || second === null) return one.length === other.length && one.length >= ID_LENGTH
  return first[1] === second[1] && haveSimilarLengths(first[2] ?? '', second[2] ?? '')
}
