/**
 * Mounts of protected volumes that end with this process. Standbys need them so often that a crash would leave some.
 */
import { randomUUID } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { startHolder } from '../../os/holder.ts'
import { BTRFS_MOUNT, type VolumePlace } from '../btrfs.ts'
import { configureDevice, deviceOf, unmountAt } from '../mounts.ts'

const PREFIX = 'held-'
const MOUNTER = `mkdir -m 700 "$3" || exit
mount -t btrfs -o "$1" "$2" "$3" && { echo mounted; cat; umount --lazy "$3"; }
rmdir "$3"`

export interface HeldMount extends AsyncDisposable {
  readonly path: string
}

const held = new Set<string>()

/** Call it inside `withFileLock`. @param subvolume - by default the top level */
export async function holdMount({ file, directory }: VolumePlace, subvolume = '/'): Promise<HeldMount> {
  const path = join(directory, `${PREFIX}${randomUUID()}`)
  held.add(path)
  const holder = startHolder(
    MOUNTER,
    [`${BTRFS_MOUNT},subvol=${subvolume},noatime`, file, path],
    'it cannot be mounted'
  )
  void holder.ended.then(() => held.delete(path))
  await holder.ready
  await configureDevice(deviceOf(file)).catch(async (error: Error) => {
    await holder.release()
    throw error
  })
  return { path, [Symbol.asyncDispose]: async () => void (await holder.release()) }
}

/** Unmount what is left when this process and the shell that held a mount were both killed. */
export async function unmountAbandoned({ directory }: VolumePlace): Promise<void> {
  const paths = readdirSync(directory)
    .filter(name => name.startsWith(PREFIX))
    .map(name => join(directory, name))
  for (const path of paths) if (!held.has(path)) await unmountAt(path)
}
