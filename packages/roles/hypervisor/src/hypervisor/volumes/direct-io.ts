/**
 * Direct I/O for loop devices. Without it, the page cache has each block twice: for the file system on the device, and
 * for the device's file. Both copies count against the memory limit of a container.
 *
 * See drivers/block/loop.c and fs/iomap/direct-io.c of Linux. A flush is an fsync of the file in both modes. The kernel
 * syncs the file and drains the device's queue before it switches, so the device may be in use. A direct write drops
 * the cached pages of its range, so programs that read the file itself see what the device has written.
 */

import { existsSync, readFileSync } from 'node:fs'
import { stat, statfs } from 'node:fs/promises'
import { basename } from 'node:path'
import { run } from '@hivemind/system'

/** As statfs(2) names the types. */
const WITHOUT_CHECKSUMS = { ext4: 0xef53, xfs: 0x5846_5342 }

const isSet = (flag: string): boolean => existsSync(flag) && readFileSync(flag, 'utf8') === '1\n'

/** Switch a device to direct I/O if its file allows that. Otherwise the device works as before. */
export async function tryDirectIo(device: string, file: string): Promise<void> {
  try {
    if (isSet(`/sys/block/${basename(device)}/loop/dio`) || (await needsStablePages(file))) return
    await run('losetup', ['--direct-io=on', device])
    await run('dd', [`if=${file}`, 'iflag=nocache', 'count=0']) // This drops what was cached before the switch.
  } catch {
    /* The kernel refuses if the node's disk has larger sectors than the device. */
  }
}

/**
 * ext4 lets a program change a page while it is being written. A file system or disk below that computes a checksum
 * from that very page, as btrfs does, would store a wrong one, and fail to read the block.
 */
async function needsStablePages(file: string): Promise<boolean> {
  if (!Object.values(WITHOUT_CHECKSUMS).includes((await statfs(file)).type)) return true
  const { dev } = await stat(file)
  const major = (dev >>> 8) & 0xfff
  const minor = (dev & 0xff) | ((dev >>> 12) & 0xf_ff00)
  // A partition has the queue of its parent.
  return ['queue', '../queue'].some(queue => isSet(`/sys/dev/block/${major}:${minor}/${queue}/stable_writes`))
}
