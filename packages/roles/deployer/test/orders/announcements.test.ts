/** Goal: an order says first what it takes away, and neither destroys a database nor lets a broken release pass. */
import { APPLICATION_TAG, GUEST_TOPICS, ROUTE_GROUPS, volumeDefinition } from '@hivemind/contracts'
import t from 'tap'
import { TAGS } from '../../src/state/names.ts'
import { Deployer, type Services } from '../deployer.ts'
import { ROUTE } from '../model/shop.ts'

const after = (service: string) => ({ dependsOn: [{ service, condition: 'started' }] })
const db = { volumes: [{ name: 'data', path: '/var/lib/postgresql/data' }] }
const SHOP = { db, api: after('db'), web: { ...after('api'), routes: [ROUTE] }, mail: {} }
const NEW_DB = { ...SHOP, db: { ...db, content: 'v2' } }
const INTERRUPTION = 'interrupts shop/db, which stops before it starts again, and its dependents: api, web'

async function deployed(services: Services = SHOP): Promise<Deployer> {
  const deployer = new Deployer().finishUpgrade()
  await deployer.deploy(services)
  deployer.put('vm', 'volume.shop_data', volumeDefinition(), { [APPLICATION_TAG]: 'shop' })
  return deployer
}

t.test('every order names the service that it interrupts, and its dependents', async t => {
  const deployer = await deployed()
  const linesOf = async (verb: string, input = {}) =>
    await deployer.role.lossesOfAsk(`app-${verb}`, { name: 'shop', ...input })
  t.same(await linesOf('restart'), [INTERRUPTION])
  t.same(await linesOf('restart', { services: ['web'] }), [])
  t.same(await linesOf('scale', { replicas: { db: 0, web: 0 } }), [
    'stops shop/db, which interrupts its dependents: api'
  ])
  t.equal((await deployer.plan(SHOP)).announcements, undefined)
  t.same((await deployer.apply(NEW_DB)).announcements, [INTERRUPTION])
  t.same(await linesOf('rollback'), [INTERRUPTION], 'during the rollout')
  deployer.end('succeeded')
  t.same(await linesOf('rollback'), [INTERRUPTION])
})

t.test('a promotion names the services that have waited for it, and stop first', async t => {
  const deployer = await deployed()
  await deployer.apply(NEW_DB, { canaryPercent: 10 })
  deployer.end('canary')
  const tags = { [TAGS.app]: 'shop', [TAGS.revision]: 'shop.db.1' }
  for (const [wanted, lines] of [
    ['running', [INTERRUPTION]],
    ['stopped', []]
  ] as const) {
    deployer.put('vm', 'shop.db.1.1', { replica: {}, wanted }, tags)
    t.same(await deployer.role.lossesOfAsk('app-promote', { name: 'shop' }), lines)
  }
})

t.test('an order names the balancers that cannot learn of its replicas', async t => {
  const deployer = await deployed()
  const publishes = [GUEST_TOPICS.hypervisors, ROUTE_GROUPS.name]
  deployer.role.apply({ members: [{ id: 'lb', name: 'lb', addresses: [], reachable: false, publishes }] })
  t.same((await deployer.order('restart', { services: ['web', 'mail'] })).announcements, [
    'interrupts shop/web on these balancers, until their agents are back: lb'
  ])
})

t.test('stopping a service by which a release is judged ends its rollout', async t => {
  for (const [service, state] of Object.entries({ db: 'failed', web: 'failed', mail: 'rolling' })) {
    const deployer = await deployed()
    await deployer.apply(NEW_DB)
    const { release, announcements = [] } = await deployer.order('scale', { replicas: { [service]: 0 } })
    t.same(
      (await deployer.show()).releases.map(one => one.state),
      [state, 'serving'],
      service
    )
    t.same(
      [release, announcements[0]],
      state === 'rolling'
        ? [2, undefined]
        : [1, 'ends the rollout of release 2 of shop, so that release 1 serves again']
    )
  }
})

t.test('a release warns that it cannot test a stopped service', async t => {
  const deployer = await deployed()
  await deployer.order('scale', { replicas: { db: 0 } })
  t.match((await deployer.plan(NEW_DB)).warnings, [/passes without testing their new version: db$/])
})

t.test('several replicas on the files of one database are refused', async t => {
  const refusalsOf = async (volume: object) =>
    (await new Deployer().finishUpgrade().plan({ db: { replicas: 2, volumes: [{ ...db.volumes[0], ...volume }] } }))
      .refusals
  t.match(await refusalsOf({}), [/would all write to the database in the volume data/])
  for (const volume of [{ readOnly: true }, { concurrent: true }, { path: '/uploads' }])
    t.same(await refusalsOf(volume), [])
})

t.test('replicas that share the files of a database already can be restarted and updated', async t => {
  const shared = { imageSource: 'redis', replicas: 2, volumes: [{ name: 'data', path: '/data' }] }
  const deployer = await deployed({ shared, db })
  // The path counts as a database only from here on, as after an upgrade.
  for (const row of deployer.rows('image')) deployer.put('image', row.name, { ...row.definition, volumes: ['/data'] })
  const refusalsOf = async (changed: Services) => (await deployer.plan({ shared, db, ...changed })).refusals
  t.same(await refusalsOf({ shared: { ...shared, environment: { A: '1' } } }), [])
  t.match(await refusalsOf({ other: shared }), [/^service other: its replicas would all write/])
  t.match(await refusalsOf({ db: { ...db, replicas: 2 } }), [/^service db: its replicas would all write/])
  t.ok((await deployer.order('restart')).changed)
})
