/** Answers `app restore --path`: finds the snapshot, streams its files, and reports damage. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  applicationName,
  claimantOfAsk,
  type FilesMessage,
  namesInPath,
  partIn,
  repositoryAccess,
  SharedLimit
} from '@hivemind/contracts'
import { type AskContext, notFound, requireApp } from '@hivemind/role'
import { isDamaged, ResticError } from '@hivemind/system/restic'
import * as z from 'zod'
import type { Config } from '../config.ts'
import { presentSecret } from '../health/generations.ts'
import type { Holder } from '../holder.ts'
import type { BackupView } from '../view.ts'
import { archiveOf } from './archive.ts'

type Asked = AskContext<Config, BackupView>

export const filesInput = z.strictObject({
  name: applicationName,
  volume: z.string().max(128),
  path: z
    .string()
    .max(4_096)
    .refine(path => !path.includes('\0') && !namesInPath(path).includes('..'), 'expected a path inside the volume'),
  /** The name of a backup. The deployer chooses it, as for any restore. */
  record: z.string().max(200)
})
type Request = z.output<typeof filesInput>

/** Each runs restic on a voter, with the index of a repository in its memory. */
const restores = new SharedLimit({ unit: 'restores of single files', all: 8, each: 4 })

export async function* sendFiles(input: Request, holder: Holder, context: Asked): AsyncGenerator<FilesMessage> {
  const release = restores.take(claimantOfAsk(context.caller), 'the role backup')
  try {
    yield* readFiles(input, holder, context)
  } finally {
    release()
  }
}

async function* readFiles(input: Request, holder: Holder, context: Asked): AsyncGenerator<FilesMessage> {
  await context.refresh()
  const backup = Object.values(context.view.subjects)
    .flatMap(({ backups }) => backups)
    .find(({ name }) => name === input.record)
  const { snapshot } = partIn(backup, `${input.name}_${input.volume}`) ?? {}
  if (backup === undefined || snapshot === undefined)
    throw notFound(`there is no backup ${input.record} of ${input.volume}`)
  // A volume has a subject of its own while no release mounts it, and nothing tells with which rights it was written.
  const isAdminOnly =
    backup.isAdminOnly ||
    backup.subject !== `app/${input.name}` ||
    context.view.subjects[backup.subject]?.isAdminOnly !== false
  requireApp(context.caller, input.name, { isAdminOnly })
  const access = repositoryAccess.parse(JSON.parse(await context.secret(backup.secret)))
  const onDamage = (): void => {
    const worker = holder.workers.get(backup.subject)
    if (worker !== undefined && presentSecret(worker.subject) === backup.secret)
      worker.reader.suspicion = 'a requested file is unreadable'
  }
  // A shared cache could hide damage.
  const cacheDir = await mkdtemp(join(tmpdir(), 'hivemind-files-'))
  try {
    const options = { signal: context.signal, cacheDir, onDamage }
    yield* archiveOf({ access, snapshot, options }, namesInPath(input.path))
  } catch (error) {
    // The errors of restic have the address of the repository, which the token of a deployer must not learn.
    if (error instanceof ResticError && !isDamaged(error) && context.caller.scope !== undefined)
      throw new Error('the backup cannot be read; an admin can repeat this command to see why')
    if (!isDamaged(error)) throw error
    throw new Error(
      'the backup is damaged. Try another one with --at, or restore all that is still readable into a ' +
        `copy: hivemind app restore ${input.name} --at ${backup.name} --salvage --as NAME`
    )
  } finally {
    await rm(cacheDir, { recursive: true, force: true, maxRetries: 3 })
  }
}
