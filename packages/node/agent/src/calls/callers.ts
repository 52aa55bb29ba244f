/** The rules for who may send a call. Each entry of table.ts names one. Pure. */
import { errorOf as apiErrorOf, readAccessToken } from '@hivemind/api/internal'
import { type ErrorDetails, type NodeId, parsePeerAddress } from '@hivemind/base'
import { authorityOf, type Control, checkVoterOnly, isShutOut } from '@hivemind/control'
import { netErrorOf } from '@hivemind/net'
import { errorOf } from '../errors.ts'
import { isValidFrom } from '../os/networks.ts'

/** @returns why a node is refused; null if it is not */
export type Rule = (control: Control, node: NodeId) => ErrorDetails | null

/** Every node that the network admits, even if this node has not applied its join yet. All other rules add to this. */
export const anyMember: Rule = (control, node) =>
  isShutOut(control, node) ? apiErrorOf('HIVE_API_FORBIDDEN', 'a member that is shut out cannot make calls') : null

export const admittedMember =
  (request: string): Rule =>
  (control, node) =>
    isAdmitted(control, node) ? null : apiErrorOf('HIVE_API_FORBIDDEN', `only an admitted member may ${request}`)

export const voter =
  (request: string): Rule =>
  ({ voters }, node) =>
    voters.includes(node) ? null : netErrorOf('HIVE_NET_REFUSED', `only a voter may ${request}`, { changed: 'no' })

/** A voter, or any member if the setting `members.write` gives all members the rights of voters. */
export const writer =
  (request: string): Rule =>
  (control, node) =>
    checkVoterOnly(control, node, request)

export const keyHolder: Rule = (control, node) =>
  mayHoldKeys(control, node) ? null : errorOf('HIVE_SECRET_DENIED', `${node} is not a voter, and cannot receive keys`)

/** Whether a node can answer a call about secrets. */
export const secretVoter: Rule = ({ voters }, node) =>
  voters.includes(node) ? null : errorOf('HIVE_SECRET_NO_VOTER', `${node} does not vote`)

export const isAdmitted = (control: Control, id: NodeId): boolean => control.members.has(id) && !isShutOut(control, id)

/** Whether a node votes, or will do so when it has caught up. */
export const mayHoldKeys = ({ voters, outgoing, members }: Control, id: NodeId): boolean =>
  voters.includes(id) || outgoing.includes(id) || members.get(id)?.wanted === 'voter'

/** Whether a node has sent an admin's token that is valid now, and from the address of that node. */
export function isAdminToken(control: Control, node: NodeId, shown: string, now: number): boolean {
  const token = readAccessToken(shown)
  const found = token === null ? '' : authorityOf(control, token.name, token.hash, now)
  if (typeof found === 'string' || found.permission !== 'admin') return false
  const [address] = control.members.get(node)?.addresses ?? []
  return isValidFrom(found, address === undefined ? undefined : parsePeerAddress(address, 0).host)
}
