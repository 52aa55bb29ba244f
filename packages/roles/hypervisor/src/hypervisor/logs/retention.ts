/** Which segments of logs are deleted. Pure. */

const MIB = 1_048_576

/** The role checks each second. A replica that fills more than one segment in that time loses lines. */
export const SEGMENT_BYTES = 8 * MIB
export const REPLICA_BYTES_MAX = 128 * MIB
export const KEPT_MS = 7 * 86_400_000
/** A smaller segment counts as this, which limits the number of files. */
const COUNTED_BYTES_MIN = 32_768

/** The limit for all logs of a node, by the size of their file system. */
export const nodeBytesMax = (diskBytes: number): number => Math.min(2_048 * MIB, diskBytes / 20)

interface Sized {
  readonly bytes: number
}
interface Aged extends Sized {
  readonly writtenAt: number
  readonly isActive: boolean
}

const sizeOf = (segments: readonly Sized[]): number =>
  segments.reduce((sum, { bytes }) => sum + Math.max(bytes, COUNTED_BYTES_MIN), 0)

/** The segments to delete to make room for a new one. @param segments - of one replica, the oldest first */
export const beyondReplicaLimit = <Segment extends Sized>(segments: readonly Segment[]): Segment[] =>
  segments.filter((_, index) => sizeOf(segments.slice(index)) + SEGMENT_BYTES > REPLICA_BYTES_MAX)

/**
 * The segments that are too old, and those for which the node has no room. The service that has the most loses its
 * oldest first, so a flood of lines does not push out those of a quiet neighbour.
 *
 * @param services - the segments of each service
 */
export function beyondNodeLimits<Segment extends Aged>(
  services: ReadonlyArray<readonly Segment[]>,
  bytesMax: number,
  now: number
): Segment[] {
  const isExpired = ({ isActive, writtenAt }: Aged): boolean => !isActive && now - writtenAt > KEPT_MS
  const deleted = services.flat().filter(isExpired)
  const shares = services
    .map(all => all.filter(one => !isExpired(one)))
    .map(kept => ({
      bytes: sizeOf(kept),
      oldestLast: kept
        .filter(({ isActive }) => !isActive)
        .sort((one, other) => one.writtenAt - other.writtenAt)
        .reverse()
    }))
  while (shares.reduce((sum, { bytes }) => sum + bytes, 0) > bytesMax) {
    const largest = shares.sort((one, other) => other.bytes - one.bytes).find(one => one.oldestLast.length > 0)
    if (largest === undefined) break
    const oldest = largest.oldestLast.splice(-1)
    largest.bytes -= sizeOf(oldest)
    deleted.push(...oldest)
  }
  return deleted
}
