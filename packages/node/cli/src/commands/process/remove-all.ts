/** `hivemind process remove --all --on NODE`: stop and remove the processes of a node, which stays a member. */
import type { Client, Process } from '@hivemind/api'
import { type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, throwIfInterrupted, usageError } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { changeProcesses, isIncomplete, type Outcome, outcome, showOutcomes, unreachableNodes } from './batch.ts'
import type { StateOptions } from './process-options.ts'
import { type Selection, selectProcesses } from './selection.ts'
import { reasonFor } from './start-stop-all.ts'

type Options = Selection & Omit<StateOptions, 'detach'> & { readonly force: boolean, readonly yes: boolean }

export async function removeAll (context: Context, options: Options): Promise<ExitCode> {
  const { on, force, yes, 'dry-run': dryRun } = options
  if (on === undefined) throw usageError('--all requires --on NODE', 'Processes are removed node by node.')
  const client = await context.client()
  const selected = await selectProcesses(client, options)
  if (!force) await checkRemovable(client, selected)
  if (selected.length > 0 && !dryRun)
    await confirm(context, yes, on, `stop and remove ${selected.map(({ name }) => name).join(', ')}`)
  const reason = reasonFor('process remove --all', options.reason)
  const batch = { ...options, wanted: 'offline', reason, detach: false, retries: true } as const
  const stopped = await changeProcesses(context, selected.filter(({ managed }) => managed), batch)
  const outcomes: Outcome[] = []
  for (const before of [...stopped, ...selected.flatMap(one => one.managed ? [] : outcome(one, 'unchanged'))]) {
    throwIfInterrupted(context.io.stop, 'Run the command again to finish.')
    const { process, note } = before
    if (dryRun) outcomes.push(outcome(process, 'planned', releaseNote(process)))
    else if (isIncomplete(before) && !force) outcomes.push({ ...before, note: `not removed: ${note}` })
    else outcomes.push(await remove(client, process, force, reason))
  }
  return showOutcomes(context, 'remove', outcomes, dryRun)
}

/**
 * Refuse before anything is stopped, if a process cannot be known to stop. @throws {HivemindError} HIVE_PROCESS_ONLINE
 */
async function checkRemovable (client: Client, processes: readonly Process[]): Promise<void> {
  const away = await unreachableNodes(client, processes)
  for (const { id } of processes.filter(({ managed, nodeId }) => !managed || away.has(nodeId)))
    await client.call('process-remove', { params: { name: id }, query: { dryRun: 'true' } })
}

const releaseNote = ({ endpoints }: Process): string =>
  endpoints.length === 0 ? '' : `releases port ${endpoints.map(({ port }) => port).join(', ')}`

async function remove (client: Client, process: Process, force: boolean, reason: string): Promise<Outcome> {
  try {
    const query = { force: force ? 'true' : 'false', reason } as const
    const { item: { process: removed } } = await client.call('process-remove', { params: { name: process.id }, query })
    return outcome(removed, 'done', removed.state === 'OFFLINE' ? releaseNote(removed) : 'removed; it may still run')
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return outcome(process, 'blocked', `${error.code}: ${error.message}`)
  }
}
