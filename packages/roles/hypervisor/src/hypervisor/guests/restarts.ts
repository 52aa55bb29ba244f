/** Notices a guest that ends again and again, although it runs for a while each time. Pure. */
import type { Vm } from '../../shared/vm.ts'

/** A guest that has run for so long works. */
const STABLE_MS = 600_000
/** One restart may be an accident. */
const RESTARTS_MIN = 2

export class Restarts {
  #last = { run: 0, atMs: 0, restarts: 0 }

  /** It was started. For the same order as the last time, it must have ended in between. */
  started ({ run }: Pick<Vm, 'run'>, atMs: number): void {
    const isAgain = run === this.#last.run && atMs - this.#last.atMs < STABLE_MS
    this.#last = { run, atMs, restarts: isAgain ? this.#last.restarts + 1 : 0 }
  }

  /** Its node restarts it on purpose, which is no crash. */
  reset (): void { this.#last = { run: 0, atMs: 0, restarts: 0 } }

  /** Empty if it does not keep ending, or somebody has ordered something else since. */
  problemOf ({ run, wanted, moveTo }: Pick<Vm, 'run' | 'wanted' | 'moveTo'>, nowMs: number): string {
    const { run: last, atMs, restarts } = this.#last
    const isPresent = run === last && wanted === 'running' && moveTo === '' && nowMs - atMs < STABLE_MS
    return isPresent && restarts >= RESTARTS_MIN ? 'it keeps crashing, and is started again each time' : ''
  }
}
