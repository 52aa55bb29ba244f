/** For scenarios about disk space: the node `a` on a disk of its own, and an image to fill it with. */
import { mkdirSync, readFileSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import { dockerArchive } from '../../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { runSystem } from '../cleanup.ts'
import type { Site } from '../site.ts'

/**
 * Start the node with its data directory on a sparse loop disk, which takes only the space that is written.
 *
 * @param rootPercent - what ext4 keeps for root; servers usually have 5
 */
export async function initOnDisk(site: Site, size: string, rootPercent = 0): Promise<void> {
  const disk = site.path('disk')
  const point = site.path('a')
  mkdirSync(point)
  runSystem('truncate', '--size', size, disk)
  runSystem('mkfs.ext4', '-q', '-m', String(rootPercent), disk)
  runSystem('mount', '-o', 'loop,noinit_itable', disk, point)
  runSystem('rmdir', join(point, 'lost+found'))
  await site.init('a')
}

export function freeMiBOf(site: Site): number {
  const { bavail, bsize } = statfsSync(site.path('a'))
  return Math.floor((bavail * bsize) / 1_048_576)
}

/** Import BusyBox as the image `tools`. */
export async function importTools(site: Site): Promise<void> {
  const archive = dockerArchive({}, [
    [
      { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') },
      { type: 'link', name: 'bin/sh', text: 'busybox' }
    ]
  ])
  await site.run('image import tools', site.write('tools.tar', archive))
}
