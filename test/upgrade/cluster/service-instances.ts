/**
 * A service whose instances have IDs, with a route and a client. One node has two instances, and two nodes use one ID.
 *
 * Load it only after `requireRelease`, like `upgrade-steps.ts`.
 */
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Test } from 'tap'
import { until } from '../../rig/until.ts'
import { request, type } from './protected-application.ts'
import { addClient, hivemind, site } from './upgrade-steps.ts'

/** The port of each instance, by `ID.NODE`. */
const ports = new Map<string, number>()

async function register(id: string, node: string): Promise<void> {
  const address = site.network.ip('a')
  const server = createServer((_, answer) => answer.end(`${id}.${node}`))
  await once(server.listen(0, address).unref(), 'listening')
  const { port } = server.address() as AddressInfo
  const where = ['--port', String(port), '--address', address, '--check', `http://${address}:${port}/`]
  await hivemind('old', node, ['service', 'register', 'wiki', '--id', id, ...where])
  ports.set(`${id}.${node}`, port)
}

export async function registerInstances(t: Test): Promise<void> {
  await register('blue', 'b')
  await register('green', 'b')
  await register('blue', 'c')
  await type('old', 'route add wiki.test --to service:wiki')
  await findInstances(t)
  await addClient('the instances', async () => await request('wiki.test'), /^200 (blue|green)\.[bc]$/)
}

/** Both name servers must answer with every instance, under its ID and with its port. */
export async function findInstances(t: Test): Promise<void> {
  const expected = [...ports].map(([instance, port]) => `${instance}.wiki.service.hive.test:${port}`).sort()
  for (const node of ['a', 'b']) {
    const resolver = new Resolver({ timeout: 5_000 })
    resolver.setServers([`${site.network.ip(node)}:7453`])
    const records = await until(`${expected.length} instances in the DNS of ${node}`, async () => {
      const found = await resolver.resolveSrv('wiki.service.hive.test')
      return found.length === expected.length && found
    })
    t.strictSame(records.map(({ name, port }) => `${name}:${port}`).sort(), expected, `${node} knows the instances`)
  }
}

export async function deregisterInstance(t: Test): Promise<void> {
  await findInstances(t)
  await hivemind('new', 'b', ['service', 'deregister', 'wiki', '--id', 'blue'])
  ports.delete('blue.b')
  await findInstances(t)
}
