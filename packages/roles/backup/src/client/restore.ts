/**
 * The repository's part of `hivemind backup restore`. No cluster exists yet, so the client itself runs restic to fetch
 * the backup.
 */

import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { EXIT, type ExitCode, HivemindError, type Loss, shellWord } from '@hivemind/base'
import { type Context, errorOf, throwIfInterrupted } from '@hivemind/command'
import type { BackupSource, RepositoryOptions } from '@hivemind/command/clients'
import { requireAccepted } from '@hivemind/command/input'
import { formatDuration } from '@hivemind/command/output'
import { awaitReady } from '@hivemind/command/roles'
import { BACKUP_ROLE, CLUSTER_BACKUP_FILE } from '@hivemind/contracts'
import {
  clusterAccess,
  clusterFolder,
  isMissing,
  listSnapshots,
  type ResticAccess,
  resticStream,
  type Snapshot
} from '@hivemind/system/restic'
import { newestFirst } from '../cluster-snapshots.ts'
import { showsDamage } from '../health/damage.ts'
import { warningOf } from '../health/warning-types.ts'
import { listClusterSnapshots, newerBackupTime } from './other-keys.ts'
import { type Repository, readExactRecoveryKey, readRepository } from './repository.ts'
import { followBackup, READY_MS } from './requests.ts'

export async function openBackupSource(context: Context, options: RepositoryOptions): Promise<BackupSource> {
  const repository = readRepository(options.location, options.keysFile)
  const recoveryKey = await readExactRecoveryKey(context, options.recoveryKeyFile)
  return {
    recoveryKey,
    async download(directory) {
      const file = join(directory, CLUSTER_BACKUP_FILE)
      await download(context, repository, recoveryKey, file)
      return file
    },
    reconnect: async roles =>
      roles.includes(BACKUP_ROLE) ? await reconnect(context, repository, recoveryKey) : EXIT.ok
  }
}

/** restic cannot list folders. So the search for generations ends after this many in a row that are not there. */
const GAP_MAX = 10
/** Snapshots share their data, so there is little hope for a generation in which this many are damaged. */
const TRIES_MAX = 10

interface Fetched {
  readonly snapshot: Snapshot
  /** Whether damage has hidden a backup that is or may be newer. */
  readonly isFallback: boolean
}

/** Fetch the newest backup of the cluster that can be read, without writing to the repository. */
async function fetchNewest(
  accessOf: (generation: number) => ResticAccess,
  file: string,
  signal: AbortSignal,
  report: (damage: string) => void
): Promise<Fetched> {
  let failure = new Error('it has no backup for this recovery key')
  const skip = (error: Error, access: ResticAccess, what: string): void => {
    if (!showsDamage(error, access)) throw error
    report(`${what} is left out: ${error.message}`)
    failure = error
  }
  const candidates: Array<{ readonly access: ResticAccess; readonly snapshot: Snapshot; readonly generation: number }> =
    []
  let lastDamaged = 0
  for (let generation = 1, last = 0; generation <= last + GAP_MAX; generation++) {
    const access = accessOf(generation)
    const onDamage = (error: Error): void => {
      lastDamaged = generation
      report(`${access.repository}: ${error.message}`)
    }
    try {
      const snapshots = newestFirst(await listSnapshots(access, { signal, onDamage })).slice(0, TRIES_MAX)
      candidates.unshift(...snapshots.map(snapshot => ({ access, snapshot, generation })))
    } catch (error) {
      if (isMissing(error)) continue
      skip(error as Error, access, access.repository)
      lastDamaged = generation
    }
    last = generation
  }
  for (const [tries, { access, snapshot, generation }] of candidates.entries()) {
    try {
      await resticStream(
        access,
        ['dump', '--no-lock', snapshot.id, `/${CLUSTER_BACKUP_FILE}`],
        async output => await pipeline(output, createWriteStream(file, { mode: 0o600 })),
        { signal }
      )
      return { snapshot, isFallback: tries > 0 || lastDamaged >= generation }
    } catch (error) {
      skip(error as Error, access, `the backup from ${new Date(snapshot.at).toISOString()}`)
    }
  }
  throw failure
}

const DAMAGED_BACKUPS: Loss = {
  kind: 'skips',
  name: 'damaged-backups',
  text: 'falls back to an earlier backup, because newer ones are damaged',
  remedy: 'If the repository has a copy, restore from that.'
}

export async function download(
  context: Context,
  repository: Repository,
  recoveryKey: string,
  file: string
): Promise<void> {
  context.progress.step(`reading ${repository.location}`)
  let fetched: Fetched
  try {
    fetched = await fetchNewest(
      generation => clusterAccess(repository, recoveryKey, generation),
      file,
      context.io.stop,
      damage => context.progress.warn(warningOf('damage', damage))
    )
    const { at } = fetched.snapshot
    context.progress.print(
      `the newest backup for this recovery key is from ${new Date(at).toISOString()}, ` +
        `${formatDuration(Math.max(0, Date.now() - at))} ago`
    )
  } catch (cause) {
    throwIfInterrupted(context.io.stop, 'Nothing was changed.')
    const message = `cannot restore from ${repository.location}: ${(cause as Error).message}`
    throw new HivemindError(errorOf('HIVE_CLI_REPOSITORY', message), { cause })
  }
  if (fetched.isFallback) await requireAccepted(context, [DAMAGED_BACKUPS])
  await checkOtherKeys(context, repository, recoveryKey, fetched.snapshot)
}

/** @throws {HivemindError} HIVE_LOSS_REFUSED if the key was rotated, and newer backups need its successor */
async function checkOtherKeys(
  context: Context,
  repository: Repository,
  recoveryKey: string,
  { at }: Snapshot
): Promise<void> {
  const files = await listClusterSnapshots(repository, context.io.stop)
  throwIfInterrupted(context.io.stop, 'Nothing was changed.')
  const newerAt = newerBackupTime(files, clusterFolder(recoveryKey), at)
  if (newerAt === undefined)
    context.progress.hint('(if the recovery key was rotated after that, the new key opens newer backups)')
  if (newerAt == null) return
  const text = `skips newer backups, up to ${new Date(newerAt).toISOString()}, which need another recovery key`
  const remedy = 'Use the key from the last hivemind secret rotate.'
  await requireAccepted(context, [{ kind: 'skips', name: 'newer-backups', text, remedy }])
}

/** The old cluster may still write to the repository, so the restored one only reads it at first. */
async function reconnect(context: Context, repository: Repository, recoveryKey: string): Promise<ExitCode> {
  const code = await awaitReady(context, { name: BACKUP_ROLE, revision: 1 }, READY_MS)
  if (code !== EXIT.ok) return code
  // The keys in the backup may have been revoked, and the repository may be a copy in another place.
  await followBackup(context, { ask: 'backup-enable', input: { ...repository, recoveryKey, readOnly: true } })
  context.progress.hint('next: join the other machines, and restore the data: hivemind app restore APP')
  context.progress.hint(
    `then, unless this is a drill, turn backups on: hivemind backup enable ${shellWord(repository.location)} ` +
      '--yes, with the same keys'
  )
  return EXIT.ok
}
