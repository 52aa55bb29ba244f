/** Finds the backup that `app restore --before-release` means, and waits for its upload if need be. */
import { HivemindError } from '@hivemind/base'
import { type Context, errorOf, pause, throwIfInterrupted, usageError } from '@hivemind/command'
import { formatDuration, printable } from '@hivemind/command/output'
import { valueIn, withRetries } from '@hivemind/command/roles'
import { BACKUP_ROLE } from '@hivemind/contracts'
import { askDeployer } from './requests.ts'

const NOT_ORDERED = 'No restore was ordered.'
/** The deployer may learn of a record a moment after the backup role. */
const POLL_MS = 200
const TIMER_MS_MAX = 2_147_483_647

interface Options {
  readonly 'before-release'?: number | undefined
  readonly at?: string | undefined
  readonly undo?: boolean | undefined
  readonly cancel?: boolean | undefined
  readonly wait: number
}

/** @returns the value of `--at`, or the name of the backup that `--before-release` stands for */
export async function chosenBackup(context: Context, name: string, options: Options): Promise<string | undefined> {
  const { 'before-release': release, at, wait } = options
  if (release === undefined) return at
  const other = (['at', 'undo', 'cancel'] as const).find(option => options[option])
  if (other !== undefined) throw usageError(`--before-release cannot be combined with --${other}`, NOT_ORDERED)
  const input = { name, release }
  const late = AbortSignal.timeout(Math.min(wait, TIMER_MS_MAX))
  for (const signal = AbortSignal.any([context.io.stop, late]); ; await pause(POLL_MS, context.io.stop)) {
    const { record } = await withRetries(
      context,
      NOT_ORDERED,
      async () =>
        await askDeployer<{ readonly record: string | null }>(context, 'app-release-backup', input, { reads: true })
    )
    if (record !== null) return record
    await withRetries(context, NOT_ORDERED, async () => await followUpload(context, input, signal)).catch(
      (error: unknown) => {
        if (!signal.aborted) throw error
      }
    )
    throwIfInterrupted(context.io.stop, NOT_ORDERED)
    if (!late.aborted) continue
    const message = `the snapshot before release ${release} is still not uploaded after ${formatDuration(wait)}`
    throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', message, { hint: NOT_ORDERED }))
  }
}

async function followUpload(context: Context, input: object, signal: AbortSignal): Promise<void> {
  const request = { role: BACKUP_ROLE, ask: 'snapshot-upload', input, signal, deadlineMs: context.globals.timeout }
  const reply = await (await context.client()).askRole(request)
  for await (const row of reply.type === 'stream' ? reply.rows : [])
    context.progress.step(printable((valueIn(row) as { readonly text: string }).text))
}
