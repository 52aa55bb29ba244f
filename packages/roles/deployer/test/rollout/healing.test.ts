/** How replicas that fail their health check are healed, and piled ones are spread. Times are those of the model. */
import t from 'tap'
import { progressOf } from '../../src/rollout/progress.ts'
import { TAGS } from '../../src/state/names.ts'
import type { Draft } from '../model/client.ts'
import type { Model } from '../model/model.ts'
import type { Container } from '../model/node.ts'
import { ROUTE, rollOut, serving, startsOf } from '../model/shop.ts'

const healthCheck = { command: ['check'] }
const WEB: Draft = { replicas: 3, routes: [ROUTE], runtime: {}, container: { healthCheck } }
const DB: Draft = { runtime: {}, container: { healthCheck }, volumes: [{ name: 'data', path: '/data' }] }
const SPREAD = ['shop.web.1 on a', 'shop.web.1 on b', 'shop.web.1 on c']

const first = (model: Model): Container => model.containers[0] as Container
const areHealthy = (model: Model): boolean =>
  model.containers.every(({ health, hangs }) => health === 'healthy' && !hangs)

/** @returns how long it took until it was healthy again */
async function hang(model: Model, container: Container): Promise<number> {
  container.hangs = true
  return await model.until(() => areHealthy(model))
}

function failChecks(model: Model, failsChecks: boolean): void {
  for (const node of model.nodes) node.failsChecks = failsChecks
}

t.test('a replica that hangs is restarted where it is, once', async t => {
  const model = await serving({ web: WEB })
  t.ok((await hang(model, first(model))) < 5_000)
  await model.wait(30_000)
  t.same([model.events, model.running, model.problems], [['end shop.web.1.1', 'start shop.web.1.1'], SPREAD, []])
})

t.test('replicas that hang together are restarted one after the other', async t => {
  const model = await serving({ web: WEB })
  for (const container of model.containers) container.hangs = true
  await model.until(() => areHealthy(model), 20_000)
  t.same(
    model.events,
    [1, 2, 3].flatMap(number => [`end shop.web.1.${number}`, `start shop.web.1.${number}`])
  )
})

t.test('a replica that keeps hanging waits longer each time, is a problem, and is replaced elsewhere', async t => {
  const model = await serving({ web: { ...WEB, replicas: 1 } })
  const tookMs = [await hang(model, first(model)), await hang(model, first(model)), await hang(model, first(model))]
  t.same(
    tookMs.map(ms => Math.floor(ms / 10_000)),
    [0, 1, 2]
  )
  await model.wait(2_000)
  t.match(model.problems, [{ type: 'replica-restarts', cause: /shop.web.1.1 was restarted 3 times/ }])
  await hang(model, first(model))
  t.same([model.running, model.problems], [['shop.web.1 on b'], []])
})

t.test('no successor is put on a node on which another replica is incurable', async t => {
  const model = await serving({ web: { ...WEB, replicas: 2 } })
  const successors = (): string[] => model.events.filter(event => /^start shop.web.1.[3-9]/.test(event))
  failChecks(model, true)
  await model.until(() => successors().length === 2, 600_000)
  t.equal(model.running.filter(text => text.endsWith(' on c')).length, 2)
})

t.test('a service whose last replica fails its health check is a problem at once', async t => {
  const model = await serving({ db: DB })
  failChecks(model, true)
  await model.wait(10_000)
  t.match(model.problems, [{ type: 'replicas-missing', severity: 'critical', cause: /health check/ }])
})

t.test('the problem still names the failed health check while a successor starts', async t => {
  const model = await serving({ web: { ...WEB, replicas: 1 } }, 0)
  failChecks(model, true)
  await model.until(() => model.problems.some(({ cause }) => cause.includes('shop.web.1.2')))
  t.match(model.problems, [{ type: 'replicas-missing', cause: /shop.web.1.1 fails its health check; shop.web.1.2/ }])
})

t.test('the restarts of a replica are forgotten after ten healthy minutes', async t => {
  const model = await serving({ web: { ...WEB, replicas: 1 } }, 0)
  await hang(model, first(model))
  await model.wait(605_000)
  t.notOk(TAGS.healed in first(model).row.tags)
  t.ok((await hang(model, first(model))) < 5_000)
})

t.test('a replica that a restart has not helped gets a successor on another node, and ends after it', async t => {
  const model = await serving({ web: WEB })
  model.node('a').failsChecks = true
  await model.wait(25_000)
  t.same(model.events, ['end shop.web.1.1', 'start shop.web.1.1', 'start shop.web.1.4', 'end shop.web.1.1'])
  t.same(model.running, ['shop.web.1 on b', 'shop.web.1 on b', 'shop.web.1 on c'])
})

t.test('an unhealthy replica that waits for its successor is not shown as serving', async t => {
  const model = await serving({ web: WEB }, 0)
  model.node('a').failsChecks = true
  await model.until(() => model.replicas.length === 4)
  t.match(progressOf(model.view, 'shop')[0]?.replicas[0], { node: 'a', state: 'leaving' })
})

t.test('a replica with a volume is only restarted, and left alone while it recovers', async t => {
  const model = await serving({ db: DB })
  failChecks(model, true)
  await model.wait(900_000)
  t.same(model.events, ['end shop.db.1.1', 'start shop.db.1.1'])
})

t.test('a replica that writes to a path of its node is only restarted', async t => {
  const rights = { hostPaths: [{ source: '/srv/files', path: '/files', readOnly: false }] }
  const model = await serving({ web: { ...WEB, replicas: 1, rights } })
  failChecks(model, true)
  await model.wait(60_000)
  t.same(model.events, ['end shop.web.1.1', 'start shop.web.1.1'])
})

t.test('while a shared cause lasts, restarts back off, and all is well soon after it', async t => {
  const model = await serving({ web: { ...WEB, replicas: 12 } })
  const ends = (): number => model.events.filter(event => event.startsWith('end')).length
  failChecks(model, true)
  await model.wait(300_000)
  t.equal(ends(), 4, 'after 0, 30, 90 and 210 s')
  failChecks(model, false)
  t.ok((await model.until(() => areHealthy(model) && model.replicas.length === 12)) < 30_000)
})

t.test('a new holder repeats no restart', async t => {
  const model = await serving({ web: WEB })
  first(model).hangs = true
  await model.until(() => TAGS.healed in first(model).row.tags)
  model.killHolder()
  await model.wait(60_000)
  t.same(startsOf(model), ['start shop.web.1.1'])
})

t.test('a revision of 0.1.2 and a service with "restart: no" are not healed', async t => {
  const model = await serving({
    old: { container: { healthCheck } },
    once: { runtime: {}, container: { healthCheck, restartPolicy: 'no' } }
  })
  failChecks(model, true)
  await model.wait(120_000)
  t.same(model.events, [])
})

async function pileUp(model: Model): Promise<void> {
  for (const name of ['b', 'c']) model.node(name).isDraining = true
  await model.until(() => model.replicas.every(({ parent }) => parent === 'a'))
  for (const node of model.nodes) node.isDraining = false
  model.events.length = 0
}

t.test('replicas that have piled up are spread again, each new one before an old one ends', async t => {
  const model = await serving({ web: WEB })
  await pileUp(model)
  await model.wait(300_000)
  t.same([model.running, model.balancer.failed], [SPREAD, 0])
  t.same(
    model.events.map(event => event.split(' ')[0]),
    ['start', 'end', 'start', 'end']
  )
})

t.test('a node that does not take a replica is not tried again and again', async t => {
  const model = await serving({ web: WEB }, 0)
  await pileUp(model)
  for (const name of ['b', 'c']) model.node(name).isFull = true
  await model.wait(900_000)
  t.ok(startsOf(model).length <= 2, model.events.join())
})

t.test('replicas stay where they are if other nodes lack the tags or the memory, or they are of 0.1.2', async t => {
  const others: readonly Draft[] = [
    { ...WEB, container: { nodeTags: 'disk=ssd' } },
    { ...WEB, container: { memoryMiB: 8_192 } },
    { replicas: 3 }
  ]
  for (const web of others) {
    const model = await serving({ web }, 0)
    await pileUp(model)
    await model.wait(120_000)
    t.same(model.events, [])
  }
})

t.test('a replica knows the services that it waits for after a reboot, also those behind a job', async t => {
  const model = await serving({ db: DB })
  await rollOut(model, {
    db: DB,
    cache: {},
    migrate: { job: true, dependsOn: [{ service: 'db', condition: 'healthy' }] },
    web: {
      runtime: {},
      dependsOn: [
        { service: 'migrate', condition: 'completed' },
        { service: 'cache', condition: 'started' }
      ]
    }
  })
  t.match(model.replicas.find(({ name }) => name.startsWith('shop.web'))?.definition['replica'], {
    after: [
      { service: 'cache', mustBeHealthy: false },
      { service: 'db', mustBeHealthy: true }
    ]
  })
})

t.test('restarts are no longer a warning after a healthy minute', async t => {
  const model = await serving({ web: { ...WEB, replicas: 1 } })
  await hang(model, first(model))
  await hang(model, first(model))
  for (const expected of ['warning', 'info']) {
    await model.wait(40_000)
    t.same(
      model.problems.map(({ severity }) => severity),
      [expected]
    )
  }
})
