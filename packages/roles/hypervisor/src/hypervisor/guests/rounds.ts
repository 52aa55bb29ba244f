/**
 * Checks all resting guests once a second, in one pass.
 *
 * A step of a guest's loop takes dozens of system calls, and nearly always finds what it found before. So a guest
 * without work or trouble *rests*: its loop sleeps until a round sees a change in something that the step depends on.
 */

export const ROUND_MS = 1_000
/** Even a resting guest takes a step after this time. */
export const REST_MS = 60_000
/** A timer may fire a little early, and must then wait for the round after its own. */
const EARLY_MS = 25

/** All guests are checked at the same instant, so that this process wakes only once for them. */
export const nextRoundMs = (): number => ROUND_MS + EARLY_MS - (Math.round(performance.now() + EARLY_MS) % ROUND_MS)

export interface RoundSources {
  /** What the steps of all guests depend on. The values are compared with `===`. */
  readonly inputs: () => readonly unknown[]
  /** @throws when the storage cannot be used */
  readonly storage: (name: string) => unknown
}

export interface Rest {
  /** `Rounds.generation` before the guest's last step. */
  readonly generation: number
  readonly storage: string
  /** An error counts as a change, because the next step reports it. */
  readonly hasChanged: () => boolean
  readonly wake: () => void
}

export class Rounds {
  readonly #node: RoundSources
  readonly #resting = new Set<Rest>()
  #inputs: readonly unknown[] = []
  #generation = 0
  #timer: NodeJS.Timeout | undefined

  constructor(node: RoundSources) {
    this.#node = node
  }

  /** It grows whenever a round finds new inputs, which a guest must not miss because it was in a step just then. */
  get generation(): number {
    return this.#generation
  }

  /** Check a guest in each round, for as long as it sleeps. */
  async watch(rest: Rest, sleep: Promise<void>): Promise<void> {
    this.#resting.add(rest)
    this.#schedule()
    await sleep
    this.#resting.delete(rest)
  }

  #schedule(): void {
    this.#timer ??= setTimeout(() => this.#round(), nextRoundMs()).unref()
  }

  #round(): void {
    this.#timer = undefined
    if (this.#resting.size === 0) return
    const inputs = this.#node.inputs()
    if (inputs.some((input, index) => input !== this.#inputs[index])) this.#generation++
    this.#inputs = inputs
    const opened = new Set<string>()
    for (const { generation, storage, hasChanged, wake } of this.#resting) {
      try {
        // This comes first, because a look at the files of a storage that hangs would never end.
        if (!opened.has(storage)) this.#node.storage(storage)
        opened.add(storage)
        if (generation !== this.#generation || hasChanged()) wake()
      } catch {
        wake()
      }
    }
    this.#schedule()
  }
}
