/**
 * A budget for each access token, so that no caller can use up what all of them share. Tokens are told apart by their
 * actor, so those of one person have one budget. Root on a node has no limit of its own.
 */
import { HivemindError } from '@hivemind/base'
import { errorFromCode } from '@hivemind/control'
import { isTokenActor } from '../audit/actors.ts'

/** What one token may have of a role on a node, which takes 64 requests at a time, with 32 streams among them. */
export const ROLE_BUDGETS = { requests: 32, streams: 24, checks: 16 } as const

export class TokenBudget {
  readonly #most: number
  readonly #unit: string
  readonly #used = new Map<string, number>()

  /** @param unit - what is counted, for the error */
  constructor (most: number, unit: string) {
    this.#most = most
    this.#unit = unit
  }

  /**
   * Count something as in progress.
   *
   * @param place - where it waits, such as `role nginx`; each place has its own budget
   * @returns a function that ends it, and may be called again
   * @throws {HivemindError} HIVE_BUSY
   */
  take (actor: string, place: string, amount = 1): () => void {
    if (!isTokenActor(actor)) return () => {}
    const key = `${actor} ${place}`
    const used = this.#used.get(key) ?? 0
    if (used + amount > this.#most) {
      const message = `${actor} has ${used} ${this.#unit} at ${place}, and one token may have ${this.#most}`
      throw new HivemindError(errorFromCode('HIVE_BUSY', message))
    }
    this.#add(key, amount)
    let held = amount
    return () => {
      this.#add(key, -held)
      held = 0
    }
  }

  #add (key: string, amount: number): void {
    const used = (this.#used.get(key) ?? 0) + amount
    if (used === 0) this.#used.delete(key)
    else this.#used.set(key, used)
  }
}
