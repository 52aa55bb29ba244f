/** The age of the state as the agent has told it last. While the agent is silent, that state goes on ageing. */
import type { StateAge } from './messages.ts'

/** The agent tells the age every two seconds. */
export const SILENT_MS = 5_000

export class ToldAge {
  readonly #nowMs: () => number
  #told: StateAge = { ms: 0, behind: false }
  #toldAtMs: number

  constructor(nowMs = (): number => performance.now()) {
    this.#nowMs = nowMs
    this.#toldAtMs = nowMs()
  }

  take(age: StateAge = { ms: 0, behind: false }): void {
    this.#told = age
    this.#toldAtMs = this.#nowMs()
  }

  get present(): StateAge {
    const { ms, behind } = this.#told
    const silentMs = Math.round(this.#nowMs() - this.#toldAtMs)
    // A state that was current at the last message most likely still is.
    return behind || silentMs > SILENT_MS ? { ms: ms + silentMs, behind: true } : this.#told
  }
}
