/** The problems of the cluster as text. */
import type { ClusterProblem } from '@hivemind/api'
import { ageText } from './reply.ts'
import { type Paint, paint, printable, type Style, sign } from './terminal.ts'

const PAINTS: Readonly<Record<ClusterProblem['severity'], Paint>> = { critical: 'red', warning: 'yellow', info: 'dim' }
const NAMES_SHOWN = 3

/** `on a, b, c and 4 more`; empty for a problem that follows from the log. */
export function placeText ({ nodes, nodeCount }: ClusterProblem): string {
  const more = nodeCount > NAMES_SHOWN ? ` and ${nodeCount - NAMES_SHOWN} more` : ''
  return nodeCount === 0 ? '' : `on ${nodes.slice(0, NAMES_SHOWN).join(', ')}${more}`
}

/** The cause, with a mark if an admin has acknowledged it. */
export const causeText = ({ cause, acknowledged }: ClusterProblem): string =>
  acknowledged === undefined ? cause : `acknowledged: ${cause}`

/** The object and the cause, with the nodes that report it. */
export const problemLine = (problem: ClusterProblem): string =>
  `${problem.object}: ${causeText(problem)}${problem.nodeCount === 0 ? '' : ` (${placeText(problem)})`}`

export const severityText = ({ severity }: ClusterProblem, style: Style): string =>
  paint(style, PAINTS[severity], severity.padEnd(8))

/** Three lines for each: what and where, why, and what to do. A fourth tells of an acknowledgement. */
export const problemsText = (problems: readonly ClusterProblem[], style: Style): string => problems.map(problem => {
  const { role, type, object, cause, remedy, since, acknowledged } = problem
  const facts = [role === '' ? type : `${type} of role ${role}`, placeText(problem), `since ${ageText(style, since)}`]
  const indent = ' '.repeat(10)
  return [
    `${severityText(problem, style)}  ${paint(style, 'bold', printable(object))}  ` +
      paint(style, 'dim', printable(facts.filter(fact => fact !== '').join(', '))),
    `${indent}${printable(cause)}`,
    `${indent}${sign(style, 'arrow')} ${printable(remedy)}`,
    ...acknowledged === undefined ? [] : [
      `${indent}acknowledged as ${acknowledged.severity}, until ${acknowledged.until}` +
        (acknowledged.reason === '' ? '' : `: ${printable(acknowledged.reason)}`)
    ]
  ].join('\n')
}).join('\n')
