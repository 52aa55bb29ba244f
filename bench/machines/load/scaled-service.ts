/**
 * Sends the first day's highest rise of a trace, in three minutes, to real agents: nginx, `fleet`, and its machines.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { local, MachineDirectory } from '../../../packages/roles/fleet/src/local/local.ts'
import { HttpClients } from '../../../packages/tools/lab/src/clients/http-clients.ts'
import { expectOk, freePort, run, Site, until } from '../../../test/rig/index.ts'
import type { Trace } from './load-traces.ts'

export interface Figures {
  readonly slowSeconds: number
  readonly cost: number
}
interface AgentFigures extends Figures {
  readonly peak: number
  readonly failed: number
}

const HOST = 'shop.example.com'
/** A machine answers 20 requests a second, so that the processors are left to the agents. */
const SHOP = { slots: 4, handlingMs: 200 }
const TARGET_MS = 2 * SHOP.handlingMs
const PEAK = 90
/** Each second stands for a minute of the trace. */
const SECONDS = 180
const BEFORE_TOP = 120
/** The times of the pool are shortened as its machines start sooner than those of a cloud. */
const POOL = {
  provider: 'local',
  region: 'here',
  size: 'process',
  image: 'installed',
  service: 'shop',
  minimum: 1,
  maximum: 8,
  slowSeconds: 3,
  idleSeconds: 20,
  drainSeconds: 3
}
const STEPS = 20

export async function sendToAgents({ loads }: Trace, hivemind: string): Promise<AgentFigures> {
  const first = Math.max(0, loads.indexOf(Math.max(...loads.slice(0, 1_440))) - BEFORE_TOP)
  const part = loads.slice(first, first + SECONDS)
  const site = new Site({ each: () => ({ hivemind }) })
  const directory = site.path('machines')
  const machines = new MachineDirectory(directory)
  const port = await freePort()
  const clients = new HttpClients([`http://127.0.0.1:${port}/`], HOST)
  try {
    await start(site, hivemind, directory, port)
    await until('an answer', async () => await clients.ask(`http://127.0.0.1:${port}/`))
    const figures = await send(
      clients,
      part.map(load => (PEAK * load) / Math.max(...part)),
      machines
    )
    return { ...figures, peak: PEAK, failed: clients.figures.failed }
  } finally {
    clients.stop()
    // nginx outlives an agent that is killed.
    for (const { dataDir } of site.nodes.values()) {
      for (const role of ['fleet', 'nginx'])
        await run(['role', 'disable', role, '--yes', '--data-dir', dataDir], hivemind)
    }
    for (const { machine } of machines.read()) await local({ directory, command: [] }).delete(machine)
    await site.stop()
  }
}

async function start(site: Site, hivemind: string, directory: string, port: number): Promise<void> {
  const { dataDir } = await site.init()
  const command = async (line: string, ...more: readonly string[]): Promise<unknown> =>
    expectOk(await run([...line.split(' '), ...more, '--data-dir', dataDir, '--timeout', '60s'], hivemind))
  const enable = async (role: string, settings: object): Promise<unknown> =>
    await command(`role enable ${role} --config`, JSON.stringify(settings))
  await enable('nginx --on a', { port, address: { a: '127.0.0.1' } })
  await enable('@hivemind/role-nginx/lab-shop -l pool=web', { ...SHOP, port: await freePort() })
  const machines = { directory, command: [process.execPath, hivemind], isolation: 'processes' }
  await enable('fleet --on a', { providers: { local: machines } })
  await command(`route add ${HOST} --to service:shop --test`, 'GET /')
  // Release 0.1.1 has no `pool add`.
  await command('resource create pool web -d', JSON.stringify(POOL))
}

/** A second is slow if the median that the clients see is above the target. */
async function send(clients: HttpClients, loads: readonly number[], machines: MachineDirectory): Promise<Figures> {
  const figures = { slowSeconds: 0, cost: 0 }
  const startMs = performance.now()
  let due = 0
  for (const [second, load] of loads.entries()) {
    for (let step = 1; step <= STEPS; step++) {
      await delay(Math.max(0, startMs + 1_000 * (second + step / STEPS) - performance.now()))
      due += load / STEPS
      while (clients.sent < Math.floor(due)) clients.send()
    }
    if (clients.figures.recentMs > TARGET_MS) figures.slowSeconds++
    figures.cost += machines.read().length
  }
  return figures
}
