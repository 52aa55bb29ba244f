/** Goal: a service keeps working when what it depends on changes, or the release that broke it fails. */
import t from 'tap'
import { progressOf } from '../../src/rollout/progress.ts'
import type { Draft, Drafts } from '../model/client.ts'
import { Model } from '../model/model.ts'
import type { Container } from '../model/node.ts'
import { ROUTE, rollOut, startsOf, version } from '../model/shop.ts'

const dependsOn: Draft['dependsOn'] = [{ service: 'php', condition: 'started' }]
const front: Draft = { routes: [ROUTE], dependsOn }
const RESTART = 'start shop.front.1.1'

/** `front` looks `php` up when it starts, and does not work with a `php` whose image is `errors`. */
class Site extends Model {
  looksUpOnce = true
  readonly #known = new Map<string, readonly Container[]>()

  override async tick(): Promise<void> {
    await super.tick()
    const running = (service: string) =>
      this.containers.filter(one => one.revision.startsWith(`shop.${service}.`) && one.startedAt !== null)
    const live = running('php').filter(({ row }) => row.definition['ready'] === true)
    for (const one of running('front')) {
      const key = `${one.row.id} ${one.run}`
      const peers = (this.looksUpOnce ? this.#known.get(key) : undefined) ?? (live.length > 0 ? live : running('php'))
      this.#known.set(key, peers)
      one.lacksPeers = peers.length === 0 || peers.some(peer => peer.startedAt === null || peer.behaviour === 'errors')
    }
  }

  get outcome() {
    const restarts = startsOf(this).filter(event => event === RESTART).length
    return { serving: this.client.app.serving, restarts, works: this.containers.every(one => !one.lacksPeers) }
  }
}

async function site(drafts: Drafts = { php: {}, front }): Promise<Site> {
  const model = new Site()
  await rollOut(model, drafts)
  model.events.length = 0
  return model
}

const CASES: Readonly<Record<string, Drafts>> = {
  'the test of its route': { php: {}, front },
  'a health check': { php: {}, front: { dependsOn, container: { healthCheck: { command: ['check'] } } } },
  'a peer whose old replica stands by': { php: { routes: [{ ...ROUTE, host: 'api.example.com' }] }, front }
}

for (const [name, drafts] of Object.entries(CASES)) {
  t.test(`a dependent with ${name} is restarted once, before the release serves`, async t => {
    const model = await site(drafts)
    model.client.apply({ ...drafts, php: { ...drafts['php'], ...version(2) } })
    await model.reach('finishing')
    t.same(model.outcome, { serving: 2, restarts: 1, works: true })
    await model.wait(10_000)
    t.same([model.outcome.restarts, model.problems, model.maySleep], [1, [], true])
  })

  t.test(`without depends_on, a service with ${name} is restarted once, and no release waits for that`, async t => {
    const loose = { ...drafts, front: { ...drafts['front'], dependsOn: [] } }
    const model = await site(loose)
    model.client.apply({ ...loose, php: { ...drafts['php'], ...version(2) } })
    await model.reach('finishing')
    t.has(model.outcome, { serving: 2, restarts: 0 })
    await model.wait(30_000)
    t.same([model.outcome, model.problems, model.maySleep], [{ serving: 2, restarts: 1, works: true }, [], true])
  })

  t.test(`a release fails if a restart does not help a dependent with ${name}`, async t => {
    const model = await site(drafts)
    await rollOut(model, { ...drafts, php: { ...drafts['php'], image: 'errors' } })
    t.same(model.outcome, { serving: 1, restarts: 2, works: true })
    t.match(model.client.app.rollout?.failure?.reason, /^front depends on what has changed, .*status 502$/)
  })
}

t.test('a dependent that follows its peer by itself is not restarted', async t => {
  const model = await site()
  model.looksUpOnce = false
  await rollOut(model, { php: version(2), front })
  t.same(model.outcome, { serving: 2, restarts: 0, works: true })
})

t.test('a dependent is restarted once although every write is the last one of its holder', async t => {
  const model = await site()
  let writes = 0
  model.fault = () => (writes++ % 2 === 0 ? null : 'holder')
  await rollOut(model, { php: version(2), front })
  t.same(model.outcome, { serving: 2, restarts: 1, works: true })
})

t.test('a stopped peer is reported, and its return restarts the dependent', async t => {
  const model = await site()
  model.client.order({ scale: { php: 0 } })
  await model.wait(15_000)
  t.same(
    [model.outcome.restarts, model.problems.map(({ type }) => type).sort()],
    [0, ['dependency-stopped', 'dependent-fails']]
  )
  t.equal(progressOf(model.view, 'shop')[1]?.retest, 'failed')
  model.client.order({ scale: { php: 1 } })
  await model.wait(20_000)
  t.same([model.outcome, model.problems], [{ serving: 1, restarts: 1, works: true }, []])
})

t.test('a stopped peer stays reported while healing restarts and replaces its dependent', async t => {
  const model = await site({ php: {}, front: { dependsOn, container: { healthCheck: { command: ['check'] } } } })
  model.client.order({ scale: { php: 0 } })
  for (const node of model.nodes) node.failsChecks = true
  await model.wait(40_000)
  for (let round = 0; round < 12; round++) {
    await model.wait(10_000)
    const critical = model.problems.filter(one => one.severity === 'critical')
    t.strictSame(critical.map(one => `${one.type} ${one.object}`).sort(), [
      'dependency-stopped app/shop/php',
      'dependent-fails app/shop/front',
      'replicas-missing app/shop/front'
    ])
  }
})

t.test('a stopped peer that nothing misses is no problem', async t => {
  const model = await site({ php: {}, worker: { dependsOn } })
  model.client.order({ scale: { php: 0, worker: 2 } })
  await model.wait(15_000)
  t.strictSame(model.problems, [])
})

t.test('the loss of a node restarts a dependent that knew a replica there', async t => {
  const model = await site({ php: { replicas: 2 }, front })
  model.node('b').cutPower(model.now)
  await model.wait(40_000)
  t.same(model.outcome, { serving: 1, restarts: 1, works: true })
})

t.test('neither a dependent that failed before nor a rollback makes a release fail', async t => {
  const model = await site({ php: { image: 'errors' }, front })
  await rollOut(model, { php: { image: 'errors', ...version(2) }, front })
  t.equal(model.outcome.serving, 2)
  await rollOut(model, { php: {}, front })
  t.equal(model.outcome.works, true)
  model.client.rollback(2)
  await model.reach('done')
  t.same([model.outcome.serving, model.problems.map(({ type }) => type)], [4, ['dependent-fails']])
})

t.test('a broken release does not excuse the one that replaces it', async t => {
  const model = await site()
  model.client.apply({ php: { image: 'errors' }, front })
  await model.wait(45_000)
  await rollOut(model, { php: { image: 'errors', ...version(3) }, front })
  t.match(model.outcome, { serving: 1, works: true })
})

const LOOSE: Drafts = { php: {}, front: { routes: [ROUTE] } }

t.test('a neighbour is not restarted while it works, and only once if that does not help', async t => {
  const model = await site(LOOSE)
  model.looksUpOnce = false
  for (const [php, restarts] of [
    [version(2), 0],
    [{ image: 'errors' }, 1]
  ] as const) {
    await rollOut(model, { ...LOOSE, php })
    await model.wait(60_000)
    t.equal(model.outcome.restarts, restarts)
  }
})

const hasRetested = ({ trace }: Site): boolean => trace.some(line => line.includes('its tests are repeated'))

t.test('a neighbour is neither tested nor restarted for a service that keeps its address', async t => {
  const php: Draft = { volumes: [{ name: 'data', path: '/data' }], runtime: {} }
  const model = await site({ ...LOOSE, php })
  await rollOut(model, { ...LOOSE, php: { ...php, ...version(2) } })
  await model.wait(40_000)
  t.same([model.outcome.serving, hasRetested(model), model.outcome.restarts, model.maySleep], [2, false, 0, true])
})

t.test('a neighbour is tested and restarted for a new address, unless it has restart: "no"', async t => {
  for (const [restartPolicy, restarts] of [
    ['always', 1],
    ['no', 0]
  ] as const) {
    const drafts: Drafts = { php: {}, front: { routes: [ROUTE], container: { restartPolicy } } }
    const model = await site(drafts)
    await rollOut(model, { ...drafts, php: version(2) })
    await model.wait(40_000)
    t.same([hasRetested(model), model.outcome.restarts], [restarts > 0, restarts])
  }
})

t.test('a neighbour is restarted when a stopped service returns, and not before', async t => {
  const model = await site(LOOSE)
  for (const php of [0, 1]) {
    model.client.order({ scale: { php } })
    await model.wait(40_000)
    t.same(model.outcome, { serving: 1, restarts: php, works: php === 1 })
  }
})

t.test('a neighbour works again after a release of both services, and after the loss of a node', async t => {
  const model = await site(LOOSE)
  await rollOut(model, { php: { ...version(2), replicas: 2 }, front: { routes: [ROUTE], ...version(2) } })
  await model.wait(30_000)
  t.equal(model.outcome.works, true)
  const spread = await site({ php: { replicas: 2 } })
  await rollOut(spread, { ...LOOSE, php: { replicas: 2 } })
  const known = spread.containers.find(({ revision }) => revision.startsWith('shop.front.'))
  spread.node('b').cutPower(spread.now)
  await spread.wait(40_000)
  t.same([spread.containers.find(({ row }) => row.id === known?.row.id)?.run, spread.outcome.works], [2, true])
})
