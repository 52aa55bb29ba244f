/** What the end of a container means, and when one that failed is started again. Pure. */
import { backoffMs } from '@hivemind/system'
import type { Exit, RunRecord } from './run-record.ts'

const PAUSE_MS = { first: 1_000, most: 60_000 } as const
/** After so long, a container counts as one that works. */
const STABLE_MS = 600_000

/** A whole system ends by a signal when it has shut itself down, or has to boot again: see reboot(2). */
const [BOOT_AGAIN, SHUT_DOWN] = [129, 130]
const KILLED = 137

export function hasFailed ({ isSystem, isAsked }: RunRecord, { code }: Exit): boolean {
  return code !== 0 && !isAsked && !(isSystem && (code === SHUT_DOWN || code === BOOT_AGAIN))
}

/** Whether it has ended by itself, and is not to be started again. */
export const isFinished = ({ isSystem, isAsked }: RunRecord, { code }: Exit): boolean =>
  !isAsked && (code === 0 || (isSystem && code === SHUT_DOWN))

export interface Restart {
  /** Failures one after the other, with the last one. */
  readonly failures: number
  readonly atMs: number
  /** Empty if it has not failed. */
  readonly problem: string
}

/** @param run - number of the start that is wanted now */
export function planRestart (run: number, last: RunRecord | null, exit: Exit | null): Restart {
  if (last === null || exit === null || last.run !== run || !hasFailed(last, exit))
    return { failures: 0, atMs: 0, problem: '' }
  const failures = exit.atMs - last.startedAt >= STABLE_MS ? 1 : last.failures + 1
  const pauseMs = backoffMs(failures, PAUSE_MS.first, PAUSE_MS.most)
  const reason = exit.code === KILLED && exit.isOutOfMemory
    ? 'was killed, because it needed more memory than the container may use'
    : `has ended with exit code ${exit.code}`
  return {
    failures, atMs: exit.atMs + pauseMs,
    problem: `its program ${reason}, and is started again after ${pauseMs / 1_000} s`
  }
}
