/**
 * SWIM failure detection among the members that a node observes.
 *
 * Read in this order: state.ts, input.ts, effect.ts, step.ts; then probe-set.ts (who observes whom), probe.ts and
 * indirect-probe.ts, suspicion.ts (from a missed probe to a verdict), gossip.ts and updates.ts (what members tell each
 * other), reported-status.ts (which report wins), failure-quorum.ts (how the leader decides that a member has failed).
 */
export type { Effect, Evidence } from './effect.ts'
export {
  type Accusation,
  clearReports,
  confirmationRequests,
  decideFailures,
  dropRemovedSubjects,
  expireReports,
  type FailureReports,
  ownAccusations,
  REPORT_TICKS,
  REPROPOSE_TICKS,
  recordReport,
  type Verdict
} from './failure-quorum.ts'
export { UPDATES_MAX } from './gossip.ts'
export { hasFailed, isStopped, remembersStop, STOP_GRACE_TICKS } from './graceful-stop.ts'
export { BOOTS_MAX, firstIncarnation, INCARNATION_MAX, REFUTATIONS_MAX } from './incarnation.ts'
export type { Input, SwimMessage } from './input.ts'
export { advance, idleTicks } from './next-deadline.ts'
export { INDIRECT_PROBERS, INDIRECT_PROBES_MAX } from './probes/indirect-probe.ts'
export { HEALTH_MAX } from './probes/local-health.ts'
export { ACK_TIMEOUT_TICKS, PROBE_PERIOD_TICKS } from './probes/probe.ts'
export {
  emptyRings,
  FULL_MESH_MAX,
  OBSERVERS,
  observersOf,
  probeSetOf,
  type Rings,
  updateRings
} from './probes/probe-set.ts'
export { compareStatus, mergeStatus, type ReportedStatus, STATUSES, type Status } from './reported-status.ts'
export { start } from './start.ts'
export { type Condition, conditionOf, type Peer, type Swim, type Update } from './state.ts'
export { step } from './step.ts'
export { evidenceOf, SUSPECT_PROBES_PER_TICK, SUSPICION_TICKS, suspicionTicks } from './suspicion.ts'
