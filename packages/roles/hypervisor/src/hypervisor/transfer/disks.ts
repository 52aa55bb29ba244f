/**
 * Copies the disks of a stopped guest between nodes. A disk is a plain file, a directory, or a file system in a file.
 *
 * The kernel is not safe against a file system that an attacker has prepared. So the files in it travel as a tar
 * archive or a stream of btrfs, into a new file system that the target node makes itself.
 */

import { mkdir, readdir, rename } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { syncDirectory, syncFile } from '@hivemind/system'
import { PARTIAL_SUFFIX } from '@hivemind/system/transfer'
import { MoveRefusedError } from '../driver.ts'
import { withFileLock } from '../os/file-lock.ts'
import { removeTree } from '../os/files.ts'
import { syncTree, UnpackError, unpackTree } from '../os/tar.ts'
import { ownEntries } from '../os/untrusted-paths.ts'
import type { VolumePlace } from '../volumes/btrfs.ts'
import { makeFileSystem, type NewFileSystem } from '../volumes/file-system.ts'
import { BTRFS } from '../volumes/formats/btrfs.ts'
import { EXT4 } from '../volumes/formats/ext4.ts'
import { formatOf } from '../volumes/formats/recognize.ts'
import { type FileClient, fetchFile } from './file-client.ts'
import { type DiskList, type DiskTarget, diskList } from './protocol.ts'

/**
 * @param source - path of the disks on the other node
 * @param directory - is empty, or has what an interrupted copy of the same disks has left
 */
export async function fetchDisks(
  client: FileClient,
  source: string,
  { directory, fileSystem }: DiskTarget,
  signal: AbortSignal
): Promise<void> {
  const disks = await client.json(source, diskList)
  await removeOthers(directory, disks.flatMap(resumableNames))
  const present = new Set(await readdir(directory))
  for (const { name, isTree, fileSystemMiB, isProtected } of disks) {
    if (present.has(name)) continue // A disk has this name only once it is complete.
    const path = join(directory, name)
    const from = `${source}/${encodeURIComponent(name)}`
    if (name !== fileSystem?.name) {
      await (isTree ? fetchTree(client, from, path, signal) : fetchFile(client, from, { path }))
      continue
    }
    // This node will mount the file of this name, so it is treated as a file system whatever the other node says.
    if (fileSystemMiB === undefined) throw new MoveRefusedError(`the other node does not send the files in ${name}`)
    const target = { path, point: fileSystem.point, signal }
    await fetchFileSystem(client, from, { sizeMiB: fileSystemMiB, format: isProtected ? BTRFS : EXT4 }, target)
  }
  await removeOthers(
    directory,
    disks.map(({ name }) => name)
  )
  await syncFile(directory)
}

/** The files of an interrupted copy that can be resumed. The copy of a file system begins again. */
const resumableNames = ({ name, fileSystemMiB }: DiskList[number]): readonly string[] =>
  fileSystemMiB === undefined ? [name, `${name}${PARTIAL_SUFFIX}`] : [name]

async function removeOthers(directory: string, names: readonly string[]): Promise<void> {
  const kept = new Set(names)
  for (const name of await readdir(directory)) if (!kept.has(name)) await removeTree(join(directory, name))
}

async function fetchTree(client: FileClient, source: string, path: string, signal: AbortSignal): Promise<void> {
  const partial = `${path}${PARTIAL_SUFFIX}`
  await client.retry(async () => {
    await removeTree(partial) // tar is only safe against links that it has made itself.
    await mkdir(partial)
    await unpackTree(await client.stream(`${source}?tree`), partial, signal)
  })
  await syncTree(partial)
  await rename(partial, path)
}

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
export async function withEnoughRoom(sizeMiB: number, make: (sizeMiB: number) => Promise<void>): Promise<void> {
  await make(sizeMiB).catch(async (error: Error) => {
    if (!(error instanceof UnpackError && NO_ROOM.test(error.message))) throw error
    await make(Math.ceil(sizeMiB * MORE_ROOM))
  })
}

/** Send the files of a volume. Its lock keeps containers from mounting it meanwhile. */
export async function sendFileSystem(
  volume: VolumePlace,
  signal: AbortSignal,
  send: (archive: AsyncIterable<Buffer>) => Promise<void>
): Promise<void> {
  const { file } = volume
  const sendAll = async (archive: AsyncGenerator<Buffer, void, void>): Promise<void> => {
    try {
      await send(archive)
    } finally {
      await archive.return()
    }
  }
  await withFileLock(file, async () => await formatOf(file).pack(volume, signal, sendAll))
}

/** The file gets its name when it is complete. An interrupted copy begins again. */
async function fetchFileSystem(
  client: FileClient,
  source: string,
  { sizeMiB, format }: NewFileSystem,
  { path, point, signal }: FileSystemTarget
): Promise<void> {
  const made = `${path}.files`
  const make = async (sizeMiB: number): Promise<void> =>
    await client.retry(
      async () =>
        await makeFileSystem(made, { sizeMiB, format }, point, async root => {
          await format.unpack(await client.stream(`${source}?tree`), root, signal)
          ownEntries(root)
        })
    )
  await withEnoughRoom(sizeMiB, make)
  await rename(made, path)
  syncDirectory(dirname(path))
}
