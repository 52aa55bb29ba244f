/** `hivemind process stop --all` and `process start --all`. */
import type { Client, Process } from '@hivemind/api'
import { type ExitCode, HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { changeProcesses, type Outcome, outcome, showOutcomes } from './batch.ts'
import type { StateOptions } from './process-options.ts'
import { type Selection, selectProcesses } from './selection.ts'

/** The reason of its entries begins with this, by which `start --all` finds the processes again. */
const STOP_ALL = 'process stop --all'

/** The reason in the log: the command, and what the user gave. */
export const reasonFor = (command: string, given: string | undefined): string =>
  given ? `${command}: ${given}` : command

/** Nothing can be asked of a node that was removed. */
export const isControlled = ({ managed, node }: Process): boolean => managed && node !== ''

export async function stopAll (
  context: Context, options: StateOptions & Selection & { readonly yes: boolean }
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

export async function startAll (
  context: Context, options: StateOptions & Selection & { readonly stopped: boolean }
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
async function keepStopped (client: Client, process: Process): Promise<Outcome | null> {
  const remedy = 'use --stopped to start it'
  try {
    const params = { index: process.changedIndex }
    const { item: { reason, actor } } = await client.call('log-show', { params, query: { consistency: 'stale' } })
    if (reason === STOP_ALL || reason.startsWith(`${STOP_ALL}: `)) return null
    return outcome(process, 'skipped', `stopped by ${actor}${reason === '' ? '' : ` (${reason})`}; ${remedy}`)
  } catch (error) {
    if (!(error instanceof HivemindError) || error.code !== 'HIVE_LOG_COMPACTED') throw error
    return outcome(process, 'blocked', `the log of this node does not tell any more who stopped it; ${remedy}`)
  }
}

const uncontrolled = (selected: readonly Process[]): readonly Outcome[] => selected.flatMap(process =>
  isControlled(process) ? [] : outcome(process, 'skipped', process.managed ? 'its node was removed' : 'not managed'))
