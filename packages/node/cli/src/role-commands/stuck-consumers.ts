/** Warns that the answer of a team's command may be out of date, because a consumer of its role is stuck. */

import type { Role } from '@hivemind/api'
import { HivemindError, warningLine } from '@hivemind/base'
import type { AnyCommand, Context } from '@hivemind/command'
import { printable } from '@hivemind/command/output'
import { warningOf } from '../warning-types.ts'

/** The answer is worth more than the warning, so a slow holder is left out. */
const STATUS_MS = 500

/** The command of a role with consumers takes one more call. Other commands are unchanged. */
export function withConsumerCheck(command: AnyCommand, roles: readonly Role[]): AnyCommand {
  const role = roles.find(({ name }) => name === command.role)
  if (!role?.consumes?.length) return command
  const run: AnyCommand['run'] = async (given, context) => {
    const on = 'on' in given.options && typeof given.options['on'] === 'string' ? given.options['on'] : undefined
    // A watch ends only with Ctrl-C. Any other command goes first, because its first call chooses the agent.
    if (context.globals.watch) await warnIfStuck(context, role, on)
    const exit = await command.run(given, context)
    if (!context.io.stop.aborted) await warnIfStuck(context, role, on)
    return exit
  }
  return { ...command, run }
}

/** A role may have hundreds of holders, so all of them are asked only if the command has asked them too. */
async function warnIfStuck(context: Context, { name, holding, here }: Role, chosen: string | undefined): Promise<void> {
  const client = await context.client()
  const limits = { deadlineMs: STATUS_MS, signal: context.io.stop }
  try {
    const isLocal = here !== null && holding.length > 1
    const on =
      chosen ?? (isLocal ? (await client.call('status', {}, limits)).item.id : holding.find(one => one.reachable)?.name)
    if (on === undefined) return
    const { items } = await client.call('role-nodes', { params: { name }, query: on === 'all' ? {} : { on } }, limits)
    const lines = items.flatMap(({ node, here }) =>
      (here?.consumers ?? [])
        .filter(({ state }) => state !== 'running' && state !== 'starting')
        .map(({ name, state, entry, error }) => {
          const place = entry === null ? '' : ` at entry ${entry}`
          return warningLine(
            warningOf(
              'answer-incomplete',
              `the consumer ${name} on ${node} is stuck${place}, so this answer may be out of date: ${error || state}`
            )
          )
        })
    )
    if (lines.length > 0)
      context.progress.print([...lines.map(printable), `  See more with: hivemind role show ${name}`].join('\n'))
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
  }
}
