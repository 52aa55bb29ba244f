/** The handlers for the control plane: list, add, remove and replace voters, and transfer the leadership. */

import { setImmediate } from 'node:timers/promises'
import type { ControlPlanePeer, MemberWritten } from '@hivemind/api'
import { type ErrorDetails, HivemindError, type NodeId, type Warning } from '@hivemind/base'
import { errorFromCode } from '@hivemind/control'
import { cutOffFrom, isReached, type MemberView, type NodeView, upstreamOf } from '@hivemind/kernel'
import { warningOf } from '../../../warning-types.ts'
import { type AnyCall, type HandlersOf, list, one } from '../../call/call.ts'
import { votersMissedBy } from '../../call/link-checks.ts'
import { memberNamed } from '../../call/lookups.ts'
import { catchUp, draft, proposeOne, requestAnswer } from '../../call/write-commands.ts'
import { writeMember } from './members.ts'

/** How many members `control-plane-load` counts before it yields to the event loop: about a millisecond of work. */
const BATCH = 500

export const handlers: HandlersOf<'control-plane'> = {
  async 'control-plane-list'(call) {
    const remote = call.query.lag === 'true' ? await call.reads.fromLeader('control-plane-list', call) : null
    const view = call.node.view()
    const counted = view.members.filter(({ raft, wanted }) => raft !== 'none' || wanted === 'voter')
    const links = call.node.brokenLinks()
    const open = new Set(
      call.node
        .agentStatus()
        .peers.filter(({ connected }) => connected)
        .map(({ id }) => id)
    )
    const named = (id: NodeId) => ({ id, name: call.node.control().members.get(id)?.name ?? id })
    return list(
      call,
      'ControlPlanePeerList',
      counted.map(member => {
        const peer = peerOf(member, view)
        const {
          match,
          lag,
          cutOff = cutOffFrom(links, member.id).map(named)
        } = remote?.items.find(({ id }) => id === peer.id) ?? peer
        return {
          ...peer,
          match,
          lag,
          connected: peer.self || open.has(member.id),
          ...(view.stalled.includes(member.id) && { stalled: true as const }),
          ...(cutOff.length > 0 && { cutOff })
        }
      })
    )
  },

  async 'control-plane-load'(call) {
    const { self, voters, members } = call.node.view()
    const isReachable = ({ condition }: MemberView): boolean => condition !== 'unreachable'
    const serving = members.filter(member => voters.includes(member.id) && isReachable(member))
    const served = new Map(serving.map(({ id }) => [id, 0]))
    const following = members.filter(member => member.raft === 'none' && isReachable(member))
    for (const [at, { id }] of following.entries()) {
      const voter = upstreamOf(id, [...served.keys()])
      if (voter !== null) served.set(voter, (served.get(voter) ?? 0) + 1)
      if (at % BATCH === BATCH - 1) await setImmediate()
    }
    const { followers } = call.node.agentStatus()
    return list(
      call,
      'ControlPlaneLoadList',
      serving.map(({ id, name }) => ({
        id,
        name,
        members: served.get(id) ?? 0,
        followers: id === self ? followers : null
      }))
    )
  },

  async 'control-plane-add'(call) {
    const member = await memberNamed(call, call.params.name)
    const warnings = await voterWarnings(call, member)
    const written = await writeMember(call, 'voter-wanted', member, call.body.reason)
    return one(call, 'VoterWanted', { ...written, ...warnings }, 'linearizable')
  },

  async 'control-plane-remove'(call) {
    const member = await memberNamed(call, call.params.name)
    const error = quorumError(member, call.node.view())
    if (error !== null) throw new HivemindError(error)
    const written = await writeMember(call, 'voter-unwanted', member, call.query.reason)
    return one(call, 'VoterUnwanted', written, 'linearizable')
  },

  async 'control-plane-replace'(call) {
    const member = await memberNamed(call, call.params.name)
    const by = await memberNamed(call, call.body.by)
    // The leader would give up on an unreachable replacement, so do not risk a voter that may still work.
    if (by.condition === 'unreachable')
      throw new HivemindError(errorFromCode('HIVE_VOTER_UNREACHABLE', `"${by.name}" is unreachable from here`))
    const warnings = await voterWarnings(call, by, member)
    const written = await writeReplacement(call, member, by, call.body.reason)
    return one(call, 'VoterReplaced', { ...written, ...warnings, by: { id: by.id, name: by.name } }, 'linearizable')
  },

  async 'control-plane-transfer'(call) {
    const to = call.body.to === undefined ? null : await memberNamed(call, call.body.to)
    let leader: NodeId
    try {
      leader = (await requestAnswer(call, { type: 'transfer', to: to?.id ?? null }, 'transferred')).leader
    } catch (error) {
      if (to === null || !(error instanceof HivemindError) || error.code !== 'HIVE_TRANSFER_FAILED') throw error
      // A leader refuses to transfer to itself. Then the state is as requested.
      await catchUp(call)
      if (call.node.view().leader?.id !== to.id) throw error
      const item = { leader: { id: to.id, name: to.name }, unchanged: true }
      return one(call, 'LeadershipTransferred', item, 'linearizable')
    }
    const name = call.node.view().members.find(({ id }) => id === leader)?.name ?? ''
    return one(call, 'LeadershipTransferred', { leader: { id: leader, name } }, 'linearizable')
  }
}

/** Why a member would be a poor voter. They are no refusal, because even such a voter may save a quorum. */
async function voterWarnings(
  call: AnyCall,
  { id, name }: MemberView,
  replaced?: MemberView
): Promise<{ warnings?: Warning[] }> {
  const missed = (await votersMissedBy(call, id)).filter(voter => voter !== replaced?.name)
  const warnings: string[] = []
  if (missed.length > 0)
    warnings.push(
      `${name} has no connection to ${missed.join(', ')}. Until all voters can reach each other, the cluster may ` +
        'tolerate fewer failures than expected.'
    )
  if (call.node.behindNat().has(id))
    warnings.push(
      `${name} is behind NAT and should not vote, because other nodes cannot connect to it. To remove it as a ` +
        `voter: hivemind cp remove ${name}`
    )
  return warnings.length === 0 ? {} : { warnings: warningOf('poor-voter', warnings) }
}

/** The error when too few of the other voters can be reached and store entries to have a quorum without this one. */
export function quorumError(member: MemberView, { members, degraded, stalled }: NodeView): ErrorDetails | null {
  const others = members.filter(({ id, raft }) => raft === 'voter' && id !== member.id)
  const stuck = others.filter(one => isReached(one) && stalled.includes(one.id)).map(({ name }) => name)
  const lost = [...others.filter(one => !isReached(one)).map(({ name }) => name), ...stuck]
  const needed = Math.floor(others.length / 2) + 1
  const working = others.length - lost.length
  if (degraded || member.raft !== 'voter' || lost.length === 0 || working >= needed) return null
  const works = stuck.length === 0 ? 'can be reached' : 'can be reached and store entries'
  const left = `${working} of the ${others.length} other voters ${works}, ${needed} are needed`
  const repair = stuck.length === 0 ? `Bring ${lost.join(', ')} back` : `Repair ${lost.join(', ')}`
  return {
    ...errorFromCode('HIVE_VOTER_LAST', `without "${member.name}" there would be no quorum: ${left}`),
    hint: `${repair}, or remove it first: hivemind cp remove ${lost[0]}.`
  }
}

function peerOf(member: MemberView, view: NodeView): Omit<ControlPlanePeer, 'connected'> {
  const { id, name, raft, wanted, condition } = member
  const self = id === view.self
  const leads = view.source.standing === 'leader'
  const match = leads && self ? view.lastIndex : member.match
  return {
    id,
    name,
    raft,
    wanted,
    condition,
    self,
    standing: raftRoleOf(member, view),
    match,
    lag: match === null ? null : Math.max(0, view.lastIndex - match)
  }
}

/** The Raft role of a member, as far as this node knows it. */
function raftRoleOf({ id, raft, condition }: MemberView, view: NodeView): ControlPlanePeer['standing'] {
  const { standing } = view.source
  if (id === view.self && raft === 'voter' && standing !== 'none') return standing
  if (view.leader?.id === id) return 'leader'
  if (raft === 'learner') return 'learner'
  return raft === 'voter' && view.leader !== null && isReached({ condition }) ? 'follower' : 'unknown'
}

/** Write that one member replaces another as a voter. */
async function writeReplacement(
  call: AnyCall,
  { id, name }: MemberView,
  by: MemberView,
  reason: string | undefined
): Promise<MemberWritten> {
  const written = await proposeOne(call, draft(call, 'voter-replaced', { member: id, by: by.id }, { reason }))
  return { ...written, member: { id, name } }
}
