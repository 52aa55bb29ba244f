/**
 * Standby mode: an agent that has started waits until `hivemind join` or `hivemind init` writes its settings.
 *
 * Until then it creates no identity, because the disk may be an image for several nodes.
 */

import { existsSync, type FSWatcher, rmSync, watch } from 'node:fs'
import { shellWord } from '@hivemind/base'
import { standardOutput } from './os/logging.ts'
import { notifySupervisor } from './os/readiness.ts'
import type { DataDirectory } from './storage/data-directory.ts'
import { readRejoin } from './storage/rejoin.ts'

/** Polling interval for systems that have no file watches left. */
const POLL_MS = 1_000

/**
 * Wait until `agent.json` exists. The commands write it last and atomically.
 *
 * @returns false when `stop` was aborted first
 */
export async function waitForSettings(directory: DataDirectory, stop: AbortSignal): Promise<boolean> {
  const settings = directory.file('agent.json')
  if (directory.wasMember() || existsSync(settings)) return true
  directory.writePid()
  standardOutput.write(`waiting for a cluster: hivemind join PEER --data-dir ${shellWord(directory.path)}\n`)
  notifySupervisor('READY=1', 'STATUS=waiting for hivemind join or hivemind init') // Or the start would time out.
  await waitForFile(settings, directory.path, stop)
  if (stop.aborted) directory.markStopped()
  return !stop.aborted
}

/**
 * Remove the settings of a node that the cluster refused, so that the next start waits for new ones. After any other
 * failure, as a port in use or a full disk, the settings remain.
 *
 * @returns whether the node had never been a member
 */
export function forgetFailedJoin(directory: DataDirectory): boolean {
  if (directory.wasMember() || readRejoin(directory) !== null) return false
  for (const name of ['agent.json', 'join-token']) rmSync(directory.file(name), { force: true })
  return true
}

async function waitForFile(path: string, folder: string, stop: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  const check = (): void => {
    if (stop.aborted || existsSync(path)) resolve()
  }
  const watcher = watchFolder(folder, check)
  const timer = setInterval(check, POLL_MS)
  stop.addEventListener('abort', check)
  check()
  await promise
  clearInterval(timer)
  watcher?.close()
}

function watchFolder(folder: string, changed: () => void): FSWatcher | null {
  try {
    return watch(folder, changed).on('error', () => {})
  } catch {
    return null
  }
}
