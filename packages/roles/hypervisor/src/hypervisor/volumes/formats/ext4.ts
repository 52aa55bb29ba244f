/**
 * ext4, the format of plain volumes and of the disks of containers. Where root lacks CAP_SYS_RESOURCE, it grows only
 * while its containers are stopped.
 */

import { open } from 'node:fs/promises'
import { dirname } from 'node:path'
import { type ProgramError, run } from '@hivemind/system'
import { readOrEmpty } from '../../os/cgroups.ts'
import { MIB } from '../../os/files.ts'
import { packExactly, unpackExactly } from '../../os/tar.ts'
import { mount } from '../mounts.ts'
import type { Fill, Format } from './format.ts'

const BLOCK_BYTES = 4_096
/** Each block group has the same number of inodes, also a last one that is shorter. */
export const BLOCK_GROUP_MIB = 128
/**
 * A file system may be this much smaller than its file, because ext4 leaves out a last block group that is too small.
 */
const UNUSED_MIB_MAX = 8
const CAP_SYS_RESOURCE = 1n << 24n
const CAPABILITIES = BigInt(`0x${/^CapEff:\s*(\w+)/m.exec(readOrEmpty('/proc/self/status'))?.[1] ?? 0}`)
/** Discarding or zeroing blocks would give the reserved space back to the node. */
const MKFS = [
  '-q',
  '-F',
  '-T',
  'default',
  '-b',
  `${BLOCK_BYTES}`,
  '-m',
  '0',
  '-E',
  'nodiscard,lazy_itable_init=1,lazy_journal_init=1'
]
const MOUNT = 'loop,nodev,noinit_itable'

export const EXT4: Format = {
  async make(file, point) {
    await makeExt4(file)
    await EXT4.mount(file, point)
    return point
  },
  mount: async (file, point) => await mount('ext4', MOUNT, file, point),

  fileMiBFor: sizeMiB => sizeMiB,
  sizeMiBFor: fileMiB => fileMiB,
  unusedMiBMax: UNUSED_MIB_MAX,

  async measureFile(file) {
    const { blocks, free, inodes, freeInodes } = await readSuperblock(file)
    return fillOf(Math.ceil((blocks * BLOCK_BYTES) / MIB), free / Math.max(1, blocks), freeInodes / Math.max(1, inodes))
  },
  measureMount: ({ bavail, blocks, bsize, ffree, files }) =>
    fillOf((blocks * bsize) / MIB, bavail / blocks, ffree / files),

  growsInUse: canGrowMounted,
  async grow(file, device) {
    if (device === null) await repairFileSystem(file)
    await run('resize2fs', [device ?? file], { detached: true })
  },

  async pack({ file }, signal, send) {
    await send(packExactly(dirname(file), withOwnMount(file, dirname(file)), signal))
  },
  unpack: unpackExactly,

  snapshots: null
}

function fillOf(sizeMiB: number, freeBlocksShare: number, freeInodesShare: number): Fill {
  const usedPercent = Math.round(100 * (1 - Math.min(freeBlocksShare, freeInodesShare)))
  return { sizeMiB, usedPercent, isByInodes: freeInodesShare < freeBlocksShare }
}

/** The size at which an ext4 has at least a quarter more inodes. Only a further block group adds any. */
export const sizeForMoreInodesMiB = (sizeMiB: number): number =>
  Math.ceil(1.25 * Math.ceil(sizeMiB / BLOCK_GROUP_MIB)) * BLOCK_GROUP_MIB

/** Make an ext4, empty or with a copy of a directory. This needs no mount, and mkfs syncs the file. */
export async function makeExt4(file: string, directory?: string): Promise<void> {
  await run('mkfs.ext4', [...MKFS, ...(directory === undefined ? [] : ['-d', directory]), file])
}

/**
 * The beginning of a command line whose program has an ext4 mounted at `point`. The mount is in a private namespace,
 * and ends with the program, also if this process has crashed. Use it inside `withFileLock`.
 */
const withOwnMount = (file: string, point: string): readonly string[] => [
  'unshare',
  '--mount',
  'sh',
  '-c',
  `mount -t ext4 -o ${MOUNT},noatime "$1" "$2" && shift 2 && exec "$@"`,
  'sh',
  file,
  point
]

/** Check an ext4, which must not be mounted. @throws when its damage needs the decision of a person */
async function repairFileSystem(file: string): Promise<void> {
  // Exit code 1 means that e2fsck has corrected something, such as replaying the journal.
  await run('e2fsck', ['-f', '-p', file], { detached: true }).catch((error: ProgramError) => {
    if (error.exitCode !== 1) throw error
  })
}

/**
 * Whether ext4 can grow while it is mounted, which its journal makes the safer way. That needs CAP_SYS_RESOURCE, which
 * root lacks in some sandboxes.
 */
export function canGrowMounted(): boolean {
  return (CAPABILITIES & CAP_SYS_RESOURCE) !== 0n
}

type Superblock = Readonly<Record<'blocks' | 'free' | 'inodes' | 'freeInodes', number>>

/** See Documentation/filesystems/ext4/super.rst of Linux. It lags behind while the file is mounted. */
async function readSuperblock(file: string): Promise<Superblock> {
  const opened = await open(file)
  const { buffer } = await opened.read(Buffer.alloc(1_024), 0, 1_024, 1_024).finally(async () => await opened.close())
  const read = (low: number, high: number): number => buffer.readUInt32LE(low) + 2 ** 32 * buffer.readUInt32LE(high)
  return {
    blocks: read(0x4, 0x150),
    free: read(0xc, 0x158),
    inodes: buffer.readUInt32LE(0x0),
    freeInodes: buffer.readUInt32LE(0x10)
  }
}
