/**
 * Trust in the cluster: a token names the voters of its time, and only they can vouch for the cluster to the node that
 * joins. They do so by signing its approval, or by passing it on over their own connection, whose other end is proved.
 *
 * So when another voter leads, the node must ask through one that the token names. The leader says so before it writes
 * anything: a node that would not trust the approval becomes no member and spends no use of the token.
 *
 * Pure.
 */
import type { ErrorDetails, NodeId } from '@hivemind/base'
import { isUnreachable } from '@hivemind/control'
import { errorOf } from '../errors.ts'
import type { JoinReply, JoinRequestMessage, PeerAddress, PreflightMessage, SignedDigest } from '../message.ts'
import type { JoinState, Kernel, Requester } from '../state.ts'

const ADDRESSES_MAX = 16

/** Leader: the answer to a node that would not trust an approval which takes this way; null when it would. */
export function redirectJoin(kernel: Kernel, message: JoinRequestMessage, requester: Requester): JoinReply | null {
  const { trusts = [] } = message
  const relay = requester.type === 'peer' ? requester.peer : kernel.self
  if (trusts.length === 0 || trusts.includes(kernel.self) || trusts.includes(relay)) return null
  const peers = reachableVouchers(kernel, trusts)
  const names = peers.map(({ name, addresses: [address = ''] }) => `${name} at ${address}`).join(' or ')
  const why = `the token is older than the vote of ${kernel.name}, which leads now; join through ${names}`
  return {
    type: 'refused',
    request: '',
    error: untrustedError(kernel, message) ?? errorOf('HIVE_JOIN_VIA', why),
    peers
  }
}

/** The error when none of the members that the token names can vouch for the cluster any more. */
export function untrustedError(
  kernel: Kernel,
  { trusts = [] }: JoinRequestMessage | PreflightMessage
): ErrorDetails | null {
  if (trusts.length === 0 || reachableVouchers(kernel, trusts).length > 0) return null
  const names = trusts.map(id => kernel.control.members.get(id)?.name ?? id).join(', ')
  return errorOf('HIVE_JOIN_UNTRUSTED', `the token names only voters that are gone or unreachable now: ${names}`)
}

const reachableVouchers = ({ control }: Kernel, trusts: readonly NodeId[]): PeerAddress[] =>
  trusts.flatMap(id => {
    const member = control.members.get(id)
    return member === undefined || isUnreachable(control, id)
      ? []
      : [{ id, name: member.name, addresses: member.addresses }]
  })

/** Joining node: whether a voter that the token names signed the approval or passed it on. */
export const isVouchedFor = ({ plan: { token } }: JoinState, from: NodeId, { signer }: SignedDigest): boolean =>
  token === null || token.voters.includes(signer) || token.voters.includes(from)

/**
 * Joining node: ask the members that the token names next. Their addresses need no proof, because the connection proves
 * who answers.
 *
 * @returns whether there is one that was not asked yet
 */
export function askVouchers(joining: JoinState, peers: readonly PeerAddress[]): boolean {
  const named = peers.filter(({ id }) => joining.plan.token?.voters.includes(id))
  const more = named.flatMap(({ addresses }) => addresses).filter(address => !joining.addresses.includes(address))
  if (more.length === 0 || joining.addresses.length >= ADDRESSES_MAX) return false
  joining.addresses = [...more, ...joining.addresses].slice(0, ADDRESSES_MAX)
  joining.at = 0
  return true
}
