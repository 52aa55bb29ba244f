/**
 * The repository's part of `hivemind backup restore`. No cluster exists yet, so the client itself runs restic to fetch
 * the backup.
 */
import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, errorOf, throwIfInterrupted } from '@hivemind/command'
import type { BackupSource, RepositoryOptions } from '@hivemind/command/clients'
import { formatDuration } from '@hivemind/command/output'
import { awaitReady } from '@hivemind/command/roles'
import { BACKUP_ROLE, CLUSTER_BACKUP_FILE } from '@hivemind/contracts'
import { clusterAccess, isMissing, listSnapshots, resticStream } from '@hivemind/system/restic'
import { type Repository, readExactRecoveryKey, readRepository } from './repository.ts'
import { followBackup, READY_MS } from './requests.ts'

export async function openBackupSource (context: Context, options: RepositoryOptions): Promise<BackupSource> {
  const repository = readRepository(options.location, options.keysFile)
  const recoveryKey = await readExactRecoveryKey(context, options.recoveryKeyFile)
  return {
    recoveryKey,
    async download (directory) {
      const file = join(directory, CLUSTER_BACKUP_FILE)
      await download(context, repository, recoveryKey, file)
      return file
    },
    reconnect: async roles => roles.includes(BACKUP_ROLE) ? await reconnect(context, repository, recoveryKey) : EXIT.ok
  }
}

/** Fetch the newest backup of the cluster, without writing to the repository. */
async function download (context: Context, repository: Repository, recoveryKey: string, file: string): Promise<void> {
  const access = clusterAccess(repository, recoveryKey)
  const options = { signal: context.io.stop }
  context.progress.step(`reading ${repository.location}`)
  try {
    const [newest] = await listSnapshots(access, options).catch(error => isMissing(error) ? [] : Promise.reject(error))
    if (newest === undefined) throw new Error('it has no backup for this recovery key')
    await resticStream(access, ['dump', '--no-lock', newest.id, `/${CLUSTER_BACKUP_FILE}`], async output =>
      await pipeline(output, createWriteStream(file, { mode: 0o600 })), options)
    context.progress.print(`the newest backup for this recovery key is from ${new Date(newest.at).toISOString()}, ` +
      `${formatDuration(Math.max(0, Date.now() - newest.at))} ago`)
  } catch (cause) {
    throwIfInterrupted(context.io.stop, 'Nothing was changed.')
    const message = `cannot restore from ${repository.location}: ${(cause as Error).message}`
    throw new HivemindError(errorOf('HIVE_CLI_REPOSITORY', message), { cause })
  }
}

/** The old cluster may still write to the repository, so the restored one only reads it at first. */
async function reconnect (context: Context, repository: Repository, recoveryKey: string): Promise<ExitCode> {
  const code = await awaitReady(context, { name: BACKUP_ROLE, revision: 1 }, READY_MS)
  if (code !== EXIT.ok) return code
  // The keys in the backup may have been revoked, and the repository may be a copy in another place.
  await followBackup(context, { ask: 'backup-enable', input: { ...repository, recoveryKey, readOnly: true } })
  context.progress.hint('next: join the other machines, and bring the data back: hivemind app restore APP')
  context.progress.hint(`then, unless this is a drill, let it make backups: hivemind backup enable ${repository.location} ` +
    '--yes, with the same keys')
  return EXIT.ok
}
