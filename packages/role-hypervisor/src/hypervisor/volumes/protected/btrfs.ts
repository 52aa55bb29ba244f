/**
 * The file system of a protected volume: btrfs, in the same file in which other volumes have ext4.
 *
 * Containers mount the subvolume `volume`, which has the same directories as the root of an ext4 volume. Snapshots are
 * beside it at the top level, where no container sees them.
 */
import { closeSync, openSync, readFileSync, readSync, statfsSync } from 'node:fs'
import { findProgram, run } from '@hivemind/system'
import { protectedSizeMiB } from '../../../shared/protection.ts'

const MIB = 1_048_576
export const SUBVOLUME = 'volume'

/** Discarding blocks would give the reserved space back to the node. */
export const BTRFS_MKFS = ['--quiet', '--force', '--nodiscard', '--metadata', 'single', '--data', 'single'] as const
/** Small files stay out of the metadata, which cannot borrow the space that btrfs has set aside for data. */
export const BTRFS_MOUNT = 'loop,nodev,nodiscard,max_inline=0'

const PACKAGES = { 'mkfs.btrfs': 'btrfs-progs', btrfs: 'btrfs-progs', restic: 'restic' }
/** What statfs(2) counts as used in an empty file system. */
const EMPTY_BYTES = 6 * MIB
const EXT4_MAGIC = { at: 0x438, value: 0xEF53 } as const
/** See `struct btrfs_super_block` in include/uapi/linux/btrfs_tree.h of Linux. */
const SUPERBLOCK = { at: 0x1_0000, uuid: 0x20, magic: 0x40, totalBytes: 0x70, usedBytes: 0x78, end: 0x80 } as const

/** @returns why a node that can have volumes cannot have protected ones; null if it can */
export async function protectionProblem (): Promise<string | null> {
  const missing = Object.entries(PACKAGES).find(([program]) => findProgram(program) === undefined)
  if (missing !== undefined) return `this node lacks ${missing[0]}: apt-get install ${missing[1]}`
  if (/\bbtrfs$/m.test(readFileSync('/proc/filesystems', 'utf8'))) return null
  // The first mount loads the module.
  return await run('modprobe', ['--dry-run', 'btrfs']).then(() => null, () => 'the kernel of this node has no btrfs')
}

export async function expectProtection (): Promise<void> {
  const problem = await protectionProblem()
  if (problem !== null) throw new Error(problem)
}

export async function btrfs (...words: readonly string[]): Promise<string> { return (await run('btrfs', words)).stdout }

export interface BtrfsUsage { readonly totalBytes: number, readonly usedBytes: number }
interface Superblock extends BtrfsUsage { readonly uuid: string }

/** `usedBytes` lags behind while the file is mounted. @returns null if it has another file system */
export function readBtrfs (file: string): Superblock | null {
  const head = Buffer.alloc(SUPERBLOCK.at + SUPERBLOCK.end)
  const opened = openSync(file, 'r')
  try { readSync(opened, head) } finally { closeSync(opened) }
  // A small ext4 may have a file of its container where btrfs has its superblock.
  if (head.readUInt16LE(EXT4_MAGIC.at) === EXT4_MAGIC.value) return null
  const block = head.subarray(SUPERBLOCK.at)
  if (block.toString('latin1', SUPERBLOCK.magic, SUPERBLOCK.magic + 8) !== '_BHRfS_M') return null
  return {
    uuid: block
      .toString('hex', SUPERBLOCK.uuid, SUPERBLOCK.uuid + 16)
      .replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
    totalBytes: Number(block.readBigUInt64LE(SUPERBLOCK.totalBytes)),
    usedBytes: Number(block.readBigUInt64LE(SUPERBLOCK.usedBytes))
  }
}

/** The file decides, and not the definition: a volume may wait for its conversion, and is never converted back. */
export const isProtected = (file: string): boolean => readBtrfs(file) !== null

/** As its user sees it, without the room for snapshots. */
export function btrfsFill ({ totalBytes, usedBytes }: BtrfsUsage): { sizeMiB: number, usedPercent: number } {
  const sizeMiB = protectedSizeMiB(totalBytes / MIB)
  return { sizeMiB, usedPercent: Math.min(100, Math.round(100 * Math.max(0, usedBytes - EMPTY_BYTES) / MIB / sizeMiB)) }
}

/** What can still be written. statfs(2) does not count the writes that wait in memory, which can be gigabytes. */
export function writableBytes (point: string, uuid: string): number {
  const { bavail, bsize } = statfsSync(point)
  const counter = (name: string): number =>
    Number(readFileSync(`/sys/fs/btrfs/${uuid}/allocation/data/${name}`, 'utf8'))
  return Math.max(0, bavail * bsize - counter('bytes_may_use') - counter('bytes_reserved'))
}
