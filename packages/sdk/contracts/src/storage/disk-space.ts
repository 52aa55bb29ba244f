/** The space that volumes and the disks of replicas take on their node. Pure. */

/** The features of a hypervisor that enlarges a file system of that format while containers write to it. */
export const GROWTH_FEATURES = { ext4: 'grows-ext4', btrfs: 'grows-btrfs' } as const

/**
 * What a growing file system keeps free: half of its size, but no more than the larger of `large`. From `small.fromMiB`
 * on, one that grows in use also keeps no more than the larger of `small`.
 */
export const GROWTH_MARGINS = {
  small: { fromMiB: 2_048, mib: 1_024, share: 1 / 4 },
  large: { mib: 8_192, share: 1 / 10 }
} as const

/** With its headroom, a protected volume of this size takes 1 GiB. */
export const PROTECTED_FIRST_MIB = 384

const ROUNDING_MIB = 128
/** What btrfs uses for itself in an empty volume, and for the checksums of data. */
const OVERHEAD = { mib: 32, share: 1 / 100 } as const

/** The smallest protected volume that holds this much, and need not grow yet. */
export function sizeWithMarginMiB(filesMiB: number): number {
  const dataMiB = OVERHEAD.mib + filesMiB * (1 + OVERHEAD.share)
  const sizes = Object.values(GROWTH_MARGINS).map(({ mib, share }) => Math.max(dataMiB + mib, dataMiB / (1 - share)))
  return Math.max(PROTECTED_FIRST_MIB, Math.ceil(Math.min(2 * dataMiB, ...sizes) / ROUNDING_MIB) * ROUNDING_MIB)
}

/** The most replicas on one shared disk. That bounds how many a full disk affects. */
export const SHARED_DISK_REPLICAS_MAX = 16

/** For the metadata of btrfs, which does not work in much less. */
const BASE_MIB = 256
/** With this, the two rules for the headroom meet at a size of 8 GiB. */
const LARGE_MIB = 6_144

/**
 * The space that a protected volume takes on its node. A snapshot keeps the blocks that are overwritten while it
 * exists, so the file has room beyond the size: as much again up to 8 GiB, and a quarter of the rest.
 *
 * A node reads the size of a volume from the length of its file, so this rule is a part of the format on disk.
 */
export const protectedFileMiB = (sizeMiB: number): number =>
  BASE_MIB + sizeMiB + Math.min(sizeMiB, LARGE_MIB + Math.ceil(sizeMiB / 4))

/** The largest protected volume that fits into that space. */
export const protectedSizeMiB = (fileMiB: number): number =>
  Math.floor(Math.max((fileMiB - BASE_MIB) / 2, ((fileMiB - BASE_MIB - LARGE_MIB) * 4) / 5))
