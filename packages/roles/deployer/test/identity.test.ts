/** Goal: a service that stops first keeps its address, MAC and host name, and no two programs have one address. */
import { type ReplicaFields, reservationsIn, volumeDefinition } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { sha256 } from '../src/state/names.ts'
import type { Draft } from './model/client.ts'
import type { Model } from './model/model.ts'
import { ROUTE, rollOut, serving, version } from './model/shop.ts'

const db = (number: number, more: Draft = {}): Draft => ({
  volumes: [{ name: 'data', path: '/data' }],
  runtime: {},
  ...version(number),
  ...more
})

const identitiesIn = ({ containers }: Model) =>
  containers.filter(({ startedAt }) => startedAt !== null).map(({ identity }) => identity)
const hostNamesIn = (model: Model) => identitiesIn(model).map(({ hostname }) => hostname)
const reservedIn = ({ log }: Model) => log.ofKind('network').flatMap(({ definition }) => reservationsIn(definition))
const volumeIn = ({ log }: Model): ResourceRow => log.find('vm', 'volume.shop_data') as ResourceRow

async function scale(model: Model, count: number): Promise<void> {
  model.client.order({ scale: { db: count } })
  await model.until(() => model.replicas.length === count && model.running.length === count)
  await model.wait(3_000)
}

/** Do what `placement` does for a restore onto the node `b`. @returns how long the service takes to run there */
async function restore(model: Model, hostNames = volumeIn(model).definition['hostNames']): Promise<number> {
  const { log } = model
  const old = volumeIn(model)
  const replaces = { set: 'a1', at: 1, name: old.name, head: { count: 1, phase: 'switching' } }
  log.create('vm', 'new', { ...volumeDefinition(), replaces })
  const evictionMs = await model.until(() => model.replicas.length === 0)
  for (const row of [old, log.find('vm', 'new') as ResourceRow]) log.remove(row)
  log.create('vm', old.name, { ...volumeDefinition(), hostNames }, { tags: old.tags, parent: 'b' })
  return evictionMs + (await model.until(() => model.running.includes('shop.db.1 on b')))
}

const CHANGES: Readonly<Record<string, (model: Model) => Promise<unknown>>> = {
  'an update': async model => await rollOut(model, { db: db(2) }),
  'a failed update, and the next one': async model => {
    await rollOut(model, { db: db(2, { image: 'crashes' }) })
    await rollOut(model, { db: db(3) })
  },
  'an update at scale 0': async model => {
    await scale(model, 0)
    await rollOut(model, { db: db(2) })
    await scale(model, 1)
  },
  'a restore': restore,
  'a failover from a fenced node': async model => {
    model.node('a').cutPower(model.now)
    model.log.create('fence', 'a', { node: 'a', isOff: true })
    await restore(model)
  }
}

for (const [title, change] of Object.entries(CHANGES)) {
  t.test(`a service keeps its address, MAC and host name through ${title}`, async t => {
    const model = await serving({ db: db(1) })
    await change(model)
    await model.wait(3_000)
    const first = { cards: ['ip-10.0.0.1', 'mac-02:00:00:00:00:01'], hostname: sha256('shop.db.1.1').slice(0, 12) }
    t.strictSame([identitiesIn(model), reservedIn(model), model.violations], [[first], [], []])
  })
}

t.test('the successor of a replica that may still run gets a new address, and does not wait', async t => {
  const model = await serving({ db: db(1) })
  model.node('a').downSince = model.now
  model.log.create('fence', 'a', { node: 'a', isOff: false })
  await model.wait(10_000)
  t.ok((await restore(model)) < 5_000)
  t.strictSame(
    identitiesIn(model).map(({ cards }) => cards[0]),
    ['ip-10.0.0.1', 'ip-10.0.0.2']
  )
})

t.test('a service starts with a new address if something else has claimed its own', async t => {
  const model = await serving({ db: db(1) })
  await scale(model, 0)
  model.log.create('network-address', 'c', {}, { keys: ['ip-10.0.0.1'] })
  await scale(model, 1)
  t.equal(identitiesIn(model)[0]?.cards[0], 'ip-10.0.0.2')
})

t.test('several replicas keep their addresses in all networks, and the one that stays keeps its own', async t => {
  const more = { replicas: 2, networks: [{ name: 'front' }, { name: 'back' }] }
  const model = await serving({ db: db(1, more) })
  const all = () => [new Set(hostNamesIn(model)), new Set(identitiesIn(model).map(({ cards }) => cards.join()))]
  const before = all()
  await rollOut(model, { db: db(2, more) })
  t.strictSame([all(), before[0]?.size], [before, 2])
  await scale(model, 1)
  const staying = identitiesIn(model)
  await rollOut(model, { db: db(3, more) })
  t.strictSame(identitiesIn(model), staying)
})

t.test('a service that leaves the file gives up its reservation', async t => {
  const model = await serving({ db: db(1), web: {} })
  model.client.order({ scale: { db: 0, web: 0 } })
  await model.until(() => model.replicas.length === 0)
  t.strictSame(
    reservedIn(model).map(({ service }) => service),
    ['db']
  )
  await rollOut(model, { web: {} })
  t.strictSame(reservedIn(model), [])
})

t.test(
  'the host name comes with restored data, survives a new name of the service, and yields to the file',
  async t => {
    const model = await serving({ db: db(1) })
    await restore(model, [{ service: 'db', name: 'saved' }])
    t.strictSame(hostNamesIn(model), ['saved'])
    await rollOut(model, { queue: db(2) })
    t.strictSame(hostNamesIn(model), ['saved'])
    await rollOut(model, { queue: db(3, { container: { hostname: 'rabbit' } }) })
    t.strictSame(hostNamesIn(model), ['rabbit'])
  }
)

t.test('a job on the volume has a host name of its own, and the clone for a shadow has that of the data', async t => {
  const model = await serving({ db: db(1, { routes: [ROUTE] }), seed: db(1, { job: true }) })
  const [name] = hostNamesIn(model)
  t.strictSame(
    model.containers.filter(one => one.isJob).map(one => one.identity.hostname),
    [undefined]
  )
  model.client.apply({ db: db(2, { routes: [ROUTE] }) }, { shadow: {} })
  await model.until(() => model.running.length === 2)
  t.strictSame(hostNamesIn(model), [name, name])
})

t.test('the owner of a shared network namespace keeps its host name without a volume', async t => {
  const owner = (number: number): Draft => ({ runtime: { networkOf: 'db' }, ...version(number) })
  const model = await serving({ db: owner(1) })
  const before = identitiesIn(model)
  await rollOut(model, { db: owner(2) })
  await scale(model, 0)
  await scale(model, 1)
  t.strictSame(identitiesIn(model), before)
})

for (const [release, runtime, name] of [
  ['0.1.4', {}, sha256('shop.db.2.1').slice(0, 12)],
  ['0.1.2', undefined, 'shop-db-2-1']
] as const) {
  t.test(`a replica of release ${release} is left alone, and passes on the name that it has`, async t => {
    const model = await serving({ db: db(1, { runtime }) })
    await rollOut(model, { db: db(2, { runtime }) })
    for (const row of model.replicas)
      model.log.change(row, { replica: { ...(row.definition['replica'] as ReplicaFields), hostname: undefined } })
    model.log.change(volumeIn(model), { hostNames: undefined })
    const { replicas } = model
    await model.wait(3_000)
    t.strictSame(model.replicas, replicas)
    await scale(model, 0)
    await rollOut(model, { db: db(3) })
    await scale(model, 1)
    t.strictSame(hostNamesIn(model), [name])
  })
}
