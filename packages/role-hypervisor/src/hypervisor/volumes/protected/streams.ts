/**
 * Copies a protected volume as a stream of `btrfs send`, into a file system that the receiver makes. A copy of its file
 * would have the same UUID, and Linux before 6.7 cannot mount two of those.
 */
import { mkdirSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { changedDisk, ownEntries } from '../../own-paths.ts'
import { feed, outputOf } from '../../transfer/tree.ts'
import { btrfs } from './btrfs.ts'
import type { VolumeSnapshot } from './snapshots.ts'

export const sendSnapshot = (snapshot: VolumeSnapshot, signal: AbortSignal): AsyncGenerator<Buffer, void, void> =>
  outputOf(['btrfs', 'send', '--quiet', snapshot.path], AbortSignal.any([signal, snapshot.signal]))

/**
 * Anybody may have written the stream. `--chroot` keeps its paths and links in one directory, and no device can be
 * opened there.
 *
 * @param root - the empty subvolume of a new file system, as `makeFileSystem` gives it; it is replaced
 */
export async function receiveSnapshot (stream: Readable, root: string, signal: AbortSignal): Promise<void> {
  const incoming = `${root}.incoming`
  mkdirSync(incoming)
  await feed(['btrfs', 'receive', '--quiet', '--chroot', incoming], stream, signal)
  const [first, ...others] = ownEntries(incoming)
  if (first === undefined || others.length > 0) throw changedDisk('the stream does not have exactly one snapshot')
  const received = join(incoming, first.name)
  await btrfs('subvolume', 'delete', root)
  await btrfs('subvolume', 'snapshot', received, root)
  await btrfs('subvolume', 'delete', received)
  rmdirSync(incoming)
}
