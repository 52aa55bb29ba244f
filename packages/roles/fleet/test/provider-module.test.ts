/** A team adds a provider as a module: the example works, and a faulty one gives errors that say what is wrong. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { openModule } from '@hivemind/clouds'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { checkConfig, config } from '../src/config.ts'
import { FleetHolder } from '../src/holder.ts'
import { fleetRole } from '../src/index.ts'

const EXAMPLE = join(import.meta.dirname, '../../../../examples/providers/acme.ts')

t.test('a pool at the provider of the example gets a machine, at its price, and deletes it', async t => {
  const servers: object[] = []
  const api = createServer(async (request, response) => {
    const { method, headers } = request
    const order = method === 'POST' ? ((await json(request)) as { readonly size: string }) : null
    if (headers.authorization !== 'Bearer key') return response.writeHead(401).end()
    if (order?.size === 'small') return response.writeHead(422).end('sold out')
    if (order !== null) servers.push({ ...order, id: 7, ip: null })
    if (method === 'DELETE' && request.url === '/servers/7') servers.pop()
    return response.end(JSON.stringify(order === null ? servers : servers[0]))
  }).listen(0, '127.0.0.1')
  await once(api, 'listening')
  const settings = { url: `http://127.0.0.1:${(api.address() as AddressInfo).port}` }
  let now = Date.UTC(2090, 5, 1)
  const cluster = harness(fleetRole(new FleetHolder({ ...new FleetHolder().environment, now: () => now })), {
    config: { providers: { acme: { module: EXAMPLE, settings } } },
    secrets: { 'fleet-provider-acme': 'key\n', 'fleet-user-data': '{{token}}' }
  })
  t.teardown(async () => {
    await cluster.stop()
    api.close().closeAllConnections()
  })
  await cluster.apply({}).grant().settled()
  const pool = { name: 'px', provider: 'acme', region: 'north', size: 'small', image: 'debian', minimum: 1, maximum: 1 }
  await t.rejects(cluster.ask('pool-add', { ...pool, provider: 'acne' }), /expected one of .*local, acme, found "acne"/)
  await t.rejects(cluster.ask('pool-add', { ...pool, size: 'huge' }), /acme has no size "huge"/)
  await cluster.ask('pool-add', { ...pool, fallbackSizes: ['large'] })
  await cluster.settled()
  t.match(servers, [{ group: 'C1', size: 'large', userData: 'hmj_test' }])
  t.match(
    cluster.resources.find(({ kind }) => kind === 'machine'),
    { definition: { instance: '7', price: 900 } }
  )
  now += 10_000
  await cluster.ask('pool-remove', { name: 'px' })
  await cluster.settled()
  t.same(servers, [])
})

t.test('settings with a module that cannot be used are refused', async t => {
  const directory = t.testdir({ 'half.mjs': 'export function list () {}' })
  const check = async (providers: object): Promise<string | null> =>
    await checkConfig(config.parse({ providers }), { self: { id: 'a', name: 'a' }, runsHere: true, present: null })
  t.match(await check({ own: { module: join(directory, 'half.mjs') } }), /does not export the functions create, remove/)
  t.match(await check({ own: { module: join(directory, 'none.mjs') } }), /module of provider own cannot be used/)
  t.match(await check({ 'Own!': { module: EXAMPLE } }), /expected at most 40 lower-case letters/)
  await t.rejects(check({ own: { module: 'own.mjs' } }), /expected an absolute path/)
  await t.rejects(check({ hetzer: { url: 'https://example.org' } }), /no built-in provider with that name/)
})

t.test('a wrong result, an error or silence of a module leaves open whether a machine was created', async t => {
  const module = join(
    t.testdir({
      'faulty.mjs': `export const list = () => [{ id: 7 }]
    export const create = () => { throw Object.assign(new Error('busy'), { retryMs: 5 }) }
    export const remove = (id, { signal }) => new Promise(() => {
      const timer = setInterval(() => signal.aborted && clearInterval(timer), 10)
    })`
    }),
    'faulty.mjs'
  )
  const provider = await openModule(
    'own',
    { module },
    { secret: async () => '', signal: new AbortController().signal },
    50
  )
  const order = { cluster: 'C1', machine: 'px-1', region: '', size: '', image: '', userData: '' }
  await t.rejects(provider.list('C1'), { message: /list: unexpected result: 0\.id/, refused: false })
  await t.rejects(provider.create(order), { message: 'create: busy', refused: false, retryMs: null })
  await t.rejects(provider.delete('7'), { message: 'remove: no answer' })
})
