/** Several balancers for benches and fault injection: agents with the role `nginx`, each at an address of its own. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { send } from '../clients/http.ts'
import type { Node } from '../node.ts'
import { freePort } from '../ports.ts'
import type { Site } from '../site.ts'
import { until } from '../until.ts'

export interface Balancer {
  readonly agent: Node
  readonly host: string
  readonly port: number
  /** Used when there are certificates. */
  readonly httpsPort: number
}

/** Voters a, b, c ..., whose nginx listens at 127.0.0.1, 127.0.0.2, 127.0.0.3 ... */
export async function startBalancers(site: Site, count: number): Promise<readonly Balancer[]> {
  const agents = await site.voters(count)
  const port = await freePort()
  const httpsPort = await freePort()
  const balancers = agents.map((agent, at) => ({ agent, host: `127.0.0.${at + 1}`, port, httpsPort }))
  const address = Object.fromEntries(balancers.map(({ agent, host }) => [agent.name, host]))
  const config = { port, httpsPort, address }
  for (const role of ['host', 'certificates', `nginx --config ${JSON.stringify(config)}`])
    await site.a.run(`role enable ${role} --timeout 60s`)
  for (const balancer of balancers)
    await until(`nginx on ${balancer.agent.name}`, async () => (await askStatus(balancer, 'none.test')) === 404)
  return balancers
}

/** @returns the status of the answer */
export const askStatus = async (
  { host, port }: Pick<Balancer, 'host' | 'port'>,
  name: string,
  path = '/'
): Promise<number> => (await send({ host, port, path, headers: { host: name } })).status

/** End each nginx without waiting, for exit handlers: it outlives an agent that is killed. */
export function endPrograms(site: Site): void {
  for (const { dataDir } of site.nodes.values()) {
    const path = join(dataDir, 'roles/nginx/nginx.pid')
    try {
      process.kill(Number(readFileSync(path, 'utf8')), 'SIGTERM')
    } catch {
      /* It does not run. */
    }
  }
}

export async function stopBalancers(site: Site): Promise<void> {
  for (const node of site.nodes.values()) if (node.pid !== 0) await node.try('agent stop --processes')
  await site.stop()
}
