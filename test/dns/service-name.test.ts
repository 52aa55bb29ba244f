/**
 * Goal: as the README says, a registered service gets a name. Method: one real agent with the roles host and dns,
 * queried with a resolver; `dns.test.ts` has several name servers, and their failures.
 *
 * Roles: dns, host.
 */
import { Resolver } from 'node:dns/promises'
import t from 'tap'
import { freePort, Site, until } from '../rig/index.ts'

const NAME = 'web.service.hive.internal'
const site = new Site({ t, timeout: '60s' })
const resolver = new Resolver({ timeout: 5_000 })

t.test('a registered service has an address and a port in DNS', async t => {
  await site.init('a')
  const listen = `127.0.0.1:${await freePort()}`
  resolver.setServers([listen])
  await site.a.run('role enable host')
  await site.a.run('role enable dns --config', JSON.stringify({ listen }))
  await site.a.run('service register web --port 8080 --address 127.0.0.21')
  t.same(await resolver.resolve4(NAME), ['127.0.0.21'])
  t.match(await resolver.resolveSrv(NAME), [{ port: 8080 }])
})

t.test('the service is never denied while the agent starts, and is answered after an update', async t => {
  const outcomeOf = async (name: string): Promise<string | undefined> =>
    await resolver.resolve4(name).then(String, (error: NodeJS.ErrnoException) => error.code)
  const outcomes = new Set<string | undefined>()
  const loaded = async (): Promise<unknown> =>
    await until('the denial of an unknown service', async () => {
      outcomes.add(await outcomeOf(NAME))
      return (await outcomeOf(`no-${NAME}`)) === 'ENOTFOUND'
    })
  await site.a.kill()
  await until('the end of the name server', async () => (await outcomeOf(NAME)) === 'ECONNREFUSED')
  await Promise.all([site.a.start(), loaded()])
  await site.a.run('role update dns --set responsesPerSecond=0')
  t.equal(await outcomeOf(NAME), '127.0.0.21')
  t.same(
    [...outcomes].filter(code => code === 'ENOTFOUND' || code === 'ENODATA'),
    []
  )
})
