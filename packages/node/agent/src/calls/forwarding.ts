/**
 * The rules for calls between two members that cannot dial each other. Such a call passes through one voter, which
 * names its origin to the receiver. Pure; peer-calls.ts carries the calls.
 */
import { HivemindError, type NodeId } from '@hivemind/base'
import { isUnreachable } from '@hivemind/control'
import type { Kernel } from '@hivemind/kernel'
import { isAdmitted } from './callers.ts'

export type Membership = Readonly<Pick<Kernel, 'self' | 'control' | 'open' | 'conditions'>>

/** The voters that could pass on a call to a member; none if it is connected. */
export function forwardersTo({ control, open, conditions }: Membership, to: NodeId): readonly NodeId[] {
  if (open.has(to) || !isAdmitted(control, to) || isUnreachable(control, to)) return []
  return control.voters.filter(id => open.has(id) && (conditions.get(id)?.condition ?? 'alive') === 'alive')
}

/** Whether this node passes on calls and tunnels to a member. It never dials for another node. */
export const forwardsTo = ({ self, control, open }: Membership, to: NodeId): boolean =>
  control.voters.includes(self) && open.has(to) && isAdmitted(control, to)

/** Whether to believe a voter that a call is from a node. A call from this node itself would have root's rights. */
export const acceptsOrigin = ({ self, control }: Membership, origin: NodeId): boolean =>
  origin !== self && isAdmitted(control, origin)

/** The network and the limits know nodes only by their ids, and users know them by their names. */
export function withNodeNames({ control }: Membership, error: unknown): unknown {
  if (!(error instanceof HivemindError) || !(error.code === 'HIVE_BUSY' || error.code.startsWith('HIVE_NET_')))
    return error
  const message = error.message.replace(/\w+/g, word => control.members.get(word as NodeId)?.name ?? word)
  return message === error.message ? error : new HivemindError({ ...error.details, message }, { cause: error })
}

/** The first frame of a tunnel that a voter is to pass on. Any other tunnel begins with the bare ticket. */
export const wrapTicket = (to: NodeId, ticket: string): string => `forward ${to} ${ticket}`

/** @returns null for a bare ticket. The ticket inside has no space, so it cannot be wrapped again. */
export function unwrapTicket(text: string): { readonly to: NodeId; readonly ticket: string } | null {
  const [word, to, ticket, more] = text.split(' ', 4)
  return word === 'forward' && ticket !== undefined && more === undefined ? { to: to as NodeId, ticket } : null
}
