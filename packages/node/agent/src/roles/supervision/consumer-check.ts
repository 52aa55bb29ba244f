/**
 * Finds out whether the new version of a role fails at events. A consumer that was stuck in the old version too stops
 * no update, because the update may be part of the repair. Pure.
 */
import type { ConsumerStatus } from '../process/local-status.ts'
import { LASTING_MS } from './regression-check.ts'

type Observed = Pick<ConsumerStatus, 'name' | 'state' | 'position' | 'index' | 'lag' | 'entry' | 'error'>

/** A consumer that gets no event in this time passes, because nothing tells when the next one comes. */
const QUIET_MS = 2_000
/** The states that new code or settings can cause. The others wait for an admin, whatever version runs. */
const FAULTS: ReadonlySet<Observed['state']> = new Set(['failing', 'invalid', 'misplaced'])

const works = ({ state }: Observed): boolean => state === 'running' || state === 'starting' || state === 'pending'

export class ConsumerCheck {
  readonly #before: readonly Observed[]
  /** How each consumer was first seen at work in the new version. */
  readonly #first = new Map<string, Observed>()
  #beganMs: number | undefined
  #hasPassed = false

  /** @param before - the consumers of the old version, just before it stops */
  constructor(before: readonly Observed[]) {
    this.#before = before
  }

  /** Call it once the new version is ready. @returns what is worse; empty for nothing, null while unknown */
  problem(consumers: readonly Observed[], nowMs: number): string | null {
    if (this.#hasPassed) return ''
    this.#beganMs ??= nowMs
    const waitedMs = nowMs - this.#beganMs
    const judged = consumers.filter(one => !this.#wasStuck(one, consumers))
    const failing = judged.find(({ state }) => FAULTS.has(state))
    if (failing !== undefined) return waitedMs < LASTING_MS ? null : failureText(failing)
    const unproven = judged.filter(one => works(one) && !this.#isProven(one, waitedMs))
    this.#hasPassed = unproven.length === 0 || waitedMs >= LASTING_MS
    return this.#hasPassed ? '' : null
  }

  /** A consumer with a new name may have inherited the event at which a removed one was stuck. */
  #wasStuck({ name }: Observed, consumers: readonly Observed[]): boolean {
    const namesake = this.#before.find(one => one.name === name)
    if (namesake !== undefined) return !works(namesake)
    return this.#before.some(old => !works(old) && consumers.every(one => one.name !== old.name))
  }

  /** Whether it has applied the events that were waiting for the new version, or none has come. */
  #isProven(present: Observed, waitedMs: number): boolean {
    if (present.state !== 'running') return false
    const { position, index, lag } = this.#first.getOrInsert(present.name, present)
    const hasCaughtUp = (present.index ?? 0) >= (index ?? 0) + (lag ?? 0)
    return hasCaughtUp && (present.position !== position || waitedMs >= QUIET_MS)
  }
}

const failureText = ({ name, entry, error }: Observed): string =>
  `its consumer ${name} fails${entry === null ? '' : ` at entry ${entry}`}: ${error}`
