/** The handlers that take a member out of service: a drain moves its roles, and a teardown prepares its departure. */

import { HivemindError, type NodeId } from '@hivemind/base'
import { fenceOf, isDraining } from '@hivemind/control'
import { obstacleToHolding } from '@hivemind/kernel'
import { type AnyCall, type HandlersOf, one } from '../../call/call.ts'
import { cutOffFromLeader } from '../../call/link-checks.ts'
import { memberNamed } from '../../call/lookups.ts'
import { checkDrainLosses, checkNodeLosses } from '../../call/loss-checks.ts'
import { draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'
import { quorumError } from './control-plane.ts'
import { canTearDown, checkNoData, tearDown } from './departures.ts'

function hasSuccessor({ node }: AnyCall, name: string, cutOff: readonly NodeId[]): boolean {
  const control = node.control()
  const role = control.roles.get(name)
  return (
    role !== undefined &&
    [...control.members.keys()].some(
      id => fenceOf(control, name, id) === null && obstacleToHolding(control, role, id, cutOff) === null
    )
  )
}

export const handlers: HandlersOf<'drain'> = {
  async 'member-drain'(call) {
    const { draining, dryRun, accept, reason } = call.body
    const member = await memberNamed(call, call.params.name)
    const { id, name } = member
    // Moving a role away from a node may be its repair.
    if (draining && !isDraining(call.node.control(), id))
      await checkDrainLosses(call, member, { accept, isRepair: true })
    const held = [...call.node.control().grants.values()].filter(({ member }) => member === id).map(({ role }) => role)
    const cutOff = await cutOffFromLeader(call)
    const staying = held.filter(role => !hasSuccessor(call, role, cutOff))
    const fact = draft(call, 'member-drained', { member: id, draining }, { reason })
    const place = dryRun ? null : await proposeOne(call, fact)
    if (place !== null) await waitForApplied(call, place.index)
    return one(call, 'MemberDrained', { place, member: { id, name }, draining, roles: held, staying }, 'linearizable')
  },

  async 'member-teardown'(call) {
    const { dryRun, accept, reason } = call.body
    const member = await memberNamed(call, call.params.name)
    const { id, name } = member
    // A voter gives up its vote only after the teardown, which would be in vain if it could not.
    const error =
      call.node.precheck(draft(call, 'voter-unwanted', { member: id })) ?? quorumError(member, call.node.view())
    if (error !== null) throw new HivemindError(error)
    await checkNoData(call, member)
    await checkNodeLosses(call, member, null, { accept })
    if (!dryRun) await tearDown(call, member, { accept, reason })
    const isTornDown = !dryRun && (await canTearDown(call, member))
    return one(call, 'MemberTornDown', { member: { id, name }, isTornDown }, 'linearizable')
  }
}
