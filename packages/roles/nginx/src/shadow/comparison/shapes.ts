/**
 * Compares values that are expected to differ between two answers, such as random IDs and readings of a clock. Such
 * values must still have the same shape: the same kind, a similar length, the same host in a URL, or a time close by.
 * Pure.
 */

/** The tolerance for times: more than a copy usually waits, and less than any two time zones are apart. */
const NEAR_SECONDS = 600
/** What templates print for a value that is missing. */
const NOTHING = /^(|none|null|nil|undefined|nan)$/i
const NUMBER = /^(-?)(\d+)(?:\.\d+)?$/
const ORIGIN = /^https?:\/\/[^/?#]*/i
/** From this length on, digits may be a random ID that happens to have no letter. */
const ID_LENGTH = 6

export function haveSimilarLengths(one: string, other: string): boolean {
  return Math.max(one.length, other.length) <= 1.25 * Math.min(one.length, other.length) + 2
}

export function haveSameShape(one: string, other: string, nowMs: number): boolean {
  if (NOTHING.test(one) || NOTHING.test(other)) return one === other
  if (ORIGIN.exec(one)?.[0] !== ORIGIN.exec(other)?.[0]) return false
  const isTime = (value: string): boolean => areCloseTimes(value, value, 0, nowMs)
  if (isTime(one) || isTime(other)) return areCloseTimes(one, other, NEAR_SECONDS, nowMs)
  const first = NUMBER.exec(one)
  const second = NUMBER.exec(other)
  if (first === null && second === null) return haveSimilarLengths(one, other)
  if (first === null || second === null) return one.length === other.length && one.length >= ID_LENGTH
  return first[1] === second[1] && haveSimilarLengths(first[2] ?? '', second[2] ?? '')
}

const CLOCK = /^(\d{4}-\d\d-\d\dT)?(\d\d):(\d\d)(?::(\d\d(?:\.\d+)?))?(Z|[+-]\d\d:?\d\d)?$/
const DAY_SECONDS = 86_400
/** A number counts as a time only near the present, since ids can be as large. */
const TIMESTAMP_RANGE_SECONDS = 31 * DAY_SECONDS
/** Seconds, milliseconds, microseconds and nanoseconds since 1970. */
const UNITS = [1, 1e3, 1e6, 1e9]

export function areCloseTimes(one: string, other: string, toleranceSeconds: number, nowMs: number): boolean {
  const first = CLOCK.exec(one)
  const second = CLOCK.exec(other)
  if (first === null || second === null) {
    const unit = UNITS.find(unit => Math.abs(Number(one) / unit - nowMs / 1_000) < TIMESTAMP_RANGE_SECONDS)
    return unit !== undefined && Math.abs(Number(one) - Number(other)) / unit <= toleranceSeconds
  }
  const secondsOf = ([, , hours, minutes, seconds = '0']: RegExpExecArray): number =>
    Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds)
  if (first[5] !== second[5] || (first[1] === undefined) !== (second[1] === undefined)) return false
  const dayOf = ([, date]: RegExpExecArray): number => (date === undefined ? 0 : Date.parse(`${date}00:00Z`) / 1_000)
  const apart = Math.abs(dayOf(first) + secondsOf(first) - dayOf(second) - secondsOf(second))
  const allowed = first[4] === undefined ? Math.ceil(toleranceSeconds / 60) * 60 : toleranceSeconds
  // Without a date, midnight may lie between the two.
  return (first[1] === undefined ? Math.min(apart, Math.abs(DAY_SECONDS - apart)) : apart) <= allowed
}
