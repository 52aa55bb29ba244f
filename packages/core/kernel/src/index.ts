export { nextGrant, obstacleToHolding } from './assignments/role-assignment.ts'
export { failureFact } from './assignments/role-failures.ts'
export {
  isRemoval,
  lowSpaceError,
  refusedFrom,
  type Shortage,
  type SpaceLevel,
  shortageText,
  spaceFact,
  votersShortOfSpace
} from './consensus/disk-space.ts'
export {
  answeringMajority,
  degradedReason,
  hasLostQuorum,
  isCaughtUp,
  isDegraded,
  shutOutReporter,
  unreachedLeader,
  workingLeader
} from './consensus/known-leader.ts'
export { type LagCause, lagFact, reportedLag } from './consensus/lag-reports.ts'
export { dissentingMember, returnedNodes } from './consensus/split-cluster.ts'
export { type AppliedRow, type Effect, mayOvertake, type Peer } from './effect.ts'
export { errors } from './errors.ts'
export type * from './input.ts'
export { isRoleBlocked } from './join/readiness.ts'
export { type BrokenLink, brokenLinks, cutOffFrom, linkFact } from './links/broken-links.ts'
export { type FailureAge, failureAges } from './membership/failure-age.ts'
export { frameError, stamp } from './membership/peer-authorization.ts'
export { addressesOf } from './membership/peers.ts'
export type { QuarantineReason } from './membership/quarantine.ts'
export { OBSERVATION_PREFIX, observationKey, reportedData } from './membership/reported-data.ts'
export { outdatedOrigins } from './membership/returns.ts'
export type * from './message.ts'
export { IDLE_TICKS_MAX, idleTicks } from './next-deadline.ts'
export { isAgentSession } from './proposals/agent-sessions.ts'
export { type HashAt, withOwnHash, withPrevHash } from './replication/history-hash.ts'
export { lagTicks, UNKNOWN_LAG_TICKS } from './replication/lag.ts'
export {
  planRecovery,
  type RecoveryPlan,
  type ReplacedVoters,
  type ReportedEntry,
  type SurvivorReport
} from './replication/recovery-plan.ts'
export { bootstrapEntries, type KernelOptions, type StartedKernel, startKernel } from './start.ts'
export type { EndedGrant, Kernel } from './state.ts'
export { believeStep, type ClockStep, readClock, type SteadyClock, startClock } from './steady-clock.ts'
export { step } from './step.ts'
export type * from './tools.ts'
export { forgingRelays, nextHop } from './upstream/log-relay.ts'
export { upstreamOf } from './upstream/upstream-selection.ts'
export * from './view.ts'
