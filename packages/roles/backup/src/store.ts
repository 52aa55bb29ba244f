/** What the holder does in repositories. Starts restic, always with a time limit, since a server may go silent. */
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { basename, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { type BackupPart, CLUSTER_BACKUP_FILE, type RepositoryAccess } from '@hivemind/contracts'
import { commandLineOf } from '@hivemind/system'
import {
  listSnapshots,
  ResticError,
  type ResticOptions,
  restic,
  resticMessages,
  type Snapshot
} from '@hivemind/system/restic'
import type { Part } from './health/schedule.ts'
import { DAY_MS, HOUR_MS, MINUTE_MS } from './retention.ts'

export interface ClusterContent {
  readonly write: (file: string) => Promise<void>
  /** The content of `passwords.json`, for people who have only restic and the recovery key. */
  readonly passwords: object
  readonly tags: readonly string[]
}

export interface Store {
  /** Open the repository, and give a silent server little time, because a person is waiting. */
  readonly probe: () => Promise<unknown>
  readonly create: () => Promise<unknown>
  /** Fail with damage if a new repository has the key of an interrupted `create` beside its own. */
  readonly expectOneKey: () => Promise<unknown>
  /** Listing the snapshots writes nothing, not even a lock. */
  readonly snapshots: () => Promise<readonly Snapshot[]>
  /** Unlike `snapshots`, this opens none of them, and so leaves out none whose download has failed. */
  readonly snapshotIds: () => Promise<ReadonlyArray<Pick<Snapshot, 'id'>>>
  /**
   * Check that all files are there with their sizes, and that snapshots, indexes and directories can be read. Also read
   * a part of the data, if one is given. It takes no lock, and fails at the first damage.
   */
  readonly check: (storedBytes: number, part?: Part) => Promise<unknown>
  /** Remove the locks of dead processes on this host, and those that nobody has renewed for 30 minutes. */
  readonly unlock: () => Promise<unknown>
  /** Forget snapshots, and prune. This fails if the repository lacks data that a remaining snapshot needs. */
  readonly forget: (snapshots: readonly string[], storedBytes: number) => Promise<unknown>
  readonly saveCluster: (content: ClusterContent) => Promise<Omit<BackupPart, 'type' | 'name'>>
}

type Limited = ResticOptions & { readonly signal: AbortSignal }

export type OpenStore = (access: RepositoryAccess, signal: AbortSignal) => Store

const PROBE_MS = 30_000
const SHORT_MS = 5 * MINUTE_MS
const MIB = 1_048_576
/** restic asks no process about a lock that is older than this. */
const STALE_LOCK_MS = 30 * MINUTE_MS

/** Backups wait while restic prunes, so one prune repacks only this much, and leaves the rest for the next day. */
export const repackMiB = (storedBytes: number): number => Math.max(4_096, Math.ceil(storedBytes / MIB / 4))
/** An hour, and a second for each MiB. */
export const limitMs = (mib: number): number => Math.min(7 * DAY_MS, HOUR_MS + Math.ceil(mib) * 1_000)

/** This many snapshot IDs fit on a command line. */
const FORGET_MAX = 10_000

/** @param directory - only this account can read it */
export const resticStore =
  (directory: string): OpenStore =>
  (access, signal) => {
    async function within<Result>(ms: number, work: (options: Limited) => Promise<Result>): Promise<Result> {
      const late = new AbortController()
      const timer = setTimeout(() => late.abort(new Error(`restic did not end in ${ms / 1_000} seconds`)), ms)
      const options = { signal: AbortSignal.any([signal, late.signal]), cacheDir: join(directory, 'cache') }
      try {
        return await work(options)
      } finally {
        clearTimeout(timer)
      }
    }
    return {
      probe: () => within(PROBE_MS, options => restic(access, ['cat', '--no-lock', 'config'], options)),
      create: () => within(SHORT_MS, options => restic(access, ['init'], options)),
      expectOneKey: () => within(SHORT_MS, options => expectOneKey(access, options)),
      snapshots: () => within(SHORT_MS, options => listSnapshots(access, options)),
      snapshotIds: () =>
        within(SHORT_MS, async options => (await list(access, 'snapshots', options)).map(id => ({ id }))),
      check: (bytes, part) =>
        within(limitMs(bytes / MIB / (part?.of ?? 1)), async ({ signal }) => {
          // With a fixed name, the next check removes what a crash has left.
          const cacheDir = join(directory, part === undefined ? 'check' : 'read-back')
          await check(access, part, cacheDir, signal)
        }),
      unlock: () => within(SHORT_MS, options => unlock(access, options)),
      forget: (ids, bytes) => {
        const limit = ['--max-repack-size', `${repackMiB(bytes)}M`, '--quiet']
        const command = ids.length === 0 ? ['prune'] : ['forget', '--prune', ...ids.slice(0, FORGET_MAX)]
        return within(limitMs(repackMiB(bytes)), options => restic(access, [...command, ...limit], options))
      },
      saveCluster: content =>
        within(HOUR_MS, options => saveCluster(access, content, join(directory, 'cluster'), options))
    }
  }

const list = async (access: RepositoryAccess, type: string, options: ResticOptions): Promise<readonly string[]> =>
  (await restic(access, ['list', '--no-lock', type], options)).match(/^[0-9a-f]{64}$/gm) ?? []

/**
 * restic writes the key before the configuration. Recent releases refuse to create a repository beside a lone key, but
 * 0.14 adds a second key with the same password. Such a repository opens only if the server lists that key first.
 */
async function expectOneKey(access: RepositoryAccess, options: ResticOptions): Promise<void> {
  if ((await list(access, 'keys', options)).length > 1)
    throw new ResticError('the repository has a key of an interrupted creation', 'damaged')
}

/** The cache begins empty, because a good copy there would hide a bad file in the repository. */
async function check(
  access: RepositoryAccess,
  part: Part | undefined,
  cacheDir: string,
  signal: AbortSignal
): Promise<void> {
  const damage = new AbortController()
  const subset = part === undefined ? [] : [`--read-data-subset=${part.number}/${part.of}`]
  try {
    await restic(access, ['check', '--no-lock', '--quiet', ...subset], {
      cacheDir,
      signal: AbortSignal.any([signal, damage.signal]),
      onDamage: error => damage.abort(error)
    })
  } finally {
    await rm(cacheDir, { recursive: true, force: true })
  }
}

const LOCK_WRITE_MS = 2_000
const REMOVED_LOCK = /does not exist|no such file|no matching ID/
const GARBLED_LOCK = /invalid data|too short|ciphertext verification failed/

/**
 * restic tests whether the owner of a lock lives by sending it SIGHUP, which ends most other programs. So while a lock
 * names a process ID that has gone to another program, as after a reboot, all locks stay.
 */
async function unlock(access: RepositoryAccess, options: ResticOptions): Promise<void> {
  const locks = await list(access, 'locks', options)
  const garbled = new Set<string>()
  for (const id of locks) {
    const printed = await restic(access, ['cat', '--no-lock', 'lock', id], options).catch((error: unknown) => {
      if (GARBLED_LOCK.test(String(error))) garbled.add(id)
      else if (!REMOVED_LOCK.test(String(error))) throw error
      return '{}'
    })
    const { time, hostname: host, pid } = JSON.parse(printed.slice(printed.indexOf('{')))
    if (host !== hostname() || Date.now() - Date.parse(time) > STALE_LOCK_MS) continue
    const [program] = commandLineOf(Number(pid))
    if (program !== undefined && basename(program) !== 'restic') return
  }
  if (locks.length > 0) await restic(access, ['unlock'], options)
  if (garbled.size > 0) await removeGarbledLocks(access, garbled, options)
}

/**
 * restic 0.18 takes no lock beside a garbled one, and can remove that only together with all others.
 *
 * So a lock that an older restic takes just after the last listing is removed too. Its backup is still safe: the lock
 * only keeps a prune away, and this role begins no prune while the repository has a job.
 */
async function removeGarbledLocks(
  access: RepositoryAccess,
  garbled: ReadonlySet<string>,
  options: ResticOptions
): Promise<void> {
  await pause(LOCK_WRITE_MS) // A live lock looks garbled too while it is being written.
  for (const id of garbled) {
    const error = await restic(access, ['cat', '--no-lock', 'lock', id], options).then(() => '', String)
    if (!GARBLED_LOCK.test(error)) return
  }
  if ((await list(access, 'locks', options)).every(id => garbled.has(id)))
    await restic(access, ['unlock', '--remove-all'], options)
}

async function saveCluster(
  access: RepositoryAccess,
  { write, passwords, tags }: ClusterContent,
  cwd: string,
  options: ResticOptions
): ReturnType<Store['saveCluster']> {
  await rm(cwd, { recursive: true, force: true })
  await mkdir(cwd, { mode: 0o700 })
  let summary: Readonly<Record<string, unknown>> = {}
  try {
    // The backup goes through a file. On a pipe, restic would take a crash of the writer for the end of the data.
    await write(join(cwd, CLUSTER_BACKUP_FILE))
    await writeFile(join(cwd, 'passwords.json'), `${JSON.stringify(passwords, null, 2)}\n`, { mode: 0o600 })
    await resticMessages(
      access,
      ['backup', '--force', '--tag', tags.join(), '.'],
      message => {
        if (message['message_type'] === 'summary') summary = message
      },
      { ...options, cwd }
    )
  } finally {
    await rm(cwd, { recursive: true, force: true })
  }
  const saved = (await listSnapshots(access, options)).find(({ id }) => id.startsWith(String(summary['snapshot_id'])))
  if (saved === undefined) throw new Error('the repository lacks the snapshot that restic has reported')
  return {
    snapshot: saved.id,
    files: Number(summary['total_files_processed']),
    bytes: Number(summary['total_bytes_processed']),
    addedBytes: Number(summary['data_added'])
  }
}
