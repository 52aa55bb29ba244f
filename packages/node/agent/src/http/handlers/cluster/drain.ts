/** The handler for draining a member, which moves its roles to other members. */

import { type HandlersOf, one } from '../../call/call.ts'
import { memberNamed } from '../../call/lookups.ts'
import { draft, proposeOne } from '../../call/write-commands.ts'

export const handlers: HandlersOf<'drain'> = {
  async 'member-drain' (call) {
    const { draining, dryRun, reason } = call.body
    const { id, name } = await memberNamed(call, call.params.name)
    const held = [...call.node.control().grants.values()].filter(({ member }) => member === id).map(({ role }) => role)
    const fact = draft(call, 'member-drained', { member: id, draining }, { reason })
    const place = dryRun ? null : await proposeOne(call, fact)
    return one(call, 'MemberDrained', { place, member: { id, name }, draining, roles: held }, 'linearizable')
  }
}
