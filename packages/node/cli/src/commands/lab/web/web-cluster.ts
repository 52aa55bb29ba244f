/** The cluster of the demo: voters with nginx, and a pool of machines with a web service. */

import type { Context } from '@hivemind/command'
import { poolOptions } from '../demo/pool-options.ts'
import type { Program } from '../demo/programs.ts'
import { machinesOf } from '../demo/stop-demo.ts'
import { choosePorts, planLab } from '../lab-file.ts'
import { runCommand, startLab } from '../start-lab.ts'
import { HANDLING_MS, type LoadPlan, poolFor, SLOTS } from './load-plan.ts'

export const HOST = 'shop.example.com'
const POOL = 'web'
/** What the demo needs besides hivemind, and the Debian packages with them. */
export const PROGRAMS: readonly Program[] = [
  ['/usr/sbin/nginx', 'nginx'], ['/usr/lib/nginx/modules/ngx_http_lua_module.so', 'libnginx-mod-http-lua'],
  ['/usr/share/lua/5.1/cjson', 'lua-cjson']
]

export interface WebCluster {
  /** Data directory of the first voter. */
  readonly dataDir: string
  /** Of nginx on each voter. */
  readonly urls: readonly string[]
}

/** Start the voters, and enable everything with the commands that a user would type. */
export async function startWebCluster (
  context: Context, dir: string, voters: number, plan: LoadPlan
): Promise<WebCluster> {
  const [webPort = 0, shopPort = 0, ...ports] = await choosePorts(0, 2 + voters)
  const agents = planLab(dir, voters, 0, ports)
  await startLab(context, dir, agents)
  const dataDir = agents[0]?.dataDir ?? ''
  const names = agents.map(({ name }) => name)
  const addresses = Object.fromEntries(names.map((name, at) => [name, `127.0.0.${at + 1}`]))
  const run = async (...words: readonly string[]): Promise<unknown> =>
    await runCommand(context, [...words, '--data-dir', dataDir])
  const enable = async (role: string, where: readonly string[], settings: object): Promise<unknown> =>
    await run('role', 'enable', role, ...where, '--config', JSON.stringify(settings))
  const command = [process.execPath, process.argv[1] ?? '']
  const local = { directory: machinesOf(dir), command, isolation: 'processes' }
  await enable('nginx', ['--on', names.join()], { port: webPort, address: addresses })
  await enable('@hivemind/role-nginx/lab-shop', ['-l', `pool=${POOL}`], {
    port: shopPort, slots: SLOTS, handlingMs: HANDLING_MS
  })
  await enable('fleet', ['--on', names.join()], { providers: { local } })
  await run('route', 'add', HOST, '--to', 'service:shop', '--test', 'GET /')
  await run('pool', 'add', POOL, ...poolOptions(poolFor(plan)))
  return { dataDir, urls: Object.values(addresses).map(address => `http://${address}:${webPort}/`) }
}
