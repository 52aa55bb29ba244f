/** The cluster of the demo: a voter and two machines, which are all hypervisors, and two guests. */

import type { Context } from '../../../framework/context.ts'
import { poolOptions } from '../demo/pool-options.ts'
import type { Program } from '../demo/programs.ts'
import { machinesOf } from '../demo/stop-demo.ts'
import { choosePorts, planLab } from '../lab-file.ts'
import { runCommand, startLab } from '../start-lab.ts'

const POOL = 'hosts'
const MACHINES = 2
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
  const agents = planLab(dir, 1, 0, await choosePorts(0, 1), host)
  await startLab(context, dir, agents)
  const dataDir = agents[0]?.dataDir ?? ''
  const run = async (...words: readonly string[]): Promise<unknown> =>
    await runCommand(context, [...words, '--data-dir', dataDir])
  await addHosts(run, dir, agents[0]?.name ?? '')
  await run('network', 'add', 'lan', '10.20.0.0/24')
  await run('image', 'import', 'demo', '--demo')
  for (const name of GUESTS) {
    await run('vm', 'define', name, '--image', 'demo', '--cpus', '1', '--memory', '128M', '--disk', '64M',
      '--network', 'lan')
  }
  return dataDir
}

/** All nodes are hypervisors; the machines are made by the role `fleet`. */
async function addHosts (
  run: (...words: readonly string[]) => Promise<unknown>,
  dir: string,
  voter: string
): Promise<void> {
  const local = {
    directory: machinesOf(dir), command: [process.execPath, process.argv[1] ?? ''], isolation: 'namespaces'
  }
  await run('role', 'enable', 'hypervisor', '--config', JSON.stringify({ reservedMiB: 0 }))
  await run('role', 'enable', 'fleet', '--on', voter, '--config', JSON.stringify({ providers: { local } }))
  await run('pool', 'add', POOL, ...poolOptions({ minimum: MACHINES, maximum: MACHINES }))
}
