/** Several balancers for benches and fault injection: agents with the role `nginx`, each at an address of its own. */
import { readFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { type Agent, expectOk, type Fleet, until } from '../fleet.ts'
import { freePort } from '../ports.ts'

export interface Balancer {
  readonly agent: Agent
  readonly host: string
  readonly port: number
  /** Used when there are certificates. */
  readonly httpsPort: number
}

/** Voters a, b, c ..., whose nginx listens at 127.0.0.1, 127.0.0.2, 127.0.0.3 ... */
export async function startBalancers(fleet: Fleet, count: number): Promise<readonly Balancer[]> {
  const agents = await fleet.voters(count)
  const port = await freePort()
  const httpsPort = await freePort()
  const balancers = agents.map((agent, at) => ({ agent, host: `127.0.0.${at + 1}`, port, httpsPort }))
  const address = Object.fromEntries(balancers.map(({ agent, host }) => [agent.name, host]))
  const config = { port, httpsPort, address }
  const enable = async (...words: readonly string[]): Promise<void> =>
    void expectOk(await fleet.run('a', ['role', 'enable', ...words, '--timeout', '60s']))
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
export function endPrograms(fleet: Fleet): void {
  for (const { dataDir } of fleet.agents.values()) {
    const path = join(dataDir, 'roles/nginx/nginx.pid')
    try {
      process.kill(Number(readFileSync(path, 'utf8')), 'SIGTERM')
    } catch {
      /* It does not run. */
    }
  }
}

export async function stopBalancers(fleet: Fleet): Promise<void> {
  for (const { name, pid } of fleet.agents.values())
    if (pid !== 0) await fleet.run(name, ['agent', 'stop', '--processes'])
  await fleet.stop()
}
