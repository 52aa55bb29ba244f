/** Problems that have ended, as text. Times are those of this computer, as in `why`. */
import type { EndedProblem } from '@hivemind/api'
import { severityText } from './problems-text.ts'
import { printable, type Style } from './terminal.ts'

/** @param known - a time whose date need not be said again */
export function clockText (time: string, known: string | number = Date.now()): string {
  // Swedish writes times as ISO 8601 does.
  return new Date(time).toLocaleString('sv-SE').replace(`${new Date(known).toLocaleDateString('sv-SE')} `, '')
}

export function endedLine (problem: EndedProblem, style: Style): string {
  const { object, cause, since, endedAt } = problem
  const span = `${clockText(since)} to ${clockText(endedAt, since)}`
  return `${severityText(problem, style)}  ${span}  ${printable(`${object}: ${cause}`)}`
}

/** In the order in which they began, which puts a cause before its effects. */
export const endedText = (problems: readonly EndedProblem[], since: string, style: Style): string => [
  problems.length === 0 ? `No problem has ended since ${clockText(since)}.` : `Ended since ${clockText(since)}:`,
  ...problems.toSorted((one, other) => one.since.localeCompare(other.since)).map(one => endedLine(one, style))
].join('\n')
