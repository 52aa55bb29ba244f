/**
 * Goal: a node that has moved is found under its name, and one that others do not reach says so itself. Method: real
 * agents on loopback addresses, a name server, and a port without a listener.
 *
 * Roles: dns.
 */
import { Resolver } from 'node:dns/promises'
import t from 'tap'
import { freePort, run, startSite, until } from '../rig/index.ts'

const site = await startSite({ t, nodes: { a: {}, b: { voter: false } } })

/** Restart b with other addresses. */
async function restart(words: readonly string[]): Promise<void> {
  await site.b.run('agent stop')
  await site.b.run('agent start', ...words)
  site.b.adoptAgent()
}

t.test('a name server follows a node to its new address', async t => {
  const port = String(await freePort())
  const config = JSON.stringify({ zone: 'hive.internal', listen: `127.0.0.1:${port}` })
  await site.a.run('role enable dns --on a --config', config)
  const resolver = new Resolver({ timeout: 500, tries: 1 })
  resolver.setServers([`127.0.0.1:${port}`])
  const resolvesTo = (address: string): Promise<unknown> =>
    until(`b to be at ${address}`, async () => (await resolver.resolve4('b.node.hive.internal')).join() === address)
  await resolvesTo('127.0.0.1')
  await restart(['--listen', `127.0.0.3:${await freePort()}`])
  await resolvesTo('127.0.0.3')
  t.pass('both addresses were served')
})

t.test('a node reports that others cannot reach it', async t => {
  const { client, dataDir } = site.b
  const ownError = async (): Promise<string | undefined> =>
    (await client.status()).addressErrors.find(({ name }) => name === 'b')?.error
  await restart(['--advertise', `127.0.0.3:${await freePort()}`])
  t.match(await until('b to know', ownError), /^a cannot connect: connection refused/)
  t.match((await run(['doctor', '--data-dir', dataDir])).stdout, /cannot be reached by other nodes/)
})
