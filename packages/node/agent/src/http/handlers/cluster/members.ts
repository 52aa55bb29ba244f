/** The handlers for members: list, show, rename, tag and remove them, and leave the cluster. */

import type { Member, MemberWhy, MemberWritten } from '@hivemind/api'
import { HivemindError, type NodeId, parseSelector, selects } from '@hivemind/base'
import { type Accuser, awaitedRoles, isLeaving, processesOf } from '@hivemind/control'
import type { MemberView } from '@hivemind/kernel'
import { errorOf } from '../../../errors.ts'
import { readHostFacts } from '../../../facts/host-facts.ts'
import { rolesHeldBy } from '../../../membership/member-roles.ts'
import { dataNames } from '../../../membership/node-data.ts'
import { timeText } from '../../../os/time.ts'
import { type AnyCall, type HandlersOf, list, one, type Service } from '../../call/call.ts'
import { findMember, memberNamed, unknownMember } from '../../call/lookups.ts'
import { checkNodeLosses } from '../../call/loss-checks.ts'
import { observationsBy } from '../../call/observations.ts'
import { draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'
import { canTearDown, checkNoData, tearDown } from './departures.ts'

export const handlers: HandlersOf<'members'> = {
  'member-list'(call) {
    const selector = parseSelector(call.query.selector)
    const found = call.node.view().members.filter(({ tags = {} }) => selects(selector, tags))
    return list(call, 'MemberList', found.map(memberOf(call)))
  },

  async 'member-show'(call) {
    const found = findMember(call, call.params.name)
    if (found === undefined) throw unknownMember(call, call.params.name)
    const published = await call.node.hostFacts(found.id, call.deadlineMs)
    const facts = published === null ? null : readHostFacts(published, Date.now())
    return one(call, 'Member', {
      ...memberOf(call)(found),
      facts: facts === null ? null : { ...facts, at: timeText(facts.at) },
      observed: observationsBy(call, published),
      data: dataNames(call.node.control(), found.id, published),
      canTearDown: await canTearDown(call, found)
    })
  },

  'member-why'(call) {
    const view = call.node.view()
    const member = findMember(call, call.params.name)
    if (member === undefined) throw unknownMember(call, call.params.name)
    const { id, name, condition } = member
    const nameOf = (one: NodeId): string => view.members.find(other => other.id === one)?.name ?? one
    const failure = view.failures.find(one => one.id === id)
    return one(call, 'MemberWhy', {
      id,
      name,
      condition,
      failure:
        failure === undefined
          ? null
          : {
              index: failure.index,
              at: timeText(failure.at),
              observers: failure.observers,
              accusers: failure.accusers.map(accuser => evidenceOf(call, accuser, accuser.id, nameOf)),
              stopped: failure.stopped === true,
              returned:
                failure.returned === null ? null : { index: failure.returned.index, at: timeText(failure.returned.at) }
            },
      accusations: view.accusations
        .filter(({ subject }) => subject === id)
        .map(row => ({
          ...evidenceOf(call, row, row.accuser, nameOf),
          unreachable: row.unreachable,
          ageMs: row.ageTicks * call.tickMs
        })),
      complete: view.leader?.id === view.self
    })
  },

  async 'member-rename'(call) {
    const {
      params,
      body: { name, reason }
    } = call
    const { id, name: before } = await memberNamed(call, params.name)
    const written = await proposeOne(call, draft(call, 'member-renamed', { member: id, name }, { reason }))
    await waitForApplied(call, written.index)
    return one(call, 'MemberRenamed', { ...written, member: { id, name }, before }, 'linearizable')
  },

  async 'member-tag'(call) {
    const {
      params,
      body: { put, drop, accept, reason }
    } = call
    const { id, name, tags = {} } = await memberNamed(call, params.name)
    const kept = Object.entries(tags).filter(([key]) => !drop.includes(key))
    // Tags choose the nodes of a role, so changing them may be its repair.
    await checkNodeLosses(call, { id, name }, { ...Object.fromEntries(kept), ...put }, { accept, isRepair: true })
    const written = await proposeOne(call, draft(call, 'member-tagged', { member: id, put, drop }, { reason }))
    await waitForApplied(call, written.index)
    return one(call, 'MemberTagged', { ...written, member: { id, name } }, 'linearizable')
  },

  async 'member-remove'(call) {
    const member = await memberNamed(call, call.params.name)
    const { force, accept, reason } = call.query
    if (force !== 'true' && member.raft === 'none') await checkNoData(call, member)
    const processes = processesOf(call.node.control(), member.id)
    // The log refuses to remove a voter, and gives a better reason than this check.
    if (processes.length > 0 && member.raft === 'none') {
      const names = processes
        .map(({ resource: { name } }) => name)
        .join(', ')
        .slice(0, 300)
      const found = `"${member.name}" has ${processes.length} processes: ${names}`
      throw new HivemindError(errorOf('HIVE_MEMBER_PROCESSES', found))
    }
    if (member.raft === 'none')
      await checkNodeLosses(call, member, null, {
        accept,
        ...(force === 'true' && { isRepair: true, expelled: member.id })
      })
    if (member.raft === 'none' && force !== 'true') await tearDown(call, member, { accept, reason })
    const written = await writeMember(call, 'member-removed', member, reason)
    return one(call, 'MemberRemoved', written, 'linearizable')
  },

  async leave(call) {
    const { self } = call.node.view()
    const member = findMember(call, self)
    if (member === undefined) throw unknownMember(call, self)
    const { force = false, accept, reason } = call.body
    if (!force) await checkNoData(call, member)
    await checkNodeLosses(call, member, null, { accept, isRepair: force })
    if (member.raft === 'none' && !force) await tearDown(call, member, { accept, reason })
    if (member.raft === 'voter') await call.node.handOverSecrets()
    return one(call, 'MemberLeft', await writeMember(call, 'member-left', member, reason), 'linearizable')
  }
}

type EvidenceRow = NonNullable<MemberWhy['failure']>['accusers'][number]

function evidenceOf(
  { tickMs }: Service,
  { missed, denied, silentTicks, connected }: Omit<Accuser, 'id'>,
  id: NodeId,
  nameOf: (id: NodeId) => string
): EvidenceRow {
  return { id, name: nameOf(id), missed, denied, silentMs: silentTicks * tickMs, connected }
}

/** Write an entry about one member. */
export async function writeMember(
  call: AnyCall,
  type: 'member-removed' | 'member-left' | 'voter-wanted' | 'voter-unwanted',
  member: MemberView,
  reason: string | undefined
): Promise<MemberWritten> {
  const written = await proposeOne(call, draft(call, type, { member: member.id }, { reason }))
  return { ...written, member: { id: member.id, name: member.name } }
}

function memberOf({ node, tickMs }: Service): (member: MemberView) => Member {
  const peers = new Map(node.agentStatus().peers.map(peer => [peer.id, peer]))
  return member => {
    const {
      id,
      name,
      addresses,
      version,
      role,
      wanted,
      raft,
      condition,
      stopped,
      conditionTicks,
      joinedIndex,
      joinedEpoch,
      joinedAt,
      tags = {},
      drainedIndex,
      shutOut
    } = member
    const peer = peers.get(id)
    const preparing = awaitedRoles(node.control(), node.control().members.get(id))
    const observedAddress = node.behindNat().get(id)
    return {
      id,
      name,
      addresses: [...addresses],
      version,
      role,
      roles: rolesHeldBy(node.control(), id),
      ...(Object.keys(tags).length === 0 ? {} : { tags: { ...tags } }),
      ...(drainedIndex === undefined ? {} : { draining: true }),
      ...(preparing.length > 0 && { preparing: [...preparing] }),
      ...(isLeaving(node.control(), id) && { leaving: true }),
      wanted,
      raft,
      condition,
      stopped,
      ...(shutOut && { shutOut }),
      sinceMs: conditionTicks * tickMs,
      connected: peer?.connected ?? false,
      remoteAddress: peer?.remoteAddress ?? '',
      rttMs: peer?.rttMs ?? null,
      ...(peer?.addressError === undefined ? {} : { addressError: peer.addressError }),
      ...(observedAddress && { behindNat: true, observedAddress }),
      joinedIndex,
      joinedEpoch,
      joinedAt: timeText(joinedAt)
    }
  }
}
