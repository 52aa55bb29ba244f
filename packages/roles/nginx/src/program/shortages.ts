/**
 * Finds what the workers of nginx lack: a folder that they can write to, or room for more connections. Both are
 * measured, and not read from the error log, whose lines visitors can forge.
 */
import { readFileSync, statfsSync } from 'node:fs'
import { resolve } from 'node:path'
import { formatSize, quoteError } from '@hivemind/system'
import { askNginx } from '../control/client.ts'
import { WORKER_CONNECTIONS } from '../nginx/config-text.ts'
import { openFiles } from '../nginx/workers.ts'
import type { Exhaustion, Folder, WriteFailure } from '../problem-types/program.ts'

const UPLOADS = 'temp/body'
const FOLDERS: readonly Folder[] = [UPLOADS, 'temp/proxy', 'cache']
/** The requests that fail give their files back, so a worker is rarely seen exactly at its limit. */
const FULL_SHARE = 0.9

/**
 * Let a worker write into each of its folders.
 *
 * @param uploadBytes - how much had arrived of a request that nginx itself has failed; nginx has deleted that file
 * @returns undefined if nginx does not answer
 */
export async function testWrites(uploadBytes: number): Promise<WriteFailure | null | undefined> {
  const answer = await askNginx('PUT', '/write-test').catch(() => null)
  if (answer?.status !== 200) return undefined
  const errors = JSON.parse(answer.text) as Partial<Record<Folder, string>>
  const folder = FOLDERS.find(one => errors[one] !== undefined)
  if (folder !== undefined) return { folder, path: resolve(folder), error: quoteError(errors[folder] ?? '') }
  if (uploadBytes === 0) return null
  const { bavail, bsize } = statfsSync(UPLOADS)
  if (bavail * bsize >= uploadBytes) return null
  const error = `No space left for an upload of more than ${formatSize(bavail * bsize)}`
  return { folder: UPLOADS, path: resolve(UPLOADS), error }
}

/** The limit that one of these workers has reached. Nearly all files of a busy worker are connections. */
export function findExhaustion(workers: readonly number[], connectionsMax = WORKER_CONNECTIONS): Exhaustion | null {
  for (const pid of workers) {
    const filesMax = fileLimitOf(pid)
    const limit = Math.min(filesMax, connectionsMax)
    if (openFiles(pid) >= limit * FULL_SHARE) return { what: limit === filesMax ? 'open files' : 'connections', limit }
  }
  return null
}

function fileLimitOf(pid: number): number {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync(`/proc/${pid}/limits`, 'utf8'))?.[1] ?? Infinity)
  } catch {
    return Infinity
  } // It has ended.
}
