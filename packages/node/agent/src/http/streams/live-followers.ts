/**
 * One loop serves all followers that have reached the end of the log, so that an entry costs each of them one write.
 *
 * The loop never waits for a client. A follower that cannot take a page at once, or that has something else to send,
 * leaves the loop with the index of its next entry. Its own stream continues there, and joins again at the end.
 */
import { TIMES } from '@hivemind/base'
import type { LocalNode } from '../../status/local-node.ts'
import { type LogPages, type Page, type PageForm, pageKey } from './log-pages.ts'

export interface Follower {
  readonly form: PageForm
  /** @returns false, having sent nothing, if the page cannot be sent at once */
  send(page: Page): boolean
  /** Whether a status or a report of progress is due. */
  hasNotice(isNodeStale: boolean): boolean
  /** How long it waits for the next entry before it leaves as idle. */
  idleMs(): number
}

/** The first entry that a follower has not got from the loop, and whether it has left because the log was idle. */
export interface Departure {
  readonly next: number
  readonly isIdle: boolean
}

interface Member {
  readonly follower: Follower
  readonly leave: (isIdle?: boolean) => void
  next: number
  idleTimer?: NodeJS.Timeout
}

type Source = Pick<LocalNode, 'onApplied' | 'readableIndex' | 'clusterStatus'>

/** A node is degraded only after a while without a leader, so an ordinary election is not reported. */
export function isNodeStale(node: Pick<LocalNode, 'clusterStatus'>): boolean {
  const { degraded, lagTicks, isLogFull = false } = node.clusterStatus()
  return degraded || isLogFull || lagTicks > TIMES.behindTicks
}

export class LiveFollowers {
  readonly #node: Source
  readonly #pages: LogPages
  readonly #members = new Set<Member>()
  #unsubscribe = (): void => {}
  #isServing = false

  constructor(node: Source, pages: LogPages) {
    this.#node = node
    this.#pages = pages
  }

  /**
   * Send new entries to a follower until it leaves the loop.
   *
   * @param next - the index after the last applied entry
   */
  follow(follower: Follower, next: number, disconnected: AbortSignal): Promise<Departure> {
    if (disconnected.aborted) return Promise.resolve({ next, isIdle: false })
    const { promise, resolve } = Promise.withResolvers<Departure>()
    const onAbort = (): void => leave()
    const leave = (isIdle = false): void => {
      if (!this.#members.delete(member)) return
      if (this.#members.size === 0) this.#unsubscribe()
      clearTimeout(member.idleTimer)
      disconnected.removeEventListener('abort', onAbort)
      resolve({ next: member.next, isIdle })
    }
    const member: Member = { follower, leave, next }
    if (this.#members.size === 0) this.#unsubscribe = this.#node.onApplied(() => void this.#serve())
    this.#members.add(member)
    disconnected.addEventListener('abort', onAbort)
    restartIdleTimer(member)
    return promise
  }

  async #serve(): Promise<void> {
    if (this.#isServing) return
    this.#isServing = true
    for (;;) {
      // Raft's messages go first, because the followers on other nodes wait for them.
      await new Promise(setImmediate)
      const end = this.#node.readableIndex()
      const behind = [...this.#members].filter(({ next }) => next <= end)
      if (behind.length === 0) break
      const groups = Map.groupBy(behind, ({ next, follower }) => pageKey(next, follower.form))
      await Promise.all([...groups.values()].map(group => this.#sendPage(group, end)))
    }
    this.#isServing = false
  }

  /** @param group - members at the same entry, and with the same form */
  async #sendPage(group: readonly Member[], end: number): Promise<void> {
    const [
      {
        next,
        follower: { form }
      }
    ] = group as [Member]
    // After a failed read, each stream reads for itself, and so ends with its own error.
    const page = await this.#pages.from(next, end, form).catch(() => null)
    const isStale = isNodeStale(this.#node)
    for (const member of group) {
      if (!this.#members.has(member)) continue // It has left during the read.
      const { follower } = member
      if (page === null || page.next === next || follower.hasNotice(isStale) || !follower.send(page)) {
        member.leave()
        continue
      }
      member.next = page.next
      if (follower.hasNotice(isStale)) member.leave()
      else restartIdleTimer(member)
    }
  }
}

function restartIdleTimer(member: Member): void {
  clearTimeout(member.idleTimer)
  member.idleTimer = setTimeout(member.leave, member.follower.idleMs(), true)
}
