/**
 * The saved state of a process: a small file beside it from which the next agent continues.
 *
 * The file is replaced as a whole, and not flushed: after a power failure no process runs that it could describe.
 */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { StopPolicy } from '@hivemind/control'
import { type ProcessIdentity, replaceFileSync } from '@hivemind/system'
import type { Phase } from './state-machine.ts'

export interface SavedState {
  readonly version: number
  readonly phase: Phase
  readonly ends: number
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

export function saveState (home: string, state: SavedState): void {
  mkdirSync(home, { recursive: true, mode: 0o700 })
  const path = join(home, FILE)
  replaceFileSync(path, JSON.stringify(state), { durable: false })
}

/** @returns null when there is no readable file */
export function loadState (home: string): SavedState | null {
  try {
    const state = JSON.parse(readFileSync(join(home, FILE), 'utf8')) as SavedState
    const { version, phase, ends, problem, startedMs, born, stop } = state
    const { startedVersion = version, sinceMs = startedMs } = state
    const isBorn = born === null || (Number.isInteger(born.pid) && typeof born.start === 'string' &&
      typeof born.boot === 'string')
    const numbers = [version, ends, startedMs, startedVersion, sinceMs]
    if (!numbers.every(Number.isFinite) || !isBorn || !PHASES.includes(phase)) return null
    return { version, phase, ends, problem: String(problem), startedMs, startedVersion, sinceMs, born, stop }
  } catch { return null }
}

const PHASES: readonly unknown[] = ['off', 'starting', 'on', 'pausing', 'spent', 'stopping', 'killing', 'stuck']

/** Delete the files of a process: its saved state, its output log and its working directory. */
export function removeHome (home: string): void { rmSync(home, { recursive: true, force: true }) }
