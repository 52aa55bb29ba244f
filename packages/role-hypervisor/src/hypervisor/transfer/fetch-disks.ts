/** Copies the disks of a stopped guest from the node that has it. */
import { mkdir, readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { fetchFile, syncDirectory } from './fetch-file.ts'
import type { FileClient } from './file-client.ts'
import { diskList, PARTIAL_SUFFIX } from './protocol.ts'
import { syncTree, unpackTree } from './tree.ts'

/**
 * @param source - path of the disks on the other node
 * @param directory - is empty, or has what an interrupted copy of the same disks has left
 */
export async function fetchDisks (
  client: FileClient, source: string, directory: string, signal: AbortSignal
): Promise<void> {
  const disks = await client.json(source, diskList)
  const present = new Set(await readdir(directory))
  for (const { name, isTree } of disks) {
    if (present.has(name)) continue // It appeared when it was complete.
    const path = join(directory, name)
    const from = `${source}/${encodeURIComponent(name)}`
    if (isTree) await fetchTree(client, from, path, signal)
    else await fetchFile(client, from, { path })
  }
  const names = new Set(disks.map(({ name }) => name))
  for (const name of present) if (!names.has(name)) await rm(join(directory, name), { recursive: true, force: true })
  await syncDirectory(directory)
}

async function fetchTree (client: FileClient, source: string, path: string, signal: AbortSignal): Promise<void> {
  const partial = `${path}${PARTIAL_SUFFIX}`
  await client.retry(async () => {
    await rm(partial, { recursive: true, force: true })
    await mkdir(partial)
    await unpackTree(await client.stream(`${source}?tree`), partial, signal)
  })
  await syncTree(partial)
  await rename(partial, path)
}
