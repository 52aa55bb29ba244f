/** What a protected volume needs of its node. Pure. */

/** The feature of a node that can have protected volumes, and the name of its problem if it cannot. */
export const PROTECTION_FEATURE = 'protected-volumes'

/** For the metadata of btrfs, which does not work in much less. */
const BASE_MIB = 256
/** With this, the two rules for the room meet at a size of 8 GiB. */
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
  Math.floor(Math.max((fileMiB - BASE_MIB) / 2, (fileMiB - BASE_MIB - LARGE_MIB) * 4 / 5))
