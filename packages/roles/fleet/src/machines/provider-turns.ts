/**
 * Keeps a slow provider from delaying the pools of the others. Each round gives every provider a turn, but waits only
 * briefly for it. A late turn goes on in the background, and a later round takes its result.
 */
import type { ProviderName } from '../pool.ts'
import type { FleetContext } from '../view.ts'

const PATIENCE_MS = 1_000

interface Turn {
  isLate: boolean
  hasEnded: boolean
  readonly errors: unknown[]
}

export interface Round {
  /** The providers whose turn goes on. It works on their machines as they were, so nothing else should change them. */
  readonly busy: ReadonlySet<ProviderName>
  /** What the turns that have ended have thrown. */
  readonly errors: readonly unknown[]
}

export class ProviderTurns {
  readonly #turns = new Map<ProviderName, Turn>()

  /** A provider gets no new turn in the round that takes its late result, or its pools might never be scaled. */
  async take<State>(
    providers: ReadonlyMap<ProviderName, State>,
    work: (name: ProviderName, state: State) => Promise<void>,
    { again }: Pick<FleetContext, 'again'>
  ): Promise<Round> {
    const idle = [...providers].filter(([name]) => !this.#turns.has(name))
    const ended = Promise.all(
      idle.map(async ([name, state]) => {
        const turn: Turn = { isLate: false, hasEnded: false, errors: [] }
        this.#turns.set(name, turn)
        await work(name, state).catch((error: unknown) => turn.errors.push(error))
        turn.hasEnded = true
        if (turn.isLate) again(Date.now())
      })
    )
    await (providers.size > 1 ? waitBriefly(ended) : ended)
    const errors: unknown[] = []
    for (const [name, turn] of this.#turns) {
      if (turn.hasEnded) {
        this.#turns.delete(name)
        errors.push(...turn.errors)
        if (turn.isLate) again(Date.now())
      } else turn.isLate = true
    }
    return { busy: new Set(this.#turns.keys()), errors }
  }
}

async function waitBriefly(work: Promise<unknown>): Promise<void> {
  const { promise: timeout, resolve } = Promise.withResolvers<void>()
  const timer = setTimeout(resolve, PATIENCE_MS)
  await Promise.race([work, timeout])
  clearTimeout(timer)
}
