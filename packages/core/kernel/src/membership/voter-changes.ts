/**
 * Voter changes: moves the Raft configuration, step by step, to the voters that the members' settings ask for.
 *
 * Pure. Thesis 4 (membership changes, learners).
 */
import { LIMITS, type NodeId } from '@hivemind/base'
import { isShutOut } from '@hivemind/control'
import {
  type Configuration,
  hasQuorum,
  type ProgressView,
  type RaftView,
  status as raftStatus,
  stepToward
} from '@hivemind/raft'
import { stepRaft } from '../consensus/consensus.ts'
import { type Effects, note } from '../effect.ts'
import { proposeConfiguration } from '../proposals/proposals.ts'
import type { Kernel } from '../state.ts'

/** A learner is caught up when one append is enough for the rest. */
const CAUGHT_UP_ENTRIES = 128

/** Do not wait for a learner that is silent for longer: two seconds by default. */
const SILENT_TICKS = 100

/**
 * Propose the next step.
 *
 * A new voter is a learner first. Old voters are removed in the same step that adds the new ones, so that a replacement
 * never lowers the number of voters; but a silent learner holds up no removal. A voter stays while the others that keep
 * up are no quorum, because they could not commit the change. A leader that is removed first transfers leadership to a
 * voter that stays.
 */
export function reconcileVoters(kernel: Kernel, effects: Effects): void {
  const raft = raftStatus(kernel.raft)
  const { voters, learners, outgoing } = raft.configuration
  if (raft.changePending || outgoing !== undefined) return
  const wanted = [...kernel.control.members.values()].filter(member => member.wanted === 'voter').map(({ id }) => id)
  kernel.removalIndex = voters.every(id => wanted.includes(id))
    ? null
    : (kernel.removalIndex ?? kernel.control.appliedIndex)
  const learning = wanted.filter(id => !voters.includes(id)).sort()
  if (!sameIds(learning, learners))
    return changeConfiguration(
      kernel,
      { voters, learners: learning },
      learningReason(kernel, learners, learning),
      effects
    )

  const keepsUp = (id: NodeId): boolean =>
    !isShutOut(kernel.control, id) && (id === kernel.self || isCaughtUp(raft, id, kernel.removalIndex ?? 0))
  const ready = learning.filter(keepsUp)
  const waits = learning.some(id => !ready.includes(id) && isCatchingUp(raft, id))
  const unwanted = waits ? [] : voters.filter(id => !wanted.includes(id))
  for (const surplus of [unwanted, unwanted.filter(id => id !== kernel.self), []]) {
    const after = [...voters.filter(id => !surplus.includes(id)), ...ready].sort()
    if (sameIds(after, voters) || after.length > LIMITS.votersMax || !hasQuorum({ voters: after }, keepsUp)) continue
    if (surplus.includes(kernel.self)) {
      const successor = mostCaughtUpOf(
        raft,
        voters.filter(id => after.includes(id) && keepsUp(id))
      )
      if (successor === undefined) continue // The remaining nodes must become voters first.
      return stepRaft(kernel, { type: 'transfer', to: successor }, effects)
    }
    const rest = learning.filter(id => !ready.includes(id))
    return changeConfiguration(kernel, { voters: after, learners: rest }, votingReason(kernel, ready, surplus), effects)
  }
}

function changeConfiguration(kernel: Kernel, wanted: Configuration, reason: string, effects: Effects): void {
  const configuration = stepToward(raftStatus(kernel.raft).configuration, wanted)
  effects.push(note('info', `control plane changes: ${reason}`, { ...configuration }))
  proposeConfiguration(kernel, configuration, reason, effects)
}

/** `a`, `a and b`, `a, b and c`. */
function namesOf(kernel: Kernel, ids: readonly NodeId[]): string {
  const names = ids.map(id => kernel.control.members.get(id)?.name ?? id)
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
}

function learningReason(kernel: Kernel, before: readonly NodeId[], after: readonly NodeId[]): string {
  const begin = after.filter(id => !before.includes(id))
  const end = before.filter(id => !after.includes(id))
  return sentences(
    describe(kernel, begin, 'becomes a learner', 'become learners'),
    describe(kernel, end, 'is not needed as voter', 'are not needed as voters')
  )
}

const votingReason = (kernel: Kernel, ready: readonly NodeId[], surplus: readonly NodeId[]): string =>
  sentences(
    describe(kernel, ready, 'is caught up and becomes a voter', 'are caught up and become voters'),
    describe(kernel, surplus, 'leaves the control plane', 'leave the control plane')
  )

const sentences = (...parts: readonly string[]): string => parts.filter(part => part !== '').join('; ')

const describe = (kernel: Kernel, ids: readonly NodeId[], singular: string, plural: string): string =>
  ids.length === 0 ? '' : `${namesOf(kernel, ids)} ${ids.length === 1 ? singular : plural}`

const sameIds = (one: readonly NodeId[], other: readonly NodeId[]): boolean =>
  one.length === other.length && one.every((id, at) => id === other[at])

function mostCaughtUpOf(raft: RaftView, ids: readonly NodeId[]): NodeId | undefined {
  const matchOf = (id: NodeId): number => progressOf(raft, id)?.match ?? 0
  return [...ids].sort((one, other) => matchOf(other) - matchOf(one))[0]
}

const progressOf = (raft: RaftView, id: NodeId): ProgressView | undefined => raft.progress.find(one => one.id === id)

/**
 * Close to the leader's log, and with the latest configuration: a node that does not know that it is a voter won't
 * vote.
 *
 * @param removalIndex - a node whose disk hangs is close to the log of a quiet cluster, so it must have stored the
 *   order to remove a voter
 */
function isCaughtUp(raft: RaftView, id: NodeId, removalIndex: number): boolean {
  const progress = progressOf(raft, id)
  if (progress?.recentlyActive !== true || progress.match < Math.max(raft.configurationIndex, removalIndex))
    return false
  return raft.lastIndex - progress.match <= CAUGHT_UP_ENTRIES
}

const isCatchingUp = (raft: RaftView, id: NodeId): boolean =>
  (progressOf(raft, id)?.silentTicks ?? SILENT_TICKS) < SILENT_TICKS
