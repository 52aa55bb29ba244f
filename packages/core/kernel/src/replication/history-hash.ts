/**
 * The hash of the log in appends. A leader sends the hash of its log before the new entries, and the follower compares
 * it with that of its own log (raft/src/replication/follower.ts).
 *
 * Pure. The log on disk has a chain hash for each entry, so the caller looks it up there: nothing is hashed twice.
 */
import type { Index } from '@hivemind/base'
import type { Input } from '../input.ts'
import type { Framed } from '../message.ts'

/** The hash of the log on this node's disk through an entry; 0 when it is not known. */
export type HashAt = (index: Index) => number

/** Add the sender's hash to an append. */
export function withPrevHash(framed: Framed, hashAt: HashAt): Framed {
  if (framed.protocol !== 'raft' || framed.message.type !== 'append-request') return framed
  const prevHash = hashAt(framed.message.prevIndex)
  return prevHash === 0 ? framed : { protocol: 'raft', message: { ...framed.message, prevHash } }
}

/** Add the receiver's hash to an input that has a sender's. The receiver's log must not change before the next step. */
export function withOwnHash(input: Input, hashAt: HashAt): Input {
  if (input.type !== 'frame' || input.framed.protocol !== 'raft') return input
  const { message } = input.framed
  if (message.type !== 'append-request' || message.prevHash === undefined) return input
  const ownHash = hashAt(message.prevIndex)
  return ownHash === 0 ? input : { ...input, ownHash }
}
