/** Recognises two readings of a clock, which differ between machines and moments. Pure. */

const CLOCK = /^(\d{4}-\d\d-\d\dT)?(\d\d):(\d\d)(?::(\d\d(?:\.\d+)?))?(Z|[+-]\d\d:?\d\d)?$/
const DAY_SECONDS = 86_400
/** A number counts as a time only near the present, since ids can be as large. */
const NEAR_SECONDS = 31 * DAY_SECONDS
/** Seconds, milliseconds, microseconds and nanoseconds since 1970. */
const UNITS = [1, 1e3, 1e6, 1e9]

export function areCloseTimes (one: string, other: string, toleranceSeconds: number, nowMs: number): boolean {
  const [first, second] = [CLOCK.exec(one), CLOCK.exec(other)]
  if (first === null || second === null) {
    const unit = UNITS.find(unit => Math.abs(Number(one) / unit - nowMs / 1_000) < NEAR_SECONDS)
    return unit !== undefined && Math.abs(Number(one) - Number(other)) / unit <= toleranceSeconds
  }
  const secondsOf = ([, , hours, minutes, seconds = '0']: RegExpExecArray): number =>
    Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds)
  if (first[5] !== second[5] || (first[1] === undefined) !== (second[1] === undefined)) return false
  const dayOf = ([, date]: RegExpExecArray): number => date === undefined ? 0 : Date.parse(`${date}00:00Z`) / 1_000
  const apart = Math.abs(dayOf(first) + secondsOf(first) - dayOf(second) - secondsOf(second))
  const allowed = first[4] === undefined ? Math.ceil(toleranceSeconds / 60) * 60 : toleranceSeconds
  // Without a date, midnight may lie between the two.
  return (first[1] === undefined ? Math.min(apart, Math.abs(DAY_SECONDS - apart)) : apart) <= allowed
}
