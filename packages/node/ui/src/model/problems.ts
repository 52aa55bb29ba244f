/** Which problems a page shows, and which commands their remedies name. Pure. */
import type { ClusterProblem } from '@hivemind/api'
import { problemKey } from '@hivemind/api/health'
import { type Step, shellLine } from '@hivemind/base/problems'
import { readLogsCommand } from '@hivemind/contracts/diagnosis'
import { hrefOf, hrefOfTab } from './address.ts'

/** The selected problems and all that cause them, in the order of the list. */
export function selectWithCauses(
  all: readonly ClusterProblem[],
  isSelected: (problem: ClusterProblem) => boolean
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

/** A team's role may report a problem without steps. Its commands are then in the remedy, and end at punctuation. */
const commandsInText = (remedy: string): ReadonlyArray<readonly string[]> =>
  [...remedy.matchAll(/\bhivemind .+?(?=\)|[,;.](?: |$)| and hivemind |$)/g)].map(([line]) => line.split(' '))

export const commandsOf = ({ remedy, steps }: Advice): ReadonlyArray<readonly string[]> =>
  steps?.flatMap(({ command }) => (command === undefined ? [] : [command])) ?? commandsInText(remedy)

/**
 * The page that shows what a command for logs would print.
 *
 * @param failing - the replica that the problem is about, if that is known
 */
export function logsLinkOf({ command = [] }: Step, failing = ''): { href: string; text: string } | undefined {
  const [program, noun, verb, guest = ''] = command
  if (`${program} ${noun} ${verb}` === 'hivemind vm logs')
    return { href: hrefOf('guests', guest), text: `logs of ${guest}` }
  const logs = readLogsCommand(command)
  if (logs === undefined) return undefined
  const { app, replica = failing } = logs
  return { href: hrefOfTab(app, 'logs', { replica }), text: `logs of ${replica || app}` }
}

/** A command that the text lacks comes after it, so that nobody copies what was not shown. */
export function splitStep({ text, command = [] }: Step): readonly [before: string, line: string, after: string] {
  const line = shellLine(command)
  const at = text.lastIndexOf(line)
  return at < 0 ? [`${text} `, line, ''] : [text.slice(0, at), line, text.slice(at + line.length)]
}
