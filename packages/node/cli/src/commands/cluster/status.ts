/** `hivemind status`. */
import { verdictOf } from '@hivemind/api/health'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { defineCommand } from '../../framework/command.ts'
import { type Context, isWide } from '../../framework/context.ts'
import { exitOfStatus } from '../../output/health.ts'
import type { Result } from '../../output/output.ts'
import { statusText } from '../../output/status-text.ts'
import { showOrWatch } from '../../output/watch.ts'

export const status = defineCommand({
  name: 'status',
  about: 'Show a summary of the cluster.',
  details: 'HEALTHY means that nothing needs attention, WARNING that something does, and CRITICAL that users are ' +
    'affected or a voter is down. All three have exit code 0. ' +
    'Exit code 7 means that there is no quorum or no leader; the output is then the last ' +
    'known state. -o wide also shows how nodes are distributed over the voters. With --all-contexts, the exit ' +
    'code is 7 if any cluster has no quorum, 10 if some do not answer, and 3 if none does.',
  examples: [
    'hivemind status', 'hivemind status -w', 'hivemind status -o wide', 'hivemind status -o json',
    'hivemind status --all-contexts'
  ],
  operands: [],
  options: {
    'all-contexts': { kind: 'flag', about: 'Show a line for each context, and for the agent of this machine.' }
  },
  watches: true,
  async run ({ options }, context) {
    if (options['all-contexts']) return await (await import('./all-contexts.ts')).showAllContexts(context)
    let exit: ExitCode = EXIT.ok
    return await showOrWatch(context, async () => {
      const found = await readStatus(context, isWide(context))
      exit = found.exit
      return found.shown
    }, () => exit)
  }
})

/** @param all - include the distribution of nodes over the voters */
export async function readStatus (
  context: Pick<Context, 'client'>, all = false
): Promise<{ shown: Result, exit: ExitCode }> {
  const client = await context.client()
  const [reply, peers, load] = await Promise.all([
    client.call('status'), rowsOrNone(() => client.call('control-plane-list')),
    all ? rowsOrNone(() => client.call('control-plane-load')) : []
  ])
  const verdict = verdictOf(reply.item, reply.meta)
  const shown: Result = {
    kind: reply.kind,
    item: { ...reply.item, verdict, controlPlane: peers, ...all ? { controlPlaneLoad: load } : {} },
    meta: reply.meta,
    text: style => statusText(reply.item, peers, reply.meta, style, load)
  }
  return { shown, exit: exitOfStatus(verdict) }
}

/** The rows, or none while the agent has not joined and knows no control plane. */
async function rowsOrNone<Row> (ask: () => Promise<{ readonly items: readonly Row[] }>): Promise<readonly Row[]> {
  try {
    return (await ask()).items
  } catch (error) {
    if (error instanceof HivemindError && error.details.exit !== EXIT.unreachable) return []
    throw error
  }
}
