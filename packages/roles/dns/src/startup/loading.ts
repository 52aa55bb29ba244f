/**
 * The time in which a starting name server catches up with the log and with the reports of the nodes. Resolvers cache a
 * denial, so the server answers SERVFAIL for what it cannot know yet. It also gives its zones to nobody, because its
 * new serial would make old records look newer than those of a secondary.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { type Context, steadyNow } from '@hivemind/role'
import type { Directory } from '../directory.ts'

/**
 * A node without services never reports any, so the wait needs an end. That must come before `role enable` stops
 * waiting for an idle role, after five seconds.
 */
const LOADING_MS_MAX = 4_000
/** A leader usually answers within this time, which spares the clients of an updated role any SERVFAIL. */
const FIRST_ANSWER_MS = 250
const RETRY_MS = 500

type RoleContext = Pick<Context<unknown>, 'again' | 'refresh'>

export class Loading {
  readonly #directory: Directory
  readonly #context: RoleContext
  /** Null until a leader has confirmed that this node has the whole log. */
  #endMs: number | null = null
  #isClosed = false

  constructor(directory: Directory, context: RoleContext) {
    this.#directory = directory
    this.#context = context
  }

  get awaitsLeader(): boolean {
    return this.#endMs === null
  }

  /** Ask for a leader. If none answers at once, this returns and goes on asking. */
  async start(): Promise<void> {
    // The agent keeps the reports, so the time of an earlier process counts, as after an update of the role.
    const waitedMs = Math.max(0, steadyNow() - (this.#directory.announcedAt ?? Infinity))
    const contact = this.#reachLeader()
    if (await Promise.race([contact, delay(FIRST_ANSWER_MS, false)])) {
      this.#endMs = performance.now() + LOADING_MS_MAX - waitedMs
      return
    }
    void contact.then(isReached => {
      if (!isReached) return
      this.#endMs = performance.now() + LOADING_MS_MAX
      this.#context.again(Date.now())
    })
  }

  /** @returns false if the server was closed first */
  async #reachLeader(): Promise<boolean> {
    while (!this.#isClosed) {
      try {
        await this.#context.refresh()
        return true
      } catch {
        await delay(RETRY_MS, undefined, { ref: false })
      }
    }
    return false
  }

  /** Whether the server must still wait. If so, the role is reconciled again when the time is up. */
  continues(): boolean {
    if (this.#endMs === null) return true
    if (this.#directory.hasAllReports) return false
    // The missing reports cannot arrive at a node that was cut off again, so its wait begins anew.
    if (this.#directory.degraded) this.#endMs = performance.now() + LOADING_MS_MAX
    const leftMs = this.#endMs - performance.now()
    if (leftMs > 0) this.#context.again(Date.now() + leftMs)
    return leftMs > 0
  }

  close(): void {
    this.#isClosed = true
  }
}
