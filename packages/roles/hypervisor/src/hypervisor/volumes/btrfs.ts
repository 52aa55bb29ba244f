/**
 * The file system of a *protected* volume, which is one with backups or a standby. These need snapshots, so it has
 * btrfs, in the same file in which other volumes have ext4.
 *
 * Containers mount the subvolume `volume`, which has the same directories as the root of an ext4 volume. Snapshots are
 * beside it at the top level, where no container sees them.
 */

import { closeSync, existsSync, openSync, readFileSync, readSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { findProgram, run } from '@hivemind/system'
import type { VolumeFile } from '../driver.ts'
import { MIB } from '../os/files.ts'
import { mount } from './mounts.ts'

export type VolumePlace = Pick<VolumeFile, 'file' | 'directory'>

export const SUBVOLUME = 'volume'

/** Discarding blocks would give the reserved space back to the node. */
const MKFS = ['--quiet', '--force', '--nodiscard', '--metadata', 'single', '--data', 'single'] as const
/**
 * mkfs sets 8 MiB aside for metadata. Once data has claimed the rest, as it does beside a snapshot, that is too little
 * to create a file. The kernel rewrites it as a tenth of the file, up to 256 MiB. The range leaves out the system
 * chunk.
 */
const ENLARGE_METADATA = `btrfs balance start -mvrange=${5 * MIB}.. "$1"`
/** Small files stay out of the metadata, which cannot borrow the space that btrfs has set aside for data. */
export const BTRFS_OPTIONS = 'nodev,nodiscard,max_inline=0'
export const BTRFS_MOUNT = `loop,${BTRFS_OPTIONS}`

export const SYSFS = '/sys/fs/btrfs'

const PACKAGES = { 'mkfs.btrfs': 'btrfs-progs', btrfs: 'btrfs-progs', restic: 'restic' }
const EXT4_MAGIC = { at: 0x438, value: 0xef53 } as const
/** See `struct btrfs_super_block` in include/uapi/linux/btrfs_tree.h of Linux. */
const SUPERBLOCK = { at: 0x1_0000, uuid: 0x20, magic: 0x40, totalBytes: 0x70, usedBytes: 0x78, end: 0x80 } as const

/** @returns why a node that can have volumes cannot have protected ones; null if it can */
export async function protectionProblem(): Promise<string | null> {
  const missing = Object.entries(PACKAGES).find(([program]) => findProgram(program) === undefined)
  if (missing !== undefined) return `this node lacks ${missing[0]}: apt-get install ${missing[1]}`
  if (/\bbtrfs$/m.test(readFileSync('/proc/filesystems', 'utf8')))
    return existsSync(SYSFS)
      ? null
      : `${SYSFS} is not visible on this node (as in a container), so snapshots cannot be monitored`
  // The first mount loads the module.
  return await run('modprobe', ['--dry-run', 'btrfs']).then(
    () => null,
    () => 'the kernel of this node does not support btrfs'
  )
}

export async function expectProtection(): Promise<void> {
  const problem = await protectionProblem()
  if (problem !== null) throw new Error(problem)
}

export async function btrfs(...words: readonly string[]): Promise<string> {
  return (await run('btrfs', words)).stdout
}

/** Mount all subvolumes of a protected volume. Without `noatime`, reading a snapshot would copy its metadata. */
export async function mountTopLevel(file: string, point: string): Promise<void> {
  await mount('btrfs', `${BTRFS_MOUNT},subvol=/,noatime`, file, point)
}

/** Run a script that has the top level at `$1`. The mount is in a private namespace, and ends with the script. */
export async function runMounted(file: string, script: string): Promise<void> {
  const mounting = `mount -t btrfs -o ${BTRFS_MOUNT} "$0" "$1"`
  await run('unshare', ['--mount', 'sh', '-c', `${mounting} && ${script}`, file, dirname(file)], { detached: true })
}

/** Make a file system with one empty subvolume. */
export async function formatBtrfs(file: string, subvolume: string): Promise<void> {
  await expectProtection()
  await run('mkfs.btrfs', [...MKFS, file])
  await runMounted(file, `${ENLARGE_METADATA} && btrfs subvolume create "$1/${subvolume}"`)
}

/** Write what waits in memory, so that a snapshot has little to do. The second round has what came during the first. */
export async function flush(point: string): Promise<void> {
  for (let round = 0; round < 2; round++) await btrfs('filesystem', 'sync', point)
}

/** Docker makes subvolumes when it runs in a container, and a snapshot shows them as empty directories. */
export async function expectNoNested(top: string): Promise<void> {
  const [, nested] = / path (.*)/.exec(await btrfs('subvolume', 'list', '-o', join(top, SUBVOLUME))) ?? []
  if (nested === undefined) return
  throw new Error(
    `a snapshot would omit ${JSON.stringify(nested)}, which a program created as a btrfs ` +
      'subvolume; replace it with a plain directory'
  )
}

export interface BtrfsUsage {
  readonly totalBytes: number
  readonly usedBytes: number
}
interface Superblock extends BtrfsUsage {
  readonly uuid: string
}

/** `usedBytes` lags behind while the file is mounted. @returns null if the file has another file system */
export function readBtrfs(file: string): Superblock | null {
  const magic = Buffer.alloc(2)
  const block = Buffer.alloc(SUPERBLOCK.end)
  const opened = openSync(file, 'r')
  try {
    // Check for ext4 first: a container could put a file where btrfs has its superblock.
    readSync(opened, magic, { position: EXT4_MAGIC.at })
    if (magic.readUInt16LE() === EXT4_MAGIC.value) return null
    readSync(opened, block, { position: SUPERBLOCK.at })
  } finally {
    closeSync(opened)
  }
  if (block.toString('latin1', SUPERBLOCK.magic, SUPERBLOCK.magic + 8) !== '_BHRfS_M') return null
  return {
    uuid: block
      .toString('hex', SUPERBLOCK.uuid, SUPERBLOCK.uuid + 16)
      .replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
    totalBytes: Number(block.readBigUInt64LE(SUPERBLOCK.totalBytes)),
    usedBytes: Number(block.readBigUInt64LE(SUPERBLOCK.usedBytes))
  }
}
