/** What the end of a container means, and when one that failed is started again. Pure. */
import { backoffMs } from '@hivemind/system'
import { describeExit, type ExitFact } from '../../../shared/run-options.ts'
import type { Exit, RunRecord } from './run-record.ts'

const PAUSE_MS = { first: 1_000, most: 60_000 } as const
/** After running for this long, a container's earlier failures no longer count. */
const STABLE_MS = 600_000

/** A whole system ends by a signal when it has shut itself down, or has to boot again: see reboot(2). */
const BOOT_AGAIN = 129
const SHUT_DOWN = 130
const KILLED = 137

export function exitFactOf({ run, isSystem, isAsked }: RunRecord, { code, isOutOfMemory }: Exit): ExitFact {
  if (isAsked || (isSystem && code === BOOT_AGAIN)) return { run, code, outcome: 'asked' }
  if (code === 0 || (isSystem && code === SHUT_DOWN)) return { run, code, outcome: 'finished' }
  return { run, code, outcome: code === KILLED && isOutOfMemory ? 'out-of-memory' : 'failed' }
}

/** Whether the container has ended by itself, and is not to be started again. */
export function isFinished(last: RunRecord, exit: Exit): boolean {
  const { outcome } = exitFactOf(last, exit)
  const hasSucceeded = outcome === 'finished' && last.isServer !== true
  return outcome !== 'asked' && last.restart !== 'always' && (hasSucceeded || last.restart === 'no')
}

export interface Restart {
  /** The number of consecutive failures, including the last one. */
  readonly failures: number
  readonly atMs: number
  /** Empty if it has not failed. */
  readonly problem: string
}

/** @param run - number of the start that is wanted now */
export function planRestart(run: number, last: RunRecord | null, exit: Exit | null): Restart {
  if (last === null || exit === null || last.run !== run || exitFactOf(last, exit).outcome === 'asked')
    return { failures: 0, atMs: 0, problem: '' }
  const failures = exit.atMs - last.startedAt >= STABLE_MS ? 1 : last.failures + 1
  const pauseMs = backoffMs(failures, PAUSE_MS.first, PAUSE_MS.most)
  return {
    failures,
    atMs: exit.atMs + pauseMs,
    problem: `${describeExit(exitFactOf(last, exit))}; restarting in ${pauseMs / 1_000} s`
  }
}

/** A time beyond the longest pause comes from a clock that has been set back since. */
export const mustWait = (atMs: number, now: number): boolean => now < atMs && atMs - now <= PAUSE_MS.most + 1
