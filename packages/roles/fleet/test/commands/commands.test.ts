/** The commands of the role: decisions can be replayed, machines created and deleted, budgets watched and paused. */

import { CONNECTIONS, MACHINE } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import type { BudgetNotice } from '../../src/budgets/budget-notices.ts'
import { FleetHolder } from '../../src/holder.ts'
import { fleetRole } from '../../src/index.ts'
import { ProviderDouble } from '../provider-double.ts'

/** In the future, so that no timer of the harness fires. */
const START = Date.UTC(2090, 5, 1)
const POOL = {
  provider: 'hetzner',
  region: 'fsn1',
  size: 'cx22',
  image: 'debian-12',
  minimum: 1,
  maximum: 4,
  connections: 10,
  freeLow: 5,
  freeHigh: 8,
  idleSeconds: 300,
  drainSeconds: 15,
  price: 0,
  budget: 1_000,
  paused: ''
}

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

/** A fleet at a provider whose machines cost 4.00 a month, and report so many of 10 connections. */
function makeFleet(active = 7) {
  const price = { cents: 400 as number | null }
  const world = { now: START, reports: 0, fails: false, isSilent: false, boots: true, dead: '' }
  const notices: BudgetNotice[] = []
  const sizes = async () => [{ name: POOL.size, regions: [POOL.region], priceIn: () => price.cents }]
  const provider = Object.assign(new ProviderDouble(), { sizes })
  const role = fleetRole(
    new FleetHolder({
      now: () => world.now,
      openProvider: async () => provider,
      async notify(channel, notice) {
        if (channel === 'mail') return false
        if (world.fails) throw new Error('no answer')
        return notices.push(notice) > 0
      }
    })
  )
  const config = { providers: { hetzner: { url: 'http://127.0.0.1:1' } } }
  const cluster = harness(role, { config, secrets: { 'fleet-user-data': '{{token}}' } })
  t.teardown(() => cluster.stop())
  cluster.apply({ resources: [rowOf('pool', 'px', POOL)] }).grant()
  const step = async (ms = 5_000): Promise<void> => {
    world.now += ms
    world.reports++
    const names = (world.boots ? [...provider.instances.values()] : []).map(({ machine }) => machine)
    cluster.apply({
      members: names.map(name => ({ id: `M-${name}`, name, addresses: [], reachable: name !== world.dead })),
      feeds: world.isSilent
        ? []
        : names
            .filter(name => name !== world.dead)
            .map(name => ({
              topic: CONNECTIONS.name,
              origin: `M-${name}`,
              boot: 1,
              seq: world.reports,
              at: 0,
              facts: { active, capacity: 10 }
            }))
    })
    cluster.setSecret('fleet-user-data', '{{token}}')
    await cluster.settled()
  }
  return { cluster, world, price, notices, provider, step }
}

type Rows = ReadonlyArray<Readonly<Record<string, unknown>>>

t.test('decisions are in the log with their inputs, and are the same when they are replayed', async t => {
  const { cluster, step } = makeFleet()
  for (let at = 0; at < 8; at++) await step()
  const fields = cluster.written.flatMap(({ fact }) =>
    fact.type === 'resource-changed' ? Object.keys(fact.body.definition) : []
  )
  t.same(
    fields.filter(field => !Object.hasOwn(MACHINE.schema.shape, field)),
    [],
    'the log accepts all fields'
  )
  const history = (await cluster.ask('scale-history', {})) as Rows
  t.match(history[0], { change: 'create 1', reason: '0 machines, below the minimum' })
  t.ok(
    history.some(({ reason }) => reason === '3 free connections, below 5'),
    'it grew with its users'
  )
  t.ok(history.every(({ replay }) => replay === 'same'))
  t.ok(history.length < 8, 'nothing is recorded twice')
  const [status] = (await cluster.ask('scale-status')) as Rows
  t.match(status, { pool: 'px', machines: 2, connections: 14, capacity: 20, reported: '2/2', missing: { length: 0 } })
  t.match(await cluster.ask('scale-simulate', { pool: 'px', capacity: 20 }), [{ machines: 1 }])
  await t.rejects(cluster.ask('scale-simulate', { pool: 'px', maximum: 1_001 }), /maximum/)
  await t.rejects(cluster.ask('scale-simulate', { pool: 'px', freeLow: 9 }), /freeLow is 9, above freeHigh of 8/)
})

t.test('a pool that follows connections has a history of them, and explains its numbers', async t => {
  const { cluster, step } = makeFleet()
  for (let at = 0; at < 122; at++) await step()
  t.match(await cluster.ask('scale-load', { pool: 'px' }), [
    {},
    { load: 14, capacity: 20, machines: 2, forecast: null }
  ])
  t.match(await cluster.ask('scale-status', { explain: true }), [{ notes: /free-low +5 +set.*idle +300 s +default/ }])
})

t.test('the price comes from the provider, and the budget limits machines and is reported once', async t => {
  const { cluster, world, notices, step } = makeFleet(9)
  for (let at = 0; at < 8; at++) await step()
  const machines = (await cluster.ask('list')) as Rows
  t.equal(machines.length, 2, 'a third one would cost 12.00')
  t.match(await cluster.ask('pool'), [{ price: 400, limit: 2 }])
  await t.rejects(cluster.ask('create', { pool: 'px' }), /the budget does not allow another machine in pool px/)
  t.match(
    notices.map(({ percent, pool }) => `${pool} ${percent}`),
    ['px 100']
  )
  cluster.restart().grant()
  for (let at = 0; at < 4; at++) await step()
  t.equal(notices.length, 1, 'the next holder knows')
  t.match(await cluster.ask('scale-budget'), [{ pool: 'px', budget: '10.00', forecast: '8.00' }])
  world.fails = true
  await step(31 * 86_400_000)
  for (let at = 0; at < 3; at++) await step()
  const report = cluster.said.findLast(({ type }) => type === 'report')
  t.match(report, { text: /cannot be sent by webhook: no answer/ })
  world.fails = false
  await step(60_000)
  t.equal(notices.length, 2, 'the next month')
})

t.test('a paused pool stays as it is, and a deleted machine goes although it is needed', async t => {
  const { cluster, step, provider } = makeFleet()
  await cluster.ask('scale-pause', { pool: 'px', reason: 'load test' })
  for (let at = 0; at < 3; at++) await step()
  t.equal(provider.created.length, 0)
  t.match(await cluster.ask('scale-status'), [{ change: 'nothing', reason: 'paused: load test' }])
  t.match(await cluster.ask('create', { pool: 'px' }), { state: 'wanted' })
  for (let at = 0; at < 5; at++) await step()
  const [machine] = (await cluster.ask('list')) as Rows
  t.match(machine, { state: 'ready' })
  const deleted = await cluster.ask('delete', { machine: machine?.['name'] })
  t.match(deleted, { state: 'draining', notes: [/pool px has no other ready machine/] })
  await cluster.ask('scale-resume', { pool: 'px' })
  for (let at = 0; at < 5; at++) await step()
  const rows = ((await cluster.ask('list')) as Rows).map(({ name, state }) =>
    name === machine?.['name'] ? state : 'new'
  )
  t.same(rows, ['draining', 'new'], 'its users may stay, and another one is created')
  await t.rejects(cluster.ask('delete', { machine: 'px-0' }), /there is no machine "px-0"/)
})

t.test('a machine that never reports is deleted 15 minutes after an operator wants that', async t => {
  const { cluster, world, step, provider } = makeFleet()
  world.isSilent = true
  for (let at = 0; at < 20; at++) await step(60_000)
  const [machine] = (await cluster.ask('list')) as Rows
  t.match(machine, { state: 'joined' })
  t.match(await cluster.ask('delete', { machine: machine?.['name'] }), { state: 'draining' })
  for (let at = 0; at < 14; at++) await step(60_000)
  t.notOk(provider.deleted.includes(String(machine?.['instance'])), 'its users have time to leave')
  for (let at = 0; at < 4; at++) await step(60_000)
  t.ok(provider.deleted.includes(String(machine?.['instance'])))
})

t.test('a dead machine is shown as unreachable, kept and replaced', async t => {
  const { cluster, world, step, provider } = makeFleet(0)
  cluster.apply({ resources: [rowOf('pool', 'px', { ...POOL, maximum: 1, budget: 0 })] })
  for (let at = 0; at < 4; at++) await step()
  const [first] = (await cluster.ask('list')) as Rows
  t.match(first, { state: 'ready' })
  world.dead = String(first?.['name'])
  for (let at = 0; at < 8; at++) await step()
  const stateOf = async (): Promise<readonly unknown[]> =>
    ((await cluster.ask('list')) as Rows).map(({ state }) => state)
  t.same(await stateOf(), ['unreachable', 'ready'])
  t.match(
    cluster.said.findLast(({ type }) => type === 'report'),
    { text: '1 unreachable, 1 ready' }
  )
  await t.rejects(cluster.ask('create', { pool: 'px' }), /its maximum/)
  for (let at = 0; at < 60; at++) await step(60_000)
  t.same(provider.deleted, [], 'people may be connected')
  world.dead = ''
  for (let at = 0; at < 90; at++) await step()
  t.same(await stateOf(), ['ready'], 'when it is back, one of them is too many')
})

t.test('the machines of a removed pool go, also those that are not ready', async t => {
  const { cluster } = makeFleet()
  const states = ['booting', 'joined', 'ready', 'draining']
  cluster.apply({
    members: states.map(name => ({ id: `M-${name}`, name, addresses: [], reachable: name !== 'booting' })),
    resources: states.map(state =>
      rowOf('machine', state, { pool: 'gone', provider: 'hetzner', state, since: START, instance: state, reason: '' })
    )
  })
  await cluster.settled()
  const changes = cluster.written.flatMap(({ fact }) =>
    fact.type === 'resource-changed' ? [`${fact.body.name}: ${String(fact.body.definition['state'])}`] : []
  )
  t.same(changes, ['booting: failed', 'joined: draining', 'ready: draining'])
})

t.test('machines that do not start are replaced less and less often', async t => {
  const { world, step, provider } = makeFleet()
  world.boots = false
  for (let at = 0; at < 24 * 12; at++) await step(300_000)
  t.ok(provider.created.length > 3 && provider.created.length < 10, `${provider.created.length} in a day`)
  t.ok(provider.instances.size <= 1, 'each was deleted')
})

t.test('machines that were created before their price was known count for the budget', async t => {
  const { cluster, price, step } = makeFleet()
  price.cents = null
  cluster.apply({ resources: [rowOf('pool', 'px', { ...POOL, budget: 0 })] })
  for (let at = 0; at < 4; at++) await step()
  t.match(await cluster.ask('list'), [{ state: 'ready' }])
  await cluster.ask('scale-pause', { pool: 'px' })
  price.cents = 400
  await step(60_000)
  const prices = cluster.written.flatMap(({ fact }) =>
    fact.type === 'resource-changed' && fact.body.name !== 'px' ? [fact.body.definition['price']] : []
  )
  t.equal(prices.at(-1), 400)
})

t.test('a notice is sent although the provider does not answer', async t => {
  const { world, notices, provider, step } = makeFleet(9)
  world.fails = true
  for (let at = 0; at < 8; at++) await step()
  provider.interrupt = () => {
    if (notices.length === 0) throw new Error('no answer')
  }
  world.fails = false
  await step(60_000)
  t.equal(notices.length, 1)
})

t.test('machines at a provider that the settings lack are reported', async t => {
  const { cluster } = makeFleet()
  const definition = { pool: 'old', provider: 'vultr', state: 'ready', since: START, instance: '7', reason: '' }
  cluster.apply({ resources: [rowOf('machine', 'old-1', definition)] })
  await cluster.settled()
  const report = cluster.said.findLast(({ type }) => type === 'report')
  t.match(report, { text: /provider vultr is not configured, so 1 machines and 0 pools/ })
})

t.test('machines that are created at once do not exceed the maximum', async t => {
  const { cluster } = makeFleet()
  cluster.apply({ resources: [rowOf('pool', 'px', { ...POOL, budget: 0, minimum: 0, maximum: 2, paused: 'test' })] })
  await cluster.settled()
  const asked = await Promise.allSettled([1, 2, 3, 4].map(async () => await cluster.ask('create', { pool: 'px' })))
  t.same(
    asked.map(({ status }) => status),
    ['fulfilled', 'fulfilled', 'rejected', 'rejected']
  )
})
