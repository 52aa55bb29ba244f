/** What has led to a change of an address, for `hivemind why`. Pure. */
import type { WriteOptions } from '@hivemind/role'
import type { AddressDefinition } from './address.ts'
import type { AddressView } from './view.ts'

/** A move has no cause if it follows from what the nodes have seen of each other. */
export function groundsOf (
  { address, row, candidates, departure }: AddressView, { holder, reason }: Partial<AddressDefinition>
): WriteOptions {
  if (holder === undefined) return { cause: row.changedIndex, reason: 'no other node has it any more' }
  const name = holder === '' ? 'no node' : candidates.find(({ id }) => id === holder)?.name ?? holder
  const isOrdered = address.holder === '' || (holder !== '' && holder === address.moveTo)
  return { cause: isOrdered ? row.changedIndex : departure, reason: `${name} gets it, because ${reason}` }
}
