/** Goal: an order says what it changes, changes only that, and does so once. */
import { REPLICAS_FEATURE, UNKNOWN_IMAGE, volumeDefinition } from '@hivemind/contracts'
import t from 'tap'
import { readApplications, servicesOf } from '../../src/state/applications.ts'
import { ADMIN, changesIn, compiled, Deployer, imageOf, OPERATOR, type Services } from '../deployer.ts'

const db = { environment: { PASSWORD: 'hunter2' }, volumes: [{ name: 'data', path: '/data' }] }
const web = { environment: { DEBUG: 'off', URL: 'db://hunter2' }, replicas: 3 }
const SHOP = { web, db }
const withWeb = (fields: Services[string]): Services => ({ db, web: { ...web, ...fields } })

async function serving(...contents: readonly string[]): Promise<Deployer> {
  const deployer = new Deployer()
  for (const content of ['v1', ...contents]) await deployer.deploy(withWeb({ content }))
  return deployer
}

t.test('a plan lists what is new and what is exposed, and writes nothing', async t => {
  const deployer = new Deployer()
  const plan = await deployer.plan({
    web: { routes: [{ host: 'shop.test', port: 8000 }] },
    db: { ports: [{ published: 5432, target: 5433 }] }
  })
  t.same(changesIn(plan), ['web add', 'db add'])
  t.same(plan.exposed, [
    { service: 'web', at: 'shop.test/', port: 8000, to: 'everybody' },
    { service: 'db', at: 'tcp:5432', port: 5433, to: 'private networks' }
  ])
  t.match(plan, { version: 0, release: 1, changed: true })
  t.same([deployer.role.written, deployer.role.secrets], [[], []])
})

t.test('a plan names what differs', async t => {
  const deployer = await serving()
  for (const [fields, wanted] of [
    [{ content: 'v2' }, 'web change: image'],
    [{ image: UNKNOWN_IMAGE }, 'web keep'],
    [{ imageSource: 'another:tag' }, 'web keep'],
    [{ image: UNKNOWN_IMAGE, imageSource: 'another:tag' }, 'web change: image'],
    [{ environment: { URL: 'db://hunter2', DEBUG: 'off' } }, 'web keep'],
    [{ environment: { DEBUG: 'on', constructor: '1' } }, 'web change: environment (DEBUG, URL, constructor)'],
    [{ container: { command: ['serve'], memoryMiB: 64 } }, 'web change: command, memoryMiB'],
    [{ replicas: 5 }, 'web scale: replicas (3 before)']
  ] as const)
    t.same(changesIn(await deployer.plan(withWeb(fields))), ['db keep', wanted])
  const plan = await deployer.plan({ web })
  t.same(changesIn(plan), ['web keep', 'db remove'])
  t.same(plan.notes, ['these volumes are no longer used, and keep their data: data'])
})

t.test('files cannot replace a volume until one release has mounted nothing at that path', async t => {
  const deployer = await serving()
  const copy = { files: [{ source: 'mount-1', path: '/data' }], filesImage: imageOf('v1') }
  for (const services of [
    { web, db: copy },
    { web, renamed: copy }
  ])
    t.match((await deployer.plan(services)).refusals, [/the volume data at \/data .*mount it by name/])
  t.same((await deployer.plan(withWeb(copy))).refusals, [], 'another service')
  await deployer.deploy({ web, db: {} })
  t.same((await deployer.plan({ web, db: copy })).refusals, [])
})

t.test('an external volume must exist, and needs an admin', async t => {
  const deployer = new Deployer()
  const services = { db: { volumes: [{ name: 'old', path: '/data', external: true }] } }
  t.match((await deployer.plan(services, ADMIN)).refusals, [/hivemind volume define old/])
  deployer.put('vm', 'volume.old', volumeDefinition())
  t.same((await deployer.plan(services, ADMIN)).refusals, [])
  await t.rejects(deployer.apply(services), /only an admin .*external volumes \(old\)/)
})

t.test('a plan warns of balancers that cannot reach replicas', async t => {
  const deployer = new Deployer()
  const member = (name: string, ...publishes: string[]) => ({
    id: name,
    name,
    addresses: [],
    reachable: true,
    publishes
  })
  deployer.role.apply({ members: [member('a', 'routes', 'hypervisors'), member('b', 'routes')] })
  t.same((await deployer.plan({ web: { routes: [{ host: 'shop.test', port: 80 }] } })).notes, [
    'these balancers are not hypervisors, so they answer 503: b'
  ])
})

t.test('no value of a variable is in the log, or in an answer', async t => {
  const deployer = await serving()
  const plan = await deployer.apply(withWeb({ environment: { URL: 'db://hunter3' } }))
  t.notMatch(JSON.stringify([plan, await deployer.show(), deployer.role.written, deployer.role.said]), /hunter/)
})

t.test('an unchanged service keeps its revision, and an unchanged environment its secret', async t => {
  const deployer = await serving('v2')
  t.same(deployer.names('hivemind-revision'), ['shop.db.1', 'shop.web.1', 'shop.web.2'])
  t.equal(deployer.role.secrets.length, 2)
})

t.test('a repeated apply changes nothing and succeeds, even with an outdated version', async t => {
  const deployer = new Deployer()
  await deployer.apply(SHOP)
  const { length } = deployer.role.written
  t.match(await deployer.apply(SHOP, { version: 0 }), { changed: false, release: 1, version: 1 })
  t.equal(deployer.role.written.length, length)
})

t.test('of two orders that were planned against the same version, the second is refused', async t => {
  const deployer = await serving()
  const results = await Promise.allSettled(
    ['v2', 'v3'].map(async content => await deployer.apply(withWeb({ content }), { version: 1 }))
  )
  t.match(results, [{ status: 'fulfilled' }, { reason: { message: /somebody else has changed shop/ } }])
  t.same(deployer.names('hivemind-release'), ['shop.1', 'shop.2'])
  await t.rejects(deployer.apply(withWeb({ content: 'v4' }), { version: undefined }), /version: expected/)
})

t.test('what the rollout writes does not outdate a plan', async t => {
  const deployer = new Deployer()
  const { version } = await deployer.apply(SHOP)
  deployer.end('succeeded')
  t.match(await deployer.apply(withWeb({ content: 'v2' }), { version }), { release: 2 })
})

t.test('a release that has failed can be applied again', async t => {
  const deployer = await serving()
  await deployer.apply(withWeb({ content: 'v2' }))
  deployer.end('rolled-back')
  t.same(changesIn(await deployer.apply(withWeb({ content: 'v2' }))), ['db keep', 'web change: image'])
  t.match((await deployer.show()).releases, [
    { release: 3, state: 'rolling', author: 'person:otto@a', changed: ['web'] },
    { release: 2, state: 'failed', reason: 'it has crashed' },
    { release: 1, state: 'serving' }
  ])
})

t.test('each rollback goes further back, and leaves out what has failed', async t => {
  const deployer = await serving('v2')
  await deployer.apply(withWeb({ content: 'broken' }))
  deployer.end('rolled-back')
  await t.rejects(deployer.order('rollback'), /release 3 has failed, and 2 is serving again/)
  await deployer.deploy(withWeb({ content: 'v4' }))
  for (const [content, origin] of [
    ['v2', 'rollback to 2'],
    ['v1', 'rollback to 1']
  ] as const) {
    t.same(changesIn(await deployer.order('rollback')), ['db keep', 'web change: image'])
    deployer.end('succeeded')
    t.equal((await deployer.show()).releases[0]?.origin, origin)
    t.match(await deployer.plan(withWeb({ content })), { changed: false })
  }
  await t.rejects(deployer.order('rollback'), /no earlier release/)
  await t.rejects(deployer.order('rollback', { release: 99 }), /no release 99/)
})

t.test('a rollback of a canary keeps the replicas that serve', async t => {
  const deployer = await serving()
  await deployer.apply(withWeb({ content: 'v2' }), { canaryPercent: 10 })
  deployer.end('canary')
  await deployer.order('rollback')
  const [first, , third] = deployer.rows('hivemind-release').map(({ definition }) => definition['services'])
  t.same(third, first)
  t.equal(deployer.app().canaryPercent, undefined)
})

t.test('a canary changes its share without a new release, until it is promoted', async t => {
  const deployer = await serving()
  await deployer.apply(withWeb({ content: 'v2' }), { canaryPercent: 10 })
  deployer.end('canary')
  t.match(await deployer.apply(withWeb({ content: 'v2' }), { canaryPercent: 50 }), { release: 2, changed: true })
  t.match([deployer.app(), await deployer.show()], [{ canaryPercent: 50 }, { state: 'canary' }])
  t.match([await deployer.order('promote'), await deployer.order('promote')], [{ changed: true }, { changed: false }])
  t.same([deployer.app().canaryPercent, (await deployer.show()).state], [undefined, 'rolling'])
})

t.test('a restart gives new revisions to the services that it names, and none to jobs', async t => {
  const deployer = new Deployer()
  await deployer.deploy({ ...SHOP, migrate: { job: true } })
  t.same(changesIn(await deployer.order('restart', { services: ['web'] })), [
    'web change: restart',
    'db keep',
    'migrate keep'
  ])
  await t.rejects(deployer.order('restart'), /a rollout underway/)
  deployer.end('succeeded')
  await t.rejects(deployer.order('restart', { services: ['migrate'] }), /is a job/)
  await t.rejects(deployer.order('restart', { services: ['none'] }), /has no service "none"/)
  t.same(changesIn(await deployer.order('restart')), ['web change: restart', 'db change: restart', 'migrate keep'])
})

t.test('the number of app scale lasts until the file names another number', async t => {
  const deployer = await serving()
  t.match(await deployer.order('scale', { replicas: { web: 7 } }), { changed: true, release: 1 })
  t.match(await deployer.apply(SHOP), { changed: false })
  await deployer.deploy(withWeb({ content: 'v2' }))
  t.same(deployer.app().scale, { web: 7 })
  t.same(changesIn(await deployer.apply(withWeb({ content: 'v2', replicas: 4 }))), [
    'db keep',
    'web scale: replicas (7 before)'
  ])
  t.same(deployer.app().scale, {})
})

t.test('app scale names the services that may keep the address of a removed replica', async t => {
  const deployer = new Deployer()
  await deployer.deploy({ ...SHOP, front: { dependsOn: [{ service: 'web', condition: 'started' }] } })
  t.same((await deployer.order('scale', { replicas: { web: 4 } })).notes, [])
  t.match((await deployer.order('scale', { replicas: { web: 1 } })).notes, [/loses replicas.*: front$/])
})

t.test('app scale does not start a second database on one volume', async t => {
  const deployer = await serving()
  await t.rejects(deployer.order('scale', { replicas: { db: 2 } }), /would write to the same volume/)
  for (const db of [0, 1]) t.match(await deployer.order('scale', { replicas: { db } }), { changed: true })
})

function replicasIn({ role }: Deployer, release: number): Record<string, number> {
  const services = [...readApplications(role.resources).values()].flatMap(one => servicesOf(one, release))
  return Object.fromEntries(services.map(({ name, replicas }) => [name, replicas]))
}

t.test('the number of app scale is dropped when its service gets a volume', async t => {
  const deployer = new Deployer()
  await deployer.deploy({ db: {} })
  await deployer.order('scale', { replicas: { db: 5 } })
  t.match((await deployer.apply({ db })).services, [{ replicas: 1 }])
  t.same(replicasIn(deployer, 2), { db: 1 })
})

t.test('app scale during a rollout starts no second database in the previous release', async t => {
  const deployer = await serving()
  await deployer.apply({ web, db: {} })
  await deployer.order('scale', { replicas: { db: 3 } })
  t.match([replicasIn(deployer, 1), replicasIn(deployer, 2)], [{ db: 1 }, { db: 3 }])
})

t.test('a stopped service does not start again while a release removes it', async t => {
  const deployer = await serving()
  await deployer.order('scale', { replicas: { web: 0 } })
  await deployer.apply({ db })
  t.same(replicasIn(deployer, 1), { web: 0, db: 1 })
  deployer.end('succeeded')
  await deployer.deploy(SHOP)
  t.same(replicasIn(deployer, 3), { web: 3, db: 1 })
})

t.test('a rollback does not go to a release whose migration may not have run', async t => {
  const deployer = await serving()
  await deployer.apply({ ...withWeb({ content: 'v2' }), migrate: { job: true } })
  deployer.end('rolled-back')
  await t.rejects(deployer.order('rollback', { release: 2 }), /has never served, and a rollback does not run jobs/)
})

t.test('a name that somebody else has is refused in the plan, and in the order', async t => {
  const deployer = new Deployer()
  deployer.put('vm', 'volume.shop_data', { driver: 'hivemind-volume' })
  t.match((await deployer.plan(SHOP)).refusals, [/volume.shop_data exists, and is not part of the application/])
  await t.rejects(deployer.apply(SHOP), /is not part of the application/)
  await t.rejects(deployer.apply(SHOP), /check it .*: hivemind volume define shop_data --app shop/)
})

t.test('a removal names the volumes that stay, and other orders wait for its end', async t => {
  const deployer = await serving()
  deployer.put('vm', 'volume.shop_data', { driver: 'hivemind-volume' }, { 'hivemind-app': 'shop' })
  t.match((await deployer.order('remove')).notes[0], /keep their data.*: shop_data$/)
  t.match(await deployer.order('remove'), { changed: false })
  await t.rejects(deployer.apply(SHOP), /is being removed/)
  await t.rejects(deployer.order('scale', { replicas: { web: 1 } }), /is being removed/)
})

t.test('applying the file again repairs a secret that is lost', async t => {
  const deployer = await serving()
  for (const name of deployer.role.secrets) deployer.role.setSecret(name, null)
  await t.rejects(deployer.order('restart'), /cannot read service/)
  t.match(changesIn(await deployer.apply(SHOP)), [/^web change: .*unreadable/, /^db change/])
  t.equal(deployer.role.secrets.length, 2)
})

const many = (count: number, fields: (at: number) => Services[string], prefix = 'service-'): Services =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`${prefix}${at}`, fields(at)]))

const ports = (service: number) =>
  Array.from({ length: 32 }, (_, at) => ({ published: 2_000 + service * 32 + at, target: 80 }))

t.test('an order that is too large is refused, and writes nothing', async t => {
  const deployer = new Deployer()
  for (const [services, message] of [
    [many(257, () => ({})), /<=256 items/],
    [many(3, () => ({ replicas: 400 })), /1200 replicas/],
    [many(20, at => ({ ports: ports(at) })), /640 routes and ports/],
    [many(256, () => ({}), 'x'.repeat(37)), /shorten the service names/],
    [many(200, at => ({ environment: { A: String(at).repeat(21_000) } })), /bytes of secrets/]
  ] as const) {
    deployer.upload(imageOf('v1'))
    await t.rejects(deployer.role.ask('app-apply', { application: compiled(services), version: 0 }, OPERATOR), message)
  }
  t.same(deployer.role.written, [])
})

t.test('nothing is ordered before the upgrade of the hypervisors is finished', async t => {
  const deployer = new Deployer()
  const offer = (features: readonly string[]) =>
    deployer.role.apply({
      feeds: [{ topic: 'hypervisors', origin: 'a', boot: 1, seq: 1, at: 0, facts: { node: { drivers: [], features } } }]
    })
  offer([])
  await t.rejects(deployer.apply(SHOP), /hivemind upgrade finish/)
  offer([REPLICAS_FEATURE])
  await t.resolves(deployer.apply(SHOP))
})
