/** The wall clock as the kernel sees it: without short errors (kernel/steady-clock.ts), which are logged. */
import type { WallMs } from '@hivemind/base'
import { type ClockStep, readClock, startClock } from '@hivemind/kernel'
import type { Logger } from '../logging.ts'

export class WallClock {
  readonly #log: Pick<Logger, 'warn'>
  readonly #clock = startClock(Date.now(), performance.now())

  constructor (log: Pick<Logger, 'warn'>) { this.#log = log }

  get lastStep (): ClockStep | null { return this.#clock.lastStep }

  now (): WallMs {
    const before = this.#clock.lastStep
    const wasUsed = before?.used
    const now = readClock(this.#clock, Date.now(), performance.now())
    const { lastStep } = this.#clock
    if (lastStep === null || (lastStep === before && lastStep.used === wasUsed)) return now
    const seconds = Math.round(lastStep.byMs / 1_000)
    this.#log.warn({ seconds }, lastStep.used
      ? 'the new time of the system clock is used from now on'
      : 'the system clock stepped; jobs and log entries follow when the new time has lasted for up to ten minutes')
    return now
  }
}
