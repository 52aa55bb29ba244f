/**
 * Processes outlive the agent that started them. This file saves the state from which the next agent continues, finds
 * the processes again, and stops them when no supervisor runs.
 *
 * The state file is replaced as a whole and not flushed: after a power failure no process runs that it could describe.
 */
import { mkdirSync, readdirSync, readFileSync, readlinkSync, realpathSync, rmSync, statSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { StopPolicy } from '@hivemind/control'
import {
  environmentOf,
  identityOf,
  isAlive,
  type ProcessIdentity,
  processIds,
  replaceFileSync,
  sendSignal,
  statOf
} from '@hivemind/system'
import type { Logger } from '../os/logging.ts'
import { outputLogOf } from './output-log.ts'
import type { Phase } from './state-machine.ts'

export interface SavedState {
  readonly version: number
  readonly phase: Phase
  readonly ends: number
  readonly restarts: number
  readonly problem: string
  readonly startedMs: number
  /** Version of the desired state under which it was started. */
  readonly startedVersion: number
  /** When its present state began. */
  readonly sinceMs: number
  /** Null when none runs, or one is being started. */
  readonly born: ProcessIdentity | null
  /** How to stop it when no agent runs. Files of earlier releases have none. */
  readonly stop?: StopPolicy | undefined
}

const FILE = 'process.json'

/** @throws after it has removed the outdated state, whose pid would keep the next agent from looking for the process */
export function saveState(home: string, state: SavedState): void {
  mkdirSync(home, { recursive: true, mode: 0o700 })
  const path = join(home, FILE)
  try {
    replaceFileSync(path, JSON.stringify(state), { durable: false })
  } catch (error) {
    rmSync(path, { force: true })
    throw error
  }
}

/** @returns null when there is no readable file */
export function loadState(home: string): SavedState | null {
  try {
    const state = JSON.parse(readFileSync(join(home, FILE), 'utf8')) as SavedState
    const { version, phase, ends, problem, startedMs, born, stop } = state
    const { startedVersion = version, sinceMs = startedMs, restarts = 0 } = state
    const isBorn =
      born === null || (Number.isInteger(born.pid) && typeof born.start === 'string' && typeof born.boot === 'string')
    const numbers = [version, ends, restarts, startedMs, startedVersion, sinceMs]
    if (!numbers.every(Number.isFinite) || !isBorn || !PHASES.includes(phase)) return null
    return { version, phase, ends, restarts, problem: String(problem), startedMs, startedVersion, sinceMs, born, stop }
  } catch {
    return null
  }
}

const PHASES: readonly unknown[] = ['off', 'starting', 'on', 'pausing', 'spent', 'stopping', 'killing', 'stuck']

/** Delete the files of a process: its saved state, its output log and its working directory. */
export function removeHome(home: string): void {
  rmSync(home, { recursive: true, force: true })
}

/** Environment variable by which a process is found whose pid was not saved in time. */
export const HOME_VARIABLE = 'HIVEMIND_PROCESS_HOME'

/**
 * Find the process group leader that was started for a directory, when its pid is unknown. A program that writes its
 * title over its environment, as nginx does, is known by its output.
 */
export function findByHome(home: string): ProcessIdentity | null {
  const output = unlessGone(() => realpathSync(outputLogOf(home)))
  const accounts = accountsOf(home)
  const isMarked = (pid: number): boolean =>
    environmentOf(pid).includes(`${HOME_VARIABLE}=${home}`) ||
    (output !== null && unlessGone(() => readlinkSync(`/proc/${pid}/fd/1`)) === output)
  const found = processIds().find(
    pid => pid > 1 && statOf(pid)?.group === pid && accounts.includes(realUidOf(pid)) && isMarked(pid)
  )
  return found === undefined ? null : identityOf(found)
}

/**
 * Any account can set a variable, so only these count: the owner of the directory, which is the agent, and that of the
 * working directory. The program `ROLE.NAME` works in the directory of its role.
 */
function accountsOf(home: string): readonly number[] {
  const [role = '', program] = basename(home).split('.')
  const work = program === undefined ? join(home, 'work') : join(home, '..', '..', 'roles', role)
  return [home, work].flatMap(path => unlessGone(() => statSync(path).uid) ?? [])
}

const realUidOf = (pid: number): number =>
  Number(unlessGone(() => readFileSync(`/proc/${pid}/status`, 'latin1'))?.match(/\nUid:\t(\d+)/)?.[1])

function unlessGone<Value>(read: () => Value): Value | null {
  try {
    return read()
  } catch {
    return null
  }
}

/** Signal the process group of a process. @returns why that failed, or an empty string */
export const signalGroup = ({ pid }: Pick<ProcessIdentity, 'pid'>, name: NodeJS.Signals): string =>
  sendSignal(-pid, name)

export const signalProcess = ({ pid }: ProcessIdentity, name: NodeJS.Signals): string => sendSignal(pid, name)

/** On a fenced node, processes have this long to stop before they are killed. */
const FENCED_MS = 5_000
/** A killed process that is still there after this time cannot be ended. */
const KILL_MS = 2_000
const POLL_MS = 50

interface Leftover {
  readonly home: string
  readonly born: ProcessIdentity
  readonly stop: StopPolicy
}

/** Directory with one directory for each process of a node. */
export const homeOf = (dataDirectory: string): string => resolve(dataDirectory, 'processes')

/** Directories of processes that an earlier agent started. */
export function leftoverHomes(dataDirectory: string): readonly string[] {
  try {
    const home = homeOf(dataDirectory)
    return readdirSync(home).map(id => join(home, id))
  } catch {
    return []
  }
}

/** The process that an earlier agent started for a directory; null when it has exited. */
export function findLeftover(home: string): ProcessIdentity | null {
  const born = loadState(home)?.born ?? findByHome(home)
  return born !== null && isAlive(born) ? born : null
}

function findRunning(dataDirectory: string): readonly Leftover[] {
  return leftoverHomes(dataDirectory).flatMap(home => {
    const born = findLeftover(home)
    const stop = loadState(home)?.stop ?? { signal: 'SIGTERM', ms: FENCED_MS, kills: true }
    return born === null ? [] : [{ home, born, stop }]
  })
}

/** Signal processes, wait for their end, and kill those that may be killed. @returns those that still run */
async function end(running: readonly Leftover[]): Promise<readonly Leftover[]> {
  for (const {
    born,
    stop: { signal }
  } of running)
    signalGroup(born, signal as NodeJS.Signals)
  const startedMs = performance.now()
  for (const {
    born,
    stop: { ms, kills }
  } of running) {
    while (isAlive(born) && performance.now() - startedMs < ms) await delay(POLL_MS)
    if (isAlive(born) && kills) signalGroup(born, 'SIGKILL')
  }
  const killedMs = performance.now()
  while (running.some(({ born, stop: { kills } }) => kills && isAlive(born)) && performance.now() - killedMs < KILL_MS)
    await delay(POLL_MS)
  return running.filter(({ born }) => isAlive(born))
}

/** Stop all processes that this node started, and delete their files: the node was removed from the cluster. */
export async function stopLeftovers(
  dataDirectory: string,
  log: Pick<Logger, 'info' | 'warn'>,
  timeoutMs = FENCED_MS
): Promise<void> {
  const running = findRunning(dataDirectory)
  for (const { home, born } of running)
    log.warn({ home, pid: born.pid }, 'stopping a process, since this node was removed from the cluster')
  await end(running.map(one => ({ ...one, stop: { signal: 'SIGTERM', ms: timeoutMs, kills: true } })))
  for (const home of leftoverHomes(dataDirectory)) removeHome(home)
}

export interface StoppedProcesses {
  readonly stopped: readonly number[]
  readonly running: readonly number[]
}

/**
 * Stop the processes that a stopped agent has left running, as their templates say. Their desired state does not
 * change, so the next agent starts them again.
 *
 * @returns their pids
 */
export async function stopWithoutAgent(dataDirectory: string): Promise<StoppedProcesses> {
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
