/**
 * The last space of the data directory's disk, which is kept for the log, so that an admin can still write. It is half
 * of the reserve at which a disk counts as nearly full and events stop (monitoring/host/space-watch.ts).
 */
import type { StatsFs } from 'node:fs'
import { statfs } from 'node:fs/promises'

const KEPT = { bytesMax: 64 * 1024 * 1024, share: 1 / 8, inodes: 32 } as const

/**
 * Whether a disk has less than that space. A file system without a fixed number of blocks or inodes reports none. Pure.
 *
 * @param bytes - what is about to be stored
 */
export function lacksLogSpace({ bavail, bsize, blocks, ffree, files }: StatsFs, bytes = 0): boolean {
  const keptBytes = Math.min(KEPT.bytesMax, KEPT.share * blocks * bsize)
  return (blocks > 0 && bavail * bsize - bytes < keptBytes) || (files > 0 && ffree < KEPT.inodes)
}

/** Never rejects. */
export const lacksLogSpaceAt = async (path: string): Promise<boolean> =>
  await statfs(path).then(lacksLogSpace, () => false)
