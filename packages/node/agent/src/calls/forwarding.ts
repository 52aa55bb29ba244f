/**
 * The rules for calls between two members that cannot dial each other. Such a call passes through one voter, which
 * names its origin to the receiver. Pure; peer-calls.ts carries the calls.
 */
import { errorOf } from '@hivemind/api'
import { HivemindError, type NodeId } from '@hivemind/base'
import { type Control, isShutOut, isUnreachable } from '@hivemind/control'
import type { Kernel } from '@hivemind/kernel'
import type { CallMessage } from '@hivemind/wire'
import { ASK_WITH_SCOPE, ASK_WITH_TERMS, knowsNat } from '../compat.ts'

/** From the origin to a voter, and from there to the receiver. Each wraps a call, and names the node at the far end. */
export const FORWARD = 'forward'
export const FORWARDED = 'forwarded'
export interface WrappedCall extends CallMessage { readonly node: NodeId }

export type Membership = Readonly<Pick<Kernel, 'self' | 'control' | 'open' | 'conditions'>>

/** Secrets, their keys and the code of roles are left out on purpose. So are the two names above: there is one hop. */
const FORWARDABLE: ReadonlySet<string> = new Set([
  'role-ask', ASK_WITH_TERMS, ASK_WITH_SCOPE, 'role-status', 'role-commands', 'role-facts', 'role-restart',
  'role-messages', 'node-progress', 'roll-call', 'usage', 'metrics', 'debug-show', 'debug-set', 'debug-report'
])

/** Of the API, only the reads that carry no token pass. */
export const isForwardable = ({ name, input }: CallMessage): boolean =>
  FORWARDABLE.has(name) || (name === 'api' && Object(input).token === '')

/** The voters that could pass on a call to a member; none if it is connected. */
export function forwardersTo ({ control, open, conditions }: Membership, to: NodeId): readonly NodeId[] {
  if (open.has(to) || !isAdmitted(control, to) || isUnreachable(control, to) || !knowsNat(control, to)) return []
  return control.voters.filter(id =>
    open.has(id) && knowsNat(control, id) && (conditions.get(id)?.condition ?? 'alive') === 'alive')
}

/** Whether this node passes on calls and tunnels to a member. It never dials for another node. */
export const forwardsTo = ({ self, control, open }: Membership, to: NodeId): boolean =>
  control.voters.includes(self) && open.has(to) && isAdmitted(control, to)

/**
 * Whether to believe a peer that a call is from another node. A call from this node itself would have root's rights.
 */
export const acceptsForwarded = ({ self, control }: Membership, peer: NodeId, origin: NodeId): boolean =>
  control.voters.includes(peer) && origin !== self && isAdmitted(control, origin)

const isAdmitted = (control: Control, id: NodeId): boolean => control.members.has(id) && !isShutOut(control, id)

/** @throws {HivemindError} HIVE_API_BAD_REQUEST */
export function readWrappedCall (given: unknown): WrappedCall {
  const { node, name, input = null } = Object(given) as Partial<Record<string, unknown>>
  if (typeof node === 'string' && typeof name === 'string' && isForwardable({ name, input }))
    return { node: node as NodeId, name, input }
  throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', 'this call cannot pass through a voter'))
}

/** The network and the limits know nodes only by their ids, and users know them by their names. */
export function withNodeNames ({ control }: Membership, error: unknown): unknown {
  if (!(error instanceof HivemindError) || !(error.code === 'HIVE_BUSY' || error.code.startsWith('HIVE_NET_')))
    return error
  const message = error.message.replace(/\w+/g, word => control.members.get(word as NodeId)?.name ?? word)
  return message === error.message ? error : new HivemindError({ ...error.details, message }, { cause: error })
}

/** The first frame of a tunnel that a voter is to pass on. Any other tunnel begins with the bare ticket. */
export const wrapTicket = (to: NodeId, ticket: string): string => `${FORWARD} ${to} ${ticket}`

/** @returns null for a bare ticket. The ticket inside has no space, so it cannot be wrapped again. */
export function unwrapTicket (text: string): { readonly to: NodeId, readonly ticket: string } | null {
  const [word, to, ticket, more] = text.split(' ', 4)
  return word === FORWARD && ticket !== undefined && more === undefined ? { to: to as NodeId, ticket } : null
}
