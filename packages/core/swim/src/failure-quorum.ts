/**
 * The failure quorum: how the leader decides from the observers' reports that a member has failed.
 *
 * A member has failed when more than half of its observers say so, of those that the leader can hear. So no single
 * observer can remove a member, whether its link is broken, it is slow, or it lies. The result is only a proposal; the
 * log decides. Each report replaces the sender's last one, and expires when no other follows.
 *
 * Pure. Source: Rapid (Suresh et al., ATC 2018) 4.2: wait until the reports are stable, then decide on many at once.
 */
import { type NodeId, type Ticks, ticks } from '@hivemind/base'
import type { Evidence } from './effect.ts'
import { UPDATES_MAX } from './gossip.ts'
import { hasFailed, isStopped } from './graceful-stop.ts'
import { observersOf, type Rings } from './probes/probe-set.ts'
import type { Swim, Update } from './state.ts'
import { evidenceOf } from './suspicion.ts'

/** Interval of reports while there is anything to report. The leader drops one after four missed repetitions. */
export const REPORT_TICKS = 25
const REPORT_EXPIRY_TICKS = 4 * REPORT_TICKS

/** How long a decision waits for others that are about to fail, so that members that fail together become one entry. */
const BATCH_DELAY_TICKS = 10

/** A proposal that was not applied after this time is repeated. */
export const REPROPOSE_TICKS = 50

/** Accusations in one report (wire/src/bounds.ts); those with a verdict come first. */
const ACCUSATIONS_MAX = 64

/** One observer's own evidence against a member. */
export interface Accusation extends Evidence {
  readonly subject: NodeId
  /** The incarnation that the observer last heard from the member. */
  readonly incarnation: number
  /** Whether the suspicion timed out; before that the member is only suspect. */
  readonly unreachable: boolean
  /** It announced its stop, and did not come back. */
  readonly stopped?: true
}

/** The reports that a leader has, and the state of its decisions. */
export interface FailureReports {
  /** Members that are not unreachable by the log: only they observe and are observed. */
  readonly rings: Rings
  /** By subject, then by observer. */
  readonly reports: Map<NodeId, Map<NodeId, Accusation & { readonly at: Ticks }>>
  /** Subjects with a new accuser, whose other observers should probe them now. */
  readonly unconfirmed: Set<NodeId>
  /** Members that were proposed as failed, with the tick at which to repeat it. */
  readonly proposedAt: Map<string, Ticks>
  /** Since when there is a member to propose; null for none. */
  decidableAt: Ticks | null
}

/** A member that enough observers accuse. */
export interface Verdict {
  readonly subject: NodeId
  /** Observers that the leader can hear. */
  readonly observers: number
  /** The lowest that they report: the member must rise above it, so no single observer may invent a high one. */
  readonly incarnation: number
  readonly accusers: ReadonlyArray<Accusation & { readonly id: NodeId }>
  /** Most of them saw it announce its stop. */
  readonly stopped: boolean
}

/** A request to the other observers of a suspected member to probe it. */
export interface ConfirmationRequest {
  readonly target: NodeId
  readonly to: readonly NodeId[]
  readonly updates: readonly Update[]
}

/** The report of this node: all peers that it suspects. A peer that announced its stop is left out for a while. */
export function ownAccusations(swim: Swim): readonly Accusation[] {
  const suspects = [...swim.peers.values()].filter(one => one.condition !== 'alive' && !isStopped(swim, one))
  const rows = suspects.map(
    (peer): Accusation => ({
      subject: peer.id,
      incarnation: peer.reported.incarnation,
      unreachable: hasFailed(swim, peer),
      ...(peer.reported.status === 'stopped' ? { stopped: true } : {}),
      ...evidenceOf(swim, peer)
    })
  )
  return rows.sort((a, b) => Number(b.unreachable) - Number(a.unreachable)).slice(0, ACCUSATIONS_MAX)
}

/** Replace the last report of an observer. Only accusations against members that it observes count. */
export function recordReport(
  { reports, rings, unconfirmed }: FailureReports,
  self: NodeId,
  from: NodeId,
  rows: readonly Accusation[],
  now: Ticks
): void {
  const before = new Set<NodeId>()
  for (const [subject, accusations] of reports) {
    if (accusations.delete(from)) before.add(subject)
    if (accusations.size === 0) reports.delete(subject)
  }
  for (const row of rows) {
    const { subject } = row
    if (subject === self || !rings.places.has(subject) || !observersOf(rings, subject).includes(from)) continue
    const accusations = reports.get(subject) ?? new Map()
    reports.set(subject, accusations.set(from, { ...row, at: now }))
    if (!before.has(subject)) unconfirmed.add(subject)
  }
}

/** Requests to the observers of all newly suspected members. */
export function confirmationRequests({ reports, rings, unconfirmed }: FailureReports): readonly ConfirmationRequest[] {
  const asked = [...unconfirmed].flatMap((target): ConfirmationRequest[] => {
    const accusations = reports.get(target)
    if (accusations === undefined) return []
    const updates = [...accusations]
      .slice(0, UPDATES_MAX)
      .map(([witness, { incarnation }]): Update => ({ subject: target, status: 'suspect', incarnation, witness }))
    return [{ target, to: observersOf(rings, target), updates }]
  })
  unconfirmed.clear()
  return asked
}

/** Drop reports that were not repeated, and allow proposals that were not applied to be repeated. */
export function expireReports({ reports, proposedAt }: FailureReports, now: Ticks): void {
  for (const [what, until] of proposedAt) if (now >= until) proposedAt.delete(what)
  for (const [subject, accusations] of reports) {
    for (const [accuser, { at }] of accusations) if (now - at > REPORT_EXPIRY_TICKS) accusations.delete(accuser)
    if (accusations.size === 0) reports.delete(subject)
  }
}

/** Drop reports about members that were removed, or are unreachable by the log. */
export function dropRemovedSubjects({ reports, rings }: FailureReports): void {
  for (const id of reports.keys()) if (!rings.places.has(id)) reports.delete(id)
}

/** For when this node no longer leads. */
export function clearReports(state: FailureReports): void {
  state.reports.clear()
  state.unconfirmed.clear()
  state.proposedAt.clear()
  state.decidableAt = null
}

/**
 * The members to propose as failed now, all together, once no other is about to fail.
 *
 * @param isHeard - whether the leader can hear an observer
 */
export function decideFailures(
  state: FailureReports,
  now: Ticks,
  isHeard: (id: NodeId) => boolean
): readonly Verdict[] {
  const { proposedAt, reports } = state
  const verdicts = subjectsWithQuorum(state, isHeard).filter(({ subject }) => !proposedAt.has(subject))
  if (verdicts.length === 0) {
    state.decidableAt = null
    return []
  }
  state.decidableAt ??= now
  const known = new Set(verdicts.map(({ subject }) => subject))
  const open = [...reports].some(
    ([subject, accusations]) =>
      !known.has(subject) && !proposedAt.has(subject) && [...accusations.values()].some(one => one.unreachable)
  )
  if (open && now - state.decidableAt < BATCH_DELAY_TICKS) return []
  state.decidableAt = null
  for (const { subject } of verdicts) proposedAt.set(subject, ticks(now + REPROPOSE_TICKS))
  return verdicts
}

/** A failed member is no longer an observer, so the count repeats until no further member fails. */
function subjectsWithQuorum({ reports, rings }: FailureReports, isHeard: (id: NodeId) => boolean): readonly Verdict[] {
  const verdicts = new Map<NodeId, Verdict>()
  for (let before = -1; before < verdicts.size;) {
    before = verdicts.size
    for (const [subject, accusations] of reports) {
      if (verdicts.has(subject) || !rings.places.has(subject)) continue
      const able = observersOf(rings, subject).filter(id => !verdicts.has(id) && isHeard(id))
      const accusers = able.flatMap(id => {
        const row = accusations.get(id)
        return row?.unreachable === true ? [{ ...row, id }] : []
      })
      if (accusers.length * 2 <= able.length) continue
      const incarnation = Math.min(...accusers.map(row => row.incarnation))
      const stopped = accusers.filter(row => row.stopped === true).length * 2 > accusers.length
      verdicts.set(subject, { subject, observers: able.length, incarnation, accusers, stopped })
    }
  }
  return [...verdicts.values()]
}
