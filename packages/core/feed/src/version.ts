/**
 * Versions of contents: which one is newer, and the sums by which two replicas find what differs.
 *
 * Pure. `newerOf` is the whole merge. Versions are totally ordered, so every replica ends with the same one, whatever
 * the order in which they arrive and however often (a join-semilattice).
 */
import { fingerprint, type NodeId } from '@hivemind/base'
import { FEED_LIMITS } from './limits.ts'
import type { Contents, Signed, StoredContents, Version } from './state.ts'

/** The version of a node that has nothing: older than every other. */
export const NO_VERSION: Version = { boot: 0, seq: 0, tag: 0 }

/** @returns below 0 when the first is older, above 0 when it is newer, 0 when both are the same contents */
export const compareVersions = (one: Version, other: Version): number =>
  one.boot - other.boot || one.seq - other.seq || one.tag - other.tag

/** Signatures of different contents have different first bytes, but for a chance of 2^-32. */
export function versionOf({ contents: { boot, seq }, signature }: Signed): Version {
  const [a = 0, b = 0, c = 0, d = 0] = signature
  return { boot, seq, tag: ((a << 24) | (b << 16) | (c << 8) | d) >>> 0 }
}

/** @returns the one with the newer version; the first when both are the same */
export const newerOf = <One extends { readonly version: Version }>(one: One, other: One): One =>
  compareVersions(one.version, other.version) >= 0 ? one : other

export const bucketOf = (origin: NodeId): number => fingerprint(origin).low % FEED_LIMITS.buckets

/** Add a version to the sum of its bucket, or subtract it. */
export function addToSums(sums: number[], { contents, version, bucket }: StoredContents, sign: 1 | -1): void {
  const { boot, seq, tag } = version
  const { low } = fingerprint([contents.origin, boot, seq, tag])
  sums[bucket] = ((sums[bucket] ?? 0) + sign * low) >>> 0
}

/** Whether a node that has `version` gets everything from the facts after `version.seq`, deletions included. */
export const deltaSuffices = ({ boot, seq, floor }: Contents, version: Version): boolean =>
  version.boot === boot && version.seq < seq && version.seq >= floor
