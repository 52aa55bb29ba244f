/** What the agent has learned about the store of a consumer from its calls, and when it asks the store again. */
import type { ConsumerStatus } from '../process/local-status.ts'
import type { CallOutcome } from './decisions.ts'

const RECHECK_MS = 10_000
/** A replay may take only a moment, but somebody should learn that the store has lost data. */
const REWIND_SHOWN_MS = 15 * 60_000

export class StoreWatch {
  readonly #nowMs: () => number
  #recheckAtMs = 0
  #rewind: { readonly text: string; readonly untilMs: number } | null = null
  #table: ConsumerStatus['table']
  /** The position that the store is known to have committed last; undefined while that is in doubt. */
  #confirmed: string | null | undefined
  #hasGotBatch = false

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  get isRecheckDue(): boolean {
    return this.#nowMs() >= this.#recheckAtMs
  }

  /** Whether the store has committed nothing after that position. */
  confirms(position: string | null): boolean {
    return this.#confirmed === position
  }

  /** Whether it has got a batch, and has not said since what it has committed. */
  get mayHaveCommitted(): boolean {
    return this.#hasGotBatch && this.#confirmed === undefined
  }

  resumed(outcome: CallOutcome): void {
    this.#recheckAtMs = this.#nowMs() + RECHECK_MS
    if (outcome.type !== 'resumed') return
    this.#table = outcome.table
    this.#confirmed = outcome.position
  }

  /** Wait for the outcome of a batch that ends at that position. */
  async applies(position: string | undefined, applying: Promise<CallOutcome>): Promise<CallOutcome> {
    const before = this.#confirmed
    this.#confirmed = undefined
    this.#hasGotBatch = true
    const outcome = await applying
    this.#recheckAtMs = this.#nowMs() + RECHECK_MS
    if (outcome.type === 'applied') this.#confirmed = position
    else if (outcome.type === 'invalid' || outcome.type === 'missing') this.#confirmed = before
    return outcome
  }

  /** @param text - what the store has lost; null to forget an earlier loss */
  noteRewind(text: string | null): void {
    this.#rewind = text === null ? null : { text, untilMs: this.#nowMs() + REWIND_SHOWN_MS }
  }

  status(): Pick<ConsumerStatus, 'rewind' | 'table'> {
    return {
      ...(this.#rewind !== null && this.#nowMs() < this.#rewind.untilMs && { rewind: this.#rewind.text }),
      ...(this.#table && { table: this.#table })
    }
  }
}
