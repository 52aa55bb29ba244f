/**
 * Goal: all name servers return a service registered on a host, and drop it when the host fails; without a quorum they
 * still answer, with the age of the data; a name server that starts then gets the names from another one. Method: one
 * voter (DNS_VOTERS=3 for three), two hosts and two name servers as real agents, queried with a resolver.
 *
 * Roles: dns, host.
 */
import { Resolver } from 'node:dns/promises'
import { rmSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { join } from 'node:path'
import t from 'tap'
import { expectOk, freePort, lite, Site, until } from '../rig/index.ts'

const VOTERS = Number(process.env['DNS_VOTERS'] ?? 1)
const site = new Site()
const ports: Record<string, number> = {}
const configOf = (over: object = {}): string => {
  const listen = Object.fromEntries(Object.entries(ports).map(([server, port]) => [server, `127.0.0.1:${port}`]))
  return JSON.stringify({ zone: 'hive.test', listen, ...over })
}
t.teardown(async () => {
  await site.stop()
  web.close()
})

/** Status code of the service's health check. */
let status = 200
const web: Server = createServer((_request, response) => {
  response.writeHead(status).end()
})

const SERVERS = ['f', 'g'] as const
/** A third name server that starts without a quorum and without data. */
const THIRD = 'h'
const resolver = (server: string): Resolver => {
  const one = new Resolver({ timeout: 5_000, tries: 2 })
  one.setServers([`127.0.0.1:${ports[server]}`])
  return one
}
/** Addresses from a server, sorted; empty if it has none. */
const addresses = async (server: string, name: string): Promise<string> => {
  try {
    return (await resolver(server).resolve4(`${name}.hive.test`)).sort().join()
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOTFOUND' || code === 'ENODATA') return ''
    throw error
  }
}
const both = async (name: string, wanted: string): Promise<boolean> =>
  (await Promise.all(SERVERS.map(server => addresses(server, name)))).every(found => found === wanted)
const texts = async (server: string, name: string): Promise<string> =>
  (await resolver(server).resolveTxt(`${name}.hive.test`))
    .map(text => text.join(''))
    .sort()
    .join('\n')

t.before(async () => {
  await site.voters(VOTERS)
  await site.leader()
  for (const name of ['d', 'e', ...SERVERS, THIRD]) await site.join(name, 'a')
  await site.a.run('config set members.write all') // The commands work on every node.
  for (const server of [...SERVERS, THIRD]) ports[server] = await freePort()
  await new Promise<void>(resolve => {
    web.listen(0, '127.0.0.1', () => resolve())
  })
  await site.a.run('role enable host --on d,e')
  await site.d.run('role enable dns --on f,g,h --config', configOf())
  const ready = async (agent: string, name: string): Promise<boolean> =>
    (await site.node(agent).client.call('role-show', { params: { name } })).item.here?.state === 'ready'
  await until('all roles', async () =>
    (
      await Promise.all([
        ready('d', 'host'),
        ready('e', 'host'),
        ...[...SERVERS, THIRD].map(server => ready(server, 'dns'))
      ])
    ).every(Boolean)
  )
  await site.node(THIRD).kill()
  rmSync(join(site.node(THIRD).dataDir, 'roles', 'dns'), { recursive: true, maxRetries: 20 })
})

t.test('both servers return a service while its check passes, also after a restart of its host', async t => {
  const { port } = web.address() as { readonly port: number }
  const check = ['--check', `http://127.0.0.1:${port}/`, '--interval', '100ms']
  const registered = expectOk(await site.d.try('service register web --port 8080 --address 127.0.0.21', ...check))
  t.match(registered.stdout, /registered web, port 8080/)
  await until('the service on both servers', () => both('web.service', '127.0.0.21'))
  t.match(await resolver('g').resolveSrv('_web._tcp.service.hive.test'), [
    { name: 'd.web.service.hive.test', port: 8080, priority: 0, weight: 0 }
  ])
  t.match(await site.d.run('service list'), /web +8080\/tcp +127\.0\.0\.21 +- +http\S+ +passing/)
  status = 503
  await until('the service to disappear from both', () => both('web.service', ''))
  t.match(await texts('f', '_why.web.service'), /d 127\.0\.0\.21 port 8080: left out, failing: HTTP 503/)
  status = 200
  await until('the service to return', () => both('web.service', '127.0.0.21'))
  await site.d.kill()
  await until('the service of a dead host to disappear from both', () => both('web.service', ''))
  await site.d.start()
  await until('the service that was registered before', () => both('web.service', '127.0.0.21'))
})

t.test('static records are entries of the log, and the statistics of the servers are shown', async t => {
  await site.node('e').run('dns set www.hive.test A 10.0.0.5 10.0.0.6 --ttl 60s')
  await until('the record on both servers', () => both('www', '10.0.0.5,10.0.0.6'))
  await site.node('e').run('dns set www.hive.test A 10.0.0.7')
  await until('the changed record', () => both('www', '10.0.0.7'))
  t.match(await site.node('f').run('dns query web.service SRV'), /NOERROR\n.*\n.*SRV +0 0 8080 d\.web\.service/)
  t.match(await site.node('g').run('dns records www.hive.test'), /www\.hive\.test\. +300 +A +10\.0\.0\.7/)
  t.match(expectOk(await lite(['dns', 'www', '--data-dir', site.node('f').dataDir])).stdout, /10\.0\.0\.7[\s\S]*as of/)
  t.equal((await site.node('f').try('dns query nowhere')).code, 5)
  t.match(await site.node('f').run('dns check'), /d +yes +\d+ +\d+ +0 [\s\S]*servers: f, g\n/)
  t.match(await site.a.run('dns zones'), /port \d+/, 'a name server on another node answers')
  const batches = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch)
  t.match(await site.node('f').run('dns zones'), batches ? /port \d+, 1 batch worker/ : /port \d+$/m)
  await site.node('e').run('dns delete www.hive.test A --yes')
  await until('the record to disappear', () => both('www', ''))
})

t.test('records that the servers could not serve are refused, on every node', async t => {
  const set = async (agent: string, ...words: string[]) => await site.node(agent).try('dns set', ...words)
  expectOk(await set('f', 'alias.hive.test', 'CNAME', 'www.hive.test'))
  expectOk(await set('f', 'plain.hive.test', 'A', '10.0.0.8'))
  const many = Array.from({ length: 101 }, (_, at) => `10.0.1.${at}`)
  const refused: ReadonlyArray<readonly [words: readonly string[], reason: RegExp]> = [
    [['many.hive.test', 'A', ...many], /expected at most 100 values, found 101/],
    [['long.hive.test', 'A', '10.0.0.8', '--ttl', '30d'], /at most 604800 seconds \(7 days\), found 2592000/],
    [['two.hive.test', 'CNAME', 'a.test', 'b.test'], /expected one CNAME, found 2/],
    [['alias.hive.test', 'A', '10.0.0.8'], /alias\.hive\.test\. already has a CNAME/],
    [['plain.hive.test', 'CNAME', 'a.test'], /already has records of type A, so it cannot have a CNAME/],
    [['www.elsewhere.test', 'A', '10.0.0.8'], /www\.elsewhere\.test\. is not in any of the zones/]
  ]
  for (const agent of ['f', 'e']) {
    // Node e is no name server.
    for (const [words, reason] of refused) {
      const { code, stderr } = await set(agent, ...words)
      t.equal(code, 6, `${agent}: ${words.slice(0, 2).join(' ')}`)
      t.match(stderr, reason)
    }
  }
  const { items } = await site.node('e').client.call('resource-list', { query: { kind: 'dns-record' } })
  t.same(items.map(({ name }) => name).sort(), ['a.plain.hive.test', 'cname.alias.hive.test'])
  const definition = JSON.stringify({ name: 'alias.hive.test', type: 'TXT', values: ['x'] })
  const create = ['resource', 'create', 'dns-record', 'any', '-d', definition]
  t.match((await site.node('f').try(create)).stderr, /HIVE_ROLE_DECLINED/)
  expectOk(await set('e', 'alias.hive.test', 'CNAME', 'plain.hive.test'))
  expectOk(await set('e', 'text.hive.test', 'TXT', '"v=spf1 -all"'))
  await until(
    'the text without quotation marks',
    async () =>
      (await texts('f', 'text').catch(() => '')) === 'v=spf1 -all' && (await addresses('f', 'alias')) === '10.0.0.8'
  )
  for (const [name, type] of [
    ['alias', 'CNAME'],
    ['plain', 'A'],
    ['text', 'TXT']
  ] as const)
    await site.node('e').run('dns delete', `${name}.hive.test`, type, '--yes')
})

t.test('settings that cannot work are refused, and name servers keep the last good ones', async t => {
  const enable = async (agent: string, over: object, on = 'f,g,h') =>
    await site.node(agent).try('role enable dns --reset --on', on, '--config', configOf(over))
  const keyFile = join(site.node('f').dataDir, 'missing.key')
  for (const agent of ['d', 'f']) {
    const { code, stderr } = await enable(agent, { transfer: { allow: ['10.0.0.0/33'] } })
    t.equal(code, 2, 'exit code')
    t.match(stderr, /HIVE_ROLE_CONFIG[\s\S]*transfer\.allow\.0: "10\.0\.0\.0\/33" is not an address or range/)
  }
  const occupied = (web.address() as { readonly port: number }).port
  const attempts: ReadonlyArray<readonly [object, RegExp]> = [
    [{ transfer: { keyFile } }, /on f: cannot read the key file \S+missing\.key: it does not exist/],
    [{ listen: { g: '127.0.0.1:1' } }, /"listen" setting has no address for f/],
    [{ listen: '192.0.2.1:5353' }, /cannot listen on 192\.0\.2\.1:5353: this node does not have the address/],
    [{ listen: `127.0.0.1:${occupied}` }, /another program uses the port/]
  ]
  for (const [over, reason] of attempts) t.match((await enable('f', over)).stderr, reason)
  const update = ['role', 'update', 'dns', '--config', configOf({ transfer: { keyFile } })]
  t.match((await site.node('f').try(update)).stderr, /HIVE_ROLE_CONFIG/)
  const {
    item: { revision }
  } = await site.node('f').client.call('role-show', { params: { name: 'dns' } })
  t.equal(revision, 1, 'nothing was written')

  expectOk(await enable('d', { transfer: { keyFile } })) // Node d cannot tell: it is no name server.
  const problem = async (agent: string) =>
    (await site.node(agent).client.call('role-show', { params: { name: 'dns' } })).item.here?.problem ?? ''
  await until('the report of both servers', async () =>
    (await Promise.all(SERVERS.map(problem))).every(text =>
      /the previous settings stay in effect.*missing\.key/.test(text)
    )
  )
  await until('answers of both servers', () => both('web.service', '127.0.0.21'))
  t.match(await site.node('f').run('role list'), /dns .* ready +HIVE_ROLE_CONFIG/)
  t.match(await site.node('g').try('role doctor dns'), { code: 1, stdout: /the previous settings stay in effect/ })
  expectOk(await enable('f', {}))
  await until('good settings', async () => (await Promise.all(SERVERS.map(problem))).every(text => text === ''))
})

t.test('without a quorum names are answered with their age, also by a server that starts then', async t => {
  for (const voter of ['a', 'b', 'c'].slice(0, VOTERS)) await site.node(voter).kill()
  await until('the age', async () => /quorum no, for \d+ s/.test(await texts('f', '_age')))
  t.equal(await addresses('f', 'web.service'), '127.0.0.21')
  await site.node('e').run('service register late --port 9 --address 127.0.0.22')
  await until('a service that was registered without a quorum', () => both('late.service', '127.0.0.22'))
  await site.node('e').kill() // Its records are now only on the other servers.
  await site.node('g').kill()
  await site.node('g').start()
  await until(
    'all data of the other server',
    async () =>
      (await addresses('g', 'web.service')) === '127.0.0.21' && (await addresses('g', 'late.service')) === '127.0.0.22'
  )
  await site.node(THIRD).start()
  await until(
    'the same data on a server that had none',
    async () =>
      (await addresses(THIRD, 'web.service')) === '127.0.0.21' &&
      (await addresses(THIRD, 'late.service')) === '127.0.0.22' &&
      /quorum no/.test(await texts(THIRD, '_age'))
  )
  await until('its report that there is no quorum', async () => (await site.node('g').try('dns check')).code === 7)
})
