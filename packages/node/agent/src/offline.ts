/**
 * Commands that need no running agent: recovery, backups, join preflight. The command line starts this program, so that
 * it need not load the storage code itself.
 *
 * Reads one JSON request from the standard input. Writes JSON lines: progress, then an answer or an error.
 */
import { once } from 'node:events'
import { createReadStream, createWriteStream, statSync } from 'node:fs'
import { join } from 'node:path'
import { EXIT, formatSize, HivemindError } from '@hivemind/base'
import { exportState } from '@hivemind/control'
import { chainAt, createBackup } from './backup/backup-stream.ts'
import { type RestoreChoices, restoreBackup, restoreState } from './backup/restore.ts'
import { checkBackup, DISCARD } from './backup/verification.ts'
import { errorOf } from './errors.ts'
import { type PreflightRequest, runPreflight } from './membership/join-preflight.ts'
import { CODE_DIRECTORY } from './processes/account.ts'
import { stopWithoutAgent } from './processes/saved-state.ts'
import { applyPlan, inspectDirectory, planFromSources } from './recovery/recovery-plan.ts'
import { openSurvivor } from './recovery/survivor.ts'
import { ArchiveStore } from './roles/code/archive-store.ts'

export type OfflineRequest =
  | { readonly type: 'recover-inspect'; readonly directory: string }
  | { readonly type: 'recover-plan'; readonly sources: readonly string[] }
  | {
      readonly type: 'recover-apply'
      readonly sources: readonly string[]
      readonly plan: string
      readonly reason: string
      readonly actor: string
    }
  | { readonly type: 'backup-save'; readonly directory: string; readonly file: string }
  | { readonly type: 'backup-check'; readonly file: string }
  | ({ readonly type: 'backup-restore' | 'state-import'; readonly file: string } & RestoreChoices)
  | { readonly type: 'state-export'; readonly directory: string }
  | { readonly type: 'processes-stop'; readonly directory: string }
  | ({ readonly type: 'look' } & PreflightRequest)

const write = (row: unknown): void => {
  process.stdout.write(`${JSON.stringify(row)}\n`)
}
const progress = (step: string): void => write({ type: 'progress', step })

async function answer(request: OfflineRequest): Promise<unknown> {
  switch (request.type) {
    case 'recover-inspect':
      return await inspectDirectory(request.directory)
    case 'recover-plan':
      return await planFromSources(request.sources, progress)
    case 'recover-apply':
      return await applyPlan(request.sources, request, progress)
    case 'backup-save':
      return await saveBackup(request.directory, request.file)
    case 'backup-check':
      return await verifyBackup(request.file)
    case 'backup-restore':
      return await restoreBackup(request.file, request, progress)
    case 'state-import':
      return await restoreState(request.file, request)
    case 'state-export':
      return await exportDirectory(request.directory)
    case 'processes-stop':
      return await stopWithoutAgent(request.directory)
    case 'look':
      return await runPreflight(request, progress)
  }
}

/** Create a backup from the data directory of a stopped agent. */
async function saveBackup(directory: string, file: string): Promise<unknown> {
  const survivor = await openSurvivor(directory)
  try {
    const { id, name, commit, lastIndex } = survivor.report
    if (commit < lastIndex) progress(`the backup contains entries after ${commit}, which may not be committed`)
    const out = createWriteStream(file, { flags: 'wx', mode: 0o600, flush: true })
    await once(out, 'open')
    const code = new ArchiveStore(join(directory, CODE_DIRECTORY))
    const { wal, control, outcomes } = survivor
    const source = { wal, outcomes, state: exportState(control), from: { id, name }, code }
    for await (const chunk of createBackup(source)) {
      if (!out.write(chunk)) await once(out, 'drain')
      progress(`saving, ${formatSize(out.bytesWritten)}`)
    }
    out.end()
    await once(out, 'close')
    return { file, bytes: statSync(file).size }
  } finally {
    await survivor.close()
  }
}

async function verifyBackup(file: string): Promise<unknown> {
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true)
    throw new HivemindError(errorOf('HIVE_BACKUP_FORMAT', `${file} is not a file`))
  return await checkBackup(createReadStream(file), DISCARD, progress)
}

async function exportDirectory(directory: string): Promise<unknown> {
  const survivor = await openSurvivor(directory)
  try {
    const state = exportState(survivor.control)
    return { chain: await chainAt(survivor.wal, state.appliedIndex), state }
  } finally {
    await survivor.close()
  }
}

async function main(): Promise<number> {
  const chunks: Buffer[] = []
  for await (const chunk of process.stdin) chunks.push(chunk as Buffer)
  try {
    write({ type: 'answer', item: await answer(JSON.parse(Buffer.concat(chunks).toString('utf8')) as OfflineRequest) })
    return EXIT.ok
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    write({ type: 'failed', error: error.details })
    return error.details.exit
  }
}

process.exitCode = await main()
