/**
 * Raft consensus as a state machine without I/O: `start` creates a node, `step` takes an input and returns effects.
 *
 * Pure. Read state.ts and step.ts first; then election/, replication/, membership/ and reads/. Timeouts are in
 * tick.ts. packages/core/raft/README.md gives an overview.
 */

export { checkInvariants } from './diagnostics/invariants.ts'
export type { ProgressView, RaftView } from './diagnostics/status.ts'
export {
  configurationsAfter,
  entriesBetween,
  hasStored,
  isLearner,
  leaderOf,
  status,
  tailAfter,
  termAt,
  uncommitted
} from './diagnostics/status.ts'
export type { TraceEntries, TraceEvent, TraceMessage, TraceRow, TraceState } from './diagnostics/tracing.ts'
export { initialRow, traceRows, traceStateOf } from './diagnostics/tracing.ts'
export type { Effect } from './effect.ts'
export { errorOf, errors } from './errors.ts'
export type { Input, Message, Proposal } from './input.ts'
export { isConfiguration, membersOf, stepToward, votersChanged, votersOf, votesIn } from './membership/configuration.ts'
export { hasQuorum, quorumIndex, quorumSize } from './membership/quorum.ts'
export { advance, idleTicks } from './next-deadline.ts'
export { isIdleLeader } from './replication/heartbeat-interval.ts'
export { stalledMembers } from './replication/stalled-members.ts'
export { type StartOptions, start } from './start.ts'
export type {
  Configuration,
  Entry,
  HardState,
  Log,
  Progress,
  Raft,
  RaftRole,
  RaftTimes,
  Repair,
  SnapshotPoint
} from './state.ts'
export { step } from './step.ts'
