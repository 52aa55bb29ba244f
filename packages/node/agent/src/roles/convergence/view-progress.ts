/** Asks the process of a role how far it has reconciled its views. */
import { setTimeout as delay } from 'node:timers/promises'
import { type HeldRoleProgress, VIEW_PROGRESS, viewProgress } from '@hivemind/role/protocol'

/** A role that computes for longer must not delay its node's answer, so it is not asked again until it answers. */
const PROGRESS_MS = { inTime: 500, atAll: 60_000 }

type Call = (ask: string, deadlineMs: number) => Promise<unknown>

export class ViewProgressQuery {
  readonly #call: Call
  #isOwed = false

  constructor(call: Call) {
    this.#call = call
  }

  async ask(): Promise<HeldRoleProgress['views']> {
    if (this.#isOwed) return 'working'
    this.#isOwed = true
    const asked = this.#call(VIEW_PROGRESS, PROGRESS_MS.atAll)
      .catch(() => null)
      .finally(() => {
        this.#isOwed = false
      })
    const answer = await Promise.race([asked, delay(PROGRESS_MS.inTime, null, { ref: false })])
    return viewProgress.safeParse(answer).data ?? 'working'
  }
}
