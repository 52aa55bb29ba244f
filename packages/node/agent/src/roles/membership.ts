/** Answers a role that lets a node join, asks how it is, or removes it: `context.membership` of the SDK. */
import { randomBytes } from 'node:crypto'
import { HivemindError, type NodeId, nodeId, type WallMs, wallMs } from '@hivemind/base'
import { type Control, type Draft, type EntryBodies, errorFromCode, fenceOf } from '@hivemind/control'
import type { Answer, Request } from '@hivemind/kernel'
import { MEMBERSHIP_REQUEST, membershipRequest, type NewJoinToken, type RoleOnNode } from '@hivemind/role/protocol'
import type { PeerCalls } from '../calls/peer-calls.ts'
import { newJoinToken } from '../membership/new-join-token.ts'
import { expectNoData } from '../membership/node-data.ts'
import { actorFor } from './authors.ts'
import type { LocalRoleStatus } from './local-status.ts'
import type { RoleCaller, RoleRequestHandler } from './role-requests.ts'

export interface MembershipNeeds {
  readonly self: { readonly id: NodeId, readonly name: string }
  readonly control: () => Readonly<Control>
  readonly now: () => WallMs
  readonly request: (request: Request, deadlineMs: number) => Promise<Answer>
  readonly calls: Pick<PeerCalls, 'call'>
  readonly localStatus: (role: string) => LocalRoleStatus | null
}

const WRITE_MS = 10_000
const STATUS_MS = 3_000

export const membershipRequests = (needs: MembershipNeeds): Readonly<Record<string, RoleRequestHandler>> => ({
  async [MEMBERSHIP_REQUEST] (caller, input) {
    const request = membershipRequest.parse(input)
    if (request.event === null) return await rolesOf(needs, nodeId(request.member))
    const { event, cause } = request
    checkCaller(caller, event, needs)
    if (event === 'token-created') return await createToken(needs, caller, request.ttlMs, request.tags, cause)
    return await removeNode(needs, caller, nodeId(request.member), request.reason, cause)
  }
})

/** These entries have no fence that the log could check, so this agent does. Both are harmless if it is behind. */
function checkCaller (
  { role: { id: role, proposes }, fence }: RoleCaller, event: string, { control, self }: MembershipNeeds
): void {
  if (fenceOf(control(), role, self.id) !== fence)
    throw new HivemindError(errorFromCode('HIVE_ROLE_FENCED', `${self.name} does not hold role ${role} any more`))
  if (proposes.events.includes(event)) return
  const message = `role ${role} writes event ${event}, and declares ${proposes.events.join(', ') || 'none'}`
  throw new HivemindError(errorFromCode('HIVE_ROLE_UNDECLARED', message))
}

async function createToken (
  needs: MembershipNeeds, caller: RoleCaller, ttlMs: number, tags: Readonly<Record<string, string>>, cause: string
): Promise<NewJoinToken> {
  const expiresAt = wallMs(needs.now() + ttlMs)
  const { fact, text } = newJoinToken(needs.control(), { role: '', uses: 1, voter: false, expiresAt, tags })
  await write(needs, caller, { type: 'token-created', body: fact, reason: '', cause })
  const control = needs.control()
  const peers = control.voters.flatMap(id => control.members.get(id)?.addresses ?? [])
  return { token: text(control), peers, expiresAt }
}

/** It is removed only if it is unreachable since the failure that is known here, so never while it works. */
async function removeNode (
  needs: MembershipNeeds, caller: RoleCaller, member: NodeId, reason: string, cause: string
): Promise<void> {
  const { members, failures } = needs.control()
  const known = members.get(member)
  if (known === undefined) return
  const failure = failures.get(member)
  if (failure?.returned !== null)
    throw new HivemindError(errorFromCode('HIVE_MEMBER_REACHABLE', `"${known.name}" is not unreachable`))
  expectNoData(needs.control(), known)
  const body = { member, failed: failure.index }
  await write(needs, caller, { type: 'member-removed', body, reason, cause }).catch((error: unknown) => {
    if (!(error instanceof HivemindError) || error.code !== 'HIVE_MEMBER_UNKNOWN') throw error
  })
}

/** Every role that the log gives to a node, as its agent describes it. */
async function rolesOf (
  { self, control, calls, localStatus }: MembershipNeeds, node: NodeId
): Promise<readonly RoleOnNode[]> {
  const state = control()
  const held = [...state.roles.keys()].filter(role => fenceOf(state, role, node) !== null)
  const rowOf = (role: string, status: LocalRoleStatus | null): RoleOnNode =>
    ({ role, state: status?.state ?? 'waiting', problem: status?.problem ?? '' })
  if (node === self.id) return held.map(role => rowOf(role, localStatus(role)))
  return await Promise.all(held.map(async (role): Promise<RoleOnNode> => {
    try {
      for await (const status of calls.call(node, 'role-status', { role }, AbortSignal.timeout(STATUS_MS)))
        return rowOf(role, status as LocalRoleStatus | null)
      return { role, state: null, problem: 'its agent gave no answer' }
    } catch (error) {
      return { role, state: null, problem: (error as Error).message }
    }
  }))
}

type Write = {
  [Type in 'token-created' | 'member-removed']: Pick<Draft, 'reason' | 'cause'> &
    { readonly type: Type, readonly body: EntryBodies[Type] }
}['token-created' | 'member-removed']

/** @throws {HivemindError} when the leader refuses it */
async function write (
  { self, request }: MembershipNeeds, { role, author, reason = '' }: RoleCaller, entry: Write
): Promise<void> {
  const draft: Draft = {
    ...entry, version: 1, txid: randomBytes(16).toString('hex'), reason: entry.reason || reason,
    actor: actorFor(author, `role:${role.id}@${self.name}`), trace: '', session: '', sequence: 0
  }
  const answer = await request({ type: 'propose', drafts: [draft] }, WRITE_MS)
  const [result] = answer.type === 'proposed' ? answer.results : []
  const error = answer.type === 'refused' ? answer.error : result?.type === 'refused' ? result.error : null
  if (error !== null) throw new HivemindError(error)
}
