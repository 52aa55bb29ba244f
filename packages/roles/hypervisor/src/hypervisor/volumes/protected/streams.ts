/**
 * Copies a protected volume as a stream of `btrfs send`, into a file system that the receiver makes. A copy of its file
 * would have the same UUID, and Linux before 6.7 cannot mount two of those.
 */
import { dirname, join } from 'node:path'
import type { Readable } from 'node:stream'
import { changedDisk, ownEntries } from '../../own-paths.ts'
import { feed, outputOf } from '../../transfer/tree.ts'
import { btrfs } from './btrfs.ts'
import type { VolumeSnapshot } from './snapshots.ts'

export const sendSnapshot = (snapshot: VolumeSnapshot, signal: AbortSignal): AsyncGenerator<Buffer, void, void> =>
  outputOf(['btrfs', 'send', '--quiet', snapshot.path], AbortSignal.any([signal, snapshot.signal]))

/**
 * Anybody may have written the stream. `--chroot` keeps its paths and links in one directory, and no device can be
 * opened there. The program ends with this process, so it changes nothing after the next one has checked the result.
 *
 * @param point - the root of a mount, because btrfs looks for parents and for the sources of clones in the whole mount,
 *   also outside of the chroot
 */
export async function receiveAt (stream: Readable, point: string, signal: AbortSignal): Promise<void> {
  await feed(['btrfs', 'receive', '--quiet', '--chroot', point], stream, signal, ['setpriv', '--pdeathsig', 'KILL'])
}

/** @param root - the empty subvolume of a new file system, as `makeFileSystem` gives it; it is replaced */
export async function receiveSnapshot (stream: Readable, root: string, signal: AbortSignal): Promise<void> {
  const top = dirname(root)
  await btrfs('subvolume', 'delete', root)
  await receiveAt(stream, top, signal)
  const [first, ...others] = ownEntries(top)
  if (first === undefined || others.length > 0) throw changedDisk('the stream does not have exactly one snapshot')
  const received = join(top, first.name)
  if (received === root) throw changedDisk('the snapshot has the name of the volume')
  await btrfs('subvolume', 'snapshot', received, root)
  await btrfs('subvolume', 'delete', received)
}
