/** The steps of a shutdown: closing the parts of an agent in order, and recording why the cluster has fenced it. */
import { utimes } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import type { ErrorDetails } from '@hivemind/base'
import type { Effect } from '@hivemind/kernel'
import type { Logger } from './os/logging.ts'
import { printError } from './os/process-exit.ts'
import type { SecretService } from './secrets/service.ts'
import type { DataDirectory } from './storage/data-directory.ts'
import { writeQuarantine } from './storage/rejoin.ts'
import type { Storage } from './storage/startup-recovery.ts'

/** Limits of a shutdown, since a disk may hang. */
export const SHUTDOWN_MS = {
  /** Time to close all connections of an agent that must stop. With a frozen disk, the longer limit applies. */
  disconnect: 500,
  disconnectFrozen: 3_000,
  /** For a removed agent to release its roles, to stop its processes, and then to close. */
  releaseRoles: 25_000,
  endProcesses: 7_000,
  close: 1_000,
  /** Time to close for a node that rejoins or has left, which may wait for a slow disk. */
  closeFully: 30_000
} as const

/** A disk that takes longer than this to change the time of a file is frozen, or as good as that. */
const FROZEN_MS = 250

/** Whether a write would block the event loop, as while the volume is frozen for a snapshot. */
export function isFrozen({ path }: Pick<DataDirectory, 'path'>): Promise<boolean> {
  const now = new Date()
  return Promise.race([
    utimes(path, now, now).then(
      () => false,
      () => false
    ),
    delay(FROZEN_MS, true)
  ])
}

type Part = readonly [name: string, close: () => void | Promise<void> | undefined]

/** A failure is logged and does not prevent the next part from closing: the last ones release the directory's lock. */
export async function closeAll(log: Logger, parts: readonly Part[]): Promise<void> {
  for (const [part, close] of parts) {
    try {
      await close()
    } catch (error) {
      log.warn({ part, error: String(error) }, 'did not close cleanly; acknowledged writes are safe')
    }
  }
}

/** Neither a role that fails nor one that hangs may keep a fenced node from ending its processes. */
export async function stopRoles(log: Logger, stop: () => Promise<void>): Promise<void> {
  await Promise.race([closeAll(log, [['roles', stop]]), delay(SHUTDOWN_MS.releaseRoles, undefined, { ref: false })])
}

/**
 * The database closes last, because it holds the lock of the directory.
 *
 * @param options - `reopens` if this process opens the agent again. Commands must still find it by its pid meanwhile.
 */
export async function closeStorage(
  directory: DataDirectory,
  { wal, db }: Storage,
  { reopens = false } = {}
): Promise<void> {
  try {
    await wal.close()
  } finally {
    if (reopens) directory.flushPeers()
    else directory.markStopped()
    await db.close()
  }
}

/** Whether a fenced node is out for good. Any other may return with its identity. */
export const isRemoval = ({ code }: Pick<ErrorDetails, 'code'>): boolean =>
  code === 'HIVE_MEMBER_LEFT' || code === 'HIVE_MEMBER_CUT'

/** Save and log why the cluster no longer accepts this node, with the marks that its next start needs. */
export function recordRemoval(
  { error, laterBoot, rejoin, quarantine }: Effect & { type: 'fence' },
  directory: DataDirectory,
  log: Logger,
  secrets: Pick<SecretService, 'forgetKeys'>
): void {
  if (laterBoot !== undefined) directory.skipBoots(laterBoot)
  if (quarantine !== undefined) writeQuarantine(directory, error)
  if (isRemoval(error)) secrets.forgetKeys()
  if (rejoin !== undefined) {
    log.warn({ code: error.code, peers: rejoin }, `${error.message}; the node archives its state and rejoins`)
  } else {
    directory.writeLastError(error)
    log.error({ code: error.code, hint: error.hint }, error.message)
    printError(error)
  }
}
