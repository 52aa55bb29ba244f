/**
 * Parses durations, sizes and counts as people write them.
 *
 * Pure. All functions throw a SyntaxError whose message completes "it must be". Where a text has two readings, the
 * message names both.
 */

const MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 }
const DURATION_UNITS: Readonly<Record<string, RegExp>> = {
  ms: /^(?:ms|msecs?|millis|milliseconds?)$/i,
  s: /^(?:s|secs?|seconds?)$/i,
  m: /^(?:m|mins?|minutes?)$/i,
  h: /^(?:h|hrs?|hours?)$/i,
  d: /^(?:d|days?)$/i,
  w: /^(?:w|wks?|weeks?)$/i
}
/** Their length depends on the date. */
const CALENDAR_UNIT = /^(?:mo|mons?|mths?|months?|y|yrs?|years?)$/i
const DURATION_PART = /(\d{1,15}(?:\.\d{1,9})?)\s*([a-z]+)(?:\s*,\s*(?=\d)|\s+and\s+(?=\d)|\s*)/iy

/**
 * Parse `90s`, `5 min`, `1h 30m`, `1 day` or `1w`.
 *
 * @param plain - the unit of a number without one; if there is none, the error names two readings
 * @returns milliseconds
 */
export function parseDuration(text: string, plain: 's' | null = null): number {
  const given = text.trim()
  if (/^\d{1,15}$/.test(given)) return plainDuration(Number(given), plain)
  let ms = 0
  let at = 0
  do {
    DURATION_PART.lastIndex = at
    const [part, count = '', unit = ''] = DURATION_PART.exec(given) ?? []
    if (part === undefined) throw durationError(given)
    ms += Number(count) * unitMs(given, count, unit)
    at += part.length
  } while (at < given.length)
  if (ms <= Number.MAX_SAFE_INTEGER) return Math.round(ms)
  throw new SyntaxError(`a shorter duration; found "${shown(given)}"`)
}

function plainDuration(count: number, plain: 's' | null): number {
  if (count === 0) return 0
  if (plain === 's') return count * 1_000
  throw new SyntaxError(`a duration with a unit: ${count} may be seconds (${count}s) or milliseconds (${count}ms)`)
}

function unitMs(given: string, count: string, unit: string): number {
  if (unit === 'M') {
    throw new SyntaxError(
      `a duration with a clear unit: "${shown(given)}" may be minutes (${count}m) or months (${Number(count) * 30}d)`
    )
  }
  if (CALENDAR_UNIT.test(unit)) {
    const days = Number(count) * (/^y/i.test(unit) ? 365 : 30)
    throw new SyntaxError(
      `a duration in days, such as ${days}d, since months and years differ in length; found "${shown(given)}"`
    )
  }
  const [found = ''] = Object.entries(DURATION_UNITS).find(([, names]) => names.test(unit)) ?? []
  if (found === '') throw durationError(given)
  return MS[found] ?? 0
}

const durationError = (given: string): SyntaxError =>
  new SyntaxError(`a duration, such as 30s, 5m or 1h30m; found "${shown(given)}"`)

const SIZE = /^(\d{1,15}(?:\.\d{1,9})?)\s*(?:([kmgt])(i)?)?(b|bytes?)?$/i

/** Parse `512 KiB`, `10GB` or `1048576`. @returns bytes */
export function parseSize(text: string): number {
  const given = text.trim()
  const [, count = '', prefix, binary, unit] = SIZE.exec(given) ?? []
  if (count === '') throw new SyntaxError(`a size, such as 16MiB or 10GB; found "${shown(given)}"`)
  const power = prefix === undefined ? 0 : 'kmgt'.indexOf(prefix.toLowerCase()) + 1
  if (prefix !== undefined && binary === undefined && unit === undefined) {
    const letter = prefix.toUpperCase()
    const [decimal, larger] = [1000, 1024].map(base => Number(count) * base ** power)
    throw new SyntaxError(
      `a size with a clear unit: "${given}" may be ${count}${letter}B (${decimal} bytes) or ` +
        `${count}${letter}iB (${larger} bytes)`
    )
  }
  const bytes = Math.round(Number(count) * (binary === undefined ? 1000 : 1024) ** power)
  if (Number.isSafeInteger(bytes)) return bytes
  throw new SyntaxError(`a smaller size; found "${shown(given)}"`)
}

/** Parse `8080`, or with groups of three digits as hivemind prints them, `81 234`. */
export function parseCount(text: string): number {
  const given = text.trim()
  const digits = /^\d{1,3}(?:[\s_]\d{3})+$/.test(given) ? given.replace(/[\s_]/g, '') : given
  if (/^\d{1,15}$/.test(digits)) return Number(digits)
  if (/^\d{1,3}(?:[.,]\d{3})+$/.test(given)) {
    const whole = given.replace(/[.,]/g, '')
    const fraction = given.replace(',', '.')
    throw new SyntaxError(`a whole number in plain digits: "${shown(given)}" may be ${whole} or ${fraction}`)
  }
  throw new SyntaxError(`a whole number; found "${shown(given)}"`)
}

const shown = (text: string): string => (text.length > 80 ? `${text.slice(0, 80)}...` : text)
