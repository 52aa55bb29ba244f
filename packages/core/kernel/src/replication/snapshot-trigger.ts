/**
 * Snapshot trigger: decides when to save the state, so that a restart applies few entries and Raft can drop old ones.
 *
 * Pure. Under load a snapshot costs throughput, so they are rare, and rarer the larger the state is. After a second
 * without entries it costs nothing, and fewer new entries are enough. Large entries bring one early, because all
 * entries since the last snapshot are in memory, also after a restart.
 */
import { fingerprint, LIMITS, type NodeId, ticks } from '@hivemind/base'
import { exportState, recordCount } from '@hivemind/control'
import type { Effects } from '../effect.ts'
import type { Kernel } from '../state.ts'

/** The log is idle when nothing was applied for this long. */
const IDLE_TICKS = 50
/** On an idle log, this fraction of the usual entries is enough. */
const IDLE_SHARE = 10

/** Called after entries were applied. */
export function snapshotWhenDue(kernel: Kernel, effects: Effects): void {
  kernel.lastAppliedAt = kernel.tick
  if (isSnapshotDue(kernel) || hasTooManyBytes(kernel)) takeSnapshot(kernel, effects)
}

/** Take a snapshot on an idle log. */
export function snapshotTick(kernel: Kernel, effects: Effects): void {
  if (kernel.tick >= kernel.lastAppliedAt + IDLE_TICKS && isDueWhenIdle(kernel)) takeSnapshot(kernel, effects)
}

/** Ticks until `snapshotTick` may take a snapshot. */
export function ticksToSnapshot(kernel: Kernel): number {
  const isNeeded = !kernel.snapshotting && isDueWhenIdle(kernel)
  return isNeeded ? kernel.lastAppliedAt + IDLE_TICKS - kernel.tick : Number.POSITIVE_INFINITY
}

const isDueWhenIdle = (kernel: Kernel): boolean =>
  entriesSinceSnapshot(kernel) >= snapshotInterval(kernel) / IDLE_SHARE || hasTooManyBytes(kernel)

/**
 * The limit grows with the state, so that writing snapshots costs no more than writing the log. Each node lowers it by
 * up to a quarter, for the reason given at `isSnapshotDue`.
 */
function hasTooManyBytes({ bytesSinceSnapshot: bytes, control, self }: Kernel): boolean {
  const limit = Math.max(LIMITS.snapshotEveryBytes, control.definitionBytes)
  // The first comparison spares most writes the hash.
  return bytes >= limit / 2 && bytes >= limit * (1 - intervalOffset(self) / 4)
}

const entriesSinceSnapshot = ({ control, snapshotIndex }: Kernel): number => control.appliedIndex - snapshotIndex

/** Entries between two snapshots under load. */
const snapshotInterval = ({ control }: Kernel): number =>
  Math.max(LIMITS.snapshotEveryEntries, recordCount(control) / 2)

/**
 * All members apply the same entries, but each takes its snapshots at other indexes: a snapshot makes a node slow for a
 * moment, and that must not happen to a quorum at once. So each node shifts its intervals by an offset of its own.
 */
function isSnapshotDue(kernel: Kernel): boolean {
  const interval = snapshotInterval(kernel)
  const missing = entriesSinceSnapshot(kernel)
  if (kernel.tick < kernel.snapshotPauseUntil) return missing >= INTERVALS_MAX * interval
  if (missing >= interval) return true
  const past = (kernel.control.appliedIndex + Math.floor(intervalOffset(kernel.self) * interval)) % interval
  return past < missing && missing >= interval / MINIMUM_SHARE
}

/** At full speed an interval takes less than a second. So many may pass, since their entries stay in memory. */
const INTERVALS_MAX = 4
/** A smaller part of an interval is not worth a snapshot. */
const MINIMUM_SHARE = 4

/** A number from 0 to 1 for each node. */
const intervalOffset = (id: NodeId): number => fingerprint(id).low / 2 ** 32

function takeSnapshot(kernel: Kernel, effects: Effects): void {
  if (kernel.snapshotting) return
  const { appliedIndex: index, appliedTerm: term } = kernel.control
  kernel.snapshotting = true
  kernel.bytesSinceSnapshot = 0
  kernel.snapshotPauseUntil = ticks(kernel.tick + LIMITS.snapshotPauseTicks)
  effects.push({ type: 'take-snapshot', lane: 'log', index, term, snapshot: exportState(kernel.control) })
}
