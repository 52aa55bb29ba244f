/**
 * The agent's side of `context.membership` in the SDK: creates join tokens, removes nodes, fetches the status of a
 * node's roles, and works out the packages and ports that a new node needs.
 */
import { randomBytes } from 'node:crypto'
import { HivemindError, type NodeId, nodeId, wallMs } from '@hivemind/base'
import {
  type Control,
  checkDeparture,
  type Draft,
  type EntryBodies,
  errorFromCode,
  failedPolicy,
  fenceOf,
  isTokenSpent,
  type Member,
  mayRunOn,
  nameKey,
  PREPARATION_SINCE,
  processesOf,
  type Resource,
  type Role
} from '@hivemind/control'
import {
  MEMBERSHIP_REQUEST,
  type MembershipRequest,
  membershipRequest,
  NEEDS_REQUEST,
  type NeedsOfRoles,
  type NewJoinToken,
  type NodeNeeds,
  needsRequest,
  type RoleOnNode
} from '@hivemind/role/protocol'
import { actorFor } from '../../audit/actors.ts'
import { proposeDraft } from '../../calls/drafts.ts'
import { newJoinToken } from '../../membership/new-join-token.ts'
import { expectNoData } from '../../membership/node-data.ts'
import { awaitTeardown, stillLeaving } from '../../membership/teardown-wait.ts'
import type { LocalRoleStatus } from '../process/local-status.ts'
import type { NodeServices } from '../process/node-services.ts'
import type { RequestHandlers, RoleCaller } from './role-requests.ts'

interface MembershipOptions
  extends Pick<NodeServices, 'self' | 'control' | 'now' | 'request' | 'calls' | 'hostFacts' | 'catchUp'> {
  readonly localStatus: (role: string) => LocalRoleStatus | null
}

const WRITE_MS = 10_000
const STATUS_MS = 3_000
/** The first request to retire a node waits so long for its teardown, which is enough for most. */
const TEARDOWN_WAIT_MS = 3_000
/** A machine costs money, so it is deleted after this time even if its teardown keeps failing. */
const TEARDOWN_MS_MAX = 600_000

export const membershipRequests = (options: MembershipOptions): RequestHandlers<'membership'> => ({
  async [MEMBERSHIP_REQUEST](caller, input) {
    const request = membershipRequest.parse(input)
    if (request.event === null) return await rolesOf(options, nodeId(request.member))
    const { event, cause } = request
    checkCaller(caller, event === 'token-revoked' ? 'token-created' : event, options)
    if (event === 'token-created') return await createToken(options, caller, request.ttlMs, request.tags, cause)
    if (event === 'token-revoked') await revokeToken(options, caller, request.id, cause)
    else await removeNode(options, caller, request)
    return null
  }
})

/**
 * These entries have no fence that the log could check, so this agent does. A new token and the removal of a dead node
 * do no harm even if this agent's state is out of date. Before it retires a live node, a role confirms its lease.
 */
function checkCaller(
  { role: { id: role, proposes }, fence }: RoleCaller,
  event: string,
  { control, self }: MembershipOptions
): void {
  if (fenceOf(control(), role, self.id) !== fence)
    throw new HivemindError(errorFromCode('HIVE_ROLE_FENCED', `${self.name} does not hold role ${role} any more`))
  if (proposes.events.includes(event)) return
  const message = `role ${role} writes event ${event}, but declares ${proposes.events.join(', ') || 'none'}`
  throw new HivemindError(errorFromCode('HIVE_ROLE_UNDECLARED', message))
}

async function createToken(
  options: MembershipOptions,
  caller: RoleCaller,
  ttlMs: number,
  tags: Readonly<Record<string, string>>,
  cause: string
): Promise<NewJoinToken> {
  const expiresAt = wallMs(options.now() + ttlMs)
  const { fact, text } = newJoinToken({ role: '', uses: 1, voter: false, expiresAt, tags })
  await write(options, caller, { type: 'token-created', body: fact, reason: '', cause })
  const control = options.control()
  const peers = control.voters.flatMap(id => control.members.get(id)?.addresses ?? [])
  return { id: fact.id, token: text(control), peers, expiresAt }
}

/** A token with more rights than `createToken` gives is an admin's, and stays. */
async function revokeToken(options: MembershipOptions, caller: RoleCaller, id: string, cause: string): Promise<void> {
  const token = options.control().tokens.get(id)
  if (token === undefined || token.voter || token.uses > 1 || isTokenSpent(token, wallMs(options.now()))) return
  await write(options, caller, { type: 'token-revoked', body: { id }, reason: '', cause })
}

type Removal = Extract<MembershipRequest, { readonly event: 'member-removed' }>

/**
 * The entry names the failure that this agent knows of, so the log refuses the removal if the node has returned since.
 */
async function removeNode(
  options: MembershipOptions,
  caller: RoleCaller,
  { member: id, reason, cause, retire }: Removal
): Promise<void> {
  const control = options.control()
  const member = nodeId(id)
  const known = control.members.get(member)
  if (known === undefined) return
  const failure = control.failures.get(member)
  const failed = failure?.returned === null ? failure.index : undefined
  if (failed === undefined && !(retire && isBeingDeleted(control, known)))
    throw new HivemindError(errorFromCode('HIVE_MEMBER_REACHABLE', `"${known.name}" is not unreachable`))
  const facts = failed === undefined ? options.hostFacts(member) : null
  expectNoData(control, known, facts && { facts })
  // The machine is deleted even if its node has to stay a member, so the teardown comes before that check.
  if (failed === undefined) await tearDown(options, caller, known, { reason, cause })
  if (retire) expectRetirable(control, known)
  const processes = retire ? processesOf(control, member).map(({ resource }) => resource) : []
  // After the removal, nothing says which node they belonged to. But any other node may return, and then needs them.
  const isDoomed = isBeingDeleted(control, known)
  if (isDoomed) await removeProcesses(options, caller, known, processes, cause)
  const body = { member, ...(failed !== undefined && { failed }) }
  await write(options, caller, { type: 'member-removed', body, reason, cause }).catch(ignore('HIVE_MEMBER_UNKNOWN'))
  // Losing its node is a change of a process.
  const detached = processes.map(({ id, version }) => ({ id, version: version + 1 }))
  if (!isDoomed) await removeProcesses(options, caller, known, detached, cause)
}

/** @throws {HivemindError} HIVE_MEMBER_LEAVING until the node is torn down, or has had its time for that */
async function tearDown(
  options: MembershipOptions,
  caller: RoleCaller,
  node: Member,
  grounds: Pick<Draft, 'reason' | 'cause'>
): Promise<void> {
  const { control, now } = options
  const { id: member, name, departure } = node
  if (!control().releases.has(PREPARATION_SINCE)) return
  if (departure !== undefined && now() >= departure.at + TEARDOWN_MS_MAX) return
  if (departure === undefined) {
    await write(options, caller, { type: 'member-leaving', body: { member }, ...grounds })
    if (!(await options.catchUp(WRITE_MS))) throw stillLeaving(`the teardown of "${name}" has begun`)
  }
  const failed = await awaitTeardown(control, node, departure === undefined ? TEARDOWN_WAIT_MS : 0)
  if (failed.length > 0) throw stillLeaving(`the teardown of ${failed.join(', ')} has failed on "${name}"`)
}

/** A machine of a pool has the name of its node. It is `deleting` once its drain has ended, or has `failed`. */
function isBeingDeleted({ keys, resources }: Control, { name }: Member): boolean {
  const machine = resources.get(keys.get(nameKey('machine', name))?.resource ?? '')
  return ['deleting', 'failed'].includes(String(machine?.definition['state']))
}

/**
 * A node that has to stay must keep its processes, so this cannot be left to the log. The log also applies
 * `members.failed` only to unreachable nodes, which this one is about to become.
 */
function expectRetirable(control: Control, { id, name, wanted }: Member): void {
  const error = checkDeparture(control, id)
  if (error !== null) throw new HivemindError(error)
  if (wanted === 'voter')
    throw new HivemindError(errorFromCode('HIVE_MEMBER_IS_VOTER', `"${name}" is to become a voter`))
  if (failedPolicy(control).type === 'never')
    throw new HivemindError(errorFromCode('HIVE_MEMBER_KEPT', `"${name}" stays, because members.failed is "never"`))
}

async function removeProcesses(
  options: MembershipOptions,
  caller: RoleCaller,
  node: Member,
  processes: ReadonlyArray<Pick<Resource, 'id' | 'version'>>,
  cause: string
): Promise<void> {
  const reason = `its node ${node.name} is retired`
  for (const { id, version } of processes) {
    const body = { id, from: version, state: 'UNKNOWN', forced: true } as const
    await write(options, caller, { type: 'process-removed', body, reason, cause }).catch(ignore('HIVE_PROCESS_UNKNOWN'))
  }
}

const ignore =
  (code: string) =>
  (error: unknown): void => {
    if (!(error instanceof HivemindError) || error.code !== code) throw error
  }

/** Every role that the log gives to a node, as its agent describes it. */
async function rolesOf(
  { self, control, calls, localStatus }: MembershipOptions,
  node: NodeId
): Promise<readonly RoleOnNode[]> {
  const state = control()
  const held = [...state.roles.keys()].filter(role => fenceOf(state, role, node) !== null)
  const rowOf = (role: string, status: LocalRoleStatus | null): RoleOnNode => ({
    role,
    state: status?.state ?? 'waiting',
    problem: status?.problem ?? ''
  })
  if (node === self.id) return held.map(role => rowOf(role, localStatus(role)))
  return await Promise.all(
    held.map(async (role): Promise<RoleOnNode> => {
      try {
        const status = await calls.ask(node, 'role-status', { role }, AbortSignal.timeout(STATUS_MS))
        return rowOf(role, status as LocalRoleStatus | null)
      } catch (error) {
        return { role, state: null, problem: (error as Error).message }
      }
    })
  )
}

type WriteType = 'token-created' | 'token-revoked' | 'member-leaving' | 'member-removed' | 'process-removed'
type Write = {
  [Type in WriteType]: Pick<Draft, 'reason' | 'cause'> & { readonly type: Type; readonly body: EntryBodies[Type] }
}[WriteType]

/** @throws {HivemindError} when the leader refuses it */
async function write(
  { self, request }: MembershipOptions,
  { role, author, reason = '' }: RoleCaller,
  entry: Write
): Promise<void> {
  const draft: Draft = {
    ...entry,
    version: 1,
    txid: randomBytes(16).toString('hex'),
    reason: entry.reason || reason,
    actor: actorFor(author, `role:${role.id}@${self.name}`),
    trace: '',
    session: '',
    sequence: 0
  }
  const result = await proposeDraft(request, draft, WRITE_MS)
  if (result.type === 'refused') throw new HivemindError(result.error)
}

/** After that time, a role whose code could not be read is tried again. */
const RETRY_MS = 60_000
/** The ID of a node that has not joined yet, so that only its tags can match a role. */
const NEW_NODE = '' as NodeId

interface Known {
  readonly needs: Promise<NeedsOfRoles>
  retryAtMs: number
}

/** @param read - starts a process of the role, so its result is kept until the role changes */
export function needsRequests(
  control: () => Pick<Control, 'roles'>,
  read: (role: Role) => Promise<NodeNeeds>
): RequestHandlers<'node-needs'> {
  const known = new Map<string, Known & Pick<Role, 'changedIndex'>>()
  function needsOf(role: Role): Promise<NeedsOfRoles> {
    const { id, changedIndex } = role
    const last = known.get(id)
    if (last?.changedIndex === changedIndex && performance.now() < last.retryAtMs) return last.needs
    const needs = read(role).then(
      found => usable(found, role),
      (error: Error) => {
        entry.retryAtMs = performance.now() + RETRY_MS
        return { packages: [], ports: [], problems: [`role ${id}: ${error.message}`.slice(0, 400)] }
      }
    )
    const entry = { changedIndex, needs, retryAtMs: Infinity }
    known.set(id, entry)
    return needs
  }
  return {
    async [NEEDS_REQUEST]({ role: caller }, input): Promise<NeedsOfRoles> {
      if (!caller.proposes.events.includes('token-created'))
        throw new HivemindError(errorFromCode('HIVE_ROLE_UNDECLARED', `role ${caller.id} is not allowed to add nodes`))
      const node = { id: NEW_NODE, tags: needsRequest.parse(input) }
      const all = await Promise.all([...control().roles.values()].filter(role => mayRunOn(role, node)).map(needsOf))
      return {
        packages: [...new Set(all.flatMap(({ packages }) => packages))].sort(),
        ports: all.flatMap(({ ports }) => ports),
        problems: all.flatMap(({ problems }) => problems)
      }
    }
  }
}

/** A role with a limited number of holders may never run on the node, so the node is ready without its ports. */
const usable = ({ packages, ports }: NodeNeeds, { holders }: Role): NeedsOfRoles => ({
  packages,
  problems: [],
  ports: ports.filter(({ port }) => port !== 0).map(port => ({ ...port, onDemand: port.onDemand || holders !== 0 }))
})
