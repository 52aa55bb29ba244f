/**
 * Reads what earlier releases have stored: files and guests on a node, and their manifest, which the log keeps until
 * `hivemind upgrade finish`. Both roles load this file, so it imports neither.
 */

import { chmodSync, chownSync, existsSync, rmSync, statSync } from 'node:fs'
import { GUEST_NETWORKS, type Memory, type MemoryReport, REPLICAS_FEATURE } from '@hivemind/contracts'
import type { MemberRow } from '@hivemind/role'
import * as z from 'zod'
import { NETWORKS_FEATURE } from './shared/exposure.ts'
import { type HypervisorFact, hasFeature } from './shared/facts.ts'
import type { Image } from './shared/image.ts'

/** Null while the node has not reported. */
type Offer = HypervisorFact | null

/** Under the manifest of release 0.1.1, a node offers no replicas. One that has not reported yet may offer them. */
export const predatesReplicas = (offer: Offer): boolean => offer !== null && !hasFeature(offer, REPLICAS_FEATURE)

/** The log keeps the manifest of release 0.1.1 until `upgrade finish`, and that manifest lacks the network topics. */
export const hasNetworkTopics = (self: Pick<MemberRow, 'publishes'> | undefined): boolean =>
  self?.publishes?.includes(GUEST_NETWORKS.name) === true

/** Without the network topics, a replica would get no names and no requests. So the node offers to run none. */
export const replicaFeatures = (hasTopics: boolean): readonly string[] => (hasTopics ? [REPLICAS_FEATURE] : [])

/** Under the manifest of release 0.1.1, a node offers no aliases, services, published ports or encrypted networks. */
export const supportsGuestNetworks = (offer: Offer): boolean => hasFeature(offer, NETWORKS_FEATURE)

/** A machine without a chosen processor may run since release 0.1.1, with whole MiB. Its next node must match that. */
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

/** Under the manifest of release 0.1.3, the log refuses an image with an `architecture`. */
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

/** Under the manifest of release 0.1.5, replicas without a limit get their estimates, even from the reserve. */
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
