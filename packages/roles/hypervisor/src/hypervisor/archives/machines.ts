/** The disks of virtual machines in archives: complete qcow2 files, which need no image. */
import { constants, readdirSync, statSync } from 'node:fs'
import { copyFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { syncFile } from '@hivemind/system'
import { ARCHIVE_FILES, type ArchivedContent, type Description, diskEntry } from '../../shared/archive.ts'
import type { Disk, Vm } from '../../shared/vm.ts'
import type { ImageFile } from '../driver.ts'
import { diskPath, VARIABLES } from '../drivers/qemu/command-line.ts'
import { attachImage, originOf } from '../drivers/qemu/disks.ts'
import { snapshotPath } from '../drivers/qemu/snapshots.ts'
import { examine } from '../images/formats/examine.ts'
import { runTool } from '../images/formats/tools.ts'
import { checkSpace } from '../os/files.ts'
import type { Guest, SnapshotGuest } from '../own-driver.ts'
import { notArchive } from './archive-file.ts'

/** The temporary snapshot of an export. If a crash leaves it behind, the next export removes it. */
const SNAPSHOT = 'hivemind-export'
const SUFFIX = '.qcow2'

const filesIn = (directory: string): readonly string[] => readdirSync(directory).filter(name => name.endsWith(SUFFIX))
const bytesOf = (paths: readonly string[]): number => paths.reduce((sum, path) => sum + statSync(path).blocks * 512, 0)

/** Copy all disks as they are at one instant. A running guest keeps running. */
export async function copyMachine(
  { place, snapshots }: SnapshotGuest,
  image: ImageFile | null,
  directory: string,
  signal: AbortSignal
): Promise<ArchivedContent> {
  if ((await snapshots.list(place)).some(({ name }) => name === SNAPSHOT)) await snapshots.remove(place, SNAPSHOT)
  await checkSpace(join(place.disks, SNAPSHOT), bytesOf(filesIn(place.disks).map(name => join(place.disks, name))))
  await snapshots.create(place, SNAPSHOT)
  try {
    const from = snapshotPath(place, SNAPSHOT)
    const disks = filesIn(from).map(name => basename(name, SUFFIX))
    for (const disk of disks) {
      const source = diskPath(from, disk)
      const target = join(directory, diskEntry(disk))
      const isFromImage = originOf(place)?.disk === disk
      if (isFromImage) await attachImage(source, image, signal)
      await checkSpace(target, bytesOf([source, ...(isFromImage && image !== null ? [image.path] : [])]))
      await runTool('qemu-img', ['convert', '-f', 'qcow2', '-O', 'qcow2', source, target], { signal })
    }
    if (image?.format !== 'kernel') return { disks }
    for (const name of [ARCHIVE_FILES.kernel, ARCHIVE_FILES.initrd])
      await copyFile(join(image.path, name), join(directory, name))
    return { disks, parameters: image.parameters }
  } finally {
    await snapshots.remove(place, SNAPSHOT)
  }
}

/**
 * Check disks from an untrusted source.
 *
 * @returns the guest's disks with their real sizes, which no image supplies any more
 * @throws for a disk that is damaged, or refers to another file, which could be any file of this node
 */
export async function checkDisks(
  vm: Vm,
  { disks }: Pick<Description, 'disks'>,
  directory: string,
  signal: AbortSignal,
  refusal = notArchive
): Promise<readonly Disk[]> {
  const sizes = new Map<string, number>()
  for (const disk of disks) {
    const path = join(directory, diskEntry(disk))
    const found = await examine(path).catch((error: Error) => {
      throw refusal(`disk ${disk}: ${error.message}`)
    })
    if (found.type !== 'qcow2') throw refusal(`the disk ${disk} is not a qcow2 file`)
    // Exit code 3 means leaked clusters, which are harmless.
    await runTool('qemu-img', ['check', '-q', '-f', 'qcow2', path], { signal, good: [0, 3] })
    sizes.set(disk, found.sizeMiB)
  }
  if (vm.disks[0] !== undefined && !sizes.has(vm.disks[0].name)) throw refusal('the first disk is missing')
  return vm.disks.map(({ name, sizeMiB }) => ({ name, sizeMiB: Math.max(sizeMiB, sizes.get(name) ?? 0) }))
}

/** Copy the disks of an archive into place. A disk that is defined but not in the archive is made at the next start. */
export async function restoreMachine({ vm, disks }: Guest, directory: string): Promise<void> {
  const present = new Set(readdirSync(directory))
  for (const name of [...vm.disks.map(disk => disk.name), VARIABLES]) {
    if (!present.has(diskEntry(name))) continue
    const source = join(directory, diskEntry(name))
    const target = diskPath(disks, name)
    await checkSpace(target, bytesOf([source]))
    await copyFile(source, target, constants.COPYFILE_FICLONE)
    await syncFile(target)
  }
  await syncFile(disks)
}
