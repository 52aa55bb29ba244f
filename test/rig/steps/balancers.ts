/** Several balancers for benches and fault injection: agents with the role `nginx`, each at an address of its own. */
import { readFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { expectOk } from '../commands.ts'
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
  const enable = async (...words: readonly string[]): Promise<void> =>
    void expectOk(await site.a.try('role enable', ...words, '--timeout', '60s'))
  await enable('host')
  await enable('certificates')
  await enable('nginx', '--config', JSON.stringify(config))
  for (const balancer of balancers)
    await until(`nginx on ${balancer.agent.name}`, async () => (await askStatus(balancer, 'none.test')) === 404)
  return balancers
}

/** @returns the status of the answer */
export const askStatus = async (
  { host, port }: Pick<Balancer, 'host' | 'port'>,
  name: string,
  path = '/'
): Promise<number> =>
  await new Promise((resolve, reject) => {
    request({ host, port, path, headers: { host: name }, agent: false }, answer => {
      answer
        .resume()
        .on('end', () => resolve(answer.statusCode ?? 0))
        .on('error', reject)
    })
      .on('error', reject)
      .end()
  })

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
  for (const { name, pid } of site.nodes.values()) if (pid !== 0) await site.node(name).try('agent stop --processes')
  await site.stop()
}
