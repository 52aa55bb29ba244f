/** Goal: a token with the permission `deployer` orders only what is within its hosts, grants and quota. */
import { RUNTIME_OPTIONS, SHARED_DISKS, serviceSpec } from '@hivemind/contracts'
import type { TokenScope } from '@hivemind/role'
import t from 'tap'
import { ADMIN, changesIn, Deployer, imageOf, OPERATOR } from '../deployer.ts'

function token(fields: Partial<TokenScope> = {}) {
  const scope = { apps: ['shop*'], hosts: ['*.pr.test'], grants: [], memoryMiB: 1_024, diskMiB: 8_192, ...fields }
  return { asker: { permission: 'deployer', scope }, author: 'token:ci@a' } as const
}
const CI = token()

const start = (): Deployer => new Deployer().finishUpgrade()
const web = (fields: object = {}) => ({ web: { runtime: {}, ...fields } })
const sized = (memoryMiB: number, replicas = 1) => web({ container: { memoryMiB }, replicas })
const routed = (host: string) => web({ routes: [{ host, path: '/login', port: 80 }] })
const volume = (sizeMiB: number) => ({ driver: 'hivemind-volume', disks: [{ name: 'data', sizeMiB }] })
const MOUNT = { name: 'data', path: '/data' }

t.test('a token lists and changes only its own applications', async t => {
  const deployer = start()
  await deployer.deploy(web(), OPERATOR, 'bank')
  await deployer.deploy(web(), CI)
  t.match(await deployer.role.ask('app-list', {}, CI), { length: 1, 0: { app: 'shop' } })
  await t.rejects(deployer.order('remove', { name: 'bank' }, CI), /only for the applications shop\*/)
  await t.rejects(deployer.order('restore', { as: 'bank-2' }, token({ grants: ['restores'] })), /only for the app/)
  await t.rejects(deployer.apply(web({ image: imageOf('v1', 'bank') }), {}, CI), /belongs to the application bank/)
  await t.rejects(deployer.apply(web({ volumes: [{ ...MOUNT, external: true }] }), {}, CI), /only an admin/)
})

t.test('a token cannot take over the requests of other applications', async t => {
  const deployer = start()
  for (const host of ['bank.test', '*', '*.test', 'pr.test'])
    await t.rejects(deployer.apply(routed(host), {}, CI), /is not allowed for this token/, host)
  t.same((await deployer.plan(routed('1.pr.test'), CI)).refusals, [])
  deployer.put('route', 'other', { host: '1.pr.test', path: '/' })
  await t.rejects(deployer.apply(routed('1.pr.test'), {}, CI), /1.pr.test has a route outside/)
  deployer.put('route', 'other', { host: 'bank.test', path: '/', to: ['service:shop-web'] })
  await t.rejects(deployer.apply(routed('1.pr.test'), {}, CI), /points to shop-web/)
  t.same(deployer.role.written, [])
})

t.test('a token adds no wildcard route, which would get hosts beyond its own, but keeps one that serves', async t => {
  const deployer = start()
  for (const host of ['*.pr.test', '*'])
    await t.rejects(deployer.apply(routed(host), {}, token({ hosts: [host] })), /also matches deeper subdomains/, host)
  t.strictSame(deployer.role.written, [])
  const file = (path: string, content: string) =>
    web({ container: { memoryMiB: 64, diskMiB: 64 }, content, routes: [{ host: '*.pr.test', path, port: 80 }] })
  await deployer.deploy(file('/shop', 'v1'))
  await deployer.deploy(file('/shop', 'v2'), CI)
  await t.rejects(deployer.apply(file('/', 'v2'), {}, CI), /also matches deeper subdomains/)
})

t.test('only an admin adds a journald tag that imitates the system, and anybody may keep it', async t => {
  const deployer = start()
  const tagged = (tag: string, content = 'v1') =>
    web({ container: { memoryMiB: 64, diskMiB: 64 }, content, runtime: { journald: { tag } } })
  for (const tag of ['sshd', 'sshd-session', 'sshd:', '/usr/sbin/CRON', 'systemd-logind', 'kernel', 'hivemind']) {
    for (const caller of [CI, OPERATOR])
      await t.rejects(deployer.apply(tagged(tag), {}, caller), /belongs to a system program/, tag)
  }
  for (const tag of ['nginx', 'shop/cron', 'login-page', 'sudoku'])
    t.strictSame((await deployer.plan(tagged(tag), CI)).refusals, [], tag)
  await deployer.deploy(tagged('sshd'), ADMIN)
  t.strictSame(changesIn(await deployer.apply(tagged('sshd', 'v2'), {}, CI)), ['web change: image'])
})

t.test('ports, pools, imported images and shadows need their grants', async t => {
  for (const [grant, fields, terms] of [
    ['ports', { ports: [{ published: 5_432, target: 5_432 }] }, {}],
    ['pools', { pool: 'big' }, {}],
    ['images', { image: 'tools' }, {}],
    ['shadows', {}, { shadow: {} }]
  ] as const) {
    const errorWith = async (grants: readonly string[]): Promise<string> =>
      await start()
        .apply(web(fields), terms, token({ grants }))
        .then(() => '', String)
    t.match(await errorWith(['run']), `--grant ${grant}`)
    t.notMatch(await errorWith([grant]), '--grant')
  }
})

t.test('a rollback brings back nothing that the token could not apply', async t => {
  const deployer = start()
  await deployer.deploy(web({ ports: [{ published: 5_432, target: 5_432 }] }), ADMIN)
  await deployer.deploy(sized(64), CI)
  await t.rejects(deployer.order('rollback', {}, CI), /--grant ports/)
})

t.test('the quota holds for all applications of a token together, and for scale', async t => {
  const deployer = start()
  await deployer.deploy(sized(4_096), OPERATOR, 'bank')
  await deployer.deploy(sized(512), OPERATOR, 'shop-2')
  await t.rejects(deployer.apply(sized(256, 3), {}, CI), /needs 768.0 MiB of memory.* 1.0 GiB.* use 512.0 MiB/)
  await deployer.deploy(sized(256, 2), CI)
  await t.rejects(deployer.order('scale', { replicas: { web: 3 } }, CI), /quota/)
  await deployer.order('scale', { replicas: { web: 5 } })
  t.match(await deployer.order('scale', { replicas: { web: 4 } }, CI), { changed: true }, 'less is always possible')
})

t.test('the quota counts the replicas that would return if a release ends app scale and fails', async t => {
  const deployer = start()
  await deployer.deploy(sized(512, 2), CI)
  await deployer.order('scale', { replicas: { web: 0 } }, CI)
  await deployer.deploy(sized(512), CI, 'shop-2')
  await t.rejects(deployer.apply(sized(8), {}, CI), /needs 1.0 GiB of memory/)
})

t.test('the quota counts standbys, and the volumes of removed applications', async t => {
  const deployer = start()
  const large = { ...MOUNT, sizeMiB: 4_096 }
  t.same((await deployer.plan(web({ volumes: [large] }), CI)).refusals, [])
  await t.rejects(deployer.apply(web({ volumes: [{ ...large, standbySeconds: 60 }] }), {}, CI), /needs 9.0 GiB of disk/)
  deployer.put('vm', 'volume.shop-old_data', volume(4_096), { 'hivemind-app': 'shop-old' })
  await t.rejects(deployer.apply(web({ volumes: [large] }), {}, CI), /needs 5.0 GiB of disk.* use 4.0 GiB/)
})

t.test('a file without limits gets defaults, and changes nothing when an operator applies it again', async t => {
  const deployer = start()
  const file = web({ volumes: [MOUNT] })
  t.match(
    (await deployer.apply(file, {}, CI)).notes.join(),
    'memory of web 512.0 MiB, volume data 2.0 GiB, disk of web'
  )
  t.match(deployer.rows('hivemind-revision')[0]?.definition['spec'], {
    container: { memoryMiB: 512, diskMiB: 1_024 },
    volumes: [{ sizeMiB: 2_048 }]
  })
  deployer.end('succeeded')
  t.same(changesIn(await deployer.plan(file)), ['web keep'])
})

t.test('only the new services of a preview share a disk, and only if their file names no size', async t => {
  const deployer = start()
  const ci = token({ memoryMiB: 4_096 })
  const usual = { runtime: {} }
  await deployer.apply({ old: usual }, { expiresSeconds: 600 }, ci)
  deployer.end('succeeded')
  deployer.role.apply({ capabilities: [RUNTIME_OPTIONS, SHARED_DISKS] })
  const file = { old: usual, sized: { ...usual, container: { diskMiB: 1_024 } }, web: usual }
  await deployer.deploy(file, ci)
  const sharing = deployer.rows('hivemind-revision').filter(row => serviceSpec.parse(row.definition['spec']).sharesDisk)
  t.strictSame(
    sharing.map(({ name }) => name),
    ['shop.web.2']
  )
  t.strictSame(changesIn(await deployer.plan(file)), ['old keep', 'sized keep', 'web keep'])
})

t.test('what runs without a limit gets no default, and the token is refused until the file has one', async t => {
  const deployer = start()
  const file = web({ volumes: [{ ...MOUNT, readOnly: true }] })
  await deployer.deploy(file)
  deployer.put('vm', 'volume.shop_data', { ...volume(2_048), grows: true }, { 'hivemind-app': 'shop' })
  await t.rejects(deployer.apply(file, {}, CI), /no limit yet: memory of web, volume data/)
  await t.rejects(
    deployer.order('scale', { replicas: { web: 2 } }, CI),
    /"mem_limit" and "storage_opt.size".*no limit yet: memory of web/
  )
  for (const count of [0, 1]) await t.resolves(deployer.order('scale', { replicas: { web: count } }, CI))
  await deployer.deploy(web({ container: { memoryMiB: 64 }, volumes: [{ ...MOUNT, sizeMiB: 2_048 }] }), CI)
})

t.test('a token orders nothing until the upgrade is finished', async t => {
  await t.rejects(new Deployer().apply({ web: {} }, {}, CI), /upgrade finish/)
})

t.test('a global service counts against the quota once for each eligible node', async t => {
  const deployer = start()
  const members = ['ams', 'ams', 'fra'].map((zone, at) => ({
    id: `n${at}`,
    name: `n${at}`,
    addresses: [],
    reachable: true,
    publishes: ['guests'],
    tags: { zone }
  }))
  deployer.role.apply({ members })
  const global = (container = {}) => web({ runtime: { global: true }, container: { memoryMiB: 512, ...container } })
  await t.rejects(deployer.apply(global(), {}, CI), /needs 1.50? GiB of memory/)
  await deployer.deploy(global({ nodeTags: 'zone=ams' }), CI)
  await t.rejects(deployer.order('scale', { replicas: { web: 2 } }, CI), /web is global/)
})
