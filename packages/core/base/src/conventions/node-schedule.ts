/**
 * When the release lines of Node.js reach their end of life, after which they get no security fixes. Pure.
 * Source: the schedule at github.com/nodejs/Release.
 */

/** Node 25 was the last short-lived line. Earlier lines than these cannot run hivemind. */
const LAST_DAYS: Readonly<Record<number, string>> = { 24: '2028-04-30', 25: '2026-06-01' }
/** From this line on, one appears each April, and is supported for three years. */
const YEARLY = { line: 26, lastYear: 2029 }

export const NODE_REMEDY =
  'Install a supported LTS release of Node.js, or a newer package of hivemind, which includes one.'

/**
 * @param version - such as `25.9.0`
 * @param today - a date or a time, in ISO 8601
 * @returns a warning; null while its line is supported
 */
export function nodeEndOfLife(version: string, today: string): string | null {
  const line = Number.parseInt(version, 10)
  const lastDay = line >= YEARLY.line ? `${YEARLY.lastYear + line - YEARLY.line}-04-30` : LAST_DAYS[line]
  if (lastDay === undefined || today.slice(0, lastDay.length) <= lastDay) return null
  return `Node.js ${line} reached its end of life on ${lastDay}, and gets no security fixes`
}
