/**
 * Distant peers: two members that do not vote may never get a connection, as behind different NATs. The lack of one
 * then says nothing, so they judge each other only by the indirect probes of the voters.
 *
 * Pure. Divergence: SWIM expects that every member can reach every other, and asks for indirect probes only once.
 */
import type { Peer, Swim } from '../state.ts'

/** Whether a peer may work although it has no connection to us. A voter may just not have been dialled by it yet. */
export const mayLackConnection = ({ voters }: Swim, { id, isDirect }: Peer): boolean =>
  !isDirect && voters.length > 0 && !voters.includes(id)

export const isDistant = (swim: Swim, peer: Peer): boolean =>
  mayLackConnection(swim, peer) && !swim.voters.includes(swim.self)
