/**
 * Code that exists only for nodes of earlier releases, and for the data that they have left.
 *
 * During an upgrade, a hypervisor of an earlier release would silently ignore the fields that it does not know. So
 * `placement` looks at the offer of a node before it relies on a newer capability.
 *
 * Both roles load this file, so it imports neither. That keeps `fetchWholeFileSystem` in `transfer/disks.ts`.
 */

import { chmodSync, chownSync, existsSync, rmSync, statSync } from 'node:fs'
import { GUEST_NETWORKS, type Memory, type MemoryReport, REPLICAS_FEATURE } from '@hivemind/contracts'
import type { MemberRow } from '@hivemind/role'
import * as z from 'zod'
import { NETWORKS_FEATURE } from './shared/exposure.ts'
import { type HypervisorFact, hasFeature, type MoveFact } from './shared/facts.ts'
import { type Image, LAYERS_FEATURE } from './shared/image.ts'
import { RUN_OPTIONS } from './shared/run-options.ts'
import { VOLUME_DRIVER } from './shared/volume.ts'

/** Null while the node has not reported. */
type Offer = HypervisorFact | null

/** A node that has not reported yet is not assumed to be old. */
const predates = (offer: Offer, feature: string): boolean => offer !== null && !hasFeature(offer, feature)

/** Release 0.1.1 cannot use an image whose layers are stored separately. */
export const predatesImageLayers = (offer: Offer): boolean => predates(offer, LAYERS_FEATURE)

/** Release 0.1.1 would ignore the fields of `shared/run-options.ts`, such as the user of a container. */
export const predatesRunOptions = (offer: Offer): boolean => predates(offer, RUN_OPTIONS)

/** Release 0.1.1 has no replicas. A node that was upgraded from it offers them only after `upgrade finish`. */
export const predatesReplicas = (offer: Offer): boolean => predates(offer, REPLICAS_FEATURE)

/** Release 0.1.1 would start a container without its volumes. Later releases have the driver, or say why it fails. */
const predatesVolumes = (offer: Offer): boolean =>
  offer !== null && !offer.drivers.includes(VOLUME_DRIVER) && offer.problems[VOLUME_DRIVER] === undefined

/** A container may move to any hypervisor, so all of them must know volumes. @returns null if they do */
export function volumeUpgradeProblem(hosts: Iterable<{ readonly name: string; readonly offer: Offer }>): string | null {
  const older = [...hosts].find(({ offer }) => predatesVolumes(offer))
  return older === undefined ? null : `volumes need release 0.1.2 on every hypervisor; upgrade ${older.name}`
}

/** The log keeps the manifest of release 0.1.1 until `upgrade finish`, and that manifest lacks the network topics. */
export const hasNetworkTopics = (self: Pick<MemberRow, 'publishes'> | undefined): boolean =>
  self?.publishes?.includes(GUEST_NETWORKS.name) === true

/** Without the network topics, a replica would get no names and no requests. So the node offers to run none. */
export const replicaFeatures = (hasTopics: boolean): readonly string[] => (hasTopics ? [REPLICAS_FEATURE] : [])

/** Release 0.1.1 has no aliases, services or published ports, and would join an encrypted network in clear text. */
export const supportsGuestNetworks = (offer: Offer): boolean => hasFeature(offer, NETWORKS_FEATURE)

/** Release 0.1.1 lets the disks of a removed guest expire without a mark, and does not offer them for adoption. */
export const supportsKeptDisks = (offer: Offer): boolean => offer?.keptDisks !== undefined

/** Release 0.1.2 refuses a request for logs with the field `health`, so the field is sent only when it is set. */
export const healthLogField = (health: boolean | undefined): { readonly health?: true } => (health ? { health } : {})

/**
 * Release 0.1.2 sends a volume as a whole file system, which is less safe than sending its files. The log has this
 * capability once `upgrade finish` has run, and from then on no node can pretend to be that old.
 */
export const FILE_MOVES = 'hypervisor.file-moves/1'

/** The name that a whole file system from release 0.1.2 has until e2fsck has checked it. */
export const uncheckedName = (name: string): string => `${name}.unchecked`

/** Where a file system is rebuilt. After a downgrade, release 0.1.2 would resume `PATH.part` as a copy of the file. */
export const rebuiltName = (path: string): string => `${path}.files`

/** Release 0.1.1 does not say whether it is prepared for a move, and is not waited for. */
export const isStillPreparing = ({ prepared }: Pick<MoveFact, 'prepared'>): boolean => prepared === false

/** Release 0.1.1 does not say which log has ordered a move, so its facts count for every log. */
export const isOfLineage = (fact: Pick<MoveFact, 'lineage'>, lineage: string | undefined): boolean =>
  fact.lineage === undefined || fact.lineage === lineage

/** A machine without a chosen processor may move to release 0.1.1, which receives only whole MiB of memory. */
export const needsWholeMiB = (processor: string): boolean => processor === ''

/**
 * Release 0.1.1 noted neither the provenance of disks nor the node id under which it claimed them. So a node with such
 * a record may have been the last user of shared disks, even if these name another id.
 */
export const predatesDiskClaims = (
  record: { readonly claimedAs?: string | undefined } | null,
  provenance: object | null
): boolean => record !== null && record.claimedAs === undefined && provenance === null

/** Release 0.1.2 kept the output of a replica in two files. Each is removed only after it was added to the log. */
export function migrateOutputFiles(paths: readonly string[], addToLog: (path: string) => void): void {
  for (const path of paths.filter(existsSync)) {
    addToLog(path)
    rmSync(path)
  }
}

/** The `placement` of release 0.1.3 refuses an image with an `architecture`, which so waits for `upgrade finish`. */
export function recordedFacts(facts: Omit<Image, 'id' | 'name'>, isUpgraded = false): typeof facts {
  const { architecture: _architecture, ...known } = facts
  return isUpgraded ? facts : known
}

/** Release 0.1.3 let every account read the files of a resolver. Its dnsmasq goes on, so its group keeps that right. */
export function closeResolverDirectory(directory: string, pid: number): void {
  const { mode, uid } = statSync(directory)
  if ((mode & 0o007) === 0) return
  chownSync(directory, uid, statSync(`/proc/${pid}`).gid)
  chmodSync(directory, 0o750)
}

/** Release 0.1.5 gives replicas without a limit their estimates, even from the reserve. So do we until it is gone. */
export const promisedCapMiB = (leftMiB: number, needed: Memory): number => Math.max(leftMiB, needed.estimatedMiB)

/** The file beside a replica in which release 0.1.6 has left its peaks of memory. */
export const STORED_PEAKS = {
  file: 'memory-peaks.json',
  schema: z.object({ periodAt: z.number(), presentMiB: z.int(), previousMiB: z.int() }),
  periodMs: 86_400_000
} as const

/**
 * These peaks count until the upgrade is finished, or an upgraded node would look emptier than the others. They expire
 * as they would have under 0.1.6, where a peak lasts for its own period and the next one.
 */
export function withStoredPeaks(
  { peakMiB, isSettled }: MemoryReport,
  peaks: z.output<typeof STORED_PEAKS.schema> | null,
  now: number
): MemoryReport {
  if (peaks === null) return { peakMiB, isSettled }
  const endedPeriods = Math.floor(Math.abs(now - peaks.periodAt) / STORED_PEAKS.periodMs)
  return { peakMiB: Math.max(peakMiB, ...[peaks.previousMiB, peaks.presentMiB].slice(endedPeriods)), isSettled }
}

/** Release 0.1.4 recognises a failed move by these first words of the field `problem`. */
export const MOVE_FAILED = 'it did not move'
