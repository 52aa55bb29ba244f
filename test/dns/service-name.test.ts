/**
 * Goal: as the README says, a registered service gets a name. Method: one real agent with the roles host and dns,
 * queried with a resolver; `dns.test.ts` has several name servers, and their failures.
 *
 * Roles: dns, host.
 */
import { Resolver } from 'node:dns/promises'
import t from 'tap'
import { expectOk, Fleet } from '../support/fleet.ts'
import { freePort } from '../support/ports.ts'

const NAME = 'web.service.hive.internal'
const fleet = new Fleet()
const resolver = new Resolver({ timeout: 5_000 })
t.teardown(() => fleet.stop())

const hivemind = async (...words: readonly string[]): Promise<unknown> =>
  expectOk(await fleet.run('a', [...words, '--timeout', '60s']))

t.test('a registered service has an address and a port in DNS', async t => {
  await fleet.init('a')
  const listen = `127.0.0.1:${await freePort()}`
  resolver.setServers([listen])
  await hivemind('role', 'enable', 'host')
  await hivemind('role', 'enable', 'dns', '--config', JSON.stringify({ listen }))
  await hivemind('service', 'register', 'web', '--port', '8080', '--address', '127.0.0.21')
  t.same(await resolver.resolve4(NAME), ['127.0.0.21'])
  t.match(await resolver.resolveSrv(NAME), [{ port: 8080 }])
})
