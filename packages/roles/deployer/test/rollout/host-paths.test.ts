/** A service with data in a host path has one writer, which stays on its node. So has a worker without a port. */
import { KEPT_WRITES } from '@hivemind/contracts'
import t from 'tap'
import { HOME } from '../../src/kinds.ts'
import type { Draft } from '../model/client.ts'
import { Model } from '../model/model.ts'
import { rollOut, version } from '../model/shop.ts'

const writing = (options = {}, source = '/srv/pg'): Draft => ({
  rights: { hostPaths: [{ source, path: '/data', readOnly: false }] },
  runtime: { mountOptions: { '/data': options } }
})

/** The service runs on b, although a new replica would get a. */
async function onB(db: Draft, model = new Model()): Promise<Model> {
  model.node('a').isFull = true
  await rollOut(model, { db })
  model.node('a').isFull = false
  model.events.length = 0
  return model
}

const homesIn = ({ log }: Model): string[] =>
  log
    .ofKind(HOME.name)
    .map(({ name, definition }) => `${name}: ${HOME.schema.parse(definition).nodes.map(one => one.name)}`)

const STOPS_FIRST = ['end shop.db.1.1', 'start shop.db.2.1']
const OVERLAPS = STOPS_FIRST.toReversed()

const UPDATES = [
  ['a host path', writing(), STOPS_FIRST, 'b'],
  ['a shared host path', writing({ shared: true }), STOPS_FIRST, 'a'],
  ['a concurrent host path', writing({ concurrent: true }), OVERLAPS, 'b'],
  ['a host path for scratch', writing({ scratch: true }), OVERLAPS, 'a'],
  ['the logs of the node', writing({}, '/var/log/app'), OVERLAPS, 'a']
] as const
for (const [what, db, events, node] of UPDATES) {
  t.test(`an update with ${what} ${events === OVERLAPS ? 'overlaps' : 'stops first'}, and runs on ${node}`, async t => {
    const model = await onB(db)
    await rollOut(model, { db: { ...db, ...version(2) } })
    t.strictSame([model.events, model.running, model.violations], [events, [`shop.db.2 on ${node}`], []])
  })
}

const BREAKS = {
  'a stop': [{ stopped: ['db'] }, { stopped: [] }],
  'a scale to 0': [{ scale: { db: 0 } }, { scale: {} }]
}
for (const [what, [pause = {}, resume = {}]] of Object.entries(BREAKS)) {
  t.test(`the node survives ${what}`, async t => {
    const model = await onB(writing())
    model.client.order(structuredClone(pause))
    await model.until(() => model.replicas.length === 0)
    model.client.order(structuredClone(resume))
    await model.until(() => model.running.length > 0)
    t.strictSame(model.running, ['shop.db.1 on b'])
  })
}

t.test('the node survives the removal of the application, and a new name of the service', async t => {
  const model = await onB(writing())
  model.client.order({ removing: true })
  await model.until(() => model.client.row === undefined)
  await rollOut(model, { pg: writing() })
  await rollOut(model, { main: writing() })
  t.strictSame([model.running, homesIn(model), model.violations], [['shop.main.2 on b'], ['shop.main: b'], []])
})

t.test('a service of the previous release keeps its node, which is recorded without a restart', async t => {
  const model = new Model()
  const { capabilities } = model
  model.capabilities = []
  await onB(writing(), model)
  await rollOut(model, { db: { ...writing(), ...version(2) } })
  t.strictSame([model.running, homesIn(model)], [['shop.db.2 on b'], []])
  model.capabilities = capabilities
  model.killHolder()
  await model.wait(10_000)
  t.strictSame([model.events, homesIn(model)], [STOPS_FIRST, ['shop.db: b']])
})

for (const options of [{}, { shared: true }]) {
  t.test(`a sole writer with ${JSON.stringify(options)} waits for its silent node, and a problem says so`, async t => {
    const model = await onB(writing(options))
    model.node('b').downSince = model.now
    await model.wait(120_000)
    t.strictSame([model.events, model.problems.map(({ type }) => type)], [[], ['replicas-missing']])
    t.match(model.problems[0]?.remedy, /^It writes to \/srv\/pg on b\. Bring that node back/)
  })
}

t.test('a drain leaves a service where it is, and stops one with a shared path before its successor', async t => {
  for (const [options, events] of [
    [{}, []],
    [{ shared: true }, ['end shop.db.1.1', 'start shop.db.1.2']]
  ] as const) {
    const model = await onB(writing(options))
    model.node('b').isDraining = true
    await model.wait(60_000)
    t.strictSame([model.events, model.violations], [events, []])
  }
})

t.test('a release that leaves the node moves the service only if it passes', async t => {
  const model = await onB(writing())
  const leaves = { db: ['b'] }
  model.client.apply({ db: { ...writing(), image: 'crashes' } }, { leaves })
  await model.reach('done')
  t.strictSame([model.running, homesIn(model)], [['shop.db.1 on b'], ['shop.db: b']])
  model.client.apply({ db: { ...writing(), ...version(3) } }, { leaves })
  await model.reach('done')
  t.strictSame([model.running, homesIn(model), model.violations], [['shop.db.3 on a'], ['shop.db: a'], []])
})

const WORKERS = [
  ['a single worker stops before its successor starts', {}, STOPS_FIRST[0]],
  ['a service that listens on a port overlaps', { image: 'listens' }, OVERLAPS[0]],
  ['two workers overlap', { replicas: 2 }, 'start']
] as const
for (const [title, db, first = ''] of WORKERS) {
  t.test(title, async t => {
    const model = new Model()
    model.capabilities = [KEPT_WRITES]
    await onB(db, model)
    await rollOut(model, { db: { ...db, ...version(2) } })
    t.strictSame([model.events[0]?.slice(0, first.length), model.client.app.serving], [first, 2])
    const successor = model.view.resources.find(({ name }) => name === 'shop.db.2.1')?.definition['replica']
    t.equal('stopsFirst' in Object(successor), first === STOPS_FIRST[0], 'it takes over the memory')
  })
}

t.test('a single worker comes back after a release that fails, without an overlap', async t => {
  const model = new Model()
  model.capabilities = [KEPT_WRITES]
  await onB({}, model)
  await rollOut(model, { db: { image: 'crashes' } })
  t.strictSame(model.events, [...STOPS_FIRST, 'end shop.db.2.1', 'start shop.db.1.1'])
})

t.test('a new service runs where a removed application has left files in its host path', async t => {
  const model = new Model()
  const nodes = [{ id: 'b', name: 'b' }]
  model.log.create(HOME.name, 'store.db', { app: 'store', service: 'db', paths: ['/srv/pg'], nodes })
  await rollOut(model, { db: writing() })
  t.strictSame(model.running, ['shop.db.1 on b'])
})
