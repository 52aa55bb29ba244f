/**
 * The end of a grant. When a role moves or is disabled, its consumers should not repeat the events since their last
 * checkpoints. But the holder learns of that only from the entry that ends its grant, so it may still write them.
 *
 * Pure.
 */
import type { Control, Grant } from '../state.ts'
import { drop, put } from '../state-hash.ts'
import { recordsSuccessions } from './predecessors.ts'

/** Members of earlier releases would refuse those checkpoints. */
const SINCE = '0.1.8'

export function endGrant(control: Control, { id, role, member, fence }: Grant): void {
  drop(control, 'grants', id)
  if (!control.releases.has(SINCE) && !recordsSuccessions(control)) return
  const formerHolder = { member, fence, endedIndex: control.appliedIndex }
  for (const record of [...control.consumers.values()])
    if (record.role === role && record.member === '') put(control, 'consumers', record.id, { ...record, formerHolder })
}
