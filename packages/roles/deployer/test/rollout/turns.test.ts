/** Goal: the members of a cluster such as etcd keep their quorum in an update, and never block each other. */
import t from 'tap'
import { switchInterruptions } from '../../src/releases/consequences/interruptions.ts'
import { LIMITS_MS } from '../../src/rollout/model/clock.ts'
import { progressOf } from '../../src/rollout/progress.ts'
import { findApplication } from '../../src/state/applications.ts'
import { Snapshot } from '../../src/state/snapshot.ts'
import type { Draft, Drafts } from '../model/client.ts'
import { Model } from '../model/model.ts'
import { ROUTE, revisionsOf, rollOut, uploads, version } from '../model/shop.ts'

const NAMES = ['m1', 'm2', 'm3']

const members = (number: number, more: Drafts = {}, names = NAMES): Drafts =>
  Object.fromEntries(
    names.map(name => [
      name,
      {
        container: { command: [String(number)], healthCheck: { command: ['check'] } },
        volumes: [{ name, path: '/data' }],
        ...more[name]
      }
    ])
  )

const all = (draft: Draft): Drafts => Object.fromEntries(NAMES.map(name => [name, draft]))
const after = (service: string): Draft => ({ dependsOn: [{ service, condition: 'started' }] })

class Members extends Model {
  /** The fewest programs that have answered at any moment. */
  fewest = Number.POSITIVE_INFINITY

  /** The outcome of the last rollout, and the number of each revision that runs. */
  get result(): string {
    return `${this.client.app.rollout?.outcome} ${revisionsOf(this)
      .map(name => name.split('.').at(-1))
      .join('')}`
  }

  override async tick(): Promise<void> {
    await super.tick()
    this.fewest = Math.min(this.fewest, this.containers.filter(one => one.answers(this.now)).length)
  }

  /** From now on, a health check passes only while so many programs run that do not hang. */
  needQuorum(size: number): void {
    for (const node of this.nodes)
      node.isFormed = () => this.containers.filter(one => one.startedAt !== null && !one.hangs).length >= size
  }

  async hang(...names: readonly string[]): Promise<void> {
    for (const one of this.containers) one.hangs = names.some(name => one.revision.includes(name))
    for (const one of this.containers) one.wasHealthy &&= !one.hangs // Healing leaves such a replica alone.
    await this.wait(3_000)
  }
}

async function formed(drafts = members(1)): Promise<Members> {
  const model = new Members()
  model.needQuorum(2)
  await rollOut(model, drafts)
  model.events.length = 0
  model.fewest = Number.POSITIVE_INFINITY
  return model
}

t.test('members start together, and are updated one after another', async t => {
  const model = await formed()
  model.client.apply(members(2))
  await model.until(() => model.events.length > 0)
  t.match(progressOf(model.view, 'shop')[2], { state: 'waiting', note: 'it is waiting for its turn, after m1' })
  await model.reach('done')
  t.same(
    model.events,
    NAMES.flatMap(name => [`end shop.${name}.1.1`, `start shop.${name}.2.1`])
  )
  t.same([model.result, model.fewest], ['succeeded 222', 2])
})

const UPDATES: ReadonlyArray<readonly [string, Drafts, string]> = [
  ['members depend on a later one', { m1: after('m3'), m2: after('m3') }, 'succeeded 222'],
  ['only one gets another image', { m2: { image: 'lags' } }, 'succeeded 222'],
  ['the first one fails', all({ image: 'crashes' }), 'rolled-back 111'],
  ['the last one fails, and the others go back', { m3: { image: 'unhealthy' } }, 'rolled-back 111']
]
for (const [title, more, result] of UPDATES) {
  t.test(`the quorum holds if ${title}, also while holders die`, async t => {
    const model = await formed()
    model.fault = () => (model.random() < 0.1 ? 'holder' : null)
    await rollOut(model, members(2, more))
    t.same([model.result, model.fewest, model.violations], [result, 2, []])
  })
}

t.test('the quorum holds if another order replaces the release', async t => {
  for (const [number, result] of [
    [1, 'succeeded 111'],
    [3, 'succeeded 333']
  ] as const) {
    const model = await formed()
    model.client.apply(members(2))
    await model.until(() => model.events.includes('start shop.m2.2.1'))
    await rollOut(model, members(number))
    t.same([model.result, model.fewest], [result, 2])
  }
})

t.test('the failure of a member says how to change all at once, if others have waited for it', async t => {
  const model = await formed()
  await rollOut(model, members(2, all({ image: 'unhealthy' })))
  t.match(model.client.app.rollout?.failure?.reason, /together with m2, m3, run "hivemind app stop shop"/)
  await rollOut(model, members(3, { m3: { image: 'unhealthy' } }))
  t.equal(model.client.app.rollout?.failure?.reason, 'shop.m3.3.1: it fails its health check')
})

t.test('a member without a health check gets time to rejoin', async t => {
  const model = await formed(members(1, all(version(1))))
  model.client.apply(members(2, all(version(2))))
  await model.until(() => model.events.includes('start shop.m1.2.1'))
  t.ok((await model.until(() => model.events.includes('end shop.m2.1.1'))) > LIMITS_MS.rejoin)
})

t.test('a member that is down goes first', async t => {
  const model = await formed()
  await model.hang('m3')
  await rollOut(model, members(2))
  t.same([model.events[0], model.result, model.fewest], ['end shop.m3.1.1', 'succeeded 222', 2])
})

t.test('members that are all down do not wait for each other', async t => {
  for (const more of [{}, { m2: after('m1'), m3: after('m2') }]) {
    const model = await formed()
    await model.hang(...NAMES)
    await rollOut(model, members(2, more))
    t.equal(model.result, 'succeeded 222')
  }
})

t.test('no member waits for one that is down and depends on it', async t => {
  const model = await formed()
  await model.hang('m3')
  await rollOut(model, members(2, { m3: after('m1') }))
  t.equal(model.result, 'succeeded 222')
})

t.test('no member stops while the node of another is lost', async t => {
  const model = await formed(members(1, {}, ['m1', 'm2']))
  model.node('a').isFull = true
  await rollOut(model, members(1))
  model.node('b').cutPower(model.now)
  await model.wait(10_000)
  model.events.length = 0
  model.client.apply(members(2))
  await model.reach('returning')
  t.same(model.events, [])
})

t.test('no member waits for a new one, which needs the others to know it', async t => {
  const model = await formed(members(1, {}, ['m1', 'm2']))
  model.node('a').isFull = true
  model.node('b').isFormed = () => model.events.includes('start shop.m2.2.1')
  await rollOut(model, members(2))
  t.equal(model.result, 'succeeded 222')
})

t.test('a rollback goes on without a member that does not come back', async t => {
  const model = await formed()
  model.client.apply(members(2, { m2: { image: 'crashes' } }))
  await model.reach('returning')
  model.needQuorum(4)
  t.ok((await model.until(() => model.result === 'rolled-back 111')) > LIMITS_MS.gate)
})

t.test('a canary may need a member that comes after those that wait for its promotion', async t => {
  const site = (number: number): Drafts => ({
    ...members(number),
    web: { routes: [ROUTE], ...after('m3'), ...version(number) }
  })
  const model = await formed(site(1))
  model.client.apply(site(2), { canaryPercent: 10 })
  await model.reach('canary')
  t.same(model.events, ['end shop.m3.1.1', 'start shop.m3.2.1', 'start shop.web.2.1'])
})

t.test('services with different images, or with one volume for all, stop together', async t => {
  const images: Drafts = { m2: { image: 'lags' }, m3: { image: 'differs' } }
  for (const more of [images, all(uploads(false))]) {
    const model = await formed(members(1, more))
    await rollOut(model, members(2, more))
    t.equal(model.fewest, 0)
  }
})

t.test('an order that replaces one member says first that another one is down', async t => {
  for (const [down, named] of [
    [[], []],
    [['m1'], []],
    [['m3'], ['m3']]
  ] as const) {
    const model = await formed()
    await model.hang(...down)
    model.client.apply({ ...members(1), ...members(2, {}, ['m1']) })
    const snapshot = new Snapshot(model.view)
    const lines = switchInterruptions(findApplication('shop', snapshot.applications), 1, 2, snapshot).outages
    t.strictSame(
      lines.flatMap(line => /quorum.*: (.*)/.exec(line)?.[1] ?? []),
      named
    )
  }
})
