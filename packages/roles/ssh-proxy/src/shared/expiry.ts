/**
 * Reads dates at which access ends, as people and spreadsheets write them.
 *
 * Pure.
 */

const ISO = /^\d{4}-\d\d-\d\d(T\d\d:\d\d(:\d\d(\.\d{1,3})?)?(Z|[+-]\d\d:\d\d))?$/
const NEVER = /^(?:|-|never|none|no)$/i
const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']

/** Time in milliseconds of a stored date: a day begins at midnight UTC. Infinity for never, NaN when it is invalid. */
export function expiryTime(text: string): number {
  if (text === '') return Infinity
  if (!ISO.test(text)) return NaN
  const ms = Date.parse(text)
  // `Date.parse` takes the 31st of February for the 3rd of March.
  return isDay(...(text.slice(0, 10).split('-').map(Number) as [number, number, number])) ? ms : NaN
}

/**
 * Parse `2030-01-31`, `31.1.2030`, `31 Jan 2030`, `2030-01-31 18:00` or `never`.
 *
 * @returns a date or a time in UTC as ISO 8601 has it; empty for never
 * @throws {SyntaxError} whose message completes "expected"
 */
export function parseExpiry(text: string): string {
  const given = text.trim()
  if (NEVER.test(given)) return ''
  const [, date = given, time] = /^(.+?)(?:T|\s+)(\d{1,2}:\d\d.*)$/.exec(given) ?? []
  const [year, month, day] = parseDateParts(date.trim())
  const shownDate = [String(year).padStart(4, '0'), ...[month, day].map(part => String(part).padStart(2, '0'))].join(
    '-'
  )
  const stored = time === undefined ? shownDate : `${shownDate}T${timeOf(time)}`
  if (Number.isNaN(expiryTime(stored))) throw noDate(given)
  return stored
}

/** People who type a day often mean its end. @returns a sentence for them, if the stored expiry is a day */
export const expiryNotes = (stored: string): readonly string[] =>
  stored.length === 10
    ? [`access ends when ${stored} begins, at 00:00 UTC; to include that day, give "${stored} 24:00"`]
    : []

type Parts = readonly [year: number, month: number, day: number]

function parseDateParts(date: string): Parts {
  const [, year, month, day] = /^(\d{4})[-/.](\d{1,2})[-/.](\d{1,2})$/.exec(date) ?? []
  if (year !== undefined) return [Number(year), Number(month), Number(day)]
  const dotted = /^(\d{1,2})\.\s?(\d{1,2})\.\s?(\d{4})$/.exec(date)
  if (dotted !== null) return [Number(dotted[3]), Number(dotted[2]), Number(dotted[1])]
  const slashed = /^(\d{1,2})[-/](\d{1,2})[-/](\d{4})$/.exec(date)
  if (slashed !== null) return unambiguousDate(date, Number(slashed[1]), Number(slashed[2]), Number(slashed[3]))
  const words = date.toLowerCase().split(/[\s,.-]+/)
  const named = words.findIndex(word => MONTHS.includes(word.slice(0, 3)))
  const numbers = words
    .filter((_, index) => index !== named)
    .map(word => Number(/^(\d{1,4})(?:st|nd|rd|th)?$/.exec(word)?.[1]))
  if (named === -1 || numbers.length !== 2) throw noDate(date)
  const [first = 0, second = 0] = numbers
  const larger = Math.max(first, second)
  if (larger < 1_000) throw noDate(date) // Spreadsheets write 5-Jan-30.
  return [larger, MONTHS.indexOf(words[named]?.slice(0, 3) ?? '') + 1, Math.min(first, second)]
}

/** Countries differ in whether the day or the month comes first. So accept a date only if it has a single reading. */
function unambiguousDate(text: string, first: number, second: number, year: number): Parts {
  const [asDay, asMonth]: readonly Parts[] = [
    [year, second, first],
    [year, first, second]
  ]
  if (asDay === undefined || asMonth === undefined || first === second || !isDay(...asMonth)) return asDay ?? [0, 0, 0]
  if (!isDay(...asDay)) return asMonth
  const [one, other] = [asDay, asMonth].map(parts => parts.map(part => String(part).padStart(2, '0')).join('-'))
  throw new SyntaxError(`an unambiguous date: "${text}" may be ${one} or ${other}`)
}

function timeOf(text: string): string {
  const [, hour = '', minute = '', second = '00', zone = 'Z'] =
    /^(\d{1,2}):(\d\d)(?::(\d\d))?(?:\.\d+)?\s*(Z|UTC|GMT|[+-]\d\d:?\d\d)?$/i.exec(text) ?? []
  const offset = /\d/.test(zone) ? `${zone.slice(0, 3)}:${zone.slice(-2)}` : 'Z'
  return `${hour.padStart(2, '0')}:${minute}:${second}${offset}`
}

const isDay = (year: number, month: number, day: number): boolean =>
  new Date(Date.UTC(year, month - 1, day)).getUTCMonth() === month - 1 && day >= 1

const noDate = (text: string): SyntaxError =>
  new SyntaxError(
    'a date such as 2030-01-31, with four digits for the year, or a time such as 2030-01-31T18:00:00Z; ' +
      `found "${text.slice(0, 80)}"`
  )
