/**
 * Finds out whether a repository has backups of the cluster that are newer than those of a recovery key. Each key has
 * its own folder, which only that key can open, so this compares the times of the files.
 */
import { globSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { AwsClient } from 'aws4fetch'
import type { Repository } from './repository.ts'

/** A snapshot's file, with its path below the repository's location. */
export interface SnapshotFile {
  readonly path: string
  readonly writtenAt: number
}

/** A file that was written this much later than its snapshot began is a copy, whose time says nothing. */
const WRITING_MS_MAX = 15 * 60_000
const LISTING_MS = 20_000

/**
 * @param folder - of the recovery key, without a generation
 * @param restoredAt - the time of the backup that the key has opened
 * @returns when the newest later backup was written; null if there is none, and undefined if the files do not tell
 */
export function newerBackupTime(
  files: readonly SnapshotFile[],
  folder: string,
  restoredAt: number
): number | null | undefined {
  const isOwn = ({ path }: SnapshotFile): boolean => path.startsWith(folder)
  const latest = (some: readonly SnapshotFile[]): number => Math.max(0, ...some.map(({ writtenAt }) => writtenAt))
  const own = files.filter(isOwn)
  if (own.length > 0 && own.length === files.length) return null
  if (!own.some(({ writtenAt }) => Math.abs(writtenAt - restoredAt) < WRITING_MS_MAX)) return undefined
  const other = latest(files.filter(file => !isOwn(file)))
  return other > latest(own) ? other : null
}

/** @returns none for a repository that cannot be listed, such as one on SFTP */
export async function listClusterSnapshots(repository: Repository, stop: AbortSignal): Promise<SnapshotFile[]> {
  const { location } = repository
  try {
    if (location.startsWith('s3:'))
      return await listBucket(repository, AbortSignal.any([stop, AbortSignal.timeout(LISTING_MS)]))
    if (!location.startsWith('/')) return []
    const paths = globSync('cluster/*/snapshots/*', { cwd: location })
    return paths.map(path => ({ path, writtenAt: statSync(join(location, path)).mtimeMs }))
  } catch {
    return []
  }
}

const textOf = (xml: string, tag: string): string | undefined => new RegExp(`<${tag}>([^<]*)<`).exec(xml)?.[1]

/** ListObjectsV2. A folder has far fewer snapshots than the 1,000 keys of one page. */
async function listBucket({ location, keys }: Repository, signal: AbortSignal): Promise<SnapshotFile[]> {
  const address = location.slice('s3:'.length)
  const { origin, pathname } = new URL(/^https?:/.test(address) ? address : `https://${address}`)
  const [bucket = '', ...parts] = decodeURIComponent(pathname).split('/').filter(Boolean)
  const client = new AwsClient({
    accessKeyId: keys['AWS_ACCESS_KEY_ID'] ?? '',
    secretAccessKey: keys['AWS_SECRET_ACCESS_KEY'] ?? '',
    sessionToken: keys['AWS_SESSION_TOKEN'] ?? '',
    service: 's3',
    region: keys['AWS_DEFAULT_REGION'] ?? 'us-east-1',
    retries: 0
  })
  const list = async (folder: string, isRetry = false): Promise<string> => {
    const prefix = encodeURIComponent([...parts, folder].join('/'))
    const url = `${origin}/${bucket}?delimiter=%2F&list-type=2&prefix=${prefix}`
    const response = await client.fetch(url, { redirect: 'error', signal })
    const xml = await response.text()
    if (response.ok) return xml
    const named = response.headers.get('x-amz-bucket-region') ?? textOf(xml, 'Region')
    if (isRetry || named === undefined) throw new Error(`the listing failed with status ${response.status}`)
    client.region = named
    return await list(folder, true)
  }
  const files: SnapshotFile[] = []
  for (const [, folder] of (await list('cluster/')).matchAll(/<Prefix>[^<]*?(cluster\/[\da-f]{16}(?:@\d+)?)\/</g))
    for (const [entry] of (await list(`${folder}/snapshots/`)).matchAll(/<Contents>.*?<\/Contents>/gs))
      files.push({ path: `${folder}/snapshots/`, writtenAt: Date.parse(textOf(entry, 'LastModified') ?? '') })
  return files
}
