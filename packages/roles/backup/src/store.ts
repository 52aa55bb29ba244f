/** What the holder does in repositories. Starts restic, always with a time limit, since a server may go silent. */
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type BackupPart, CLUSTER_BACKUP_FILE, type RepositoryAccess } from '@hivemind/contracts'
import { listSnapshots, type ResticOptions, restic, resticMessages, type Snapshot } from '@hivemind/system/restic'
import { HOUR_MS, MINUTE_MS } from './retention.ts'

export interface ClusterContent {
  readonly write: (file: string) => Promise<void>
  /** By subject, for people who have only restic and the recovery key. */
  readonly passwords: Readonly<Record<string, string>>
  readonly tag: string
}

export interface Store {
  readonly create: () => Promise<unknown>
  /** Listing the snapshots writes nothing, not even a lock. */
  readonly snapshots: () => Promise<readonly Snapshot[]>
  /** Remove the locks of dead processes on this host, and those that nobody has renewed for 30 minutes. */
  readonly unlock: () => Promise<unknown>
  /** Forget snapshots, and prune. This fails if the repository lacks data that a remaining snapshot needs. */
  readonly forget: (snapshots: readonly string[]) => Promise<unknown>
  readonly saveCluster: (content: ClusterContent) => Promise<Omit<BackupPart, 'type' | 'name'>>
}

export type OpenStore = (access: RepositoryAccess, signal: AbortSignal) => Store

const SHORT_MS = 5 * MINUTE_MS
/** Backups wait while restic prunes, so one prune repacks only this much, and leaves the rest for the next day. */
const PRUNE = ['--max-repack-size', '4G', '--quiet']
/** This many snapshot IDs fit on a command line. */
const FORGET_MAX = 10_000

/** @param directory - only this account can read it */
export const resticStore = (directory: string): OpenStore => (access, signal) => {
  async function within<Result> (ms: number, work: (options: ResticOptions) => Promise<Result>): Promise<Result> {
    const late = new AbortController()
    const timer = setTimeout(() => late.abort(new Error(`restic did not end in ${ms / MINUTE_MS} minutes`)), ms)
    const options = { signal: AbortSignal.any([signal, late.signal]), cacheDir: join(directory, 'cache') }
    try { return await work(options) } finally { clearTimeout(timer) }
  }
  return {
    create: () => within(SHORT_MS, options => restic(access, ['init'], options)),
    snapshots: () => within(SHORT_MS, options => listSnapshots(access, options)),
    unlock: () => within(SHORT_MS, options => restic(access, ['unlock'], options)),
    forget: ids => {
      const command = ids.length === 0 ? ['prune'] : ['forget', '--prune', ...ids.slice(0, FORGET_MAX)]
      return within(HOUR_MS, options => restic(access, [...command, ...PRUNE], options))
    },
    saveCluster: content =>
      within(HOUR_MS, options => saveCluster(access, content, join(directory, 'cluster'), options))
  }
}

async function saveCluster (
  access: RepositoryAccess, { write, passwords, tag }: ClusterContent, cwd: string, options: ResticOptions
): ReturnType<Store['saveCluster']> {
  await rm(cwd, { recursive: true, force: true })
  await mkdir(cwd, { mode: 0o700 })
  let summary: Readonly<Record<string, unknown>> = {}
  try {
    // The backup goes through a file. On a pipe, restic would take a crash of the writer for the end of the data.
    await write(join(cwd, CLUSTER_BACKUP_FILE))
    await writeFile(join(cwd, 'passwords.json'), `${JSON.stringify(passwords, null, 2)}\n`, { mode: 0o600 })
    await resticMessages(access, ['backup', '--force', '--tag', tag, '.'], message => {
      if (message['message_type'] === 'summary') summary = message
    }, { ...options, cwd })
  } finally {
    await rm(cwd, { recursive: true, force: true })
  }
  const saved = (await listSnapshots(access, options)).find(({ id }) => id.startsWith(String(summary['snapshot_id'])))
  if (saved === undefined) throw new Error('the repository lacks the snapshot that restic has reported')
  return {
    snapshot: saved.id, files: Number(summary['total_files_processed']),
    bytes: Number(summary['total_bytes_processed']), addedBytes: Number(summary['data_added'])
  }
}
