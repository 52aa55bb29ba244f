/** btrfs, the format of protected volumes. Its file is longer than its size, by the headroom for snapshots. */

import { join } from 'node:path'
import { protectedFileMiB, protectedSizeMiB } from '../../../shared/volume.ts'
import { MIB } from '../../os/files.ts'
import { BTRFS_MOUNT, type BtrfsUsage, formatBtrfs, mountTopLevel, readBtrfs, runMounted, SUBVOLUME } from '../btrfs.ts'
import { mount } from '../mounts.ts'
import { openSnapshot, receiveSnapshot, sendSnapshot, sweepSnapshots, VolumeSnapshot } from '../protected/snapshots.ts'
import { unwrittenBytes } from '../protected/unwritten.ts'
import type { Fill, Format } from './format.ts'

/** What statfs(2) counts as used in an empty file system. */
const EMPTY_BYTES = 6 * MIB

export const BTRFS: Format = {
  async make(file, point) {
    await formatBtrfs(file, SUBVOLUME)
    await mountTopLevel(file, point)
    return join(point, SUBVOLUME)
  },
  mount: async (file, point) => await mount('btrfs', `${BTRFS_MOUNT},subvol=${SUBVOLUME}`, file, point),

  fileMiBFor: protectedFileMiB,
  sizeMiBFor: protectedSizeMiB,
  unusedMiBMax: 0,

  async measureFile(file) {
    const usage = readBtrfs(file)
    if (usage === null) throw new Error(`${file} was replaced while it was being measured`)
    return fillOf(usage)
  },
  // When btrfs has no space for metadata, it has free blocks and no available ones.
  measureMount: ({ bavail, bfree, blocks, bsize }, unwritten = 0) =>
    fillOf({ totalBytes: blocks * bsize, usedBytes: (bavail === 0 ? blocks : blocks - bfree) * bsize + unwritten }),
  unwrittenBytes,

  growsInUse: () => true,
  // This uses a private mount. A container's mount point would lead to the node's disk if the container stopped.
  grow: async file => await runMounted(file, 'btrfs filesystem resize max "$1"'),

  async pack(volume, signal, send) {
    const snapshot = await VolumeSnapshot.open(volume, 'move')
    try {
      await snapshot.take()
      await send(sendSnapshot(snapshot, signal))
    } finally {
      await snapshot.release()
    }
  },
  unpack: receiveSnapshot,

  snapshots: { open: openSnapshot, sweep: sweepSnapshots }
}

/** The size and usage of a volume as its user sees them, without the headroom for snapshots. */
function fillOf({ totalBytes, usedBytes }: BtrfsUsage): Fill {
  const sizeMiB = protectedSizeMiB(totalBytes / MIB)
  return {
    sizeMiB,
    usedPercent: Math.min(100, Math.round((100 * Math.max(0, usedBytes - EMPTY_BYTES)) / MIB / sizeMiB))
  }
}
