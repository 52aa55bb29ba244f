/** `hivemind pool`: what is written, what is refused, and what a change or a removal says about machines. */
import type { ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { FleetHolder } from '../../src/holder.ts'
import { fleetRole } from '../../src/index.ts'
import { ProviderDouble } from '../provider-double.ts'

/** In the future, so that no timer of the harness fires. */
const NOW = Date.UTC(2090, 5, 1)
const ORDER = { provider: 'hetzner', region: 'fsn1', size: 'cx23', image: 'debian-12' }
const POOL = { ...ORDER, minimum: 1, maximum: 4, budget: 20_000, service: 'shop', paused: 'for the test' }

const rowOf = (kind: string, name: string, definition: ResourceRow['definition']): ResourceRow => ({
  id: `${kind}-${name}`,
  kind,
  name,
  definition,
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  changedIndex: 1
})
const machine = (name: string): ResourceRow =>
  rowOf('machine', name, { pool: 'web', provider: 'hetzner', state: 'booting', since: NOW, instance: name, price: 400 })

function open(...resources: readonly ResourceRow[]) {
  const provider = new ProviderDouble()
  for (const { name } of resources.filter(({ kind }) => kind === 'machine'))
    provider.instances.set(name, { id: name, machine: name, cluster: '' })
  const holder = new FleetHolder({ now: () => NOW, openProvider: async () => provider, notify: async () => false })
  const config = { providers: { hetzner: { url: 'http://127.0.0.1:1' }, local: { directory: '/none' } } }
  const cluster = harness(fleetRole(holder), { config })
  t.teardown(() => cluster.stop())
  return cluster.apply({ resources })
}

async function start(...resources: readonly ResourceRow[]) {
  const cluster = open(...resources).grant()
  await cluster.settled()
  return cluster
}

t.test('a pool is written with its amounts in cents, and the same command can be repeated', async t => {
  const cluster = await start()
  const input = { name: 'px', ...ORDER, maximum: 5, price: 4.35, budget: 200 }
  t.match(await cluster.ask('pool-add', input), { name: 'px', price: '4.35', budget: '200.00', state: /^active$/ })
  t.match(cluster.written[0]?.fact.body, { kind: 'pool', definition: { price: 435, budget: 20_000, idleSeconds: 300 } })
  t.match(await cluster.ask('pool-add', input), { name: 'px' })
  await t.rejects(cluster.ask('pool-add', { ...input, maximum: 6 }), /pool px already exists with different settings/)
})

t.test('a pool that could not work is refused with the options to correct', async t => {
  const cluster = await start(rowOf('pool', 'web', POOL))
  const { length } = cluster.written
  const table = [
    [{ name: 'web.EU' }, /expected at most 40 lower-case letters/],
    [{ size: undefined, image: undefined }, /machines at hetzner need --size, --image/],
    [{ provider: 'vultr' }, /hivemind role update fleet --set providers\.vultr\.url=https:/],
    [{ minimum: 9 }, /--minimum is 9, above the --maximum of 5/],
    [{ freeLow: 60 }, /--free-low is 60, above --free-high of 50/],
    [{ service: 'shop', minimum: 1 }, /pool web is already assigned to service shop/],
    [{ ports: ['22; reboot'] }, /expected a port such as/],
    [{ ports: ['70000'] }, /up to 65535/],
    [{ ports: ['90-80'] }, /the lower one first/],
    [{ price: 4.511 }, /at most two decimals/]
  ] as const
  for (const [input, error] of table)
    await t.rejects(cluster.ask('pool-add', { name: 'px', ...ORDER, maximum: 5, ...input }), error)
  await t.rejects(cluster.ask('pool-change', { name: 'web' }), /expected a setting to change/)
  await t.rejects(cluster.ask('pool-change', { name: 'web', maximum: 0 }), /--minimum is 1, above the --maximum of 0/)
  await t.rejects(cluster.ask('pool-change', { name: 'web', provider: 'vultr' }), /no provider vultr/)
  t.equal(cluster.written.length, length)
})

t.test('a change keeps all other settings, and says what it replaces', async t => {
  const announcements = [{ name: 'sale', machines: 3, at: '2091-01-05T08:00Z', zone: 'UTC', minutes: 60 }]
  const cluster = await start(rowOf('pool', 'web', { ...POOL, announcements }), machine('web-1'), machine('web-2'))
  const answer = await cluster.ask('pool-change', { name: 'web', size: 'cx33', maximum: 1, budget: 0, service: '' })
  const { notes, consequences } = answer as Record<'notes' | 'consequences', string[]>
  t.strictSame(consequences, notes.slice(4), 'a plan gets no values')
  t.strictSame(notes, [
    '--size was cx23, and is cx33',
    '--maximum was 4, and is 1',
    '--budget was 200.00, and is none',
    '--service was shop, and is none',
    'machines to drain and delete: 1 of 2',
    'existing machines stay as they are; replace them with hivemind pool refresh NAME',
    'the announcement "sale" gets only 1 of its 3 machines'
  ])
  t.match(answer, { region: 'fsn1', minimum: 1, state: 'paused: for the test', announcements })
})

t.test('a pool that cannot be used is listed, and can be corrected', async t => {
  const cluster = await start(rowOf('pool', 'web', { ...POOL, minimum: 5 }))
  t.match(await cluster.ask('pool-list'), [{ name: 'web', state: /^invalid: minimum is 5/ }])
  t.match(await cluster.ask('pool-show', { name: 'web' }), { minimum: 5, budget: '200.00', state: /^invalid/ })
  await t.rejects(cluster.ask('scale-resume', { pool: 'web' }), /pool web cannot be used: minimum is 5/)
  t.match(await cluster.ask('pool-change', { name: 'web', minimum: 2 }), { state: /^paused/ })
})

t.test('a removal names the machines that are drained', async t => {
  const cluster = await start(rowOf('pool', 'web', POOL), machine('web-1'), machine('web-2'))
  t.match(await cluster.ask('pool-remove', { name: 'web' }), {
    machines: 2,
    notes: ['these machines are drained, and deleted once they have no connections: web-1, web-2']
  })
})

t.test('a dry run writes and logs nothing', async t => {
  const announcements = [{ name: 'sale', machines: 3, at: '2091-01-05T08:00Z', zone: 'UTC', minutes: 60 }]
  const cluster = await start(rowOf('pool', 'web', { ...POOL, announcements }), machine('web-1'))
  const before = [cluster.written.length, cluster.said.length]
  for (const [ask, input] of Object.entries({
    'pool-add': { name: 'px', provider: 'local', maximum: 1 },
    'pool-change': { name: 'web', maximum: 5 },
    'pool-remove': { name: 'web' },
    create: { pool: 'web' },
    delete: { machine: 'web-1' },
    'scale-pause': { pool: 'web' },
    'scale-resume': { pool: 'web' },
    'scale-withdraw': { pool: 'web', name: 'sale' },
    'scale-announce': { pool: 'web', name: 'x', at: '0 6 * * *', machines: 2 }
  }))
    await cluster.ask(ask, input, { dryRun: true })
  t.strictSame([cluster.written.length, cluster.said.length], before)
})

t.test('commands report an unknown name as not found', async t => {
  const cluster = await start(rowOf('pool', 'web', POOL))
  for (const [ask, input] of Object.entries({
    'pool-show': { name: 'x' },
    'pool-change': { name: 'x', maximum: 1 },
    'pool-remove': { name: 'x' },
    create: { pool: 'x' },
    delete: { machine: 'x' },
    'scale-pause': { pool: 'x' },
    'scale-withdraw': { pool: 'web', name: 'x' }
  }))
    t.match(
      await cluster.ask(ask, input).catch((error: unknown) => error),
      { details: { code: 'HIVE_ROLE_DECLINED', exit: 5 } },
      ask
    )
})

t.test('lists come from the log while no node holds the role', async t => {
  const cluster = open(rowOf('pool', 'web', POOL), machine('web-1'))
  const ask = async (name: string, input = {}): Promise<unknown> => await cluster.ask(name, input, { standby: true })
  t.match(await ask('list'), [{ name: 'web-1', state: 'booting', connections: null }])
  t.match(await ask('pool-list'), [{ name: 'web', machines: 1 }])
  t.match(await ask('pool-show', { name: 'web' }), { maximum: 4, machines: [{ name: 'web-1' }] })
  t.match(await ask('scale-budget'), [{ pool: 'web', budget: '200.00' }])
  t.same(await ask('scale-announcements'), [])
})
