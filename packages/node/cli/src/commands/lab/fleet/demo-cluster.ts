/** The cluster of the demo: voters, and the roles that run ssh proxies on machines of a pool. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import type { Context } from '@hivemind/command'
import { HOST_KEY_SECRET, type InputOf, USER } from '@hivemind/contracts'
import { runSync } from '@hivemind/system'
import { poolOptions } from '../demo/pool-options.ts'
import type { Program } from '../demo/programs.ts'
import { machinesOf } from '../demo/stop-demo.ts'
import { choosePorts, planLab } from '../lab-file.ts'
import { runCommand, startLab } from '../start-lab.ts'
import { type DemoPlan, poolFor } from './demo-plan.ts'
import type { DemoNetwork } from './own-network.ts'
import type { SshClientsOptions } from './ssh-clients.ts'

export const POOL = 'px'
const LOGIN = 'ada'
/** A pool of the provider `local` has the size `process`. */
const FAULTS = { soldOut: ['process'], failEvery: 3 }
/** What the demo needs besides hivemind, and the Debian packages with them. */
export const PROGRAMS: readonly Program[] = [
  ['/usr/sbin/sshd', 'openssh-server'], ['/usr/bin/ssh', 'openssh-client']
]

export interface DemoCluster {
  /** Data directory of the first voter. */
  readonly dataDir: string
  readonly dnsServers: readonly string[]
  readonly isolation: DemoNetwork['isolation']
  readonly ssh: Omit<SshClientsOptions, 'resolver'>
}

/** Start the voters, and enable everything with the commands that a user would type. */
export async function startDemoCluster (
  context: Context, dir: string, voters: number, plan: DemoPlan, { isolation, host }: DemoNetwork
): Promise<DemoCluster> {
  const [sshPort = 0, ...ports] = await choosePorts(0, 1 + 2 * voters)
  const agents = planLab(dir, voters, 0, ports, host)
  await startLab(context, dir, agents)
  const dataDir = agents[0]?.dataDir ?? ''
  const names = agents.map(({ name }) => name)
  const dns = Object.fromEntries(names.map((name, at) => [name, `127.0.0.1:${ports[voters + at]}`]))
  const keys = createKeys(join(dir, 'keys'))
  const run = async (...words: readonly string[]): Promise<unknown> =>
    await runCommand(context, [...words, '--data-dir', dataDir])
  const enable = async (role: string, where: readonly string[], settings: object): Promise<unknown> =>
    await run('role', 'enable', role, ...where, '--config', JSON.stringify(settings))
  const machines = { directory: machinesOf(dir), command: [process.execPath, process.argv[1] ?? ''], isolation }
  // Only machines with an /etc of their own may get accounts.
  const accounts = isolation === 'namespaces' ? 'system' : 'shared'
  await enable('dns', ['--on', names.join()], { listen: dns })
  await run('secret', 'set', HOST_KEY_SECRET, '--file', keys.host, '--roles', 'ssh-proxy')
  await enable('ssh-proxy', ['-l', `pool=${POOL}`], {
    port: sshPort, address: 'node', capacity: plan.capacity, hysteresis: 1, targets: [`${host}:*`], accounts,
    sessionsPerUser: plan.clients, sessionsPerSource: plan.clients, pendingPerSource: 100 // All clients are one user.
  })
  const user: InputOf<typeof USER> = { keys: [readFileSync(`${keys.user}.pub`, 'utf8').trim()] }
  await run('resource', 'create', USER.name, LOGIN, '-d', JSON.stringify(user))
  await enable('fleet', ['--on', names.join()], { providers: { local: { ...machines, ...plan.hasFaults && FAULTS } } })
  await run('pool', 'add', POOL, ...poolOptions(poolFor(plan)))
  const { uid, username } = userInfo()
  return {
    dataDir, isolation, dnsServers: Object.values(dns),
    ssh: {
      host: 'ssh-proxy.service.hive.internal', port: sshPort, targetHost: host,
      login: accounts === 'system' ? LOGIN : uid === 0 ? 'nobody' : username,
      keyFile: keys.user, knownHostsFile: keys.knownHosts
    }
  }
}

/** A key for the clients, and one host key for all machines, which the clients know. */
function createKeys (dir: string): { readonly user: string, readonly host: string, readonly knownHosts: string } {
  mkdirSync(dir, { mode: 0o700 })
  const [user, host, knownHosts] = [join(dir, 'user'), join(dir, 'host'), join(dir, 'known_hosts')]
  for (const path of [user, host])
    runSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', 'lab', '-f', path])
  writeFileSync(knownHosts, `* ${readFileSync(`${host}.pub`, 'utf8')}`)
  return { user, host, knownHosts }
}
