/** An ext4 with a journal, as most servers have, for a machine whose own file system has none. It is in a loop file. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isMounted, mount } from '../../../packages/roles/hypervisor/src/hypervisor/volumes/mounts.ts'
import { type Cleanup, runSystem } from '../../../test/rig/cleanup.ts'

/** The file stays fully written, and the kernel has no inode tables to zero while the bench measures. */
const MKFS = ['-q', '-O', 'has_journal', '-E', 'nodiscard,assume_storage_prezeroed=1']

/** It has the default mount options, and direct I/O, so that nothing is cached twice. @returns its mount point */
export async function mountJournalledExt4(cleanup: Cleanup, sizeGiB: number): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), 'hm-'))
  const file = join(directory, 'disk')
  const point = join(directory, 'ext4')
  cleanup.add(() => {
    if (isMounted(point)) runSystem('umount', '--lazy', point)
    rmSync(directory, { recursive: true })
  })
  // The first write to a block of a sparse or only reserved file costs extra, which it does not on a disk. That would
  // count against btrfs, which always writes to new blocks.
  runSystem('dd', 'if=/dev/zero', `of=${file}`, 'bs=16M', `count=${sizeGiB * 64}`, 'oflag=direct', 'conv=fsync')
  runSystem('mkfs.ext4', ...MKFS, file)
  await mount('ext4', 'loop', file, point)
  return point
}
