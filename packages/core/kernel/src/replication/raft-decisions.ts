/**
 * Carries out what Raft decided: applies commits, answers requests, follows changes of leadership.
 *
 * Pure. Raft 5.3; thesis 4.3 for leaving a joint configuration.
 */
import { index, type NodeId, type Term } from '@hivemind/base'
import { status } from '@hivemind/raft'
import { trackInherited } from '../consensus/in-flight-commands.ts'
import { type Effect, type Effects, note, type RaftDecision } from '../effect.ts'
import { forgetKnownPeers } from '../membership/peers.ts'
import { proposeConfiguration } from '../proposals/proposals.ts'
import { completeRead, failRaftRequest } from '../requests/leader-requests.ts'
import { forwardPending, returnLeaderRequests } from '../requests/request-forwarding.ts'
import type { Kernel } from '../state.ts'
import { applyThrough } from './applied-entries.ts'
import { stopOnDivergence } from './divergence.ts'
import { fetchSnapshot } from './log-follower.ts'

/** The reason in the log for leaving a joint configuration. */
const LEAVE_REASON = 'the previous voters are no longer needed'

/** At most so many leaders are remembered for the view. */
const LEADERS_MAX = 64

/**
 * Carry out the decisions among some effects, and what Raft decides meanwhile.
 *
 * @param done - earlier effects for the runtime
 * @returns `done` with the further ones; what follows from a decision takes its place
 */
export function carryOut(kernel: Kernel, effects: Effects, done: Effect[] = []): readonly Effect[] {
  for (const effect of effects) {
    if (effect.type !== 'raft-decision') {
      done.push(effect)
      continue
    }
    const next: Effects = []
    perform(kernel, effect.decision, next)
    carryOut(kernel, next, done)
  }
  return done
}

function perform(kernel: Kernel, decision: RaftDecision['decision'], effects: Effects): void {
  switch (decision.type) {
    case 'commit':
      return applyThrough(kernel, decision.index, effects)
    case 'refused':
      return failRaftRequest(kernel, decision.id, decision.code, decision.message, effects)
    case 'read-ready':
      return completeRead(kernel, decision.id, decision.index, effects)
    case 'leave-joint':
      return proposeConfiguration(kernel, decision.configuration, LEAVE_REASON, effects)
    case 'role-changed':
      return updateLeadership(kernel, decision.role === 'leader', decision.term, decision.leader, effects)
    case 'fetch-snapshot':
      return fetchSnapshot(kernel, decision.from, decision.index, effects)
    case 'diverged':
      return stopOnDivergence(kernel, decision.from, decision.index, effects)
    case 'repaired':
      effects.push({ type: 'repaired', lane: 'log', index: decision.index })
      effects.push(note('info', 'the damaged log is repaired; this node votes again', { index: decision.index }))
      forgetKnownPeers(kernel, effects)
  }
}

function updateLeadership(kernel: Kernel, leads: boolean, term: Term, leader: NodeId | null, effects: Effects): void {
  const last = kernel.leaders.at(-1)
  if (leader !== null && (last?.term !== term || last.leader !== leader)) {
    kernel.leaders.push({ term, leader })
    if (kernel.leaders.length > LEADERS_MAX) kernel.leaders.shift()
    effects.push(note('info', leader === kernel.self ? 'this node leads' : 'a leader is known', { term, leader }))
  }
  // Repeated requests for pre-votes are no news.
  if (leader === null && kernel.leaderlessTerm !== term) effects.push(note('info', 'no leader is known', { term }))
  kernel.leaderlessTerm = leader === null ? term : null
  // When leadership begins, the last entry of the log is the first one of the term. Once that is applied, everything
  // before it is committed.
  const began = leads && kernel.leadsFrom === 0
  kernel.leadsFrom = leads ? (began ? status(kernel.raft).lastIndex : kernel.leadsFrom) : index(0)
  if (began) trackInherited(kernel)
  if (!leads) kernel.removalIndex = null
  if (leader !== null) forwardPending(kernel, leader, effects)
  if (!leads) returnLeaderRequests(kernel, leader, effects)
}
