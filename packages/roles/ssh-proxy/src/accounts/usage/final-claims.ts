/**
 * Decides whether to believe a proxy that calls its report final. Pure.
 *
 * A final report is saved before others, and changes the roster. A compromised proxy could use up the budget that way,
 * so the log must show that the proxy is drained, and a proxy that takes its claim back is not believed for an hour.
 */
import { isDeepStrictEqual } from 'node:util'
import { isLeaving, MACHINE, pickFields, readRows } from '@hivemind/contracts'
import type { FeedRow, MemberRow, StateChanges } from '@hivemind/role'
import { IS_FINAL } from '../../shared/accounting.ts'

const DOUBT_MS = 3_600_000
const MACHINE_STATE = pickFields(MACHINE, 'state')

export class FinalClaims {
  /** The names of the machines that the role `fleet` is taking away, by the id of their resource. */
  readonly #leaving = new Map<string, string>()
  /** The facts that were believed to be final, and when such a claim was last taken back, by the id of the node. */
  readonly #believed = new Map<string, FeedRow['facts']>()
  readonly #revokedAt = new Map<string, number>()

  apply({ members, resources: { put, drop } }: StateChanges): void {
    for (const id of members.drop) for (const byNode of [this.#believed, this.#revokedAt]) byNode.delete(id)
    for (const id of drop) this.#leaving.delete(id)
    for (const {
      row: { id, name },
      definition
    } of readRows(MACHINE_STATE, put)) {
      if (isLeaving(definition)) this.#leaving.set(id, name)
      else this.#leaving.delete(id)
    }
  }

  /** Whether a report is final. The answer is remembered, so that a later change of that report is noticed. */
  accept({ origin, facts }: FeedRow, member: MemberRow | undefined, now: number): boolean {
    const isClaimed = facts[IS_FINAL] === true && member !== undefined && this.#isDrained(member)
    const before = this.#believed.get(origin)
    if (before !== undefined && !(isClaimed && isDeepStrictEqual(before, facts))) this.#revokedAt.set(origin, now)
    const isFinal = isClaimed && Math.abs(now - (this.#revokedAt.get(origin) ?? -Infinity)) >= DOUBT_MS
    if (isFinal) this.#believed.set(origin, facts)
    else this.#believed.delete(origin)
    return isFinal
  }

  #isDrained({ name, isDraining }: MemberRow): boolean {
    return isDraining === true || [...this.#leaving.values()].includes(name)
  }
}
