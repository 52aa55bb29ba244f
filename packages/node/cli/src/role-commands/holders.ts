/**
 * Commands that read one node, such as `user sessions`, typed on a node without their role. The command names the
 * holders as `--on` does, so they check the same rights.
 */
import type { RoleCommands, RoleReply } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { errorFromProblem, showOrWatch } from '@hivemind/command/output'
import { answerResult, answerTextOf, isElsewhere, isRow } from '@hivemind/command/roles'

/** Show the tables of all holders as one. Its rows have the field `node`, and otherwise the shape of one holder's. */
export async function showAllHolders(
  context: Context,
  role: string,
  command: RoleCommands['commands'][number],
  input: unknown
): Promise<ExitCode> {
  const client = await context.client()
  const text = answerTextOf({ ...command, columns: [...new Set(['node', ...command.columns])] })
  let failures: readonly string[] = []
  return await showOrWatch(
    context,
    async () => {
      const query = { input: JSON.stringify(input), on: 'all' }
      const reply = await client.call('role-look', { params: { name: role, ask: command.ask }, query })
      const answers = (reply.item.answers ?? []).toSorted((one, other) => (one.node < other.node ? -1 : 1))
      const failed = answers.flatMap(({ node, problem }) => (problem === undefined ? [] : [{ node, problem }]))
      if (failed[0] !== undefined && failed.length === answers.length)
        throw new HivemindError(errorFromProblem(failed[0].problem))
      const lines = failed.map(({ node, problem }) => `${node}: ${problem.code}: ${problem.detail}`)
      for (const line of lines.filter(one => !failures.includes(one))) context.progress.failed(line)
      failures = lines
      const answer = answers.flatMap(({ node, value }) =>
        (Array.isArray(value) ? value : [value]).flatMap(row => (isRow(row) ? [{ node, ...row }] : []))
      )
      return answerResult({ ...reply, item: { ...reply.item, answer } }, text)
    },
    () => (failures.length > 0 ? EXIT.partial : EXIT.ok)
  )
}

/** Ask the first holder on which the role works, and say which one that is. */
export async function askFirstHolder(
  context: Context,
  [holder = '', ...others]: readonly string[],
  ask: (on: string) => Promise<RoleReply>
): Promise<RoleReply> {
  try {
    const reply = await ask(holder)
    if (!context.globals.watch) context.progress.hint(`(the answer of ${holder})`)
    return reply
  } catch (error) {
    if (!isElsewhere(error) || others.length === 0) throw error
    return await askFirstHolder(context, others, ask)
  }
}
