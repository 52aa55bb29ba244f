/**
 * Join requests on the leader: checks the token, the version and the identity, writes the decision to the log, and
 * signs what an approved node needs to start.
 *
 * Pure. Every answer follows from the applied state, so a repeated request changes nothing.
 */
import {
  areCompatible,
  drawHex,
  type ErrorDetails,
  fingerprintText,
  index,
  isOlder,
  type NodeId,
  OLDEST_NEIGHBOUR,
  ticks,
  WAYS_TO_UPGRADE,
  wallMs
} from '@hivemind/base'
import {
  type Claim,
  checkAdmission,
  errorFromCode,
  isShutOut,
  isTooOld,
  type JoinRequest,
  type Member,
  precheck,
  readmissionId
} from '@hivemind/control'
import { status as raftStatus, votesIn } from '@hivemind/raft'
import { appliedVoters } from '../consensus/applied-configuration.ts'
import { stepRaft } from '../consensus/consensus.ts'
import { type Effects, note } from '../effect.ts'
import { errorOf } from '../errors.ts'
import { removalError } from '../membership/eviction.ts'
import type { Digest, JoinReply, JoinRequestMessage, PeerAddress, PreflightMessage, Request } from '../message.ts'
import { answerRequester } from '../proposals/answers.ts'
import { proposeAsLeader, proposeChained } from '../proposals/proposals.ts'
import type { HeldJoin, Kernel, LeaderRequest } from '../state.ts'
import { needsSignatures } from '../upstream/log-relay.ts'
import { tokenApproval, tokenError } from './token-approval.ts'
import { signatureError, storedToken } from './token-proof.ts'
import { redirectJoin } from './trust.ts'
import { waitingError } from './waiting-requests.ts'

/** With a token the answer waits for the decision, but not longer than this; without one the node asks again later. */
const HOLD_TICKS = 40

/** A proposal that is not applied by then is made again. */
const REPROPOSE_TICKS = 50

const FOREIGN_NODES_MAX = 64

/** Log once that a node of another cluster contacted us, or we contacted it. */
export function reportForeignNode(
  kernel: Kernel,
  from: NodeId,
  { code, message }: ErrorDetails,
  effects: Effects
): void {
  const { foreignNodes } = kernel
  if (code !== 'HIVE_JOIN_WRONG_CLUSTER' || foreignNodes.has(from) || foreignNodes.size >= FOREIGN_NODES_MAX) return
  foreignNodes.add(from)
  const fields = { from, code, reason: message }
  effects.push(note('warn', 'a node of another cluster contacted this one and is ignored', fields))
}

/** A join request as it would be in the log. */
export const draftRequest = (
  from: NodeId,
  { claim, voter, token, replaces }: Omit<JoinRequestMessage, 'type'>
): Omit<JoinRequest, 'via'> => ({
  id: '',
  claim: { ...claim, id: from },
  voter,
  token: storedToken(token),
  ...(replaces === true ? { replaces } : {}),
  status: 'waiting',
  code: '',
  message: '',
  requestedIndex: index(0),
  requestedAt: wallMs(0),
  decidedIndex: index(0),
  decidedBy: ''
})

export function wrongClusterError(kernel: Kernel, found: string): ErrorDetails {
  const own = kernel.control.cluster
  const why = `${kernel.name} belongs to cluster "${own?.name}" (${own?.id}), but the other node names cluster ${found}`
  return errorOf('HIVE_JOIN_WRONG_CLUSTER', why)
}

/** Answer a join request, or hold it until the decision is applied. */
export function handleJoinRequest(
  kernel: Kernel,
  work: LeaderRequest,
  { from, message }: Request & { type: 'admit' },
  effects: Effects
): void {
  const reply = decideJoin(kernel, work, from, message, effects)
  // A token is decided at once, so the node need not ask again.
  if (reply.type === 'pending' && message.token !== null)
    kernel.heldJoins.push({ work, from, message, until: ticks(kernel.tick + HOLD_TICKS) })
  else answerRequester(kernel, work.requester, { type: 'admitted', reply }, effects)
}

/** Answer the requests whose decision takes too long. They are still pending. */
export function answerOverdueJoins(kernel: Kernel, effects: Effects): void {
  if (kernel.heldJoins.some(({ until }) => kernel.tick >= until))
    answerHeldJoins(kernel, ({ until }) => kernel.tick >= until, effects)
}

function answerHeldJoins(kernel: Kernel, isDue: (held: HeldJoin) => boolean, effects: Effects): void {
  const due = kernel.heldJoins.filter(isDue)
  kernel.heldJoins = kernel.heldJoins.filter(held => !isDue(held))
  for (const { work, from, message } of due) {
    const reply = decideJoin(kernel, work, from, message, effects)
    answerRequester(kernel, work.requester, { type: 'admitted', reply }, effects)
  }
}

function decideJoin(
  kernel: Kernel,
  { requester }: LeaderRequest,
  from: NodeId,
  message: JoinRequestMessage,
  effects: Effects
): JoinReply {
  const { control } = kernel
  const refused = (error: ErrorDetails, request = ''): JoinReply => ({ type: 'refused', request, error })
  const relay = requester.type === 'peer' ? requester.peer : kernel.self
  const error = immediateError(kernel, from, message) ?? signatureError(kernel, message, from, relay)
  if (error !== null) {
    reportForeignNode(kernel, from, error, effects)
    return refused(error)
  }
  const redirected = redirectJoin(kernel, message, requester)
  if (redirected !== null) return redirected
  const member = control.members.get(from)
  if (member?.shutOutEpoch !== undefined) return pendingReply(kernel, readmissionId(member))
  if (member !== undefined) {
    stepRaft(kernel, { type: 'peer-emptied', peer: from }, effects)
    return approvalReply(kernel, member)
  }
  const request = latestRequest(kernel, from)
  if (request?.status === 'waiting') return pendingReply(kernel, request.id)
  if (request?.status === 'denied' && !allowsNewRequest(kernel, request, message))
    return refused(errorFromCode(request.code, request.message), request.id)
  return openRequest(kernel, from, message, effects)
}

/** Why the node cannot join, whatever its token allows; null when it may. */
export function immediateError(
  kernel: Kernel,
  from: NodeId,
  { cluster, claim }: JoinRequestMessage | PreflightMessage
): ErrorDetails | null {
  const { control } = kernel
  if (cluster !== '' && cluster !== control.cluster?.id) return wrongClusterError(kernel, cluster)
  if (!areCompatible(claim.version, kernel.version))
    return errorOf('HIVE_JOIN_VERSION', `the joining node runs ${claim.version}, ${kernel.name} runs ${kernel.version}`)
  // Simulated clusters carry the numbers of earlier releases, to produce the logs of those releases.
  if (isOlder(claim.version, OLDEST_NEIGHBOUR) && !isOlder(kernel.version, OLDEST_NEIGHBOUR)) {
    const found = `the joining node runs ${claim.version}, expected ${OLDEST_NEIGHBOUR} or later`
    return errorOf('HIVE_JOIN_VERSION', `${found}: ${WAYS_TO_UPGRADE}`)
  }
  if (isTooOld(control, claim.version)) {
    const why = `the joining node runs ${claim.version}, and the cluster already uses what newer releases added`
    return errorOf('HIVE_JOIN_VERSION', why)
  }
  if (!appliedVoters(control).includes(from) && !votesByLog(kernel, from)) return removalError(kernel, from)
  const why = `identity ${from} is already a voter of this cluster, and a voter cannot join with an empty log`
  return errorOf('HIVE_JOIN_AMNESIA', why)
}

/** Raft uses the latest configuration in the log, committed or not (thesis 4.1). */
const votesByLog = ({ mode, raft }: Kernel, id: NodeId): boolean =>
  mode === 'raft' && votesIn(raftStatus(raft).configuration, id)

/**
 * Whether a denied node may ask again: with another token, or with one that is valid now. An operator's denial stays.
 */
function allowsNewRequest(kernel: Kernel, request: JoinRequest, message: JoinRequestMessage): boolean {
  if (request.token?.id !== message.token?.id) return true
  if (request.code === 'HIVE_JOIN_DENIED') return false
  const again = { ...draftRequest(request.claim.id, message), via: request.via }
  if (message.token === null) return checkAdmission(kernel.control, again) === null
  return tokenError(kernel, again) === null
}

function openRequest(kernel: Kernel, from: NodeId, message: JoinRequestMessage, effects: Effects): JoinReply {
  const key = `join ${from}`
  const again = kernel.joinRetryAt.get(key)
  if (again !== undefined && kernel.tick < again) return pendingReply(kernel, '')
  const request = `J-${drawHex(kernel, 10)}`
  const claim: Claim = { ...message.claim, id: from } // Only the connection proves the identity.
  const { voter, token, replaces } = message
  const more = replaces === true ? { replaces } : {}
  const body = { request, claim, voter, token: storedToken(token), via: kernel.self, ...more }
  const fact = { type: 'join-requested', body }
  const header = { version: 1, txid: '', actor: 'leader', cause: '', reason: '', trace: '', session: '', sequence: 0 }
  const error = (token === null ? waitingError(kernel) : null) ?? precheck(kernel.control, { ...fact, ...header })
  if (error !== null) return { type: 'refused', request: '', error }
  kernel.joinRetryAt.set(key, ticks(kernel.tick + REPROPOSE_TICKS))
  const draft = { ...draftRequest(from, message), via: kernel.self }
  if (token !== null && tokenError(kernel, draft) === null) {
    // One append for the request and its approval: every member wakes up and writes once, not twice. The approval is
    // checked again when it is applied, because two nodes may use a token for the last time at the same moment.
    kernel.joinRetryAt.set(request, ticks(kernel.tick + REPROPOSE_TICKS))
    proposeChained(kernel, fact, { type: 'join-approved', body: tokenApproval(kernel, request, draft) }, effects)
  } else proposeAsLeader(kernel, fact.type, body, '', '', effects)
  return pendingReply(kernel, request)
}

const pendingReply = (kernel: Kernel, request: string): JoinReply => ({
  type: 'pending',
  request,
  clusterName: kernel.control.cluster?.name ?? ''
})

function latestRequest(kernel: Kernel, from: NodeId): JoinRequest | undefined {
  let latest: JoinRequest | undefined
  for (const request of kernel.control.requests.values()) {
    if (request.claim.id === from && (latest === undefined || request.requestedIndex > latest.requestedIndex))
      latest = request
  }
  return latest
}

/** What an approved node needs to start, signed. */
function approvalReply(kernel: Kernel, member: Member): JoinReply {
  const { control } = kernel
  const peers: PeerAddress[] = []
  const twice = needsSignatures(kernel) ? [kernel.self] : [] // See `approvalNeedsSignatures`.
  for (const id of [...new Set<NodeId>([kernel.self, ...control.voters]), ...twice]) {
    const known = control.members.get(id)
    if (known !== undefined && !isShutOut(control, id)) peers.push({ id, name: known.name, addresses: known.addresses })
  }
  const digest: Digest = {
    cluster: control.cluster?.id ?? ('' as Digest['cluster']),
    clusterName: control.cluster?.name ?? '',
    lineage: control.lineage,
    epoch: control.epoch,
    index: member.joinedIndex,
    member: member.id,
    voters: control.voters,
    peers,
    state: { index: control.appliedIndex, hash: fingerprintText(control.hash) }
  }
  return {
    type: 'approved',
    request: latestRequest(kernel, member.id)?.id ?? '',
    signed: kernel.tools.signDigest(digest)
  }
}

/** The decision about a join request was applied: answer the requests that wait for it. */
export function joinDecided(kernel: Kernel, request: JoinRequest, effects: Effects): void {
  kernel.joinRetryAt.delete(request.id)
  kernel.joinRetryAt.delete(`join ${request.claim.id}`)
  if (kernel.leadsFrom === 0) return
  answerHeldJoins(kernel, ({ from }) => from === request.claim.id, effects)
  effects.push({
    type: 'note',
    lane: 'early',
    level: 'info',
    message: `join ${request.status}`,
    fields: {
      request: request.id,
      name: request.claim.name,
      peer: request.claim.id,
      by: request.decidedBy,
      code: request.code
    }
  })
}
