/**
 * Join tokens: whom a token admits, how often, and until when.
 *
 * Pure. A use counts when the approval is applied, so a token never admits more nodes than it has uses. The removal of
 * a member that was never ready gives it back.
 */
import { type ErrorDetails, type Index, LIMITS, type NodeId, type WallMs } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { Draft, EntryBodies, EnvelopeOf } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import type { Control, JoinRequest, Token } from '../state.ts'
import { put } from '../state-hash.ts'

export function checkTokenCreated(control: Control, body: EntryBodies['token-created']): ErrorDetails | null {
  if (control.tokens.has(body.id)) return errorOf('HIVE_TOKEN_TAKEN', `a join token "${body.id}" exists`)
  const { size } = control.tokens
  if (size < LIMITS.tokensMax) return null
  return errorOf('HIVE_TOKEN_LIMIT', `the cluster has ${size} join tokens, the maximum`)
}

export function applyTokenCreated(
  control: Control,
  { body }: EnvelopeOf<'token-created'>,
  at: Index
): readonly Change[] {
  const { id, secretHash, role, uses, expiresAt, voter, tags, replaces } = body
  const token: Token = {
    id,
    secretHash,
    role,
    uses,
    usesLeft: uses,
    expiresAt,
    voter,
    revoked: false,
    createdIndex: at,
    ...(tags !== undefined && { tags }),
    ...(replaces !== undefined && { replaces })
  }
  put(control, 'tokens', id, token)
  return []
}

export const checkTokenRevoked = (control: Control, { id }: EntryBodies['token-revoked']): ErrorDetails | null =>
  control.tokens.has(id) ? null : errorOf('HIVE_TOKEN_NOT_FOUND', `there is no join token "${id}"`)

export function applyTokenRevoked(control: Control, { body }: EnvelopeOf<'token-revoked'>): readonly Change[] {
  const token = control.tokens.get(body.id)
  if (token !== undefined) put(control, 'tokens', token.id, { ...token, revoked: true })
  return []
}

/**
 * Whether the token of a request is valid at a time. The messages are stored in the state (join-requests.ts).
 *
 * @param returned - the token that gets a use back with this approval
 */
export function checkToken(
  control: Control,
  { token: proof, voter }: JoinRequest,
  at: WallMs,
  returned?: Token
): ErrorDetails | null {
  if (proof === null) return errorOf('HIVE_TOKEN_UNKNOWN', 'the request came without a join token')
  const token = control.tokens.get(proof.id)
  if (token === undefined) return errorOf('HIVE_TOKEN_UNKNOWN', `join token "${proof.id}" does not exist`)
  const { id, uses } = token
  if (token.secretHash !== proof.secretHash) {
    return errorOf('HIVE_TOKEN_FORGED', `the secret of join token "${id}" is wrong`)
  }
  if (token.revoked) return errorOf('HIVE_TOKEN_REVOKED', `join token "${id}" was revoked`)
  if (at >= token.expiresAt) {
    return errorOf(
      'HIVE_TOKEN_EXPIRED',
      `join token "${id}" expired ${Math.ceil((at - token.expiresAt) / 1_000)} s ago`
    )
  }
  if (token.usesLeft < 1 && returned !== token)
    return errorOf('HIVE_TOKEN_USED', `join token "${id}" has been used ${uses} of ${uses} times`)
  if (voter && !token.voter) {
    return errorOf('HIVE_TOKEN_NOT_FOR_VOTER', `join token "${id}" admits members, and a voter asks`)
  }
  return null
}

/** Whether an entry creates a token that sets the tags of its nodes. */
export const setsTags = ({ type, body }: Pick<Draft, 'type' | 'body'>): boolean =>
  type === 'token-created' && (body as EntryBodies['token-created']).tags !== undefined

/** Whether an entry creates a token for the successor of a member. */
export const namesReplaced = ({ type, body }: Pick<Draft, 'type' | 'body'>): boolean =>
  type === 'token-created' && (body as EntryBodies['token-created']).replaces !== undefined

/** Whether an entry gives a use of a token back. */
export const returnsUse = ({ type, body }: Pick<Draft, 'type' | 'body'>): boolean =>
  (type === 'member-removed' || type === 'join-approved') && (body as EntryBodies['member-removed']).neverReady === true

/**
 * The token by which a member was admitted. Its approved request says so, which is kept as long as the member, unless
 * thousands of later ones took its place.
 */
export function admittingToken({ requests, tokens }: Control, member: NodeId): Token | undefined {
  for (const { claim, status, token, decidedBy } of requests.values()) {
    if (claim.id === member && status === 'approved' && token !== null && decidedBy === decisionOf(token))
      return tokens.get(token.id)
  }
  return undefined
}

/** How the log names a token that decided about a request. */
export const decisionOf = ({ id }: Pick<Token, 'id'>): string => `token ${id}`

/**
 * Give back the use that a member's join has spent. It happens once, because the member and its request are removed in
 * the same entry. A token that was revoked or has expired stays so.
 */
export function returnUse(control: Control, member: NodeId): void {
  const token = admittingToken(control, member)
  if (token === undefined) return
  put(control, 'tokens', token.id, { ...token, usesLeft: Math.min(token.uses, token.usesLeft + 1) })
}

/** Use the token of a request once. @returns undefined when the request has none */
export function useToken(control: Control, { token: proof }: JoinRequest): Token | undefined {
  const token = proof === null ? undefined : control.tokens.get(proof.id)
  if (token !== undefined) put(control, 'tokens', token.id, { ...token, usesLeft: token.usesLeft - 1 })
  return token
}

/** Whether the token admits nobody any more. */
export const isTokenSpent = ({ usesLeft, expiresAt, revoked }: Token, at: WallMs): boolean =>
  usesLeft < 1 || revoked || at >= expiresAt
