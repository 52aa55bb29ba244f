/**
 * Recognizes images by what is in them, and refuses those that refer to other files, because these could be any file of
 * a node.
 *
 * Pure. Formats: qemu/docs/interop/qcow2.rst, VMware Virtual Disk Format 5.0, Microsoft's VHD and VHDX specifications.
 */
import { MANIFEST_HEAD } from './manifest.ts'

const KIB = 1_024
const MIB = 1_048_576

/** The beginning and the end of a file. */
export interface Ends {
  /** At least `HEAD_BYTES` bytes, or the whole file. */
  readonly head: Buffer
  readonly tail: Buffer
}
export const HEAD_BYTES = 64 * KIB
export const TAIL_BYTES = 512

const MAGIC = { gzip: '\x1f\x8b', xz: '\xfd7zXZ\0', zstd: '\x28\xb5\x2f\xfd' } as const
/** This includes the magic of the first block, because a tar archive could begin with a file named `BZh1`. */
const BZIP2 = /^BZh[1-9]1AY&SY/
export const MAGIC_BYTES = 10
export type Compression = keyof typeof MAGIC | 'bzip2'

export function compressionIn(head: Buffer): Compression | null {
  const start = head.toString('latin1', 0, MAGIC_BYTES)
  if (BZIP2.test(start)) return 'bzip2'
  return (['gzip', 'xz', 'zstd'] as const).find(by => start.startsWith(MAGIC[by])) ?? null
}

export type DetectedFormat =
  | { readonly type: 'compressed'; readonly by: Compression }
  /** A disk that needs no conversion. */
  | { readonly type: 'qcow2'; readonly sizeMiB: number }
  | { readonly type: 'rootfs' }
  | { readonly type: 'kernel' }
  /** A disk that `qemu-img` reads as this format. */
  | { readonly type: 'disk'; readonly format: 'raw' | 'vmdk' | 'vdi' | 'vhdx' | 'vpc' }

const SUPPORTED =
  'a disk (qcow2, raw, VMDK, VDI, VHD, VHDX), an archive of files (tar, docker save, OCI) or a Linux kernel, ' +
  'optionally compressed with gzip, bzip2, xz or zstd'

/** @throws when the format is unknown, or cannot be used on its own */
export function recognize({ head, tail }: Ends): DetectedFormat {
  const has = (offset: number, text: string): boolean => head.toString('latin1', offset, offset + text.length) === text
  const by = compressionIn(head)
  if (by !== null) return { type: 'compressed', by }
  if (has(0, MANIFEST_HEAD)) throw new Error('this file only lists the layers of an image, without their content')
  if (has(0, 'QFI\xfb')) return { type: 'qcow2', sizeMiB: checkQcow2(head) }
  if (has(0, 'KDMV') || has(0, 'COWD') || has(0, '# Disk DescriptorFile')) return checkVmdk(head)
  if (has(0, 'vhdxfile')) return { type: 'disk', format: 'vhdx' }
  if (has(0, 'conectix') || tail.toString('latin1', 0, 8) === 'conectix') return { type: 'disk', format: 'vpc' }
  if (has(0x40, '\x7f\x10\xda\xbe')) return { type: 'disk', format: 'vdi' }
  // The kernel of a PC has the mark of a boot sector too.
  if (has(0x202, 'HdrS') || has(0x38, 'ARM\x64')) return { type: 'kernel' }
  if (has(257, 'ustar')) return checkArchive(head)
  if (has(0x8001, 'CD001')) throw new Error('this is an installation CD; a guest needs a disk with an installed system')
  if (has(510, '\x55\xaa') || has(512, 'EFI PART')) return { type: 'disk', format: 'raw' }
  if (head.length === 0) throw new Error('the file is empty')
  throw new Error(`this is not a known image format; expected ${SUPPORTED}`)
}

/** Disks are often packed in an archive with a description. */
function checkArchive(head: Buffer): DetectedFormat {
  const first = head.toString('latin1', 0, 100).replace(/\0.*$/s, '')
  if (/\.(ovf|raw|img|qcow2|vmdk)$/i.test(first))
    throw new Error(`this archive contains a disk, and begins with ${first}; unpack it with tar, and import the disk`)
  return { type: 'rootfs' }
}

const QCOW2 = { version: 4, backingOffset: 8, size: 24, encryption: 32, features: 72 } as const
const EXTERNAL_DATA = 4n
const CONVERT = 'create a standalone image: qemu-img convert -O qcow2 OLD NEW'

export const QCOW2_HEADER_BYTES = 104

/** The other files that QEMU would open for a qcow2 file. */
export const referencesOf = (head: Buffer): { readonly hasBackingFile: boolean; readonly hasDataFile: boolean } => ({
  hasBackingFile: head.readBigUInt64BE(QCOW2.backingOffset) !== 0n,
  // In version 2, the header ends in front of the features.
  hasDataFile: head.readUInt32BE(QCOW2.version) !== 2 && (head.readBigUInt64BE(QCOW2.features) & EXTERNAL_DATA) !== 0n
})

/** @returns the size of the disk in MiB */
function checkQcow2(head: Buffer): number {
  const version = head.length < QCOW2_HEADER_BYTES ? 0 : head.readUInt32BE(QCOW2.version)
  if (version !== 2 && version !== 3)
    throw new Error(`its qcow2 header is damaged, or of version ${version}; expected 2 or 3`)
  const { hasBackingFile, hasDataFile } = referencesOf(head)
  if (hasBackingFile)
    throw new Error(`it contains only the differences from another file (its backing file); ${CONVERT}`)
  if (hasDataFile) throw new Error(`its data is in another file; ${CONVERT}`)
  if (head.readUInt32BE(QCOW2.encryption) !== 0) throw new Error('it is encrypted, so no guest can start from it')
  return Math.ceil(Number(head.readBigUInt64BE(QCOW2.size)) / MIB)
}

const VMDK = { capacity: 12 } as const

function checkVmdk(head: Buffer): DetectedFormat {
  // Without a capacity of its own, the file only describes others.
  const isWhole =
    head.toString('latin1', 0, 4) === 'KDMV' && head.length >= 512 && head.readBigUInt64LE(VMDK.capacity) !== 0n
  if (!isWhole) throw new Error(`this VMDK file keeps its data in other files; ${CONVERT}`)
  if (head.includes('parentFileNameHint'))
    throw new Error(`this VMDK file contains only the differences from another file; ${CONVERT}`)
  return { type: 'disk', format: 'vmdk' }
}
