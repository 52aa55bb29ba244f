/**
 * Services of a node: kept over a restart, checked by HTTP, TCP and programs, and published when they change.
 *
 * Real sockets on 127.0.0.1 and real programs; the role runs in the harness, in a directory of its own.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer as createHttp } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Harness, harness } from '@hivemind/role/harness'
import { conform } from '@hivemind/role/suite'
import t, { type Test } from 'tap'
import { until } from '../../../../test/rig/until.ts'
import { role } from '../src/index.ts'

const root = mkdtempSync(join(tmpdir(), 'hm-host-'))
const cwd = process.cwd()
process.chdir(root)
t.teardown(() => {
  process.chdir(cwd)
  rmSync(root, { recursive: true, force: true })
})

type Facts = Readonly<Record<string, { readonly health: string }>>
const published = (cluster: Harness): Facts => (cluster.published.get('services') ?? {}) as Facts
t.test('a service is checked, and published when its health changes', async t => {
  let status = 204
  const web = createHttp((_request, response) => {
    response.writeHead(status).end()
  })
  await new Promise<void>(resolve => {
    web.listen(0, '127.0.0.1', () => resolve())
  })
  t.teardown(() => web.close())
  const { port } = web.address() as AddressInfo
  const cluster = harness(role).grant()
  await cluster.settled()
  t.same(published(cluster), {})
  const check = { type: 'http', url: `http://127.0.0.1:${port}/` }
  await cluster.ask('register', { name: 'web', port, check, intervalMs: 100, rise: 1, fall: 1 })
  await until(() => published(cluster)['service/web']?.health === 'passing')
  status = 500
  await until(() => published(cluster)['service/web']?.health === 'failing')
  t.match(await cluster.ask('list'), {
    services: [{ service: { name: 'web' }, health: { state: 'failing', reason: 'HTTP 500' } }]
  })
  await cluster.stop()
})

t.test('services survive a restart, until they are deregistered', async t => {
  const cluster = harness(role).grant()
  await cluster.settled()
  await cluster.ask('register', { name: 'db', port: 5432, address: '127.0.0.2', tags: ['primary'] })
  t.match(await cluster.ask('register', { name: 'db', port: 5432 }), {
    replaced: true,
    dropped: ['the address 127.0.0.2', 'the tag primary']
  })
  cluster.restart()
  await cluster.settled()
  t.match(published(cluster), { 'service/db': { health: 'passing', port: 5432 } })
  t.same(await cluster.ask('deregister', { name: 'db' }), { name: 'db' })
  t.notOk('service/db' in published(cluster))
  await t.rejects(cluster.ask('deregister', { name: 'db' }), { code: 'HIVE_ROLE_DECLINED', message: /no service "db"/ })
  t.notMatch(readFileSync('services.json', 'utf8'), /"db"/)
  await cluster.stop()
})

t.test('headers of a check survive a restart, outside the file that release 0.1.1 reads', async t => {
  const cluster = harness(role).grant()
  await cluster.settled()
  const web = createHttp(({ headers }, response) => {
    response.writeHead(headers.host === 'a.test' ? 200 : 400).end()
  })
  await new Promise<void>(resolve => {
    web.listen(0, '127.0.0.1', () => resolve())
  })
  t.teardown(() => web.close())
  const check = { type: 'http', url: `http://127.0.0.1:${(web.address() as AddressInfo).port}/` }
  const register = async (headers?: readonly string[]): Promise<unknown> =>
    await cluster.ask('register', { name: 'shop', port: 80, check: { ...check, ...(headers && { headers }) } })
  const checkAfterRestart = async (): Promise<string | undefined> => {
    cluster.restart()
    await cluster.settled()
    return published(cluster)['service/shop']?.health
  }
  await t.rejects(register(['Host']), /a header must be "NAME: VALUE"/)
  await register(['Host: a.test'])
  t.notMatch(readFileSync('services.json', 'utf8'), /headers/)
  t.equal(await checkAfterRestart(), 'passing', 'a new process checks before it publishes')
  await register()
  t.equal(await checkAfterRestart(), 'failing', 'a new registration replaces them')
  await cluster.ask('deregister', { name: 'shop' })
  await cluster.stop()
})

t.test('instances with IDs have their own facts and headers, also after a restart', async t => {
  const cluster = harness(role).grant()
  await cluster.settled()
  const web = createHttp(({ headers }, response) => {
    response.writeHead(headers.host === 'one' ? 200 : 400).end()
  })
  await new Promise<void>(resolve => {
    web.listen(0, '127.0.0.1', () => resolve())
  })
  t.teardown(() => web.close())
  const check = { type: 'http', url: `http://127.0.0.1:${(web.address() as AddressInfo).port}/` }
  await cluster.ask('register', { name: 'api', port: 80 })
  for (const [id, port] of [
    ['one', 81],
    ['two', 82]
  ] as const)
    await cluster.ask('register', { name: 'api', id, port, check: { ...check, headers: [`Host: ${id}`] } })
  await t.rejects(cluster.ask('register', { name: 'api', id: 'three', port: 81 }), /api\/one already uses port 81/)
  cluster.restart()
  await cluster.settled()
  t.same(
    ['api', 'api/one', 'api/two', 'api/three'].map(name => published(cluster)[`service/${name}`]?.health),
    ['passing', 'passing', 'failing', undefined]
  )
  await cluster.ask('deregister', { name: 'api' })
  await t.rejects(cluster.ask('deregister', { name: 'api' }), /only api\/one, api\/two; --id selects/)
  for (const id of ['one', 'two']) await cluster.ask('deregister', { name: 'api', id })
  await cluster.stop()
})

t.test('IDs and the mark of registered services wait until the upgrade from 0.1.6 is finished', async t => {
  const cluster = harness(role)
    .apply({ capabilities: ['host.services/1'] })
    .grant()
  await cluster.settled()
  await t.rejects(cluster.ask('register', { name: 'api', id: 'one', port: 81 }), /hivemind upgrade finish/)
  t.notOk('service/api/one' in published(cluster))
  await cluster.ask('register', { name: 'api', port: 80 })
  t.notMatch(published(cluster)['service/api'], { registered: true })
  await cluster.apply({ capabilities: role.manifest.performs }).settled()
  t.match(published(cluster)['service/api'], { registered: true })
  await cluster.ask('deregister', { name: 'api' })
  await cluster.stop()
})

/** A registration with the longest name, ID, address and tags. */
const largest = (number: number) => ({
  name: 'n'.repeat(63),
  id: String(number).padStart(63, '0'),
  port: 10_000 + number,
  address: `2001:0db8:0000:0000:0000:0000:255.255.255.255%${'z'.repeat(32)}`,
  tags: Array.from({ length: 16 }, (_, tag) => String(tag).padStart(63, 't'))
})
const storedCount = (): number => JSON.parse(readFileSync('services.json', 'utf8')).length
const BEFORE_FINISH = { capabilities: ['host.services/1', 'host.instance-ids/1'] }

/** Start the role with a stored registry. */
async function startWith(t: Test, services: readonly object[], state = {}): Promise<Harness> {
  writeFileSync('services.json', JSON.stringify(services))
  const cluster = harness(role).apply(state).grant()
  t.teardown(async () => {
    await cluster.stop()
    rmSync('services.json')
  })
  await cluster.settled()
  return cluster
}

t.test('the most instances fit with the longest tags and reasons, and leave room for a hypervisor', async t => {
  const check = { type: 'script', argv: ['/bin/sh', '-c', 'printf %s "$0"; exit 1', '"'.repeat(200)] }
  const all = Array.from({ length: 100 }, (_, number) => ({ ...largest(number), check, timeoutMs: 60_000 }))
  const cluster = await startWith(t, all)
  await until(() => Object.values(published(cluster)).filter(({ health }) => health === 'failing').length === 100)
  const kiB = JSON.stringify(published(cluster)).length / 1_024
  t.ok(kiB > 160 && kiB + 256 < role.manifest.feedKiB!['services']!, `${kiB} KiB`)
})

t.test('registrations at the same time do not exceed the limit, and a refused one is not stored', async t => {
  const cluster = await startWith(
    t,
    Array.from({ length: 99 }, (_, number) => largest(number))
  )
  const results = await Promise.allSettled(
    [99, 100].map(async number => await cluster.ask('register', largest(number)))
  )
  t.match(results, [{ status: 'fulfilled' }, { reason: { message: /already has the maximum of 100 services/ } }])
  t.equal(storedCount(), 100)
  t.match(await cluster.ask('register', largest(0)), { replaced: true })
})

t.test('until the upgrade from 0.1.7 is finished, what cannot be published is refused and not stored', async t => {
  const fitting = Array.from({ length: 23 }, (_, number) => largest(number))
  const cluster = await startWith(t, fitting, BEFORE_FINISH)
  t.strictSame(await cluster.problems(), [])
  await t.rejects(cluster.ask('register', largest(23)), /limited to 32 KiB.*hivemind upgrade finish/)
  t.equal(storedCount(), 23)
  await cluster.apply({ capabilities: role.manifest.performs }).settled()
  await cluster.ask('register', largest(23))
  t.equal(Object.keys(published(cluster)).length, 24)
})

t.test('the role starts with a registry that is too large, says so, and deregisters an instance', async t => {
  const all = Array.from({ length: 101 }, (_, number) => largest(number))
  const cluster = await startWith(t, all, BEFORE_FINISH)
  t.strictSame(
    (await cluster.problems()).map(({ type }) => type),
    ['not-published']
  )
  const { name, id } = largest(100)
  await cluster.ask('deregister', { name, id })
  t.equal(storedCount(), 100)
})

t.test('a change that cannot be written leaves the headers of checks as they were', async t => {
  const cluster = await startWith(t, [])
  const check = { type: 'http', url: 'http://127.0.0.1:1/', headers: ['Host: a.test'] }
  await cluster.ask('register', { name: 'shop', port: 80, check })
  mkdirSync('services.json.new')
  await t.rejects(cluster.ask('deregister', { name: 'shop' }))
  rmSync('services.json.new', { recursive: true })
  t.match(readFileSync('check-headers.json', 'utf8'), /Host: a\.test/)
})

t.test('services are selected by their tags and their fields', async t => {
  const cluster = harness(role).grant()
  await cluster.settled()
  await cluster.ask('register', { name: 'db', port: 5432, tags: ['primary'] })
  await cluster.ask('register', { name: 'ntp', port: 123, protocol: 'udp' })
  const found = async (selector: string): Promise<string> =>
    ((await cluster.ask('list', { selector })) as ServiceList).services.map(({ service }) => service.name).join()
  t.equal(await found('primary'), 'db')
  t.equal(await found('!primary,health=passing'), 'ntp')
  t.equal(await found('protocol!=udp,name!=web'), 'db')
  t.equal(await found('name=ntp,primary'), '')
  await t.rejects(found('a b'), { code: 'HIVE_SELECTOR' })
  for (const name of ['db', 'ntp']) await cluster.ask('deregister', { name })
  await cluster.stop()
})
interface ServiceList {
  readonly services: ReadonlyArray<{ readonly service: { readonly name: string } }>
}

t.test('a role that is revoked at once starts no checks', async t => {
  let requests = 0
  const web = createHttp((_request, response) => {
    requests++
    response.end()
  })
  await new Promise<void>(resolve => {
    web.listen(0, '127.0.0.1', () => resolve())
  })
  t.teardown(() => web.close())
  const check = { type: 'http', url: `http://127.0.0.1:${(web.address() as AddressInfo).port}/` }
  const cluster = harness(role).grant()
  await cluster.settled()
  await cluster.ask('register', { name: 'brief', port: 80, check, intervalMs: 100 })
  await until(() => published(cluster)['service/brief']?.health === 'passing')
  await cluster.revoke()
  const before = requests
  cluster.grant()
  await cluster.revoke()
  await new Promise(resolve => setTimeout(resolve, 250)) // Time for two checks.
  t.equal(requests, before)
  await cluster.stop()
})

t.test('the role passes the conformance suite', async t => {
  for (const { check, ok, reason } of await conform(role)) t.ok(ok, check, { reason })
})
