/** The problems of the cluster as text: current ones under their causes, and ended ones in local time. */
import type { ClusterProblem, EndedProblem } from '@hivemind/api'
import { type Reason, underCauses } from '@hivemind/api/health'
import { needsText, withoutQuote } from '@hivemind/base/problems'
import type { LogLine } from '@hivemind/contracts'
import { quoteLead } from '@hivemind/contracts/diagnosis'
import { ageText } from '../output/reply.ts'
import { type Paint, paint, printable, type Style, sign } from '../terminal/style.ts'

const PAINTS: Readonly<Record<ClusterProblem['severity'], Paint>> = { critical: 'red', warning: 'yellow', info: 'dim' }
const NAMES_SHOWN = 3

/** A problem with the line of a program's output that explains it, which the command has fetched itself. */
export type DiagnosedProblem = ClusterProblem & { readonly logged?: readonly LogLine[] }

const quoteText = (problem: DiagnosedProblem): string =>
  problem.logged?.map(line => quoteLead(problem, line) + line.text).join('') ?? ''

/** `on a, b, c and 4 more`; empty for a problem that follows from the log. */
export function placeText({ nodes, nodeCount }: Pick<ClusterProblem, 'nodes' | 'nodeCount'>): string {
  const more = nodeCount > NAMES_SHOWN ? ` and ${nodeCount - NAMES_SHOWN} more` : ''
  return nodeCount === 0 ? '' : `on ${nodes.slice(0, NAMES_SHOWN).join(', ')}${more}`
}

/** The cause, with a mark if the problem is muted. */
export const causeText = ({ cause, muted }: ClusterProblem): string => (muted === undefined ? cause : `muted: ${cause}`)

/** The object and the cause, with the nodes that report it. */
export const problemLine = (problem: ClusterProblem): string =>
  `${problem.object}: ${causeText(problem)}${problem.nodeCount === 0 ? '' : ` (${placeText(problem)})`}`

/** The line of a problem that stands below its cause. */
export const effectLine = (effect: ClusterProblem, { cause }: ClusterProblem): string =>
  problemLine({ ...effect, cause: withoutQuote(effect.cause, cause) })

export const severityText = ({ severity }: Pick<ClusterProblem, 'severity'>, style: Style): string =>
  paint(style, PAINTS[severity], severity.padEnd(8))

const INDENT = ' '.repeat(10)

/** Each problem that has no known cause, and below it what follows from it. */
export const problemsText = (problems: readonly DiagnosedProblem[], style: Style): string =>
  underCauses(problems)
    .flatMap(({ problem, effects }) => [...problemLines(problem, style), ...effectLines(effects, problem, style)])
    .join('\n')

/** Three lines: what and where, why, and what to do. A fourth tells of a mute. */
function problemLines(problem: ClusterProblem, style: Style): readonly string[] {
  const { role, type, object, cause, since, muted } = problem
  const facts = [role === '' ? type : `${type} of role ${role}`, placeText(problem), `since ${ageText(style, since)}`]
  return [
    `${severityText(problem, style)}  ${paint(style, 'bold', printable(object))}  ` +
      paint(style, 'dim', printable(facts.filter(fact => fact !== '').join(', '))),
    `${INDENT}${printable(cause + quoteText(problem))}`,
    ...indented(remedyLines(problem, style)),
    ...(muted ? [`${INDENT}${muted.severity}, but muted until ${muted.until}: ${printable(muted.reason)}`] : [])
  ]
}

/** Users cannot always wait until the cause of a critical effect is repaired, and an inferred cause may be wrong. */
const keepsRemedy = ({ severity, isCauseInferred }: ClusterProblem): boolean =>
  severity === 'critical' || isCauseInferred === true

const effectLines = (effects: readonly ClusterProblem[], problem: ClusterProblem, style: Style): string[] =>
  indented([
    ...(effects.length === 0 ? [] : ['This causes:']),
    ...effects.flatMap(one => [
      `${severityText(one, style)}  ${printable(effectLine(one, problem) + quoteText(one))}  ` +
        paint(style, 'dim', `[${one.type}]`),
      ...(keepsRemedy(one) && one.remedy !== problem.remedy ? indented(remedyLines(one, style)) : [])
    ])
  ])

const indented = (lines: readonly string[]): string[] => lines.map(line => INDENT + line)

/** One line, or one for each step if the reader may not take all. A note comes first, so it is no part of a command. */
export function remedyLines({ remedy, steps = [] }: Pick<ClusterProblem, 'remedy' | 'steps'>, style: Style): string[] {
  const texts = steps.some(({ needs }) => needs !== undefined)
    ? steps.map(({ text, needs }) => (needs === undefined ? text : `[${needsText(needs)}] ${text}`))
    : [remedy]
  return texts.map(text => `${sign(style, 'arrow')} ${printable(text)}`)
}

export const reasonText = (reason: Reason, style: Style): string =>
  [`${severityText(reason, style)}  ${printable(reason.text)}`, ...indented(remedyLines(reason, style))].join('\n')

/** A time in the local zone. Its date is left out if it is the same as that of `known`. */
export function clockText(time: string, known: string | number = Date.now()): string {
  // Swedish writes times as ISO 8601 does.
  return new Date(time).toLocaleString('sv-SE').replace(`${new Date(known).toLocaleDateString('sv-SE')} `, '')
}

export function endedLine(problem: EndedProblem, style: Style): string {
  const { object, cause, since, endedAt } = problem
  const span = `${clockText(since)} to ${clockText(endedAt, since)}`
  return `${severityText(problem, style)}  ${span}  ${printable(`${object}: ${cause}`)}`
}

/** List ended problems in the order in which they began, which puts a cause before its effects. */
export const endedText = (problems: readonly EndedProblem[], since: string, style: Style): string =>
  [
    problems.length === 0 ? `No problem has ended since ${clockText(since)}.` : `Ended since ${clockText(since)}:`,
    ...problems.toSorted((one, other) => one.since.localeCompare(other.since)).map(one => endedLine(one, style))
  ].join('\n')
