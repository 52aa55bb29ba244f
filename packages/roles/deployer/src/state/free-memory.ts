/** How much memory guests take, and which nodes have room for more. Pure. */
import {
  addMemory,
  fitsMemory,
  fixedMemory,
  MEMORY_ESTIMATE_MIB,
  type Memory,
  memoryOfDefinition,
  memoryReportIn,
  NO_MEMORY,
  type ServiceSpec,
  subtractMemory
} from '@hivemind/contracts'
import { type MemberRow, parseSelector, type ResourceRow, selects } from '@hivemind/role'
import type { Replica, Snapshot } from './snapshot.ts'

export const memoryOf = (snapshot: Snapshot, row: ResourceRow): Memory =>
  memoryOfDefinition(row.definition, snapshot.factOf(row))

/** A replica that starts says little about its service, unless it already exceeds the estimate. */
function largestUseMiB(replicas: readonly Replica[], snapshot: Snapshot): number | undefined {
  const uses = replicas
    .flatMap(({ row }) => memoryReportIn(snapshot.factOf(row)) ?? [])
    .map(({ peakMiB, usedMiB = peakMiB, isSettled }) => (isSettled || usedMiB > MEMORY_ESTIMATE_MIB ? usedMiB : 0))
  return Math.max(0, ...uses) || undefined
}

/**
 * What a new replica without a limit will probably use; undefined if nothing tells. Only measurements count, and never
 * what was expected of another replica. The last report of a silent node holds only for the same revision, and only
 * until that node is removed, so that a false one cannot keep a service down.
 */
export function expectedUseMiB(
  snapshot: Snapshot,
  app: string,
  service: string,
  revision?: string
): number | undefined {
  const started = snapshot
    .replicasOf(app)
    .filter(one => one.service === service && one.isStarted && !one.isRun && one.phase !== 'lost')
  const { living = [], silent = [] } = Object.groupBy(started, ({ phase }) =>
    phase === 'unknown' ? 'silent' : 'living'
  )
  const isSibling = (one: Replica): boolean => one.revision === revision
  return (
    largestUseMiB(living.filter(isSibling), snapshot) ??
    largestUseMiB(silent.filter(isSibling), snapshot) ??
    largestUseMiB(living, snapshot)
  )
}

/** @returns undefined for a node that has not reported */
export function freeMemoryOf(
  snapshot: Snapshot,
  node: string,
  counts: (guest: ResourceRow) => boolean = () => true
): Memory | undefined {
  const offeredMiB = snapshot.offeredMemoryMiB(node)
  const guests = snapshot.memoryHoldersOn(node).filter(counts)
  const used = guests.map(row => memoryOf(snapshot, row)).reduce(addMemory, NO_MEMORY)
  return offeredMiB === undefined ? undefined : subtractMemory(fixedMemory(offeredMiB), used)
}

/**
 * The nodes with the tags and the processor for these services, and that much free memory. `placement` checks more.
 *
 * @param leaving - guests whose memory counts as free
 */
export function nodesFor(
  snapshot: Snapshot,
  specs: readonly ServiceSpec[],
  needed: Memory,
  leaving: readonly ResourceRow[] = []
): MemberRow[] {
  const selectors = specs.flatMap(({ container }) => container.nodeTags || []).map(text => parseSelector(text))
  const leavers = new Set(leaving)
  const hasRoom = (node: string): boolean =>
    fitsMemory(needed, freeMemoryOf(snapshot, node, row => !leavers.has(row)) ?? NO_MEMORY)
  return snapshot.view.members.filter(
    node =>
      snapshot.takesGuests(node) &&
      !snapshot.isLeaving(node) &&
      specs.every(({ image }) => snapshot.runsImage(node, image)) &&
      selectors.every(selector => selects(selector, node.tags ?? {})) &&
      hasRoom(node.id)
  )
}
