/** Processes that go on when their agent has ended: finds them by their saved state, and stops them. */
import { readdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { StopPolicy } from '@hivemind/control'
import { isAlive, type ProcessIdentity } from '@hivemind/system'
import type { Logger } from '../logging.ts'
import { findByHome, signalGroup } from './process-identity.ts'
import { loadState, removeHome, saveState } from './saved-state.ts'

/** On a fenced node, processes have this long to stop before they are killed. */
const FENCED_MS = 5_000
/** A killed process that is still there after this time cannot be ended. */
const KILL_MS = 2_000
const POLL_MS = 50

interface Leftover { readonly home: string, readonly born: ProcessIdentity, readonly stop: StopPolicy }

/** Directory with one directory for each process of a node. */
export const homeOf = (dataDirectory: string): string => resolve(dataDirectory, 'processes')

/** Directories of processes that an earlier agent started. */
export function leftoverHomes (dataDirectory: string): readonly string[] {
  try {
    const home = homeOf(dataDirectory)
    return readdirSync(home).map(id => join(home, id))
  } catch { return [] }
}

/** The process that an earlier agent started for a directory; null when it has exited. */
export function findLeftover (home: string): ProcessIdentity | null {
  const born = loadState(home)?.born ?? findByHome(home)
  return born !== null && isAlive(born) ? born : null
}

function findRunning (dataDirectory: string): readonly Leftover[] {
  return leftoverHomes(dataDirectory).flatMap(home => {
    const born = findLeftover(home)
    const stop = loadState(home)?.stop ?? { signal: 'SIGTERM', ms: FENCED_MS, kills: true }
    return born === null ? [] : [{ home, born, stop }]
  })
}

/** Signal processes, wait for their end, and kill those that may be killed. @returns those that still run */
async function end (running: readonly Leftover[]): Promise<readonly Leftover[]> {
  for (const { born, stop: { signal } } of running) signalGroup(born, signal as NodeJS.Signals)
  const startedMs = performance.now()
  for (const { born, stop: { ms, kills } } of running) {
    while (isAlive(born) && performance.now() - startedMs < ms) await delay(POLL_MS)
    if (isAlive(born) && kills) signalGroup(born, 'SIGKILL')
  }
  const killedMs = performance.now()
  while (running.some(({ born, stop: { kills } }) => kills && isAlive(born)) && performance.now() - killedMs < KILL_MS)
    await delay(POLL_MS)
  return running.filter(({ born }) => isAlive(born))
}

/** Stop all processes that this node started, and delete their files: the node was removed from the cluster. */
export async function stopLeftovers (
  dataDirectory: string, log: Pick<Logger, 'info' | 'warn'>, timeoutMs = FENCED_MS
): Promise<void> {
  const running = findRunning(dataDirectory)
  for (const { home, born } of running)
    log.warn({ home, pid: born.pid }, 'stopping a process, since this node was removed from the cluster')
  await end(running.map(one => ({ ...one, stop: { signal: 'SIGTERM', ms: timeoutMs, kills: true } })))
  for (const home of leftoverHomes(dataDirectory)) removeHome(home)
}

export interface StoppedProcesses { readonly stopped: readonly number[], readonly running: readonly number[] }

/**
 * Stop the processes that a stopped agent has left running, as their templates say. Their desired state does not
 * change, so the next agent starts them again.
 *
 * @returns their pids
 */
export async function stopWithoutAgent (dataDirectory: string): Promise<StoppedProcesses> {
  const found = findRunning(dataDirectory)
  const left = await end(found)
  const stopped = found.filter(one => !left.includes(one))
  for (const { home } of stopped) {
    const saved = loadState(home)
    if (saved !== null) saveState(home, { ...saved, phase: 'off', born: null }) // Its end does not count as a crash.
  }
  const pidsOf = (leftovers: readonly Leftover[]): number[] => leftovers.map(({ born: { pid } }) => pid)
  return { stopped: pidsOf(stopped), running: pidsOf(left) }
}
