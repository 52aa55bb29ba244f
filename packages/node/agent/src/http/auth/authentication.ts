/**
 * Authentication: finds out who makes a call. A caller either opens the Unix socket or sends a token.
 *
 * The owner, the group and the mode 0660 of the socket decide who can open it, and such a caller is an admin on this
 * node. A token that is sent over the socket never reduces these rights. It decides who the log names as the actor: the
 * token's owner if the token permits the route, and otherwise the account of the agent.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { isDeepStrictEqual } from 'node:util'
import { READ_ONLY_HEADER, readAccessToken } from '@hivemind/api/internal'
import { type Claimant, parsePeerAddress, type TokenScope } from '@hivemind/base'
import {
  authorityOf,
  type Control,
  hasProof,
  includesPermission,
  type Member,
  type TokenPermission
} from '@hivemind/control'
import { accountActor, LOCAL_TCP_ACTOR } from '../../audit/actors.ts'
import { isValidFrom } from '../../os/networks.ts'
import type { LocalNode } from '../../status/local-node.ts'

export type Transport = 'unix' | 'tcp' | 'https'

/** Where a request came from. */
export interface Listener {
  readonly transport: Transport
  /** Aborted when an admin turns the port off, or moves it. */
  readonly closed?: AbortSignal
}

export interface Caller {
  /** For the access log: `unix`, `tcp`, `nobody`, or who owns the access token. */
  readonly name: string
  /** The actor that is recorded in the log entries of this call. */
  readonly actor: string
  /** Null for a caller without a valid token. */
  readonly permission: TokenPermission | null
  /** The limits of a deployer's token. They stay when the caller is reduced to a viewer, who could read more. */
  readonly scope?: TokenScope | undefined
  /** The types of events that a producer's token may append. */
  readonly events?: readonly string[] | undefined
  /** The access token to send along if the call is delegated to a voter; empty for none. */
  readonly token: string
  /** Set if an access token has authenticated the caller, so that the token can be checked again later. */
  readonly shown?: { readonly token: string; readonly address: string | undefined }
  /** Set if the token was not valid. The audit log names `token:NAME` if its secret was right, and else `nobody`. */
  readonly rejected?: string
  /** Set for a caller on this machine who has the rights of the agent's account. */
  readonly isLocal?: true
  /** Set if the caller has sent the read-only header, which reduces it to a viewer without a token. */
  readonly readsOnly?: true
  /** Set for a caller whose token would permit more than reading, if this node had contact with a quorum. */
  readonly isCutOff?: true
  /** Set for a caller whose network may read metrics and health without a token. */
  readonly monitors?: true
}

export const ANONYMOUS: Caller = { name: 'nobody', actor: 'nobody', permission: null, token: '' }
const SOCKET_PEER: Caller = { name: 'unix', actor: accountActor(), permission: 'admin', token: '', isLocal: true }
const BEARER: Caller = { name: 'tcp', actor: LOCAL_TCP_ACTOR, permission: 'admin', token: '', isLocal: true }

/** Whose share of a limit a call takes. */
export const claimantOf = ({ actor, permission }: Pick<Caller, 'actor' | 'permission'>): Claimant => ({
  actor,
  isAdmin: permission === 'admin'
})

export const hasLostRights = (before: Caller, { permission, scope }: Caller): boolean =>
  before.permission !== null &&
  (permission === null || !includesPermission(permission, before.permission) || !isDeepStrictEqual(scope, before.scope))

export interface AuthenticationOptions {
  readonly listenerOf: (request: IncomingMessage) => Listener
  /** The token of the local TCP listener; null when there is none. */
  readonly token: string | null
  /** Whether metrics and health are open to an address. */
  readonly isMonitor: (address: string | undefined) => boolean
  /** Told about each use of a valid access token. */
  readonly uses: { note(token: string, actor: string): void }
  readonly control: () => Pick<Control, 'resources' | 'keys'>
  readonly now: () => number
}

/** Find the caller by the listener and the token. */
export function callerResolver({
  listenerOf,
  token,
  isMonitor,
  uses,
  control,
  now
}: AuthenticationOptions): (request: IncomingMessage) => Caller {
  const expected = token === null ? null : digest(token)
  const callerOf = (request: IncomingMessage): Caller => {
    const shown = bearerOf(request.headers.authorization)
    const { transport } = listenerOf(request)
    if (transport === 'unix') return shown === '' ? SOCKET_PEER : { ...SOCKET_PEER, token: shown }
    if (transport === 'tcp' && expected !== null && timingSafeEqual(digest(shown), expected)) return BEARER
    const { remoteAddress } = request.socket
    const holder = tokenHolder(shown, control(), now(), remoteAddress)
    if (holder.permission !== null) uses.note(shown, holder.actor)
    const readsNothing = holder.permission === null || holder.permission === 'producer'
    const monitors = readsNothing && transport === 'https' && isMonitor(remoteAddress)
    return monitors ? { ...holder, ...(holder.permission === null && { name: 'monitor' }), monitors } : holder
  }
  return request => (wantsReadOnly(request) ? asViewer(callerOf(request)) : callerOf(request))
}

/** A read-only console sends this header. Even root on the socket is then a viewer, and cannot download a backup. */
export const wantsReadOnly = ({ headers }: IncomingMessage): boolean => headers[READ_ONLY_HEADER] !== undefined

/** Reduce a caller to a viewer. Its local rights go, and so does its token, with which a voter would do more. */
export function asViewer(caller: Caller): Caller {
  const { name, actor, permission, scope, shown } = caller
  if (permission === null) return caller
  if (permission === 'producer') return { ...caller, token: '', readsOnly: true } // A viewer could do more.
  return { name, actor, permission: 'viewer', scope, token: '', readsOnly: true, ...(shown && { shown }) }
}

/**
 * The owner of an access token, or the anonymous caller if the token is not valid.
 *
 * @param address - the caller's IP address; if it is undefined, a token that is limited to networks is not valid
 */
export function tokenHolder(
  shown: string,
  control: Pick<Control, 'resources' | 'keys'>,
  now: number,
  address: string | undefined
): Caller {
  if (shown === '') return ANONYMOUS
  const token = readAccessToken(shown)
  const found = token === null ? '' : authorityOf(control, token.name, token.hash, now)
  if (typeof found === 'string' || !isValidFrom(found, address)) {
    const isGenuine = token !== null && hasProof(control, token.name, token.hash)
    return { ...ANONYMOUS, rejected: isGenuine ? `token:${token.name}` : ANONYMOUS.actor }
  }
  const { actor, permission, scope, events } = found
  return { actor, permission, scope, events, name: actor, token: shown, shown: { token: shown, address } }
}

/** The owner of a token that is shown on the socket of this node. */
export function localTokenHolder(node: LocalNode, token: string): Caller {
  const control = node.control()
  return tokenHolder(token, control, node.now(), hostOf(control.members.get(node.view().self)))
}

/** The address of a node. A token that is used on that node must be valid from this address. */
export const hostOf = (member: Pick<Member, 'addresses'> | undefined): string | undefined =>
  member?.addresses[0] === undefined ? undefined : parsePeerAddress(member.addresses[0], 0).host

const bearerOf = (header: string | undefined): string => /^Bearer ([\x21-\x7e]{1,512})$/i.exec(header ?? '')?.[1] ?? ''

/** Digests have equal lengths, so the comparison takes the same time for every token. */
const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
