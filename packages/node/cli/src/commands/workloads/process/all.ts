/**
 * What `process stop`, `start` and `remove` do with `--all`: each chooses its processes, and changes them as a batch.
 */
import type { Client, Process } from '@hivemind/api'
import { type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, throwIfInterrupted, usageError } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import type { StateOptions } from '../../../cluster/processes.ts'
import {
  changeProcesses,
  isControlled,
  isIncomplete,
  type Outcome,
  outcome,
  reasonFor,
  showOutcomes,
  unreachableNodes
} from './batch.ts'
import { type Selection, selectProcesses } from './selection.ts'

/**
 * `stop --all` begins the reason of its log entries with this text, so that `start --all` finds those processes. It is
 * a stored format and must not change.
 */
const STOP_ALL = 'process stop --all'

export async function stopAll(
  context: Context,
  options: StateOptions & Selection & { readonly yes: boolean }
): Promise<ExitCode> {
  const client = await context.client()
  const selected = await selectProcesses(client, options)
  const online = selected.filter(process => isControlled(process) && process.wanted === 'online')
  if (online.length > 0 && !options['dry-run']) {
    const name = options.on ?? (await client.status()).cluster?.name ?? 'all'
    const count = online.length === 1 ? '1 process' : `${online.length} processes`
    await confirm(context, options.yes, name, `stop ${count} of ${name}`)
  }
  const batch = {
    ...options,
    wanted: 'offline',
    reason: reasonFor(STOP_ALL, options.reason),
    retries: false
  } as const
  const outcomes = await changeProcesses(context, selected.filter(isControlled), batch)
  return showOutcomes(context, 'stop', [...outcomes, ...uncontrolled(selected)], options['dry-run'])
}

export async function startAll(
  context: Context,
  options: StateOptions & Selection & { readonly stopped: boolean }
): Promise<ExitCode> {
  const client = await context.client()
  const selected = await selectProcesses(client, options)
  const starting: Process[] = []
  const left: Outcome[] = []
  for (const process of selected.filter(isControlled)) {
    const kept = options.stopped || process.wanted === 'online' ? null : await keepStopped(client, process)
    if (kept === null) starting.push(process)
    else left.push(kept)
  }
  const reason = reasonFor('process start --all', options.reason)
  const outcomes = await changeProcesses(context, starting, {
    ...options,
    wanted: 'online',
    reason,
    retries: true
  })
  return showOutcomes(context, 'start', [...outcomes, ...left, ...uncontrolled(selected)], options['dry-run'])
}

/** @returns null for a process that `stop --all` has stopped */
async function keepStopped(client: Client, process: Process): Promise<Outcome | null> {
  const remedy = 'use --stopped to start it'
  try {
    const params = { index: process.changedIndex }
    const {
      item: { reason, actor }
    } = await client.call('log-show', { params, query: { consistency: 'stale' } })
    if (reason === STOP_ALL || reason.startsWith(`${STOP_ALL}: `)) return null
    return outcome(process, 'skipped', `stopped by ${actor}${reason === '' ? '' : ` (${reason})`}; ${remedy}`)
  } catch (error) {
    if (!(error instanceof HivemindError) || error.code !== 'HIVE_LOG_COMPACTED') throw error
    return outcome(process, 'blocked', `this node's log no longer shows who stopped it; ${remedy}`)
  }
}

const uncontrolled = (selected: readonly Process[]): readonly Outcome[] =>
  selected.flatMap(process =>
    isControlled(process) ? [] : outcome(process, 'skipped', process.managed ? 'its node was removed' : 'not managed')
  )

type Options = Selection & Omit<StateOptions, 'detach'> & { readonly force: boolean; readonly yes: boolean }

export async function removeAll(context: Context, options: Options): Promise<ExitCode> {
  const { on, force, yes, 'dry-run': dryRun } = options
  if (on === undefined) throw usageError('--all requires --on NODE', 'Processes are removed node by node.')
  const client = await context.client()
  const selected = await selectProcesses(client, options)
  if (!force) await checkRemovable(client, selected)
  if (selected.length > 0 && !dryRun)
    await confirm(context, yes, on, `stop and remove ${selected.map(({ name }) => name).join(', ')}`)
  const reason = reasonFor('process remove --all', options.reason)
  const batch = { ...options, wanted: 'offline', reason, detach: false, retries: true } as const
  const stopped = await changeProcesses(
    context,
    selected.filter(({ managed }) => managed),
    batch
  )
  const outcomes: Outcome[] = []
  for (const before of [...stopped, ...selected.flatMap(one => (one.managed ? [] : outcome(one, 'unchanged')))]) {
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
async function checkRemovable(client: Client, processes: readonly Process[]): Promise<void> {
  const away = await unreachableNodes(client, processes)
  for (const { id } of processes.filter(({ managed, nodeId }) => !managed || away.has(nodeId)))
    await client.call('process-remove', { params: { name: id }, query: { dryRun: 'true' } })
}

const releaseNote = ({ endpoints }: Process): string =>
  endpoints.length === 0 ? '' : `releases port ${endpoints.map(({ port }) => port).join(', ')}`

async function remove(client: Client, process: Process, force: boolean, reason: string): Promise<Outcome> {
  try {
    const query = { force: force ? 'true' : 'false', reason } as const
    const {
      item: { process: removed }
    } = await client.call('process-remove', { params: { name: process.id }, query })
    return outcome(
      removed,
      'done',
      removed.state === 'OFFLINE' ? releaseNote(removed) : 'removed; it may still be running'
    )
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return outcome(process, 'blocked', `${error.code}: ${error.message}`)
  }
}
