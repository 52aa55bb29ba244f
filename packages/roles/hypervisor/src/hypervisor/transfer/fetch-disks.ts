/** Copies the disks of a stopped guest from the node that has it. */
import { mkdir, readdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { MoveRefusedError } from '../drivers/driver.ts'
import type { DiskTarget } from '../guests/services.ts'
import { removeTree } from '../images/copy-file.ts'
import { fetchFile } from './fetch-file.ts'
import type { FileClient } from './file-client.ts'
import { fetchFileSystem, fetchWholeFileSystem, uncheckedName } from './file-systems.ts'
import { type DiskList, diskList } from './protocol.ts'
import { syncTree, unpackTree } from './tree.ts'
import { PARTIAL_SUFFIX } from '@hivemind/system/transfer'
import { syncFile } from '@hivemind/system'

/**
 * @param source - path of the disks on the other node
 * @param directory - is empty, or has what an interrupted copy of the same disks has left
 */
export async function fetchDisks (
  client: FileClient, source: string, { directory, fileSystem }: DiskTarget, signal: AbortSignal
): Promise<void> {
  const disks = await client.json(source, diskList)
  await removeOthers(directory, disks.flatMap(resumableNames))
  const present = new Set(await readdir(directory))
  for (const { name, isTree, fileSystemMiB, isProtected } of disks) {
    if (present.has(name)) continue // It appeared when it was complete.
    const path = join(directory, name)
    const from = `${source}/${encodeURIComponent(name)}`
    if (name !== fileSystem?.name) {
      await (isTree ? fetchTree(client, from, path, signal) : fetchFile(client, from, { path }))
      continue
    }
    // What the other node calls it does not count: this node will mount the file of that name.
    const target = { path, point: fileSystem.point, signal }
    if (fileSystemMiB !== undefined)
      await fetchFileSystem(client, from, { sizeMiB: fileSystemMiB, isProtected }, target)
    else if (fileSystem.mayBeWhole) await fetchWholeFileSystem(client, from, target)
    else {
      throw new MoveRefusedError(`the other node sends ${name} as release 0.1.2 did, and not as files. That has ended ` +
        'with hivemind upgrade finish; upgrade that node')
    }
  }
  await removeOthers(directory, disks.map(({ name }) => name))
  await syncFile(directory)
}

/** The other node may have been upgraded since the last attempt, and a part of its whole file is of no use then. */
const resumableNames = ({ name, fileSystemMiB }: DiskList[number]): readonly string[] => fileSystemMiB === undefined
  ? [name, uncheckedName(name)].flatMap(one => [one, `${one}${PARTIAL_SUFFIX}`])
  : [name]

async function removeOthers (directory: string, names: readonly string[]): Promise<void> {
  const kept = new Set(names)
  for (const name of await readdir(directory)) if (!kept.has(name)) await removeTree(join(directory, name))
}

async function fetchTree (client: FileClient, source: string, path: string, signal: AbortSignal): Promise<void> {
  const partial = `${path}${PARTIAL_SUFFIX}`
  await client.retry(async () => {
    await removeTree(partial) // tar is only safe against links that it has made itself.
    await mkdir(partial)
    await unpackTree(await client.stream(`${source}?tree`), partial, signal)
  })
  await syncTree(partial)
  await rename(partial, path)
}
