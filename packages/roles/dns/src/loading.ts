/**
 * The time in which a starting name server waits for the reports of the nodes. Resolvers cache a denial and secondaries
 * copy it, so the server answers SERVFAIL for what it cannot know yet, and gives its zones to nobody.
 */
import { type Context, steadyNow } from '@hivemind/role'
import type { Directory } from './directory.ts'

/**
 * A node without services never reports any, so the wait needs an end. That must come before `role enable` stops
 * waiting for an idle role, after five seconds.
 */
const LOADING_MS_MAX = 4_000

export class Loading {
  readonly #directory: Directory
  readonly #endMs: number

  constructor (directory: Directory) {
    this.#directory = directory
    // The agent keeps the reports, so the time of an earlier process counts, as after an update of the role.
    const waitedMs = Math.max(0, steadyNow() - (directory.announcedAt ?? Infinity))
    this.#endMs = performance.now() + LOADING_MS_MAX - waitedMs
  }

  /** Whether the server must still wait. If so, the role is reconciled again when the time is up. */
  continues ({ again }: Pick<Context<unknown>, 'again'>): boolean {
    const leftMs = this.#endMs - performance.now()
    if (leftMs <= 0 || this.#directory.hasAllReports) return false
    again(Date.now() + leftMs)
    return true
  }
}
