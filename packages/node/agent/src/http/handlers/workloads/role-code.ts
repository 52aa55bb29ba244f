/** The handlers for the code of roles: a client uploads an archive in parts, and the voters keep copies of it. */
import { HivemindError } from '@hivemind/base'
import { checkUnderstood, checkVoterOnly, type RoleSource } from '@hivemind/control'
import { roleErrorOf } from '@hivemind/role/protocol'
import { askerOf } from '../../auth/authorisation.ts'
import { type AnyCall, type Call, type HandlersOf, one } from '../../call/call.ts'

export const handlers: HandlersOf<'role-code'> = {
  async 'role-code-send'(call) {
    const {
      params: { sha256 },
      body: { bytes, from, data },
      node
    } = call
    const entry = { type: 'role-enabled', body: { source: { type: 'archive', at: sha256 } } }
    const pending = checkUnderstood(node.control(), entry)
    if (pending !== null) throw new HivemindError(pending)
    const received = await node.roleCode.receive(sha256, bytes, from, Buffer.from(data, 'base64'))
    return one(call, 'RoleCodeReceived', { sha256, bytes, received })
  },

  async 'role-code-share'(call) {
    const {
      params: { sha256 },
      body: { waitMs }
    } = call
    const { bytes, copies, enough } = await share(call, sha256, Math.min(waitMs, call.deadlineMs))
    const { members } = call.node.control()
    const shown = copies.map(({ member, ...copy }) => ({ name: members.get(member)?.name ?? member, ...copy }))
    return one(call, 'RoleCodeShared', { sha256, bytes, enough, copies: shown })
  }
}

/**
 * Root on a node that does not vote may store an archive there, as a dry run does. Voters keep it only for an admin.
 *
 * @throws {HivemindError} HIVE_WRITE_DENIED, HIVE_ROLE_CODE
 */
async function share({ node, caller }: Pick<AnyCall, 'node' | 'caller'>, sha256: string, timeoutMs: number) {
  const denied = checkVoterOnly(node.control(), node.view().self, 'enable or update a role')
  if (denied !== null && askerOf({ node, caller }).permission !== 'admin') throw new HivemindError(denied)
  return await node.roleCode.share(sha256, timeoutMs, denied === null ? undefined : caller.token)
}

/** A role is enabled only when a majority of the voters has its code, so that any one node may leave. */
export async function requireCopies(
  call: Pick<Call<'role-enable'>, 'node' | 'caller' | 'deadlineMs'>,
  { type, at }: RoleSource
): Promise<void> {
  if (type !== 'archive') return
  const { copies, bytes, enough } = await share(call, at, call.deadlineMs / 2)
  if (enough) return
  const complete = copies.filter(({ received }) => received === bytes).length
  const problem = copies.find(one => one.problem !== '')?.problem ?? 'the others are still receiving it'
  throw new HivemindError(
    roleErrorOf(
      'HIVE_ROLE_CODE',
      `${complete} of ${copies.length} voters have the code, and a majority must have it: ${problem}`
    )
  )
}
