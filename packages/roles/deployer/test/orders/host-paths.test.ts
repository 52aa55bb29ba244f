/** Which orders part a service from its data in a host path, or would give that data a second writer. */
import { KEPT_WRITES } from '@hivemind/contracts'
import type { Loss } from '@hivemind/role'
import t from 'tap'
import { HOME, RELEASE } from '../../src/kinds.ts'
import { addRoute, CAPABILITIES, patchApp, SITE, upgraded } from '../checks/states.ts'
import { ADMIN, compiled, type Deployer, idOf, lossesOf, type Services } from '../deployer.ts'

const writing = (more = {}) => ({
  rights: { hostPaths: [{ source: '/srv/pg', path: '/data', readOnly: false }] },
  ...more
})
const inZone = (zone: string) => writing({ container: { nodeTags: `zone=${zone}` } })
const member = (name: string) => ({ id: name, name, reachable: true, addresses: [], tags: { zone: name } })

/** Each service has its data on these nodes. The cluster has the nodes a and b. */
async function serving(services: Services, nodes = ['a']): Promise<Deployer> {
  const deployer = upgraded()
  deployer.role.apply({ members: ['a', 'b'].map(member) })
  await deployer.deploy(services, ADMIN)
  for (const service of Object.keys(services)) {
    const home = { app: 'shop', service, paths: ['/srv/pg'], nodes: nodes.map(name => ({ id: name, name })) }
    deployer.put(HOME.name, `shop.${service}`, home)
  }
  return deployer
}

const lossesFor = async (deployer: Deployer, services: Services): Promise<string[]> =>
  await lossesOf(async terms => await deployer.plan(services, terms), ADMIN)

const LOSS = 'deletes:shop/db:/srv/pg'

t.test('only a constraint that excludes the node of the data is a loss', async t => {
  const deployer = await serving({ db: writing() })
  t.strictSame(await lossesFor(deployer, { db: inZone('a') }), [])
  t.strictSame(await lossesFor(deployer, { db: writing(), other: inZone('b') }), [])
  t.strictSame(await lossesFor(deployer, { db: inZone('b') }), [LOSS])
  await deployer.apply({ db: inZone('b') }, {}, { ...ADMIN, accept: [LOSS] })
  t.strictSame(deployer.rows(RELEASE.name).at(-1)?.definition['leaves'], { db: ['a'] })
})

t.test('a renamed service is checked against the node of its predecessor', async t => {
  const deployer = await serving({ db: writing() })
  t.ok((await lossesFor(deployer, { pg: inZone('b') })).includes('deletes:shop/pg:/srv/pg'))
})

t.test('a restart after the node has left the cluster is a loss', async t => {
  const deployer = await serving({ db: writing() }, ['gone'])
  t.strictSame(await lossesOf(async terms => await deployer.order('restart', { services: [] }, terms), ADMIN), [LOSS])
})

t.test('services that write to the same path move only together', async t => {
  const deployer = await serving({ db: writing(), dump: writing() })
  t.strictSame((await deployer.plan({ db: inZone('b'), dump: writing() }, ADMIN)).refusals, [
    'db and dump write to the same host path, so give both the new constraint'
  ])
  t.strictSame(await lossesFor(deployer, { db: inZone('b'), dump: inZone('b') }), [LOSS, 'deletes:shop/dump:/srv/pg'])
})

const SCALES = [
  ['one replica in the file', 1, ['a'], 2, true],
  ['two replicas in the file, on one node', 2, ['a'], 3, false],
  ['a node for each replica', 1, ['a', 'b'], 2, false],
  ['more replicas than their nodes', 2, ['a', 'b'], 3, true]
] as const
for (const [what, replicas, nodes, count, isRefused] of SCALES) {
  t.test(`a scale with ${what} is ${isRefused ? 'refused' : 'accepted'}`, async t => {
    const deployer = await serving({ db: writing({ replicas }) }, [...nodes])
    const { refusals } = await deployer.order('scale', { replicas: { db: count } }, { ...ADMIN, dryRun: true })
    const refusal = /^several replicas of db would write to \/srv\/pg on one node/
    t.strictSame(
      refusals.map(text => refusal.test(text)),
      isRefused ? [true] : []
    )
  })
}

const CONCURRENT = writing({ runtime: { mountOptions: { '/data': { concurrent: true } } } })
const at = (source: string) => ({ rights: { hostPaths: [{ source, path: '/data', readOnly: false }] } })

for (const [what, db, isRefused] of [
  ['the same path', writing(), true],
  ['the same path as a concurrent mount', CONCURRENT, false],
  ['the same path on another node', inZone('b'), false],
  ['a folder above it', at('/srv'), false]
] as const) {
  t.test(`another application that writes to ${what} is ${isRefused ? 'refused' : 'accepted'}`, async t => {
    const deployer = await serving({ db: writing() })
    deployer.role.apply({ capabilities: [...CAPABILITIES, KEPT_WRITES] })
    const { refusals } = await deployer.plan({ db }, ADMIN, 'store')
    t.strictSame(
      refusals.map(text => text.startsWith('service db: db of shop already writes to /srv/pg.')),
      isRefused ? [true] : []
    )
  })
}

t.test('a stopped application gives way, and cannot start beside its successor', async t => {
  const deployer = await serving({ db: writing() })
  deployer.role.apply({ capabilities: [...CAPABILITIES, KEPT_WRITES] })
  patchApp(deployer, { stopped: ['db'] })
  await deployer.deploy({ db: writing() }, ADMIN, 'store')
  const { refusals } = await deployer.order('start', { services: [] }, { ...ADMIN, dryRun: true })
  t.match(String(refusals), /db of store already writes/)
  patchApp(deployer, { stopped: [] })
  t.strictSame((await deployer.plan({ db: inZone('a') }, ADMIN)).refusals, [], 'what runs that way is left alone')
})

for (const [what, db, expected] of [
  ['the same folder', writing(), []],
  ['another node', inZone('b'), ['skips:shop/db:/srv/pg']],
  ['another folder', at('/srv/store'), ['skips:shop/db:/srv/pg']]
] as const) {
  t.test(`routes that move to ${what} ${expected.length > 0 ? 'need' : 'need no'} consent`, async t => {
    const deployer = await serving({ db: writing(SITE) })
    addRoute(deployer, 'shop')
    patchApp(deployer, { stopped: ['db'] })
    const input = { application: compiled({ db: { ...db, ...SITE } }, 'store'), takeFrom: 'shop' }
    const order = async (terms: object) => await deployer.role.ask('app-apply', input, { ...terms, dryRun: true })
    t.strictSame(await lossesOf(order, ADMIN), expected)
  })
}

t.test('a node that leaves takes the host paths of stopped and removed applications along', async t => {
  const deployer = await serving({ db: writing() })
  patchApp(deployer, { stopped: ['db'] })
  deployer.put(HOME.name, 'old.db', { app: 'old', service: 'db', paths: ['/old'], nodes: [{ id: 'a', name: 'a' }] })
  async function lossesOfNode(id: string, tags: object | null): Promise<string[]> {
    const input = { changes: [{ type: 'node', id, name: id, tags }], named: true }
    return ((await deployer.role.ask('hivemind-losses', input, ADMIN)) as Loss[]).map(idOf)
  }
  t.strictSame(await lossesOfNode('a', null), [LOSS, 'deletes:old/db:/old'])
  t.strictSame([await lossesOfNode('b', null), await lossesOfNode('a', {})], [[], []])
})
