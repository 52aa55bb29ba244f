/**
 * Converts a volume from ext4 to btrfs. Its files are copied into a new file, which one rename puts in the place of the
 * old one. So the volume is complete at every moment, and an interrupted conversion begins again.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { PARTIAL_SUFFIX } from '@hivemind/system/transfer'
import type { VolumeFile } from '../driver.ts'
import { withFileLock } from '../os/file-lock.ts'
import { MIB } from '../os/files.ts'
import { unpackExactly } from '../os/tar.ts'
import { expectProtection, type VolumePlace } from './btrfs.ts'
import { makeFileSystem, reserveFor, sizeMiBOf } from './file-system.ts'
import { BTRFS } from './formats/btrfs.ts'
import { EXT4 } from './formats/ext4.ts'
import { formatOf } from './formats/recognize.ts'
import { deviceOf, unmountAt } from './mounts.ts'

/** This point is mounted and unmounted only under the file's lock, so no file can end up in the bare directory. */
const pointOf = ({ directory }: VolumePlace): string => join(directory, 'converted')
const sizeToConvert = ({ file, sizeMiB }: VolumeFile): number => Math.max(sizeMiB, sizeMiBOf(file))

/** Reserve the space, before any container is stopped. @throws when the node lacks a program, or the space */
export async function prepareConversion(volume: VolumeFile): Promise<void> {
  await expectProtection()
  await withFileLock(
    volume.file,
    async () => await reserveFor(volume.file, BTRFS.fileMiBFor(sizeToConvert(volume)) * MIB)
  )
}

/**
 * @param find - throws unless the volume is on this node, and stays there
 * @returns false while the volume is still mounted
 */
export async function convertVolume(find: () => VolumeFile, signal: AbortSignal): Promise<boolean> {
  return await withFileLock(find().file, async () => {
    const volume = find()
    const { file } = volume
    if (formatOf(file) === BTRFS) return true
    if (deviceOf(file) !== null) return false
    await makeFileSystem(file, { sizeMiB: sizeToConvert(volume), format: BTRFS }, pointOf(volume), async root => {
      await EXT4.pack(volume, signal, async archive => {
        try {
          await unpackExactly(Readable.from(archive), root, signal)
        } finally {
          await archive.return()
        }
      })
      find() // On a shared storage, another node may have it by now.
    })
    return true
  })
}

/** After a crash, the new file may still be mounted. */
export async function unmountConversion(volume: VolumePlace): Promise<void> {
  await withFileLock(volume.file, async () => await unmountAt(pointOf(volume)))
}

/** Give back the space of a conversion that was not completed. */
export async function dropConversion(volume: VolumePlace): Promise<void> {
  await unmountConversion(volume)
  await rm(`${volume.file}${PARTIAL_SUFFIX}`, { force: true })
}
