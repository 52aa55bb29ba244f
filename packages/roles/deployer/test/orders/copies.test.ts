/** Goal: `--replace` overwrites only a copy of its source, tells who gets at the data, and gives nobody more rights. */
import {
  ADMIN_ONLY_MARK,
  BACKUP_RECORD,
  GUEST_TOPICS,
  type RestorePlan,
  ROUTE,
  routeKey,
  volumeDefinition
} from '@hivemind/contracts'
import t from 'tap'
import { role } from '../../src/index.ts'
import { APP } from '../../src/kinds.ts'
import { sha256 } from '../../src/state/names.ts'
import { CAPABILITIES, feed, placeGuests } from '../checks/states.ts'
import { ADMIN, accepting, changesIn, Deployer, imageOf, lossesOf, OPERATOR, type Services } from '../deployer.ts'

const REFRESH = { as: 'staging', replace: true }
const CLOSED = { runtime: { unconfined: true } }
const DRY = { ...ADMIN, dryRun: true }

const file = (more: object = {}, name = 'data'): Services => ({ db: { volumes: [{ name, path: '/data' }], ...more } })
const newVolumes = (deployer: Deployer) => deployer.rows('vm').filter(({ name }) => name.includes('.new-'))

function record(deployer: Deployer, isAdminOnly = false): void {
  const counts = { files: 3, bytes: 9, addedBytes: 9, sizeMiB: 40_960 }
  const parts = [{ type: 'volume', name: 'shop_data', snapshot: 'a'.repeat(64), ...counts }]
  const at = deployer.nowMs - 1_000
  deployer.put(BACKUP_RECORD.name, 'last', { subject: 'app/shop', at, secret: 'hivemind-backup.a', parts, isAdminOnly })
}

/** @param applied - the file that the copy gets afterwards */
async function copied(source = file(), applied?: Services): Promise<Deployer> {
  const deployer = new Deployer().finishUpgrade()
  await deployer.deploy(source, ADMIN)
  deployer.put('vm', 'volume.shop_data', volumeDefinition(), { 'hivemind-app': 'shop' })
  record(deployer)
  await deployer.order('restore', { as: 'staging' }, ADMIN)
  for (const { name, tags } of newVolumes(deployer)) {
    deployer.put('vm', name, null)
    deployer.put('vm', 'volume.staging_data', volumeDefinition(), tags)
  }
  deployer.end('succeeded', 'staging')
  if (applied !== undefined) await lossesOf(async terms => await deployer.deploy(applied, terms, 'staging'), ADMIN)
  return deployer
}

t.test('a copy keeps the images of its source when it gets a file, but gains no others', async t => {
  const deployer = await copied()
  await deployer.deploy(file({ content: 'v2' }))
  await deployer.deploy(file({ image: imageOf('v1') }), OPERATOR, 'staging')
  for (const [app, content] of [
    ['staging', 'v2'],
    ['other', 'v1']
  ] as const)
    await t.rejects(deployer.apply(file({ image: imageOf(content) }), { app }), /belongs to the application shop/)
})

t.test('a refresh replaces only the volumes that the backup has, and makes no release', async t => {
  const volumes = [
    { name: 'data', path: '/data' },
    { name: 'cache', path: '/cache' }
  ]
  const deployer = await copied(file(), file({ volumes }))
  deployer.put('vm', 'volume.staging_cache', volumeDefinition(), { 'hivemind-app': 'staging' })
  const before = deployer.role.resources
  const plan = await deployer.order('restore', REFRESH)
  t.same([plan.app, changesIn(plan)], ['staging', ['db change: data']])
  t.equal(plan.notes[0], 'these volumes keep their current data: cache')
  const [added, ...others] = newVolumes(deployer)
  t.same([added?.tags, others], [{ 'hivemind-app': 'staging' }, []])
  t.match(added?.definition, { restored: { subject: 'app/shop' }, replaces: { name: 'volume.staging_data' } })
  t.same(
    deployer.role.resources.filter(({ id }) => id !== added?.id),
    before
  )
})

t.test('a refresh is refused for everything but a copy of that very source', async t => {
  const deployer = await copied()
  await deployer.deploy(file(), OPERATOR, 'other')
  for (const [input, error] of [
    [{ replace: true }, /--replace needs --as/],
    [{ as: 'staging' }, /already exists: .* add --replace/],
    [{ ...REFRESH, as: 'new' }, /leave out --replace/],
    [{ ...REFRESH, as: 'other' }, /not recorded as a copy/],
    [{ ...REFRESH, as: 'shop' }, /not recorded as a copy/],
    [{ ...REFRESH, name: 'other' }, /not recorded as a copy/],
    [{ ...REFRESH, name: 'staging', as: 'shop' }, /shop is not recorded as a copy of staging/],
    [{ ...REFRESH, undo: true }, /run: hivemind app restore staging --undo/]
  ] as const)
    await t.rejects(deployer.order('restore', input), error)
  deployer.put(APP.name, 'staging', { ...deployer.app('staging'), copyOf: 'R-of-an-earlier-shop' })
  await t.rejects(deployer.order('restore', REFRESH), /not recorded as a copy/)
  t.same(newVolumes(deployer), [])
})

t.test('admin-only data goes only into an admin-only copy, and only by the order of an admin', async t => {
  const closedBackup = await copied()
  record(closedBackup, true)
  for (const deployer of [await copied(file(CLOSED), file()), closedBackup]) {
    await t.rejects(deployer.order('restore', REFRESH), /only an admin/)
    await t.rejects(deployer.order('restore', REFRESH, ADMIN), /operators could read it in staging/)
    t.same(newVolumes(deployer), [])
  }
  for (const deployer of [await copied(file(CLOSED)), await copied(file(), file(CLOSED))]) {
    await t.rejects(deployer.order('restore', REFRESH), /only an admin/)
    await deployer.order('restore', REFRESH, ADMIN)
    t.same(
      newVolumes(deployer).map(({ tags }) => tags['hivemind-admin-only']),
      ['true']
    )
  }
})

t.test('a token needs both applications, and a quota for the volumes of the source', async t => {
  const deployer = await copied()
  const refresh = async (apps: string[], diskMiB = 100_000) =>
    await deployer.order('restore', REFRESH, {
      asker: { permission: 'deployer', scope: { apps, hosts: [], grants: ['restores'], memoryMiB: 8_192, diskMiB } }
    })
  for (const app of ['shop', 'staging']) await t.rejects(refresh([app]), /token/)
  await t.rejects(refresh(['shop', 'staging'], 30_000), /staging needs .* of disk/)
  t.same(newVolumes(deployer), [])
  t.equal((await refresh(['shop', 'staging'])).app, 'staging')
})

t.test('a new copy needs a quota for the volumes of its source too', async t => {
  const deployer = await copied()
  const scope = { apps: ['shop', 'store'], hosts: [], grants: ['restores'], memoryMiB: 8_192 }
  const copy = async (diskMiB: number) =>
    await deployer.order(
      'restore',
      { as: 'store' },
      { asker: { permission: 'deployer', scope: { ...scope, diskMiB } } }
    )
  await t.rejects(copy(30_000), /store needs 41.0 GiB of disk/)
  t.equal((await copy(100_000)).app, 'store')
})

t.test('a refresh is refused for routes that its source lacks, and names the egress of the copy', async t => {
  const accept = ['opens:open.test', 'opens:added.test']
  const warnings = async (deployer: Deployer) =>
    (await deployer.order('restore', REFRESH, { ...DRY, accept })).warnings?.filter(text =>
      text.includes('the data of shop')
    )
  t.same(await warnings(await copied()), [])
  const routes = [
    { host: 'open.test', port: 80, public: true },
    { host: 'private.test', port: 80, public: false }
  ]
  const deployer = await copied(file(), file({ routes }))
  deployer.put(ROUTE.name, 'added', { host: 'added.test', path: '/', to: ['service:staging-db'] })
  t.strictSame(await lossesOf(async terms => await deployer.order('restore', REFRESH, terms), DRY), accept)
  t.same(await warnings(deployer), [
    'these services have egress, so they can send mail or call APIs with the data of shop: db'
  ])
})

const site = (host: string, more: object = {}) => ({ host, port: 80, public: true, ...more })
const STAFF = { secretTexts: { staff: btoa(`ann:$6$salt$${'x'.repeat(86)}\n`) } }
const OPEN_COPY = file({ routes: [site('staging.test')] })
const OPENED = 'opens:staging.test'

async function reachWarnings(deployer: Deployer, services: Services): Promise<string[]> {
  const { result, losses } = await accepting(async terms => await deployer.plan(services, terms, 'staging'), ADMIN)
  const { warnings = [] } = result
  return [...losses, ...warnings.filter(text => /the data of shop|reaches other applications/.test(text))]
}

t.test('the file that opens a copy more widely than its source is refused, and no later one', async t => {
  const deployer = await copied()
  deployer.role.apply({ capabilities: CAPABILITIES })
  await deployer.deploy(file({ routes: [site('shop.test', { auth: 'staff' })], ...STAFF }))
  const routes = [site('staging.test', { auth: 'staff' }), site('old.test', { redirect: 'https://a.test', auth: '' })]
  t.strictSame(await reachWarnings(deployer, file({ routes, ...STAFF })), [])
  t.strictSame(await reachWarnings(deployer, OPEN_COPY), [OPENED])
  await deployer.deploy(OPEN_COPY, { ...ADMIN, accept: [OPENED] }, 'staging')
  t.strictSame(await reachWarnings(deployer, { ...OPEN_COPY, worker: {} }), [])
})

t.test('a route of a copy gets the rules of its source, unless its file has its own', async t => {
  const deployer = await copied(file({ routes: [site('shop.test')] }))
  deployer.role.apply({ capabilities: CAPABILITIES })
  const definition = { host: 'shop.test', path: '/', to: ['service:shop-db'], auth: 'nginx.staff' }
  const keys = [routeKey(definition, sha256)]
  const tags = { 'hivemind-app': 'shop' }
  const row = { id: 'R1', kind: ROUTE.name, name: 'shop.test', definition, tags, parent: '', keys, version: 1 }
  deployer.role.apply({ resources: [...deployer.role.resources, row] })
  const audienceWith = async (more: object) =>
    (await deployer.plan(file({ routes: [site('staging.test', more)] }), ADMIN, 'staging')).exposed[0]?.to
  t.equal(await audienceWith({}), 'users with a password')
  t.equal(await audienceWith({ public: false }), 'private networks')
  t.strictSame(await reachWarnings(deployer, file({ routes: [site('staging.test', { auth: '' })] })), [OPENED])
})

t.test('a copy is compared with its source at each port and path', async t => {
  const deployer = await copied(file({ routes: [site('shop.test')] }))
  t.strictSame(await reachWarnings(deployer, OPEN_COPY), [])
  t.strictSame(await reachWarnings(deployer, file({ routes: [site('staging.test', { port: 81 })] })), [OPENED])
  deployer.put(ROUTE.name, 'added', { host: 'shop.test', path: '/admin', to: ['service:shop-db'], auth: 'nginx.staff' })
  t.strictSame(await reachWarnings(deployer, OPEN_COPY), [OPENED])
  const routes = [site('staging.test'), site('staging.test', { path: '/admin', public: false })]
  t.strictSame(await reachWarnings(deployer, file({ routes })), [])
})

t.test('a copy is told of egress that its source lacks', async t => {
  const deployer = await copied(file({ networks: [{ name: 'default', internal: true }] }))
  t.strictSame(await reachWarnings(deployer, file()), [
    'these services have egress, so they can send mail or call APIs with the data of shop: db'
  ])
  await deployer.deploy(file(), ADMIN, 'staging')
  t.strictSame(await reachWarnings(deployer, file({ environment: { VERSION: '2' } })), [])
})

t.test('after apply --empty, the advice for an earlier backup leads back to the old volume', async t => {
  const deployer = await copied()
  await deployer.apply(file({}, 'fresh'), { safeguards: { empty: ['fresh'] } })
  deployer.end('succeeded')
  const beforeRelease = async () => await deployer.role.ask('app-release-backup', { name: 'shop', release: 2 }, true)
  const advice = /no longer mounts \(shop_data\)\. They still exist; .* hivemind app rollback shop 1$/
  await t.rejects(beforeRelease, advice)
  await t.rejects(deployer.order('restore', { at: 'last' }), advice)
  await t.rejects(deployer.order('restore', { at: 'last', as: 'other' }), /^(?!.*rollback).*not a backup/)
  t.same((await deployer.order('rollback', { release: 1 }, DRY)).refusals, [])
  deployer.put('vm', 'volume.shop_data', null)
  await t.rejects(beforeRelease, /\(hivemind app restore shop --volume shop_data --at last\), and run/)
  t.same((await deployer.order('restore', { volumes: ['shop_data'], at: 'last' }, DRY)).refusals, [])
})

t.test('a refresh tells the size of what it keeps, and how to free what earlier ones have left', async t => {
  const deployer = await copied()
  const warnings = async () => String((await deployer.order('restore', REFRESH, DRY)).warnings)
  t.notMatch(await warnings(), /volume discard/)
  t.match((await deployer.order('restore', REFRESH, DRY)).notes.join(), /the next refresh: staging_data \(2.0 GiB\)/)
  const kept = (id: string, app: string) => ({ kept: { id, name: `volume.${app}_data`, deleteAt: 0 } })
  const facts = { v1: kept('V1', 'staging'), v2: kept('V2', 'staging'), v3: kept('V3', 'shop') }
  deployer.role.apply({
    members: [{ id: 'a', name: 'a', addresses: [], reachable: true }],
    feeds: [{ topic: GUEST_TOPICS.guests, origin: 'a', boot: 1, seq: 1, at: 0, facts }]
  })
  t.match(await warnings(), /staging_data has 2 kept disks .* about 4.0 GiB.*hivemind volume discard ID.*: V1, V2$/)
})

const KEPT = { name: 'volume.staging_data', deleteAt: 0, run: null, writtenAt: 0, sizeMiB: 64 }
const keeping = (origin: string, ...ids: string[]) =>
  feed(GUEST_TOPICS.guests, origin, Object.fromEntries(ids.map(id => [id.toLowerCase(), { kept: { ...KEPT, id } }])))
const discardsIn = (deployer: Deployer) => Object(newVolumes(deployer)[0]?.definition['replaces']).discards

t.test('a refresh announces the disposable disks of reachable nodes, and orders only those shown', async t => {
  const deployer = await copied()
  const replaced = { set: 'last', at: 1, ids: ['V1', 'V2', 'V3', 'V4'], disposable: ['V1', 'V2', 'V3'] }
  deployer.put('vm', 'volume.staging_data', { ...volumeDefinition(), replaced }, { 'hivemind-app': 'staging' })
  deployer.role.apply({
    members: ['a', 'b'].map(id => ({ id, name: id, addresses: [], reachable: id === 'a' })),
    feeds: [keeping('a', 'V1', 'V2', 'V4'), keeping('b', 'V3')]
  })
  const { losses, warnings } = await deployer.order('restore', REFRESH, DRY)
  t.match(losses?.join(), /succeeds: data of 1970\S+ \(V1, 64.0 MiB\), data of \S+ \(V2, 64.0 MiB\)$/)
  t.match(warnings?.join(), /leaves alone.*: V4, V3$/)
  const running = deployer.app('staging')
  deployer.put(APP.name, 'staging', { ...running, stopped: ['db'] })
  t.match((await deployer.order('restore', REFRESH, DRY)).losses?.join(), /as soon as the new data is in place/)
  deployer.put(APP.name, 'staging', running)
  await deployer.order('restore', { ...REFRESH, discards: ['V2', 'V4'] })
  t.strictSame(discardsIn(deployer), { ids: ['V2'], services: ['db'] })
})

t.test('only the refresh of an admin deletes a disk that was admin-only', async t => {
  for (const [caller, ids] of [
    [OPERATOR, ['V2']],
    [ADMIN, ['V1', 'V2']]
  ] as const) {
    const deployer = await copied()
    const replaced = { set: 'last', at: 1, ids: ['V1', 'V2'], disposable: ['V1', 'V2'], adminOnly: ['V1'] }
    deployer.put('vm', 'volume.staging_data', { ...volumeDefinition(), replaced }, { 'hivemind-app': 'staging' })
    deployer.role.apply({
      members: [{ id: 'a', name: 'a', addresses: [], reachable: true }],
      feeds: [keeping('a', 'V1', 'V2')]
    })
    await deployer.order('restore', { ...REFRESH, discards: ['V1', 'V2'] }, caller)
    t.strictSame(discardsIn(deployer).ids, ids)
  }
})

t.test('a refresh waits for no job, and for no service that is stopped or scaled to zero already', async t => {
  const deployer = await copied({ ...file(), web: {}, worker: {}, migrate: { job: true } })
  const { definition } = deployer.rows(APP.name).find(({ name }) => name === 'staging') ?? {}
  deployer.put(APP.name, 'staging', { ...definition, scale: { worker: 0 }, stopped: ['web'] })
  await deployer.order('restore', REFRESH)
  t.strictSame(discardsIn(deployer).services, ['db'])
})

t.test('a copy names the tokens that gain its data, and a temporary one lets none gain it', async t => {
  const deployer = await copied()
  for (const [name, apps, lifeMs] of [
    ['ci', 'st*', 1],
    ['both', 's*', 1],
    ['other', 'x', 1],
    ['old', 'st*', 0]
  ] as const)
    deployer.put('access-token', name, { expiresAt: deployer.nowMs + lifeMs, scope: { apps: [apps] } })
  const warnings = async (input: Record<string, unknown>, caller: object = ADMIN) =>
    (await deployer.order('restore', input, { ...caller, dryRun: true })).warnings?.filter(text => /token/.test(text))
  const line = 'deployer tokens that do not cover shop can read its data and secrets in'
  await t.rejects(warnings({ as: 'store' }), new RegExp(`${line} store: ci$`))
  t.strictSame(await warnings({ as: 'store' }, { ...ADMIN, accept: ['reveals:store'] }), [])
  await t.rejects(warnings(REFRESH), new RegExp(`${line} staging: ci$`))
  t.strictSame(await warnings(REFRESH, { ...ADMIN, accept: ['reveals:staging'] }), [])
  t.strictSame(await warnings({ as: 'copy' }), [])
  const scope = { apps: ['s*'], hosts: [], grants: ['restores'], memoryMiB: 8_192, diskMiB: 100_000 }
  await t.rejects(warnings(REFRESH, { asker: { permission: 'deployer', scope } }), new RegExp(`${line} staging$`))
  await t.rejects(deployer.order('restore', { as: 'store', temporary: true }), /store: ci. Test the backup under/)
})

t.test('the audit record of a restore names the copy', async t => {
  const { audit } = role.asks['app-restore'] ?? {}
  const subjectOf = (input: object) =>
    typeof audit === 'function' && audit(input as never, { view: undefined as never })
  t.strictSame([{ name: 'shop' }, { name: 'shop', as: 'staging' }].map(subjectOf), ['shop', 'shop as staging'])
})

t.test('a restore offers no undo for a disk that is lost or has never existed', async t => {
  const deployer = await copied()
  const isFinal = async () => ((await deployer.order('restore', {}, DRY)) as RestorePlan).restore.isFinal
  t.equal(await isFinal(), true)
  placeGuests(deployer)
  t.equal(await isFinal(), undefined)
  deployer.role.apply({ members: [] })
  t.equal(await isFinal(), true)
})

t.test('a plan tells the first size of a volume that is new, and has none in its file', async t => {
  const volumes = [
    { name: 'data', path: '/data' },
    { name: 'new', path: '/a' },
    { name: 'set', path: '/b', sizeMiB: 64 }
  ]
  const { notes } = await (await copied(file({ runtime: {} }))).plan(file({ runtime: {}, volumes }))
  t.match(notes.join('\n'), /^these new volumes start .* x-hivemind.size on its volume: new \(2.0 GiB\)$/m)
})

t.test('a removed volume with a backup starts empty only with --empty, or in a preview', async t => {
  const deployer = new Deployer().finishUpgrade()
  record(deployer)
  await t.rejects(deployer.apply(file()), /shop_data is gone.* app restore shop --volume data\b.* apply --empty data$/)
  t.same((await deployer.order('restore', { volumes: ['data'] }, DRY)).refusals, [], 'the advice works')
  t.same((await deployer.plan(file({}, 'fresh'))).refusals, [])
  t.same((await deployer.apply(file(), { expiresSeconds: 3_600 }, DRY)).refusals, [])
  await deployer.apply(file(), { safeguards: { empty: ['data'] } })
  t.same((await deployer.plan(file({ content: 'v2' }))).refusals, [], 'it is said once')
})

t.test('a rollback does not start on an empty volume in place of a removed one', async t => {
  const deployer = await copied()
  await deployer.apply(file({}, 'fresh'), { safeguards: { empty: ['fresh'] } })
  deployer.end('succeeded')
  deployer.put('vm', 'volume.shop_data', null)
  await t.rejects(deployer.order('rollback', { release: 1 }), /app restore shop --volume data\b/)
  t.same((await deployer.order('restore', { volumes: ['data'] }, DRY)).refusals, [], 'the advice works')
})

t.test('a removed volume with a kept disk does not start empty', async t => {
  const deployer = new Deployer().finishUpgrade()
  const facts = { v1: { kept: { id: 'V1', name: 'volume.shop_data', deleteAt: 0 } } }
  deployer.role.apply({
    members: [{ id: 'a', name: 'a', addresses: [], reachable: true }],
    feeds: [{ topic: GUEST_TOPICS.guests, origin: 'a', boot: 1, seq: 1, at: 0, facts }]
  })
  await t.rejects(deployer.apply(file()), /volume adopt V1 --node a.* apply --empty data/)
})

t.test('a rollback opens admin-only data only with consent', async t => {
  const deployer = new Deployer().finishUpgrade()
  await deployer.deploy(file(), ADMIN)
  deployer.put('vm', 'volume.shop_data', volumeDefinition(), { 'hivemind-app': 'shop' })
  await deployer.deploy(file(CLOSED), ADMIN)
  deployer.put('vm', 'volume.shop_data', volumeDefinition(), { 'hivemind-app': 'shop', ...ADMIN_ONLY_MARK })
  t.same(await lossesOf(async terms => await deployer.order('rollback', {}, terms), ADMIN), ['opens:shop'])
})
