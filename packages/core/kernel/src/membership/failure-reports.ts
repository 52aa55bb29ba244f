/**
 * Failure reports: members report suspected members to the leader, which writes `member-failed` and `member-returned`.
 *
 * A node repeats its report while the suspicion lasts, so a new leader soon knows as much as the last one. The leader
 * asks the other observers to probe at once, and decides when more than half of those that it can reach agree: a single
 * observer, whether its link is broken, it is slow or it lies, cannot remove a member. An unreachable member has no
 * observers and its reports do not count until it uses a higher incarnation than the failed one.
 *
 * Pure. SWIM 4.2; Rapid (Suresh et al., ATC 2018) 4.2 for deciding on many members at once.
 */
import { type NodeId, ticks } from '@hivemind/base'
import { isUnreachable } from '@hivemind/control'
import {
  type Accusation,
  clearReports,
  confirmationRequests,
  decideFailures,
  expireReports,
  ownAccusations,
  REPORT_TICKS,
  REPROPOSE_TICKS,
  recordReport,
  remembersStop,
  type Verdict
} from '@hivemind/swim'
import { isEstablishedLeader } from '../consensus/consensus.ts'
import { currentLeader } from '../consensus/known-leader.ts'
import type { Effects } from '../effect.ts'
import type { FailureReport } from '../message.ts'
import { proposeBatch } from '../proposals/proposals.ts'
import type { Kernel } from '../state.ts'
import { stepFailureDetector } from './failure-detector.ts'

/** Report to the leader, or decide as the leader. */
export function failureReportTick(kernel: Kernel, effects: Effects): void {
  if (kernel.phase !== 'member') return
  refuteFailure(kernel, effects)
  if (kernel.leadsFrom === 0) {
    clearReports(kernel.observing)
    kernel.observing.followedAt = kernel.tick
    kernel.observing.incarnations.clear()
    return sendReport(kernel, effects)
  }
  if (kernel.observing.changed || kernel.tick % REPORT_TICKS === 0) {
    kernel.observing.changed = false
    recordReport(kernel.observing, kernel.self, kernel.self, ownAccusations(kernel.swim), kernel.tick)
  }
  // The log may have this leader as unreachable. No other node would write that it is back.
  noteIncarnation(kernel, kernel.self, kernel.swim.incarnation)
  requestConfirmations(kernel, effects)
  if (!isEstablishedLeader(kernel)) return
  expireReports(kernel.observing, kernel.tick)
  proposeFailures(kernel, effects)
  proposeReturns(kernel, effects)
}

/** If the log has this node as unreachable, use a higher incarnation. */
function refuteFailure(kernel: Kernel, effects: Effects): void {
  const failure = kernel.control.failures.get(kernel.self)
  if (failure !== undefined && failure.returned === null)
    stepFailureDetector(kernel, { type: 'failed', incarnation: failure.incarnation }, effects)
}

function sendReport(kernel: Kernel, effects: Effects): void {
  const { observing, tick } = kernel
  const leader = currentLeader(kernel)
  if (leader === null || !kernel.open.has(leader)) return
  const due = tick - observing.reportedAt >= REPORT_TICKS
  if (!observing.changed && !due && observing.reportedTo === leader) return
  const rows = ownAccusations(kernel.swim)
  const isNeeded = rows.length > 0 || isUnreachable(kernel.control, kernel.self)
  if (!observing.changed && !isNeeded) return
  observing.changed = false
  observing.reportedAt = tick
  observing.reportedTo = leader
  const message: FailureReport = { type: 'report', incarnation: kernel.swim.incarnation, accusations: rows }
  effects.push({ type: 'send', lane: 'early', to: leader, framed: { protocol: 'swim', message } })
}

/** Leader: a report replaces the sender's earlier one. */
export function handleReport(kernel: Kernel, from: NodeId, { accusations: rows }: FailureReport): void {
  if (kernel.leadsFrom > 0) recordReport(kernel.observing, kernel.self, from, rows, kernel.tick)
}

/** Leader: every frame has the sender's incarnation, by which an unreachable member returns. */
export function noteIncarnation(kernel: Kernel, from: NodeId, incarnation: number): void {
  if (kernel.leadsFrom > 0 && isUnreachable(kernel.control, from)) kernel.observing.incarnations.set(from, incarnation)
}

/** Ask the other observers of a suspected member to probe it now. */
function requestConfirmations(kernel: Kernel, effects: Effects): void {
  if (kernel.observing.unconfirmed.size === 0) return
  const { incarnation } = kernel.swim
  for (const { target, to, updates } of confirmationRequests(kernel.observing)) {
    const message = { type: 'ping-request', sequence: 0, target, incarnation, updates } as const
    for (const id of to) {
      if (id === kernel.self) stepFailureDetector(kernel, { type: 'suspected', updates }, effects)
      else effects.push({ type: 'send', lane: 'early', to: id, framed: { protocol: 'swim', message } })
    }
  }
}

/** Propose all failures in one append. */
function proposeFailures(kernel: Kernel, effects: Effects): void {
  const verdicts = decideFailures(kernel.observing, kernel.tick, id => canObserve(kernel, id))
  if (verdicts.length === 0) return
  // Observers that have no connection to a member do not hear it announce its stop.
  const bodies = verdicts.map(verdict =>
    failureBody({ ...verdict, stopped: verdict.stopped || remembersStop(kernel.swim, verdict.subject) })
  )
  proposeBatch(
    kernel,
    bodies.map(body => ({ type: 'member-failed', body })),
    effects
  )
}

/** Whether an observer counts for the majority: it has a connection to us and is not suspected itself. */
const canObserve = ({ self, open, swim: { peers } }: Kernel, id: NodeId): boolean =>
  id === self || (open.has(id) && peers.get(id)?.condition !== 'unreachable')

const failureBody = ({ subject, incarnation, observers, accusers, stopped }: Verdict) => ({
  member: subject,
  incarnation,
  observers,
  ...(stopped ? { stopped } : {}),
  accusers: accusers.map(({ id, missed, denied, silentTicks, connected }) => ({
    id,
    missed,
    denied,
    silentTicks,
    connected
  }))
})

/** The key of a return in `proposedAt`. The key of a failure is the member's id. */
export const returnKey = (member: NodeId): string => `back ${member}`

/** Unreachable members that use a higher incarnation have returned. */
function proposeReturns(kernel: Kernel, effects: Effects): void {
  const { incarnations, proposedAt } = kernel.observing
  for (const [member, incarnation] of incarnations) {
    const failure = kernel.control.failures.get(member)
    if (failure === undefined || failure.returned !== null) {
      incarnations.delete(member)
      continue
    }
    if (incarnation <= failure.incarnation || (member !== kernel.self && !kernel.open.has(member))) continue
    if (proposedAt.has(returnKey(member))) continue
    proposedAt.set(returnKey(member), ticks(kernel.tick + REPROPOSE_TICKS))
    proposeBatch(kernel, [{ type: 'member-returned', body: { member, incarnation } }], effects)
  }
}

/** Current accusations: on the leader those of all observers, elsewhere this node's own. */
export function accusationViews(kernel: Kernel): readonly AccusationView[] {
  const {
    observing: { reports },
    tick,
    self
  } = kernel
  if (kernel.leadsFrom === 0) return ownAccusations(kernel.swim).map(row => ({ ...row, accuser: self, ageTicks: 0 }))
  return [...reports.values()].flatMap(byAccuser =>
    [...byAccuser].map(([accuser, { at, ...row }]) => ({ ...row, accuser, ageTicks: tick - at }))
  )
}

/** What an observer reports about a suspected member, before it is in the log. */
export interface AccusationView extends Accusation {
  readonly accuser: NodeId
  /** Ticks since the leader last received it. */
  readonly ageTicks: number
}
