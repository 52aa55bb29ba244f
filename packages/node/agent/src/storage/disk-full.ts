/**
 * What the agent does while its disk is full: a leader refuses writes, and a starting agent waits for space, because
 * without a supervisor it would stay down.
 */

import { statfs } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { SPACE_MIN_BYTES } from '@hivemind/api/health'
import type { ErrorDetails } from '@hivemind/base'
import type { NodeView, Request } from '@hivemind/kernel'
import type { Wal } from '@hivemind/wal'

/** @returns null when the disk has space, or when another node is the leader and can accept the write */
export function diskFullError(request: Request, wal: Pick<Wal, 'full'>, view: () => NodeView): ErrorDetails | null {
  const full = wal.full()
  if (full === null || (request.type !== 'propose' && request.type !== 'admit')) return null
  const { leader, self } = view()
  return leader === null || leader.id === self ? full.details : null
}

/**
 * The log writes into space that it has reserved, so it notices a full disk long after the roles do.
 *
 * @returns what the disk of a directory has run out of; null if nothing
 */
export async function diskShortage(directory: string): Promise<string | null> {
  const { bavail, bsize, blocks, ffree, files } = await statfs(directory)
  // A file system without a fixed number of blocks or inodes reports none.
  if (blocks > 0 && bavail * bsize < SPACE_MIN_BYTES) return `the disk of ${directory} is full`
  return files > 0 && ffree === 0 ? `the disk of ${directory} has no inodes left` : null
}

const RETRY_MS = 1_000
const FULL = new Set<unknown>(['ENOSPC', 'EDQUOT', 'HIVE_DB_FULL', 'HIVE_WAL_FULL'])

/** Whether an error or one of its causes says that the disk is full. */
export function isDiskFull(error: unknown): boolean {
  for (let at = error; at instanceof Error; at = at.cause) if ('code' in at && FULL.has(at.code)) return true
  return false
}

/**
 * Start something as soon as the disk has space for it.
 *
 * @param start - leaves nothing open when it fails
 * @param onFull - called once if the disk is full
 * @throws the error of `start` when it has another reason, or when `stop` is aborted
 */
export async function startWithSpace<Result>(
  start: () => Promise<Result>,
  onFull: (error: Error) => void,
  stop: AbortSignal
): Promise<Result> {
  for (let tries = 1; ; tries++) {
    try {
      return await start()
    } catch (error) {
      if (!(error instanceof Error) || !isDiskFull(error) || stop.aborted) throw error
      if (tries === 1) onFull(error)
    }
    await delay(RETRY_MS, undefined, { signal: stop }).catch(() => {})
  }
}
