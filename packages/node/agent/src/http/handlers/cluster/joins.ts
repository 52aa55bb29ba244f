/** The handlers for join tokens and join requests, with which a cluster admits new nodes. */
import type { JoinRequest, JoinToken } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, wallMs } from '@hivemind/base'
import {
  dataOn,
  type EntryBodies,
  errorFromCode,
  readmissionId,
  type JoinRequest as StoredRequest,
  type Token
} from '@hivemind/control'
import { newJoinToken } from '../../../membership/new-join-token.ts'
import { timeText } from '../../../os/time.ts'
import { type HandlersOf, list, one, type Service } from '../../call/call.ts'
import { draft, proposeOne, proposeRepeatable, waitForApplied } from '../../call/write-commands.ts'

/** How many guests and other data of a replaced member a join request lists. */
const DATA_MAX = 100

/** The error code that the joining node receives. */
const DENIED = 'HIVE_JOIN_DENIED'

export const handlers: HandlersOf<'joins'> = {
  'join-token-list'(call) {
    return list(
      call,
      'JoinTokenList',
      call.node.view().tokens.map(token => tokenOf(token, call.node.now()))
    )
  },

  /** The secret is in this answer only; the log holds its hash. */
  async 'join-token-create'(call) {
    const { role, uses, ttlMs, voter, tags, replaces, reason } = call.body
    const expiresAt = wallMs(call.node.now() + ttlMs)
    const { fact, text } = newJoinToken({ role, uses, voter, tags, replaces, expiresAt })
    const written = await proposeOne(call, draft(call, 'token-created', fact, { reason }))
    await waitForApplied(call, written.index)
    call.reply.header('cache-control', 'no-store')
    return one(
      call,
      'JoinTokenCreated',
      { ...written, id: fact.id, token: text(call.node.view()), role, voter, uses, expiresAt: timeText(expiresAt) },
      'linearizable'
    )
  },

  async 'join-token-revoke'(call) {
    const { id } = call.params
    const written = await proposeOne(call, draft(call, 'token-revoked', { id }, { reason: call.query.reason }))
    await waitForApplied(call, written.index)
    return one(call, 'JoinTokenRevoked', { ...written, id }, 'linearizable')
  },

  'join-request-list'(call) {
    const matching = call.node
      .view()
      .requests.filter(({ status }) => call.query.status === undefined || status === call.query.status)
    return list(
      call,
      'JoinRequestList',
      matching.map(request => requestOf(call, request))
    )
  },

  'join-request-show'(call) {
    const found = call.node.view().requests.find(({ id }) => id === call.params.id)
    if (found !== undefined) return one(call, 'JoinRequest', requestOf(call, found))
    throw new HivemindError(
      errorOf('HIVE_NOT_FOUND', `there is no join request "${call.params.id}"`, {
        hint: 'List them: hivemind join-request list.'
      })
    )
  },

  async 'join-request-approve'(call) {
    const { id: request } = call.params
    const { reason } = call.body
    const waiting = readmissionOf(call, request)
    const entry =
      waiting === undefined
        ? draft(call, 'join-approved', { request, by: 'operator' }, { reason })
        : draft(call, 'member-readmitted', waiting, { reason })
    const written = await proposeRepeatable(call, entry, 'HIVE_REQUEST_DECIDED', decidedAs(call, request, 'approved'))
    await waitForApplied(call, written.index)
    return one(call, 'JoinApproved', { ...written, request }, 'linearizable')
  },

  async 'join-request-deny'(call) {
    const { id: request } = call.params
    const { reason } = call.body
    if (readmissionOf(call, request) !== undefined) {
      const found =
        `${request} is for a member that is shut out; it stays shut out unless approved, so there is no need to ` +
        'deny it'
      throw new HivemindError(errorFromCode('HIVE_MEMBER_SHUT_OUT', found))
    }
    const entry = draft(call, 'join-denied', { request, code: DENIED, message: reason }, { reason })
    const written = await proposeRepeatable(call, entry, 'HIVE_REQUEST_DECIDED', decidedAs(call, request, 'denied'))
    await waitForApplied(call, written.index)
    return one(call, 'JoinDenied', { ...written, request }, 'linearizable')
  }
}

/** The member that is shut out and waits under this ID; undefined for the request of a new node. */
function readmissionOf({ node }: Pick<Service, 'node'>, request: string): EntryBodies['member-readmitted'] | undefined {
  for (const member of node.control().members.values()) {
    const { id, shutOutEpoch } = member
    if (shutOutEpoch !== undefined && readmissionId(member) === request) return { member: id, since: shutOutEpoch }
  }
  return undefined
}

/** The index at which a request got this decision; null when it got another one. */
const decidedAs =
  ({ node }: Pick<Service, 'node'>, id: string, decision: StoredRequest['status']) =>
  () => {
    const found = node.view().requests.find(request => request.id === id)
    return found?.status === decision ? found.decidedIndex : null
  }

function tokenOf(token: Token, now: number): JoinToken {
  const { id, role, voter, uses, usesLeft, expiresAt, revoked, createdIndex } = token
  const status = revoked ? 'revoked' : usesLeft === 0 ? 'used' : expiresAt <= now ? 'expired' : 'usable'
  return { id, role, voter, uses, usesLeft, expiresAt: timeText(expiresAt), status, createdIndex }
}

/** The member that approving this request would remove, with the data on its disks. */
function replacedBy(
  { node }: Pick<Service, 'node'>,
  { claim, replaces, status }: StoredRequest
): Pick<JoinRequest, 'replaces'> {
  if (replaces !== true || status !== 'waiting') return {}
  const old = node.view().members.find(({ id, name }) => name === claim.name && id !== claim.id)
  if (old === undefined) return {}
  const kept = [...dataOn(node.control(), old.id)].slice(0, DATA_MAX).map(({ kind, name }) => `${kind}/${name}`)
  return { replaces: { id: old.id, name: old.name, data: kept } }
}

function requestOf(call: Pick<Service, 'node'>, stored: StoredRequest): JoinRequest {
  const { id, claim, voter, token, via, status, code, message, requestedIndex, requestedAt, decidedIndex, decidedBy } =
    stored
  const since = status === 'waiting' ? call.node.control().members.get(claim.id)?.shutOutEpoch : undefined
  return {
    id,
    voter,
    via,
    status,
    code,
    message,
    requestedIndex,
    decidedIndex,
    decidedBy,
    claim: { id: claim.id, name: claim.name, addresses: [...claim.addresses], version: claim.version },
    token: token?.id ?? null,
    ...replacedBy(call, stored),
    ...(since !== undefined && { shutOutEpoch: since }),
    requestedAt: timeText(requestedAt)
  }
}
