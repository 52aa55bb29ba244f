/** The handlers that act on one holder of a role: restart its process, or give the role to another node. */
import type { Written } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, type NodeId } from '@hivemind/base'
import { checkVoterOnly, errorFromCode, fenceOf, grantsOf, type Role } from '@hivemind/control'
import { obstacleToHolding } from '@hivemind/kernel'
import { type AnyCall, type Call, type HandlersOf, one } from '../../call/call.ts'
import { cutOffFromLeader } from '../../call/link-checks.ts'
import { memberNamed } from '../../call/lookups.ts'
import { catchUp, draft, earlierPosition, proposeOne, waitForApplied } from '../../call/write-commands.ts'
import { requireRole } from './roles.ts'

interface Named {
  readonly id: NodeId
  readonly name: string
}

export const handlers: HandlersOf<'role-holders'> = {
  /** It writes nothing to the log, so it works without a quorum. */
  async 'role-restart'(call) {
    const {
      node,
      caller,
      deadlineMs,
      stopping,
      params: { name },
      body: { on, reason }
    } = call
    if (!node.control().roles.has(name)) await catchUp(call)
    const role = requireRole(call, name)
    const holder = await chooseHolder(call, role, on, '--on')
    const { self } = node.view()
    // The holder would refuse it too, and audit that even if the call is then repeated through a voter.
    const denied = holder.id === self ? null : checkVoterOnly(node.control(), self, 'restart a role on another node')
    if (denied !== null) throw new HivemindError(denied)
    const input = { role: name, author: caller.actor, reason }
    const answer = (await node.roleReach()).askNode(holder.id, 'role-restart', input, deadlineMs, stopping)
    for await (const _ of answer); // Reading to the end closes the stream.
    return one(call, 'RoleRestarted', { role: { name, revision: role.revision }, node: holder.name })
  },

  async 'role-move'(call) {
    const {
      node,
      params: { name },
      body: { to }
    } = call
    const role = requireRole(call, name)
    if (role.holders === 0) {
      const hint = `Choose its nodes: hivemind role update ${name} --on NAMES.`
      throw badRequest(`role ${name} runs on all of its nodes, so it cannot move`, hint)
    }
    const target = await memberNamed(call, to)
    const obstacle = obstacleToHolding(node.control(), role, target.id, await cutOffFromLeader(call))
    if (obstacle !== null) {
      const hint = `Choose another node. List the role's nodes: hivemind role show ${name}.`
      throw badRequest(`role ${name} cannot move: ${target.name} ${obstacle}`, hint)
    }
    const written = await grant(call, role, target)
    await waitForApplied(call, written.index)
    const moved = { ...written, role: { name, revision: role.revision }, node: target.name }
    return one(call, 'RoleMoved', moved, 'linearizable')
  }
}

async function grant(call: Call<'role-move'>, role: Role, target: Named): Promise<Written> {
  const {
    node,
    body: { from, reason }
  } = call
  const { id: name, update, holders, grantedIndex: after } = role
  const fence = fenceOf(node.control(), name, target.id)
  if (fence !== null) {
    const source = from === undefined ? null : await memberNamed(call, from)
    if (source === null || fenceOf(node.control(), name, source.id) === null) return await earlierPosition(call, fence)
    throw badRequest(`${target.name} holds role ${name} already`, 'Choose a node that does not already hold the role.')
  }
  if (update?.failed === null)
    throw new HivemindError(
      errorFromCode('HIVE_ROLE_UPDATING', `role ${name} is being updated to ${update.to.version}`)
    )
  const isAdded = from === undefined && grantsOf(node.control(), name).length < holders
  const replaces = isAdded ? '' : (await chooseHolder(call, role, from, '--from')).id
  const entry = draft(call, 'role-granted', { role: name, member: target.id, replaces, after }, { reason })
  return await proposeOne(call, entry)
}

/** The holder that the caller names with an option, or else the only one. */
export async function chooseHolder(
  call: AnyCall,
  role: Role,
  named: string | undefined,
  option: string
): Promise<Named> {
  const wanted = named === undefined ? null : await memberNamed(call, named)
  const control = call.node.control()
  const candidates: readonly Named[] = wanted === null ? [...control.members.values()] : [wanted]
  const holders = candidates.filter(({ id }) => fenceOf(control, role.id, id) !== null)
  const [holder] = holders
  if (holder !== undefined && holders.length === 1) return holder
  throw badRequest(
    wanted === null ? `role ${role.id} has ${holders.length} holders` : `${wanted.name} does not hold role ${role.id}`,
    `Choose a holder with ${option}. List the holders: hivemind role show ${role.id}.`
  )
}

const badRequest = (message: string, hint: string): HivemindError =>
  new HivemindError(errorOf('HIVE_API_BAD_REQUEST', message, { hint }))
