/**
 * The wall clock of a node without its short errors: what the kernel takes as the present time.
 *
 * Pure. A clock that is wrong for some seconds or minutes (a bad time server, a restored virtual machine, a slip of an
 * operator) must not reach the log, where times last: cron jobs, tokens, ended tasks. So a step of the clock is
 * believed when the new time has lasted as long as the old one had, and after ten minutes in any case. Until then the
 * old time goes on, by the monotonic clock. A clock that was wrong at the start is thus believed again soon after its
 * correction.
 */
import { type WallMs, wallMs } from '@hivemind/base'

/** Smaller steps are followed at once. */
const STEP_MS = 10_000
const BELIEVED_AFTER_MS = 600_000

/** The difference between the wall clock and the monotonic one, and since when the clock shows it. */
interface Offset {
  ms: number
  readonly since: number
}

/** The latest step of the clock. `used` when the new time is believed. */
export interface ClockStep {
  readonly at: WallMs
  readonly byMs: number
  used: boolean
}

export interface SteadyClock {
  offset: Offset
  other: Offset | null
  lastStep: ClockStep | null
  readonly believedAfterMs: number
}

/** @param believedAfterMs - shorter only in tests that let months pass */
export const startClock = (wall: number, monotonic: number, believedAfterMs = BELIEVED_AFTER_MS): SteadyClock => ({
  offset: { ms: wall - monotonic, since: monotonic },
  other: null,
  lastStep: null,
  believedAfterMs
})

/** The present time. Both clocks are in milliseconds; a new `lastStep` is worth a log line. */
export function readClock(clock: SteadyClock, wall: number, monotonic: number): WallMs {
  const ms = wall - monotonic
  const isNear = ({ ms: known }: Offset): boolean => Math.abs(ms - known) < STEP_MS
  if (isNear(clock.offset)) {
    clock.offset.ms = ms
    clock.other = null
    return wallMs(wall)
  }
  let { other } = clock
  if (other !== null && isNear(other)) other.ms = ms
  else {
    other = clock.other = { ms, since: monotonic }
    clock.lastStep = { at: wholeMs(monotonic + clock.offset.ms), byMs: ms - clock.offset.ms, used: false }
  }
  const { offset } = clock
  if (monotonic - other.since < Math.min(clock.believedAfterMs, other.since - offset.since))
    return wholeMs(monotonic + offset.ms)
  believeStep(clock)
  return wallMs(wall)
}

/** End the wait for the latest step, if there is one. */
export function believeStep(clock: SteadyClock): void {
  if (clock.other === null) return
  clock.offset = clock.other
  clock.other = null
  if (clock.lastStep !== null) clock.lastStep.used = true
}

/** The monotonic clock has fractions of a millisecond; entries have none. */
const wholeMs = (ms: number): WallMs => wallMs(Math.floor(ms))
