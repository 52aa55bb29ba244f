/** Measures the time from a change in a cluster until both of its name servers answer accordingly. */
import { Resolver } from 'node:dns/promises'
import { freePort, Site, until } from '../../../test/rig/index.ts'
import { type Quantiles, quantilesOf } from '../../measure/quantiles.ts'

export interface Propagation {
  /** After a service is registered. */
  readonly registered: Quantiles
  /** After the node of a service is killed. */
  readonly killed: Quantiles
}

const KILLS = 5
const SERVERS = ['d', 'e'] as const
/** The node whose services are looked up. */
const HOST = 'h'

/** @param services - number of services to register, one after the other */
export async function measurePropagation(services: number): Promise<Propagation> {
  const site = new Site()
  try {
    const resolvers = await startServers(site)
    await register(site, resolvers, 'first')
    const registered: number[] = []
    for (let at = 0; at < services; at++) {
      registered.push(await register(site, resolvers, `s${at}`))
      await askHost(site, 'deregister', { name: `s${at}` }) // The number of services per node is limited.
    }
    const killed: number[] = []
    for (let kill = 0; kill < KILLS; kill++) {
      const killedAt = performance.now()
      await site.node(HOST).kill()
      killed.push(await waitForAnswers(resolvers, 'first.service.hive.test', false, killedAt))
      await site.node(HOST).start()
      await waitForAnswers(resolvers, 'first.service.hive.test', true, performance.now())
    }
    return { registered: quantilesOf(registered), killed: quantilesOf(killed) }
  } finally {
    await site.stop()
  }
}

/** Start three voters, the host and two name servers. @returns a resolver for each name server */
async function startServers(site: Site): Promise<readonly Resolver[]> {
  await site.voters(3)
  for (const name of [...SERVERS, HOST]) await site.join(name, 'a')
  const ports = await Promise.all(SERVERS.map(() => freePort()))
  const { client } = await site.leader()
  const listen = Object.fromEntries(SERVERS.map((server, at) => [server, `127.0.0.1:${ports[at]}`]))
  const config = { zone: 'hive.test', listen, responsesPerSecond: 0 }
  await client.call('role-enable', { body: { source: { type: 'package', at: 'host' }, members: [HOST] } })
  await client.call('role-enable', { body: { source: { type: 'package', at: 'dns' }, members: [...SERVERS], config } })
  const isReady = async (node: string, name: string): Promise<boolean> =>
    (await site.node(node).client.call('role-show', { params: { name } })).item.here?.state === 'ready'
  await until(
    'the roles to be ready',
    async () => (await isReady(HOST, 'host')) && (await isReady('d', 'dns')) && (await isReady('e', 'dns'))
  )
  return ports.map(port => {
    const resolver = new Resolver({ timeout: 1_000, tries: 3 })
    resolver.setServers([`127.0.0.1:${port}`])
    return resolver
  })
}

async function register(site: Site, resolvers: readonly Resolver[], name: string): Promise<number> {
  const startedAt = performance.now()
  await askHost(site, 'register', { name, port: 80 })
  return await waitForAnswers(resolvers, `${name}.service.hive.test`, true, startedAt)
}

const askHost = async (site: Site, ask: string, input: Record<string, string | number>): Promise<unknown> =>
  await site.node(HOST).client.call('role-ask', { params: { name: 'host', ask }, body: { input } })

/**
 * Query every five milliseconds until all servers have an address for a name, or none has.
 *
 * @returns milliseconds since `startedAt`
 */
async function waitForAnswers(
  resolvers: readonly Resolver[],
  name: string,
  exists: boolean,
  startedAt: number
): Promise<number> {
  await Promise.all(
    resolvers.map(async resolver => {
      for (;;) {
        const found = await resolver.resolve4(name).then(
          () => true,
          (error: NodeJS.ErrnoException) => (error.code === 'ENOTFOUND' || error.code === 'ENODATA' ? false : null)
        )
        if (found === exists) return
        if (performance.now() - startedAt > 60_000)
          throw new Error(`${name} ${exists ? 'has no address' : 'still has an address'} after a minute`)
        await new Promise(resolve => setTimeout(resolve, 5))
      }
    })
  )
  return performance.now() - startedAt
}
