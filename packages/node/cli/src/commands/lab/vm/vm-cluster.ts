/** The cluster of the demo: a voter and two machines, which are all hypervisors, and two guests. */

import type { Context } from '@hivemind/command'
import { startHosts } from '../demo/hosts.ts'
import type { Program } from '../demo/programs.ts'
import { runCommand } from '../start-lab.ts'

export const GUESTS = ['web-1', 'web-2'] as const
/** What the demo needs besides hivemind, and the Debian packages with them. */
export const PROGRAMS: readonly Program[] = [
  ['/usr/bin/qemu-system-x86_64', 'qemu-system-x86'], ['/usr/bin/qemu-img', 'qemu-utils'],
  ['/usr/bin/genisoimage', 'genisoimage'], ['/usr/sbin/nft', 'nftables']
]

/**
 * Start everything with the commands that a user would type.
 *
 * @param host - address of the voter
 * @returns its data directory
 */
export async function startVmCluster (context: Context, dir: string, host: string): Promise<string> {
  const dataDir = await startHosts(context, dir, host)
  const run = async (...words: readonly string[]): Promise<unknown> =>
    await runCommand(context, [...words, '--data-dir', dataDir])
  await run('network', 'add', 'lan', '10.20.0.0/24')
  await run('image', 'import', 'demo', '--demo')
  for (const name of GUESTS) {
    await run('vm', 'define', name, '--image', 'demo', '--cpus', '1', '--memory', '128M', '--disk', '64M',
      '--network', 'lan')
  }
  return dataDir
}
