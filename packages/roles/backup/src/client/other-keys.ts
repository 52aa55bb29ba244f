/**
 * Finds out whether a repository has backups of the cluster that are newer than those of a recovery key. Each key has
 * its own folder, which only that key can open, so this compares the times of the files.
 */
import { createHmac, hash } from 'node:crypto'
import { globSync, statSync } from 'node:fs'
import { join } from 'node:path'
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
  let region = keys['AWS_DEFAULT_REGION'] ?? 'us-east-1'
  const list = async (folder: string, isRetry = false): Promise<string> => {
    const query = { delimiter: '/', 'list-type': '2', prefix: [...parts, folder].join('/') }
    const url = new URL(`${origin}/${bucket}?${queryOf(query)}`)
    const response = await fetch(url, {
      headers: signedHeaders(url, keys, region, new Date()),
      redirect: 'error',
      signal
    })
    const xml = await response.text()
    if (response.ok) return xml
    const named = response.headers.get('x-amz-bucket-region') ?? textOf(xml, 'Region')
    if (isRetry || named === undefined) throw new Error(`the listing failed with status ${response.status}`)
    region = named
    return await list(folder, true)
  }
  const files: SnapshotFile[] = []
  for (const [, folder] of (await list('cluster/')).matchAll(/<Prefix>[^<]*?(cluster\/[\da-f]{16}(?:@\d+)?)\/</g))
    for (const [entry] of (await list(`${folder}/snapshots/`)).matchAll(/<Contents>.*?<\/Contents>/gs))
      files.push({ path: `${folder}/snapshots/`, writtenAt: Date.parse(textOf(entry, 'LastModified') ?? '') })
  return files
}

/** The parameters must be sorted by name. */
const queryOf = (parameters: Readonly<Record<string, string>>): string =>
  Object.entries(parameters)
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
    .join('&')
    .replaceAll(/[!'()*]/g, character => `%${character.charCodeAt(0).toString(16).toUpperCase()}`)

/** The headers of a GET with AWS Signature Version 4. The query of the URL must be in its canonical form. */
export function signedHeaders(url: URL, keys: Repository['keys'], region: string, now: Date): Record<string, string> {
  const time = now.toISOString().replaceAll(/[-:]|\.\d+/g, '')
  const token = keys['AWS_SESSION_TOKEN']
  const emptyBody = hash('sha256', '')
  const headers = {
    'x-amz-content-sha256': emptyBody,
    'x-amz-date': time,
    ...(token !== undefined && { 'x-amz-security-token': token })
  }
  const signed = Object.entries({ host: url.host, ...headers })
  const names = signed.map(([name]) => name).join(';')
  const lines = signed.map(([name, value]) => `${name}:${value}`)
  const request = ['GET', url.pathname, url.search.slice(1), ...lines, '', names, emptyBody].join('\n')
  const scope = [time.slice(0, 8), region, 's3', 'aws4_request']
  const toSign = ['AWS4-HMAC-SHA256', time, scope.join('/'), hash('sha256', request)].join('\n')
  const signature = [...scope, toSign]
    .reduce(
      (key, text) => createHmac('sha256', key).update(text).digest(),
      Buffer.from(`AWS4${keys['AWS_SECRET_ACCESS_KEY']}`)
    )
    .toString('hex')
  const credential = `${keys['AWS_ACCESS_KEY_ID']}/${scope.join('/')}`
  const authorization = `AWS4-HMAC-SHA256 Credential=${credential},SignedHeaders=${names},Signature=${signature}`
  return { ...headers, authorization }
}
