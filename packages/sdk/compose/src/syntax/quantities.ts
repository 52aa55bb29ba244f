/**
 * Durations and sizes as Compose writes them. They differ from those of our options: `1m30s`, and `1g` for a GiB. Pure.
 */

const SECONDS: Readonly<Record<string, number>> =
  { ns: 1e-9, us: 1e-6, µs: 1e-6, ms: 1e-3, s: 1, m: 60, h: 3_600, d: 86_400, w: 604_800 }
/** With a single character beyond ASCII in its bundle, every command would start later. */
const PART = /(\d+(?:\.\d*)?|\.\d+)(ns|us|\u00b5s|ms|s|m|h|d|w)/gy
const LENGTH_MAX = 64

/** @throws {SyntaxError} */
export function parseSeconds (text: string): number {
  if (text === '0') return 0
  const parts = text.length > LENGTH_MAX ? [] : [...text.matchAll(PART)]
  if (text === '' || parts.map(([part]) => part).join('') !== text)
    throw new SyntaxError('expected a duration with a unit, such as 10s or 1m30s')
  const seconds = parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (SECONDS[unit] ?? 0), 0)
  return Math.round(seconds * 1e6) / 1e6
}

/** Rounded up. A number without a unit counts bytes. @throws {SyntaxError} */
export function parseMiB (text: string): number {
  const [, count, unit = ''] = /^(\d{1,20}(?:\.\d{1,20})?) ?(?:([kmgt])(?:i?b)?|b)?$/i.exec(text) ?? []
  if (count === undefined) throw new SyntaxError('expected a size such as 512m or 2g')
  return Math.ceil(Number(count) * 1_024 ** (['', 'k', 'm', 'g', 't'].indexOf(unit.toLowerCase()) - 2))
}
