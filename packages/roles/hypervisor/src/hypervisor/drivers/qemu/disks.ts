/**
 * The disks of a virtual machine: qcow2 files, of which the first has the image as its backing file. On x86, the
 * variables of UEFI are one more such file, so they move with the guest and are part of its snapshots.
 *
 * QEMU runs as root, and opens whatever a link or a qcow2 header names. So disks that another node may have written are
 * checked first. See "Header" in qemu/docs/interop/qcow2.rst.
 */
import { closeSync, existsSync, openSync, readdirSync, readFileSync, readSync, rmSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { renameDurably, replaceFileSync, run, syncDirectory, syncFile } from '@hivemind/system'
import * as z from 'zod'
import type { ImageFile } from '../../driver.ts'
import { QCOW2_HEADER_BYTES, referencesOf } from '../../images/formats/recognize.ts'
import { MIB } from '../../os/files.ts'
import { changedDisk, exists, ownEntries } from '../../os/untrusted-paths.ts'
import type { Guest, GuestPlace } from '../../own-driver.ts'
import { architecture } from './capabilities.ts'
import { diskPath, isDisk, VARIABLES } from './command-line.ts'
import { expectAllDisks, markDisks } from './lost-disks.ts'

/** Size of a disk for which neither the definition nor the image has one. Only what is written takes space. */
const DEFAULT_MIB = 1_024

/** What both qemu-img and a running QEMU say about a disk. */
export const diskInfo = z.object({
  'virtual-size': z.int(),
  'backing-filename': z.string().optional(),
  'backing-filename-format': z.string().optional(),
  'format-specific': z.object({ data: z.object({ 'data-file': z.string().optional() }).optional() }).optional()
})

/** This also works while QEMU uses the file. */
async function inspect(path: string, format: string, signal?: AbortSignal): Promise<z.output<typeof diskInfo>> {
  const { stdout } = await run('qemu-img', ['info', '-U', '--output=json', '-f', format, path], { signal })
  return diskInfo.parse(JSON.parse(stdout))
}

/** @throws when the image refers to another file, which could be any file of this node */
async function imageBytes({ format, path }: ImageFile, signal: AbortSignal): Promise<number> {
  const found = await inspect(path, format, signal)
  const other = found['backing-filename'] ?? found['format-specific']?.data?.['data-file']
  if (other !== undefined)
    throw new Error(`the image needs another file, "${other}"; convert it with: qemu-img convert -O qcow2 OLD NEW`)
  return found['virtual-size']
}

/** Make all disks of an installation. Files of the same name are replaced. */
export async function createDisks({ vm, disks, image, signal }: Guest): Promise<void> {
  for (const [index, { name, sizeMiB }] of vm.disks.entries()) {
    if (index > 0 || !isDisk(image)) {
      await createEmpty(diskPath(disks, name), sizeMiB, signal)
      continue
    }
    const bytes = Math.max(await imageBytes(image, signal), sizeMiB * MIB)
    await createFile(diskPath(disks, name), bytes, ['-b', image.path, '-F', image.format], signal)
    replaceFileSync(join(disks, ORIGIN), JSON.stringify({ disk: name, sha256: image.sha256 }))
  }
  markDisks({ vm, disks })
  syncDirectory(disks)
}

/** Before a start, create the UEFI variables beside the disks. The file gets its name only when it is complete. */
export async function ensureVariables({ vm, disks, signal }: Guest): Promise<void> {
  const { uefi } = architecture()
  if (vm.firmware !== 'uefi' || uefi === undefined) return
  if (!existsSync(uefi.code)) throw new Error('it needs UEFI: apt-get install --no-install-recommends ovmf')
  const path = diskPath(disks, VARIABLES)
  if (existsSync(path)) return
  await run('qemu-img', ['convert', '-f', 'raw', '-O', 'qcow2', uefi.variables, `${path}.new`], { signal })
  await syncFile(`${path}.new`)
  renameDurably(`${path}.new`, path)
}

const createEmpty = async (path: string, sizeMiB: number, signal: AbortSignal): Promise<void> =>
  await createFile(path, (sizeMiB === 0 ? DEFAULT_MIB : sizeMiB) * MIB, [], signal)

async function createFile(
  path: string,
  bytes: number,
  options: readonly string[],
  signal?: AbortSignal
): Promise<void> {
  await run('qemu-img', ['create', '-q', '-f', 'qcow2', ...options, path, String(bytes)], { signal, detached: true })
  await syncFile(path)
}

/** Make an empty file with the size and backing image of a disk, to receive the disk's differences from that image. */
export async function createCopyTarget(disk: z.output<typeof diskInfo>, path: string): Promise<void> {
  const { 'virtual-size': bytes, 'backing-filename': image, 'backing-filename-format': format = 'raw' } = disk
  await createFile(path, bytes, image === undefined ? [] : ['-u', '-b', image, '-F', format])
}

/**
 * Set the backing file to this node's image. Call it before qemu-img reads the disk, because another node may have
 * written any path there.
 */
export async function attachImage(path: string, image: ImageFile | null, signal: AbortSignal): Promise<void> {
  if (!isDisk(image)) throw changedDisk(`${path} is recorded as created from an image that is not a disk`)
  const found = await inspect(path, 'qcow2', signal)
  if (found['backing-filename'] !== image.path || found['backing-filename-format'] !== image.format)
    await run('qemu-img', ['rebase', '-u', '-f', 'qcow2', '-b', image.path, '-F', image.format, path], {
      signal,
      detached: true
    })
}

/** Before a start: grow disks, and make those that the definition has gained. */
export async function updateDisks({ vm, disks, image, signal, log }: Guest): Promise<void> {
  const from = originOf({ disks })
  const [first] = vm.disks
  if (from !== null && from.disk !== first?.name)
    throw new Error(`the first disk was "${from.disk}" when ${vm.name} was installed, and must stay the first one`)
  if (from !== null && from.sha256 !== image?.sha256)
    throw new Error(
      `${vm.name} was installed from the image ${from.sha256}, and its disk does not work with another ` +
        `one; set that image again, or reinstall it with: hivemind vm provision ${vm.name}`
    )
  expectAllDisks({ vm, disks })
  for (const { name, sizeMiB } of vm.disks) {
    const path = diskPath(disks, name)
    if (!existsSync(path)) {
      log('info', `${vm.name}: making the empty disk "${name}"`)
      await createEmpty(path, sizeMiB, signal)
      continue
    }
    if (name === from?.disk) await attachImage(path, image, signal)
    if (sizeMiB > 0 && sizeMiB * MIB > (await inspect(path, 'qcow2', signal))['virtual-size'])
      await run('qemu-img', ['resize', '-q', '-f', 'qcow2', path, String(sizeMiB * MIB)], { signal, detached: true })
  }
  markDisks({ vm, disks })
}

/** Give all blocks back to the file system, which never shows their content again, and delete the files. */
export function wipeDisks({ disks }: Pick<GuestPlace, 'disks'>): void {
  if (!existsSync(disks)) return
  truncateFiles(disks)
  for (const name of readdirSync(disks)) rmSync(join(disks, name), { recursive: true })
  syncDirectory(disks)
}

/** With `recursive`, `readdirSync` would follow a link that another node has sent. */
function truncateFiles(directory: string): void {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    if (entry.isDirectory()) truncateFiles(join(directory, entry.name))
    else if (entry.isFile()) truncateSync(join(directory, entry.name))
  }
}

type Disks = Pick<GuestPlace, 'disks'>

/** This file names the image that the first disk was made from. The disk holds only the differences from it. */
export const ORIGIN = 'image.json'

const origin = z.object({ disk: z.string(), sha256: z.string() })

/** SHA-256 of the image that the guest was installed from; null when its disks were empty. */
export function originOf({ disks }: Disks): z.output<typeof origin> | null {
  const path = join(disks, ORIGIN)
  return exists('file', path) ? origin.parse(JSON.parse(readFileSync(path, 'utf8'))) : null
}

/**
 * Check the disks, their snapshots and the variables of UEFI. Only the disk that was made from an image may have a
 * backing file, whose name is never trusted: `attachImage` replaces it.
 *
 * @throws when a file could lead to another one of this node
 */
export function expectSelfContainedDisks(place: Disks): void {
  const from = originOf(place)
  const check = (directory: string): void => {
    for (const entry of ownEntries(directory)) {
      const path = join(directory, entry.name)
      if (entry.isDirectory()) check(path)
      else if (entry.name.endsWith('.qcow2')) checkHeader(path, from !== null && entry.name === `${from.disk}.qcow2`)
    }
  }
  check(place.disks)
}

/** We read the header ourselves, because `qemu-img info` would open an external data file (CVE-2024-4467). */
function checkHeader(path: string, isFromImage: boolean): void {
  const head = Buffer.alloc(QCOW2_HEADER_BYTES)
  const file = openSync(path, 'r')
  try {
    readSync(file, head)
  } finally {
    closeSync(file)
  }
  const { hasBackingFile, hasDataFile } = referencesOf(head)
  if (hasDataFile) throw changedDisk(`${path} stores its data in another file`)
  if (hasBackingFile && !isFromImage) throw changedDisk(`${path} has a backing file, but was not created from an image`)
}
