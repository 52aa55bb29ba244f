/**
 * Copies the disks of a stopped guest between nodes. A disk is a plain file, a directory, or a file system in a file.
 *
 * The kernel is not safe against a file system that an attacker has prepared. So the files in it travel as a tar
 * archive or a stream of btrfs, into a new file system that the target node makes itself.
 */

import { existsSync } from 'node:fs'
import { mkdir, readdir, rename } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { syncDirectory, syncFile } from '@hivemind/system'
import { PARTIAL_SUFFIX } from '@hivemind/system/transfer'
import { rebuiltName, uncheckedName } from '../../compat.ts'
import { MoveRefusedError } from '../driver.ts'
import { withFileLock } from '../os/file-lock.ts'
import { removeTree } from '../os/files.ts'
import { syncTree, UnpackError, unpackTree } from '../os/tar.ts'
import { ownEntries } from '../os/untrusted-paths.ts'
import type { VolumePlace } from '../volumes/btrfs.ts'
import { makeFileSystem, mountAt, type NewFileSystem } from '../volumes/file-system.ts'
import { BTRFS } from '../volumes/formats/btrfs.ts'
import { EXT4, repairFileSystem } from '../volumes/formats/ext4.ts'
import { formatOf } from '../volumes/formats/recognize.ts'
import { unmountAt } from '../volumes/mounts.ts'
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
    const target = { path, point: fileSystem.point, signal }
    if (fileSystemMiB !== undefined)
      await fetchFileSystem(client, from, { sizeMiB: fileSystemMiB, format: isProtected ? BTRFS : EXT4 }, target)
    else if (fileSystem.mayBeWhole) await fetchWholeFileSystem(client, from, target)
    else {
      throw new MoveRefusedError(
        `the other node sends ${name} in the format of release 0.1.2, which is not supported ` +
          'after hivemind upgrade finish; upgrade that node'
      )
    }
  }
  await removeOthers(
    directory,
    disks.map(({ name }) => name)
  )
  await syncFile(directory)
}

/**
 * The files of an interrupted copy that can be resumed. A part of a whole file system is useless if the other node has
 * been upgraded since, and sends its files instead.
 */
const resumableNames = ({ name, fileSystemMiB }: DiskList[number]): readonly string[] =>
  fileSystemMiB === undefined ? [name, uncheckedName(name)].flatMap(one => [one, `${one}${PARTIAL_SUFFIX}`]) : [name]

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
  const made = rebuiltName(path)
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

/** Release 0.1.2 sends the file as it is. The kernel sees it only after e2fsck has. */
async function fetchWholeFileSystem(
  client: FileClient,
  source: string,
  { path, point, signal }: FileSystemTarget
): Promise<void> {
  const unchecked = uncheckedName(path)
  await unmountAt(point)
  if (!existsSync(unchecked)) await fetchFile(client, source, { path: unchecked })
  await repairFileSystem(unchecked, signal).catch((error: Error) => {
    signal.throwIfAborted()
    throw new MoveRefusedError(`its file system is damaged: ${error.message}`)
  })
  await mountAt(unchecked, point)
  try {
    ownEntries(point)
  } finally {
    await unmountAt(point)
  }
  await rename(unchecked, path)
  syncDirectory(dirname(path))
}
