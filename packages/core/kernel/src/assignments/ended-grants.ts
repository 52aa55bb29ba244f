/**
 * Ended grants: who held a role until lately. A new holder waits for the leases of these members
 * (docs/how-to/roles.md).
 *
 * Pure. Compares the grants after each entry, so that none is missed when many entries are applied at once. After a
 * snapshot it is unknown who held a role in between.
 */
import type { EndedGrant, GrantHistory, Kernel } from '../state.ts'

/** Beyond this the list is replaced by one row for each role, with an unknown member. */
const ENDED_MAX = 1_000

export const startGrantHistory = ({ grants, roles }: Kernel['control']): GrantHistory => ({
  present: new Map(grants),
  limited: new Map([...roles.values()].map(({ id, holders }) => [id, holders > 0])),
  ended: []
})

/** Roles or members changed by an entry. */
export function recordEndedGrants({ control, grantHistory: history }: Kernel): void {
  const { grants, roles, appliedIndex: endedIndex } = control
  const ended: EndedGrant[] = []
  for (const [id, { role, member, fence }] of history.present) {
    if (grants.get(id)?.fence !== fence) ended.push({ role, member, fence, endedIndex })
  }
  for (const { id, holders } of roles.values()) {
    if (holders > 0 && history.limited.get(id) === false)
      ended.push({ role: id, member: null, fence: endedIndex, endedIndex })
  }
  remember(history, control, ended)
}

/** A snapshot replaced the state: every role may have had holders that neither state knows. */
export function recordUnknownGrants({ control, grantHistory: history }: Kernel): void {
  remember(history, control, unknownHolders(control))
}

const unknownHolders = ({ roles, appliedIndex }: Kernel['control']): readonly EndedGrant[] =>
  [...roles.values()]
    .filter(({ holders }) => holders > 0)
    .map(({ id }) => ({ role: id, member: null, fence: appliedIndex, endedIndex: appliedIndex }))

function remember(history: GrantHistory, control: Kernel['control'], ended: readonly EndedGrant[]): void {
  const { present, limited } = startGrantHistory(control)
  replaceAll(history.present, present)
  replaceAll(history.limited, limited)
  if (ended.length === 0) return
  history.ended = [...history.ended, ...ended]
  if (history.ended.length > ENDED_MAX) history.ended = unknownHolders(control)
}

function replaceAll<Value>(target: Map<string, Value>, source: ReadonlyMap<string, Value>): void {
  target.clear()
  for (const [key, value] of source) target.set(key, value)
}
