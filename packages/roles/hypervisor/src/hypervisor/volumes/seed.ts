/** Gives an empty volume what the container has at its path, with owner and mode, as Docker does. */
import { chmodSync, chownSync, readdirSync, renameSync, statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { run } from '@hivemind/system'
import { directoryInside } from '../drivers/container/paths.ts'
import { namesIn, pathIn } from '../file-names.ts'
import { exists } from '../own-paths.ts'
import { contentOf } from './driver.ts'

/**
 * Another container may use the volume, and could lead a copy out of it with links. So the files are copied beside
 * what it sees, and then renamed.
 *
 * @param point - where the volume is mounted
 * @param root - the files of a container that does not run
 */
export async function seedVolume (point: string, root: string, path: string, signal: AbortSignal): Promise<void> {
  const [content, seed, begun] = [contentOf(point), join(point, 'seed'), join(point, 'seed.new')]
  if (!exists('directory', seed)) {
    const source = directoryInside(root, path)
    if (source === null || readdirSync(content).length > 0) return
    try {
      await rm(begun, { recursive: true, force: true })
      await run('cp', ['--archive', '--', source, begun], { signal })
      await run('sync', ['--file-system', point])
      renameSync(begun, seed)
    } finally { await rm(begun, { recursive: true, force: true }) }
  }
  const present = new Set(namesIn(content))
  for (const name of namesIn(seed)) if (!present.has(name)) renameSync(pathIn(seed, name), pathIn(content, name))
  const { uid, gid, mode } = statSync(seed)
  chownSync(content, uid, gid)
  chmodSync(content, mode)
  await rm(seed, { recursive: true })
}
