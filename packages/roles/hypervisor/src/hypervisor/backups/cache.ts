/**
 * restic 0.14 removes a snapshot from its cache only on the node that forgets it, which is a voter. A hypervisor would
 * keep a file for each backup that it has made since its boot.
 */
import { glob, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'

const KEPT_MS = 7 * 86_400_000

/** restic fetches those again that still exist, when it needs them. */
export async function pruneCachedSnapshots(cacheDir: string, now: number): Promise<void> {
  for await (const name of glob('*/*/snapshots/*/*', { cwd: cacheDir })) {
    const path = join(cacheDir, name)
    const found = await stat(path).catch(() => null)
    if (found !== null && now - found.mtimeMs > KEPT_MS) await rm(path, { force: true })
  }
}
