/**
 * Join requests, and their approval or denial.
 *
 * Pure. An approval that fails its checks when it is applied denies the request, so a new node always gets an answer.
 * The message of that error is stored in the request and so is part of the state's hash: the texts of the errors that
 * `checkTokenApproval` and `checkAdmission` return must be the same in all releases (test/stored-texts.test.ts).
 */
import { type ErrorDetails, type Index, LIMITS, type NodeId, index as toIndex, type WallMs } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { Claim, EntryBodies, EnvelopeOf } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import type { Control, JoinRequest, Member } from '../state.ts'
import { drop, put } from '../state-hash.ts'
import { admittingToken, checkToken, decisionOf, returnUse, useToken } from './join-tokens.ts'
import { addMember, checkName } from './members.ts'
import { checkReplacement, removeReplaced, replacedMember, tagsOfNewcomer } from './replacement.ts'
import { rolesInheritedFrom, withSetup } from './setup.ts'
import { isShutOut } from './shut-out.ts'
import { recordUnfinishedTeardown } from './teardown.ts'
import { checkVoterLimit } from './voters.ts'

/** Reasons to reject a request before it is stored. */
export function checkJoinRequested(control: Control, body: EntryBodies['join-requested']): ErrorDetails | null {
  const { request, claim } = body
  const gone = control.tombstones.get(claim.id)
  if (gone !== undefined) {
    const went = gone.how === 'left' ? 'left' : 'was removed'
    return errorOf('HIVE_MEMBER_REMOVED', `${claim.id}, once "${gone.name}", ${went} at index ${gone.index}`)
  }
  const taken = control.requests.get(request)
  if (taken !== undefined)
    return errorOf('HIVE_REQUEST_DECIDED', `join request ${request} exists and is ${taken.status}`)
  return checkClaim(control, body) ?? (canAddRequest(control, claim.id) ? null : requestsFull(control))
}

/** Whether the node may have the name that it claims. */
function checkClaim(control: Control, request: Pick<JoinRequest, 'claim' | 'voter' | 'replaces'>): ErrorDetails | null {
  const {
    claim: { id, name },
    replaces
  } = request
  return replaces === true ? checkReplacement(control, request) : checkName(control, name, id)
}

const requestsFull = (control: Control): ErrorDetails =>
  errorOf('HIVE_JOIN_LIMIT', `${control.requests.size} join requests are waiting, the maximum`)

/** A new request replaces a decided one, or the earlier one of the same node. */
function canAddRequest(control: Control, id: NodeId): boolean {
  if (control.requests.size < LIMITS.joinRequestsMax) return true
  for (const { status, claim } of control.requests.values()) if (status !== 'waiting' || claim.id === id) return true
  return false
}

export function applyJoinRequested(
  control: Control,
  entry: EnvelopeOf<'join-requested'>,
  at: Index
): readonly Change[] {
  const { body, at: requestedAt } = entry
  const { request: id, voter, token, via, replaces } = body
  const claim = copyClaim(body.claim)
  for (const earlier of [...control.requests.values()]) {
    if (earlier.claim.id === claim.id) drop(control, 'requests', earlier.id)
  }
  if (control.requests.size >= LIMITS.joinRequestsMax) dropOldestDecided(control)
  const member = control.members.has(claim.id)
  const request: JoinRequest = {
    id,
    claim,
    voter,
    token: token === null ? null : { id: token.id, secretHash: token.secretHash },
    via,
    ...(replaces === true ? { replaces } : {}),
    status: member ? 'approved' : 'waiting',
    code: '',
    message: '',
    requestedIndex: at,
    requestedAt,
    decidedIndex: member ? at : toIndex(0),
    decidedBy: member ? 'member' : ''
  }
  put(control, 'requests', id, request)
  return [{ type: member ? 'request-decided' : 'request-opened', request }]
}

/** Copy a claim without unknown fields: only what was checked is stored. */
export const copyClaim = ({ id, name, addresses, version }: Claim): Claim => ({
  id,
  name,
  addresses: [...addresses],
  version
})

/** A decided request moves to the end of the table, so the first decided one is the oldest. */
function dropOldestDecided(control: Control): void {
  for (const { id, status } of control.requests.values()) {
    if (status === 'waiting') continue
    drop(control, 'requests', id)
    return
  }
}

/**
 * Whether the join token of a request would admit it at a time; null when it does.
 *
 * @param neverReady - the member that it replaces was never ready, which gives back the use of a token
 */
export function checkTokenApproval(
  control: Control,
  request: JoinRequest,
  at: WallMs,
  neverReady = false
): ErrorDetails | null {
  const goes = neverReady ? replacedMember(control, request) : undefined
  const returned = goes === undefined ? undefined : admittingToken(control, goes)
  return (
    checkToken(control, request, at, returned) ?? checkAdmission(control, request) ?? checkNotShutOut(control, request)
  )
}

/** A machine that is shut out could otherwise get its name and roles back with a token and a new identity. */
function checkNotShutOut(control: Control, request: JoinRequest): ErrorDetails | null {
  const goes = replacedMember(control, request)
  if (goes === undefined || !isShutOut(control, goes)) return null
  return errorOf('HIVE_MEMBER_SHUT_OUT', `"${request.claim.name}" is shut out, so no token can replace it`)
}

/** The checks that apply to every approval, by a token or by an operator. */
export function checkAdmission(control: Control, request: JoinRequest): ErrorDetails | null {
  const { size } = control.members
  const goes = replacedMember(control, request)
  if (size >= LIMITS.membersMax && goes === undefined)
    return errorOf('HIVE_MEMBER_LIMIT', `the cluster has ${size} members, its most`)
  return checkClaim(control, request) ?? (request.voter ? checkVoterLimit(control, goes) : null)
}

export function checkDecision(control: Control, id: string): ErrorDetails | null {
  const request = control.requests.get(id)
  if (request === undefined) return errorOf('HIVE_REQUEST_UNKNOWN', `there is no join request "${id}"`)
  if (request.status === 'waiting') return null
  return errorOf('HIVE_REQUEST_DECIDED', `join request ${id} is ${request.status} since index ${request.decidedIndex}`)
}

export interface Applied {
  readonly error: ErrorDetails | null
  readonly changes: readonly Change[]
}

export function applyJoinApproved(control: Control, entry: EnvelopeOf<'join-approved'>, at: Index): Applied {
  const { by, request: id, neverReady } = entry.body
  const request = control.requests.get(id)
  if (request === undefined) return { error: checkDecision(control, id), changes: [] }
  const error =
    by === 'token' ? checkTokenApproval(control, request, entry.at, neverReady) : checkAdmission(control, request)
  if (error === null) return { error, changes: admit(control, request, entry, at) }
  return { error, changes: [deny(control, request, error.code, error.message, at, 'leader')] }
}

function admit(
  control: Control,
  request: JoinRequest,
  entry: EnvelopeOf<'join-approved'>,
  at: Index
): readonly Change[] {
  const { body, actor, at: joinedAt } = entry
  const { by, neverReady } = body
  const goes = replacedMember(control, request)
  if (neverReady === true && goes !== undefined) returnUse(control, goes)
  const inherited = rolesInheritedFrom(control, goes)
  recordUnfinishedTeardown(control, goes, entry, at)
  const ofToken = by === 'token' ? control.tokens.get(request.token?.id ?? '')?.tags : undefined
  const tags = tagsOfNewcomer(control, ofToken, goes)
  const gone = removeReplaced(control, request, at)
  const token = by === 'token' ? useToken(control, request) : undefined
  const admitted: Member = {
    ...request.claim,
    wanted: request.voter ? 'voter' : 'member',
    role: token?.role ?? '',
    joinedIndex: at,
    joinedEpoch: control.epoch,
    joinedAt,
    ...(tags !== undefined && { tags })
  }
  const member = withSetup(control, admitted, at, inherited)
  addMember(control, member)
  const decidedBy = token === undefined ? actor : decisionOf(token)
  const approved: JoinRequest = { ...request, status: 'approved', decidedIndex: at, decidedBy }
  put(control, 'requests', approved.id, approved)
  return [
    ...gone,
    { type: 'member-joined', member, request: approved.id },
    { type: 'request-decided', request: approved }
  ]
}

export function applyJoinDenied(
  control: Control,
  { body, actor }: EnvelopeOf<'join-denied'>,
  at: Index
): readonly Change[] {
  const request = control.requests.get(body.request)
  return request === undefined ? [] : [deny(control, request, body.code, body.message, at, actor)]
}

function deny(
  control: Control,
  request: JoinRequest,
  code: string,
  message: string,
  at: Index,
  decidedBy: string
): Change {
  const decided: JoinRequest = { ...request, status: 'denied', code, message, decidedIndex: at, decidedBy }
  put(control, 'requests', decided.id, decided)
  return { type: 'request-decided', request: decided }
}
