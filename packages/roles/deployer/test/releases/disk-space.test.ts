/** Goal: what has no stated size begins small where it can grow, and a plan counts its disk and refuses too much. */
import {
  BACKUP_RECORD,
  GROWTH_FEATURES,
  GUEST_TOPICS,
  PROTECTED_VOLUMES,
  REPLICAS_FEATURE,
  RUNTIME_OPTIONS,
  SHARED_DISKS,
  volumeDefinition
} from '@hivemind/contracts'
import t from 'tap'
import { initialConfig } from '../../src/config.ts'
import { APP } from '../../src/kinds.ts'
import { TAGS } from '../../src/state/names.ts'
import { trackState } from '../../src/view.ts'
import { Deployer, OPERATOR, type Services } from '../deployer.ts'

const GIB = 1_024
const { ext4, btrfs } = GROWTH_FEATURES

interface Node {
  readonly freeGiB?: number
  readonly features?: readonly string[]
}

function offer(deployer: Deployer, nodes: readonly Node[]): Deployer {
  const members = nodes
    .map((_, index) => 'abc'.charAt(index))
    .map(id => ({ id, name: id, addresses: [], reachable: true, tags: { rack: id } }))
  const feeds = nodes.map(({ freeGiB, features = [ext4, btrfs] }, index) => ({
    topic: GUEST_TOPICS.hypervisors,
    origin: 'abc'.charAt(index),
    boot: 1,
    seq: 1,
    at: 0,
    facts: {
      node: {
        drivers: ['container'],
        features: [REPLICAS_FEATURE, ...features],
        storages: freeGiB === undefined ? {} : { local: { freeMiB: freeGiB * GIB, floorMiB: 3_800 } }
      }
    }
  }))
  deployer.role.apply({ members, feeds, capabilities: [RUNTIME_OPTIONS, PROTECTED_VOLUMES, SHARED_DISKS] })
  return deployer
}

const cluster = (nodes: readonly Node[], config = initialConfig({})): Deployer =>
  offer(new Deployer(role => ({ ...role, track: () => trackState(config) })), nodes)

const web = (more = {}) => ({ runtime: {}, ...more })
const store = (volume = {}, more = {}) => web({ volumes: [{ name: 'data', path: '/data', ...volume }], ...more })
const SITE = { web: web(), store: store({ backup: 'daily' }) }

const SIZES: ReadonlyArray<readonly [string, Deployer, Services, gib: number]> = [
  ['an upgraded cluster keeps its sizes', cluster([{}], {}), SITE, 6.25],
  ['all begins small where all grows in use', cluster([{}]), SITE, 1.5],
  ['one node without growth of ext4 keeps disks large', cluster([{}, { features: [btrfs] }]), SITE, 3],
  ['one node of release 0.1.4 keeps all large', cluster([{}, { features: [] }]), SITE, 6.25],
  ['a plain volume begins with 1 GiB', cluster([{}]), { store: store() }, 1.25],
  ['stated sizes stay', cluster([{}]), { store: store({ sizeMiB: 5 * GIB }, { container: { diskMiB: GIB } }) }, 6],
  ['a volume of two services counts once', cluster([{}]), { one: store(), other: store() }, 1.5],
  ['17 replicas take two disks', cluster([{}]), { web: web({ replicas: 16 }), worker: web() }, 0.5],
  ['a standby takes as much as its volume', cluster([{}, {}]), { store: store({ standbySeconds: 60 }) }, 2.25]
]
for (const [title, deployer, services, gib] of SIZES)
  t.test(title, async t => t.equal((await deployer.plan(services)).diskMiB, gib * GIB))

const FULL = { freeGiB: 4 }
const HALF = { freeGiB: 10 }
const FITS: ReadonlyArray<readonly [string, readonly Node[], Services, RegExp]> = [
  ['a new application leaves the floor', [FULL], SITE, /^it needs 1.5 GiB .* but a has 4.0 GiB free and keeps 3.7 GiB/],
  ['one node with room is enough', [FULL, HALF], SITE, /^$/],
  ['unknown space refuses nothing', [FULL, {}], SITE, /^$/],
  ['a volume is not split', [HALF, HALF], { store: store({ sizeMiB: 8 * GIB }) }, /of disk on one node for store/],
  ['replicas are split', [HALF, HALF], { web: web({ replicas: 2, container: { diskMiB: 5 * GIB } }) }, /^$/],
  ['constraints count', [FULL, HALF], { store: store({}, { container: { nodeTags: 'rack=a' } }) }, /but a has [^,]*\. /]
]
for (const [title, nodes, services, refusal] of FITS)
  t.test(title, async t => t.match((await cluster(nodes).plan(services)).refusals.join(), refusal))

const addedGiBIn = (refusals: readonly string[]): number =>
  Number(/Free or add (\d+) GiB on a\b/.exec(refusals.join())?.[1])

t.test('a new application fits once the named space is free, also on a node that is below its floor', async t => {
  const { refusals } = await cluster([{ freeGiB: 1 }]).plan(SITE)
  t.equal(addedGiBIn(refusals), 5)
  t.strictSame((await cluster([{ freeGiB: 1 + addedGiBIn(refusals) }]).plan(SITE)).refusals, [])
})

for (const [what, request, expectedGiB] of [
  ['a restore counts the new disk of its replica', {}, 12],
  ['a copy counts the disks of all its services', { as: 'copy' }, 14]
] as const) {
  t.test(`${what}, and fits once the named space is free`, async t => {
    const deployer = cluster([{ freeGiB: 100 }])
    const disk = (gib: number) => ({ container: { diskMiB: gib * GIB } })
    await deployer.deploy({ web: web(disk(2)), store: store({ sizeMiB: 4 * GIB, backup: 'daily' }, disk(4)) })
    deployer.put('vm', 'volume.shop_data', volumeDefinition(4 * GIB), { 'hivemind-app': 'shop' })
    const parts = [{ type: 'volume', name: 'shop_data', snapshot: 'a'.repeat(64), files: 1, bytes: 1, addedBytes: 1 }]
    deployer.put(BACKUP_RECORD.name, 'last', { subject: 'app/shop', at: 1, secret: 'hivemind-backup.a', parts })
    const refusalsWith = async (freeGiB: number) =>
      (await offer(deployer, [{ freeGiB }]).order('restore', request, { ...OPERATOR, dryRun: true })).refusals
    const addedGiB = addedGiBIn(await refusalsWith(1))
    t.equal(addedGiB, expectedGiB)
    t.strictSame(await refusalsWith(1 + addedGiB), [])
  })
}

for (const [features, count] of [
  [[btrfs], 10],
  [[ext4, btrfs], 20]
] as const) {
  t.test(`the 35 GiB that a disk of 38 GiB has free take ${count} sites with ${features.join(' and ')}`, async t => {
    const deployer = cluster([{ freeGiB: 35, features }])
    for (let site = 0; site < count; site++) await deployer.apply(SITE, { app: `site-${site}` })
    await t.rejects(deployer.apply(SITE), /other new applications are about to take 30.0 GiB/)
    t.equal(deployer.names('hivemind-app').length, count)
  })
}

t.test('an update may use the floor, but no more than the node of its volume has', async t => {
  const deployer = cluster([HALF, HALF])
  await deployer.deploy({ store: store() })
  deployer.put('vm', 'volume.shop_data', volumeDefinition(2 * GIB), { 'hivemind-app': 'shop' })
  const resources = deployer.role.resources.map(row => (row.kind === 'vm' ? { ...row, parent: 'a' } : row))
  deployer.role.apply({ resources })
  offer(deployer, [{ freeGiB: 2 }, HALF])
  const planned = async (volume: object) => {
    const { diskMiB, refusals } = await deployer.plan({ store: store(volume, { content: 'v2' }) })
    return [diskMiB, refusals.length]
  }
  t.strictSame(await planned({}), [0.25 * GIB, 0])
  t.strictSame(await planned({ sizeMiB: 3 * GIB }), [1.25 * GIB, 0])
  t.strictSame(await planned({ sizeMiB: 5 * GIB }), [3.25 * GIB, 1])
  t.strictSame(await planned({ backup: 'daily' }), [4.5 * GIB, 1], 'a conversion needs a second file')
})

t.test('a full node refuses neither an unchanged file nor a rollback', async t => {
  const deployer = cluster([HALF])
  for (const content of ['v1', 'v2']) await deployer.deploy({ web: web({ content }) })
  offer(deployer, [{ freeGiB: 0 }])
  await t.rejects(deployer.apply({ web: web({ content: 'v3' }) }), /needs 256.0 MiB of disk/)
  t.has(await deployer.apply({ web: web({ content: 'v2' }) }), { changed: false })
  t.has(await deployer.order('rollback'), { changed: true })
})

t.test('app scale may use the floor, refuses more, and shrinks on a full node', async t => {
  const deployer = cluster([HALF])
  await deployer.deploy({ web: web({ container: { diskMiB: 2 * GIB } }) })
  const scale = async (count: number) => await deployer.order('scale', { replicas: { web: count } })
  await t.rejects(scale(7), /needs 12.0 GiB of disk for web, but a has 10.0 GiB free\./)
  t.has(await scale(6), { changed: true })
  offer(deployer, [{ freeGiB: 0 }])
  t.has(await scale(2), { changed: true })
})

const LARGE = { container: { diskMiB: 4 * GIB } }

/** Give the application a replica of `web` with a large disk. @param parent - its node; empty if it has none yet */
function addReplica(deployer: Deployer, release: number, parent: string): void {
  const tags = { 'hivemind-app': 'shop', [TAGS.service]: 'web', [TAGS.release]: String(release) }
  deployer.put('vm', `shop.web.${release}.1`, { replica: {}, disks: [{ name: 'root', sizeMiB: 4 * GIB }] }, tags)
  deployer.role.apply({ resources: deployer.role.resources.map(row => (row.kind === 'vm' ? { ...row, parent } : row)) })
}

for (const [what, release, node, isFreed] of [
  ['of a failed release', 2, 'a', true],
  ['that serves', 1, 'a', false],
  ['that has no node', 2, '', false]
] as const) {
  t.test(`an update ${isFreed ? 'may' : 'cannot'} count on the disk of a replica ${what}`, async t => {
    const deployer = cluster([HALF])
    await deployer.deploy({ web: web(LARGE) })
    await deployer.apply({ web: web({ ...LARGE, content: 'v2' }) })
    deployer.end('rolled-back')
    addReplica(deployer, release, node)
    offer(deployer, [{ freeGiB: 1 }])
    const { refusals } = await deployer.plan({ web: web({ ...LARGE, content: 'v3' }) })
    t.match(refusals.join(), isFreed ? /^$/ : /needs 4.0 GiB of disk/)
  })
}

const ENDS_OF_PROMISES: Readonly<Record<string, (deployer: Deployer) => void | Promise<void>>> = {
  'has failed': deployer => deployer.end('rolled-back'),
  'is being removed': deployer => deployer.put(APP.name, 'shop', { ...deployer.app(), removing: true }),
  'has taken its disk': deployer => addReplica(deployer, 1, 'a'),
  'is only updated': async deployer => {
    deployer.end('succeeded')
    await deployer.apply({ web: web({ ...LARGE, content: 'v2' }) })
  }
}
for (const [what, happen] of Object.entries(ENDS_OF_PROMISES)) {
  t.test(`no space is held for an application that ${what}`, async t => {
    const deployer = cluster([HALF])
    const refusals = async () => (await deployer.plan({ web: web(LARGE) }, OPERATOR, 'blog')).refusals.join()
    await deployer.apply({ web: web(LARGE) })
    t.match(await refusals(), /about to take 4.0 GiB/)
    await happen(deployer)
    t.equal(await refusals(), '')
  })
}
