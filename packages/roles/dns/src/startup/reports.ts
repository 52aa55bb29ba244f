/**
 * The facts of each node on each topic. After a restart, saved facts stand in for those that have not arrived. Pure.
 */
import type { FeedRow, MemberRow, StateChanges } from '@hivemind/role'

type Source = Pick<FeedRow, 'topic' | 'origin'>

const keyOf = ({ topic, origin }: Source): string => `${topic} ${origin}`

export class Reports {
  /** Rises with each change. */
  version = 0
  readonly #received = new Map<string, FeedRow>()
  readonly #restored = new Map<string, FeedRow>()

  get all(): readonly FeedRow[] {
    return [...this.#received.values(), ...this.#restored.values()]
  }

  hasReceived(source: Source): boolean {
    return this.#received.has(keyOf(source))
  }

  receive({ put, drop }: StateChanges['feeds']): void {
    for (const source of drop) this.#received.delete(keyOf(source))
    for (const row of put) {
      this.#received.set(keyOf(row), row)
      this.#restored.delete(keyOf(row))
    }
    this.version += put.length + drop.length
  }

  /** @returns the saved rows that are needed */
  restore(saved: readonly FeedRow[]): readonly FeedRow[] {
    const needed = saved.filter(row => !this.hasReceived(row))
    for (const row of needed) this.#restored.set(keyOf(row), row)
    return needed
  }

  /** Forget saved rows for good, so that they do not count again when their node returns. @returns these rows */
  dropRestored(isOutdated: (row: FeedRow) => boolean): readonly FeedRow[] {
    const outdated = [...this.#restored.values()].filter(isOutdated)
    for (const row of outdated) this.#restored.delete(keyOf(row))
    this.version += outdated.length
    return outdated
  }
}

/** Whether the log says that a node can report on a topic. */
export const mayReport = (member: MemberRow | undefined, topic: string, self: string): boolean =>
  member !== undefined && (member.reachable || member.id === self) && member.publishes?.includes(topic) === true
