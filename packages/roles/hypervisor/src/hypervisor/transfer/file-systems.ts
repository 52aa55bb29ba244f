/**
 * Moves a file system in a file, such as a volume. Its files travel as a tar archive or a stream of btrfs, into a file
 * system that the next node makes: the kernel is not safe against a file system that a stranger has prepared.
 */

import { existsSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import { dirname } from 'node:path'
import { syncDirectory } from '@hivemind/system'
import { MoveRefusedError } from '../drivers/driver.ts'
import { ownEntries } from '../own-paths.ts'
import {
  type Format,
  inTurn,
  makeFileSystem,
  mountAt,
  repairFileSystem,
  unmountAt,
  withOwnMount
} from '../volumes/file-system.ts'
import { isProtected, type VolumePlace } from '../volumes/protected/btrfs.ts'
import { VolumeSnapshot } from '../volumes/protected/snapshots.ts'
import { receiveSnapshot, sendSnapshot } from '../volumes/protected/streams.ts'
import { fetchFile } from './fetch-file.ts'
import type { FileClient } from './file-client.ts'
import { packExactly, UnpackError, unpackExactly } from './tree.ts'

/** A file system that has grown has a smaller journal than a new one of its size, and so holds a little more. */
const MORE_ROOM = 1.125
const NO_ROOM = /No space left on device|Wrote only/

/** Where a file system arrives. */
export interface FileSystemTarget {
  readonly path: string
  /** Where it can be mounted meanwhile. */
  readonly point: string
  readonly signal: AbortSignal
}

/** @param make - unpacks files into a new file system; it gets a larger size if they do not fit */
export async function withEnoughRoom (sizeMiB: number, make: (sizeMiB: number) => Promise<void>): Promise<void> {
  await make(sizeMiB).catch(async (error: Error) => {
    if (!(error instanceof UnpackError && NO_ROOM.test(error.message))) throw error
    await make(Math.ceil(sizeMiB * MORE_ROOM))
  })
}

/** No container mounts it until its files are sent. */
export async function sendFileSystem (
  volume: VolumePlace, signal: AbortSignal, send: (archive: AsyncIterable<Buffer>) => Promise<void>
): Promise<void> {
  const { file } = volume
  const sendAll = async (archive: AsyncGenerator<Buffer, void, void>): Promise<void> => {
    try { await send(archive) } finally { await archive.return() }
  }
  await inTurn(file, async () => {
    if (!isProtected(file)) return await sendAll(packExactly(dirname(file), withOwnMount(file, dirname(file)), signal))
    const snapshot = await VolumeSnapshot.open(volume, 'move')
    try {
      await snapshot.take()
      await sendAll(sendSnapshot(snapshot, signal))
    } finally { await snapshot.release() }
  })
}

/** The file appears when it is complete. An interrupted copy begins again. */
export async function fetchFileSystem (
  client: FileClient, source: string, format: Format, { path, point, signal }: FileSystemTarget
): Promise<void> {
  // Release 0.1.2 would take `PATH.part` for the beginning of the other node's file, and go on with it.
  const made = `${path}.files`
  const make = async (sizeMiB: number): Promise<void> => await client.retry(async () =>
    await makeFileSystem(made, { ...format, sizeMiB }, point, async root => {
      const unpack = format.isProtected === true ? receiveSnapshot : unpackExactly
      await unpack(await client.stream(`${source}?tree`), root, signal)
      ownEntries(root)
    }))
  await withEnoughRoom(format.sizeMiB, make)
  await rename(made, path)
  syncDirectory(dirname(path))
}

/** The name that a file system of release 0.1.2 has until it is checked. */
export const uncheckedName = (name: string): string => `${name}.unchecked`

/** Release 0.1.2 sends the file as it is. The kernel sees it only after e2fsck has. */
export async function fetchWholeFileSystem (
  client: FileClient, source: string, { path, point, signal }: FileSystemTarget
): Promise<void> {
  const unchecked = uncheckedName(path)
  await unmountAt(point)
  if (!existsSync(unchecked)) await fetchFile(client, source, { path: unchecked })
  await repairFileSystem(unchecked, signal).catch((error: Error) => {
    signal.throwIfAborted()
    throw new MoveRefusedError(`its file system is damaged: ${error.message}`)
  })
  await mountAt(unchecked, point)
  try { ownEntries(point) } finally { await unmountAt(point) }
  await rename(unchecked, path)
  syncDirectory(dirname(path))
}
