/** Options of the process commands, and waiting for a process to reach its desired state. */
import type { Process, ProcessWritten, Written } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, errorOf, pause } from '@hivemind/command'
import { parsePairs, splitWords } from '@hivemind/command/input'
import { type Envelope, logPositionText, reasonOf, reasonOption, resultOf, type Style } from '@hivemind/command/output'

export const dryRunOption = {
  kind: 'flag', about: 'Show what would happen, without changing anything.'
} as const

export const waitOptions = {
  wait: { kind: 'duration', value: 'TIME', default: '30s', about: 'Maximum time to wait.' },
  detach: { kind: 'flag', about: 'Return without waiting.' }
} as const

/** Options of `process start`, `stop` and `restart`. */
export const stateOptions = { 'dry-run': dryRunOption, ...waitOptions, reason: reasonOption } as const

export interface StateOptions {
  readonly 'dry-run': boolean
  readonly wait: number
  readonly detach: boolean
  readonly reason: string | undefined
}

export const processOperand = { name: 'NAME', about: 'Name or ID of a process.' } as const

const POLL_MS = 150

/** Release 0.1.1 took `instances=4,level=debug` for two settings, so that form stays. Other commas are text. */
const SEVERAL = /^[^=,]+=[^=,]*(,\s*([^=,]+=[^,]*)?)+$/

export const settingsOf = (given: readonly string[] = []): Record<string, string> =>
  parsePairs('--set', given.flatMap(text => text === '' || SEVERAL.test(text) ? splitWords(text) : [text.trimStart()]))

/** `index 812  term 3 ...`, or a note about the dry run. */
export const processPositionText = (style: Style, location: Written | null): string =>
  location === null ? '(dry run: nothing was changed)' : logPositionText(style, location)

/** Show the result of a change to a process. */
export function showProcessWritten (
  { output }: Context, reply: Envelope & { readonly item: ProcessWritten }, sentence: string
): void {
  output.show(resultOf(reply, style => `${sentence}\n${processPositionText(style, reply.item.place)}`))
}

/**
 * Change the desired state of a process and, unless `--detach` is set, wait for it.
 *
 * @param verb - for the output, such as `starting`
 */
export async function changeProcessState (
  context: Context, name: string, wanted: 'online' | 'offline' | 'restarted', verb: string, options: StateOptions
): Promise<ExitCode> {
  const { wait, detach, reason, 'dry-run': dryRun } = options
  const client = await context.client()
  const reply = await client.call('process-want', { params: { name }, body: { wanted, dryRun, ...reasonOf(reason) } })
  const { process: { id, name: called } } = reply.item
  showProcessWritten(context, reply, `${verb} ${called}`)
  return detach || dryRun ? EXIT.ok : await waitForProcesses(context, [id], wait)
}

/**
 * Wait until processes reach their desired state or fail.
 *
 * @returns 1 when one failed, else 0
 * @throws {HivemindError} HIVE_CLI_WAIT_OVER, HIVE_CLI_INTERRUPTED
 */
export async function waitForProcesses (context: Context, ids: readonly string[], waitMs: number): Promise<ExitCode> {
  const { progress, io: { stop } } = context
  const client = await context.client()
  const end = performance.now() + waitMs
  let failed = 0
  for (const id of ids) {
    for (;;) {
      const { item } = await client.call('process-show', { params: { name: id } })
      if (hasSettled(item)) {
        if (item.state === 'FAILED') failed++
        const problem = item.problem === '' ? '' : `: ${item.problem}`
        const done = `${item.name} is ${item.state}${problem}`
        if (item.state === 'FAILED') progress.failed(done)
        else progress.done(done)
        break
      }
      progress.step(`${item.name} is ${item.state}${item.problem === '' ? '' : ` (${item.problem})`}`)
      await pause(POLL_MS, stop)
      throwIfOver(stop, item, end)
    }
  }
  return failed === 0 ? EXIT.ok : EXIT.failure
}

/** Whether it has its desired state, or has failed. */
export const hasSettled = ({ settled, state, managed, wanted }: Process): boolean => {
  if (!settled) return false
  if (!managed) return state !== 'UNKNOWN'
  return state === 'FAILED' || state === (wanted === 'online' ? 'ONLINE' : 'OFFLINE')
}

function throwIfOver (stop: AbortSignal, { name, state }: Process, end: number): void {
  const hint = `Check it with: hivemind process show ${name}`
  if (stop.aborted) throw new HivemindError(errorOf('HIVE_CLI_INTERRUPTED', `stopped waiting for ${name}`, { hint }))
  if (performance.now() >= end)
    throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', `${name} is still ${state}`, { hint }))
}
