/** Which problems a page shows, and which commands their remedies name. Pure. */
import type { ClusterProblem } from '@hivemind/api'
import { problemKey } from '@hivemind/api/health'
import { type Step, shellLine } from '@hivemind/base/problems'
import { commandsInText } from '../compat.ts'

/** The selected problems and all that cause them, in the order of the list. */
export function selectWithCauses (
  all: readonly ClusterProblem[], isSelected: (problem: ClusterProblem) => boolean
): readonly ClusterProblem[] {
  const byKey = new Map(all.map(one => [problemKey(one), one]))
  const shown = new Set(all.filter(isSelected))
  for (const { causedBy } of shown) {
    const cause = causedBy && byKey.get(problemKey(causedBy))
    if (cause !== undefined) shown.add(cause)
  }
  return all.filter(one => shown.has(one))
}

export type Advice = Pick<ClusterProblem, 'remedy' | 'steps'>

export const commandsOf = ({ remedy, steps }: Advice): ReadonlyArray<readonly string[]> =>
  steps?.flatMap(({ command }) => command === undefined ? [] : [command]) ?? commandsInText(remedy)

/** A command that the text lacks comes after it, so that nobody copies what was not shown. */
export function splitStep ({ text, command = [] }: Step): readonly [before: string, line: string, after: string] {
  const line = shellLine(command)
  const at = text.lastIndexOf(line)
  return at < 0 ? [`${text} `, line, ''] : [text.slice(0, at), line, text.slice(at + line.length)]
}
