/** Goal: a release loses neither a volume nor the value of a variable by mistake, and nothing else is refused. */
import t from 'tap'
import { ADMIN, changesIn, Deployer, lossesOf, type Services } from '../deployer.ts'

/** A deployer whose first release serves. Without safeguards, that release is like one of 0.1.3. */
async function serving(services: Services, safeguards?: object): Promise<Deployer> {
  const deployer = new Deployer().finishUpgrade()
  await deployer.apply(services, { safeguards }, ADMIN)
  deployer.end('succeeded')
  return deployer
}

const mounting = (name: string, fields = {}) => ({ volumes: [{ name, path: '/data', ...fields }] })
const leaveVolume = (deployer: Deployer, key: string, app = 'shop', hasData = false): void =>
  deployer.put(
    'vm',
    `volume.shop_${key}`,
    { driver: 'hivemind-volume', ...(hasData && { placed: 1 }) },
    { 'hivemind-app': app }
  )
const NAMED = { safeguards: { volumeAliases: { mysql: 'dbdata' } } }
const REPLACES = /\/data has the volume shop_dbdata, and would get the new, empty volume shop_mysql/

t.test('a new key keeps the volume that it names, with its schedule', async t => {
  const deployer = await serving({ db: mounting('dbdata', { backup: 'daily' }) })
  t.equal((await deployer.apply({ db: mounting('mysql', { backup: 'daily' }) }, NAMED)).changed, false)
})

t.test('a key that has a volume keeps it, whatever it names', async t => {
  const deployer = await serving({ db: mounting('mysql') })
  leaveVolume(deployer, 'dbdata')
  t.equal((await deployer.apply({ db: mounting('mysql') }, NAMED)).changed, false)
})

t.test('an unused volume of a key does not silently replace the one that the key names', async t => {
  const deployer = await serving({ db: mounting('dbdata') })
  leaveVolume(deployer, 'mysql')
  await t.rejects(deployer.apply({ db: mounting('mysql') }, NAMED), /which the key mysql used before/)
  t.strictSame(changesIn(await deployer.apply({ db: mounting('mysql') })), ['db change: volumes'])
})

t.test('a name reaches a volume that a removed application has left, but no volume of another one', async t => {
  for (const [owner, expected] of [
    ['shop', 'dbdata'],
    ['bank', 'mysql']
  ] as const) {
    const deployer = new Deployer().finishUpgrade()
    leaveVolume(deployer, 'dbdata', owner)
    await deployer.apply({ db: mounting('mysql', { backup: 'daily' }) }, NAMED)
    t.strictSame(deployer.rows('hivemind-release')[0]?.definition['backups'], { [expected]: 'daily' })
  }
})

t.test('a new volume replaces a used one only if the order names it, also in a renamed service', async t => {
  for (const [service, name] of [
    ['db', 'mysql'],
    ['maria', 'shop_mysql']
  ] as const) {
    const deployer = await serving({ db: mounting('dbdata') })
    const file = { [service]: mounting('mysql') }
    await t.rejects(deployer.apply(file), REPLACES)
    await t.rejects(deployer.apply(file, { safeguards: { empty: ['dbdata'] } }), REPLACES)
    t.equal((await deployer.apply(file, { safeguards: { empty: [name] } })).changed, true)
    t.equal((await deployer.apply(file)).changed, false)
  }
})

t.test('a rollback does not create a deleted volume anew in the place of a used one', async t => {
  const deployer = await serving({ db: mounting('mysql') })
  await deployer.apply({ db: mounting('dbdata') }, { safeguards: { empty: ['dbdata'] } })
  deployer.end('succeeded')
  await t.rejects(deployer.order('rollback'), REPLACES)
  leaveVolume(deployer, 'mysql')
  t.equal((await deployer.order('rollback')).changed, true)
})

t.test('a new volume at another path, or of another service, replaces nothing', async t => {
  const deployer = await serving({ db: mounting('dbdata'), dump: mounting('dbdata') })
  leaveVolume(deployer, 'dbdata')
  for (const file of [
    { db: { volumes: [...mounting('dbdata').volumes, { name: 'logs', path: '/logs' }] } },
    { db: mounting('dbdata'), cache: mounting('cache') }
  ])
    t.strictSame((await deployer.plan(file)).refusals, [])
})

t.test('a new volume beside one that a removed application has left needs --empty', async t => {
  const deployer = new Deployer().finishUpgrade()
  leaveVolume(deployer, 'dbdata')
  t.strictSame((await deployer.plan({ db: mounting('mysql') })).refusals, [], 'it has never had a disk')
  leaveVolume(deployer, 'dbdata', 'shop', true)
  t.strictSame((await deployer.plan({ db: mounting('dbdata'), cache: mounting('cache') })).refusals, [])
  const file = { db: mounting('mysql') }
  await t.rejects(deployer.apply(file), /empty \(mysql\).* earlier key: dbdata\. .* hivemind apply --empty mysql$/)
  await deployer.apply(file, { safeguards: { empty: ['mysql'] } })
  deployer.end('succeeded')
  leaveVolume(deployer, 'mysql')
  t.strictSame((await deployer.plan({ db: { ...file.db, content: 'v2' } })).refusals, [])
})

const onHost = (source: string, path = '/data') => ({ rights: { hostPaths: [{ source, path, readOnly: false }] } })
const adding = (path: string) => ({ volumes: [...mounting('dbdata').volumes, { name: 'new', path }] })

for (const [title, before, file, expected] of [
  ['a volume that is gone', mounting('dbdata'), { db: {} }, 'db:/data'],
  ['a volume that is gone from a renamed service', mounting('dbdata'), { maria: {} }, 'maria:/data'],
  ['a volume that moves', mounting('dbdata'), { db: mounting('dbdata', { path: '/data2' }) }, 'db:/data'],
  ['a volume that a new one covers in part', mounting('dbdata'), { db: adding('/data/pg') }, 'db:/data/pg'],
  ['a host path in the place of a volume', mounting('dbdata'), { db: onHost('/srv/db') }, 'db:/data'],
  ['a host path that is gone', onHost('/srv/db'), { db: {} }, 'db:/data'],
  ['a host path that moves', onHost('/srv/db'), { db: onHost('/srv/db', '/data2') }, 'db:/data'],
  ['another host path', onHost('/srv/db'), { db: onHost('/srv/other') }, 'db:/data'],
  ['a volume in the place of a host path', onHost('/srv/db'), { db: mounting('dbdata') }, 'db:/data'],
  ['a second volume', mounting('dbdata'), { db: adding('/data2') }, ''],
  ['a volume that was only read', mounting('dbdata', { readOnly: true }), { db: {} }, ''],
  ['a socket that is gone', onHost('/srv/db.sock'), { db: {} }, ''],
  ['another program in the place of a service', mounting('dbdata'), { web: { imageSource: 'web' } }, '']
] as const) {
  t.test(`${title} ${expected === '' ? 'loses nothing' : 'is refused'}`, async t => {
    const deployer = await serving({ db: before })
    leaveVolume(deployer, 'dbdata')
    const losses = await lossesOf(async terms => await deployer.apply(file, {}, terms), ADMIN)
    t.strictSame(
      losses.filter(id => id.startsWith('deletes:')),
      expected === '' ? [] : [`deletes:shop/${expected}`]
    )
  })
}

t.test('a rollback keeps a host path that was added since', async t => {
  const deployer = await serving({ db: {} })
  await deployer.deploy({ db: { ...onHost('/srv/db'), content: 'v2' } }, ADMIN)
  t.strictSame(changesIn(await deployer.order('rollback', {}, ADMIN)), ['db change: image'])
})

t.test('a rollback needs consent to leave data behind, but not to move it back', async t => {
  for (const [later, losses] of [
    [onHost('/srv/new'), ['deletes:shop/db:/data']],
    [onHost('/srv/db', '/moved'), []]
  ] as const) {
    const deployer = await serving({ db: onHost('/srv/db') })
    await lossesOf(async terms => await deployer.deploy({ db: later }, terms), ADMIN)
    t.strictSame(await lossesOf(async terms => await deployer.order('rollback', {}, terms), ADMIN), losses)
  }
})

const withUrl = (URL: string, fields = {}) => ({ web: { environment: { URL }, ...fields } })
const FILLED = { filled: ['KEY'], blank: [] }
const BLANK = { filled: [], blank: ['KEY'] }
const UNSET = { variables: BLANK, unset: [{ name: 'KEY', service: 'web', field: ['private', 'environment', 'URL'] }] }
const LOSES = /these variables are not set: KEY\./

t.test('a variable that is not set is refused only if it had a value', async t => {
  for (const [variables, before, after, isRefused] of [
    [FILLED, 'x:key@db', 'x:@a-longer-name', true],
    [FILLED, 'x:key@db', 'x:a-longer-default@db', true],
    [FILLED, 'x:default@db', 'x:default@db', false],
    [BLANK, 'x:@a-longer-name', 'x:@db', false],
    [undefined, 'key', '', true],
    [undefined, 'x:key@db', 'x:@db', true],
    [undefined, 'x:@db', 'x:@db', false],
    [undefined, 'x:@db', 'x:@a-longer-name', false],
    [{ filled: [], blank: [] }, 'x:key@db', 'x:@db', true]
  ] as const) {
    const deployer = await serving(withUrl(before), { variables })
    const order = deployer.apply(withUrl(after, { content: 'v2' }), { safeguards: UNSET })
    await (isRefused ? t.rejects(order, LOSES, `${before} to ${after}`) : t.resolves(order, `${before} to ${after}`))
  }
})

t.test('the default of an option is refused only if the service changes with it', async t => {
  const publishing = (published: number, content: string) => ({ web: { ports: [{ published, target: 80 }], content } })
  const deployer = await serving(publishing(9090, 'v1'), { variables: FILLED })
  const safeguards = { variables: BLANK, unset: [{ name: 'KEY', service: 'web' }] }
  await t.rejects(deployer.apply(publishing(8080, 'v2'), { safeguards }), LOSES)
  await t.resolves(deployer.apply(publishing(9090, 'v2'), { safeguards }))
})

t.test('a restart keeps the knowledge of which variables had values', async t => {
  const deployer = await serving(withUrl(''), { variables: FILLED })
  await deployer.order('restart')
  deployer.end('succeeded')
  await t.rejects(deployer.apply(withUrl(''), { safeguards: { unset: [{ name: 'KEY' }] } }), LOSES)
})

t.test('a release with too many variables to record is accepted, and is protected', async t => {
  const filled = Array.from({ length: 2_000 }, (_, index) => `VARIABLE_${index}`)
  const deployer = await serving(withUrl('key'), { variables: { filled, blank: [] } })
  await t.rejects(deployer.apply(withUrl(''), { safeguards: UNSET }), LOSES)
})

t.test('an operator learns nothing about the values of an admin-only application', async t => {
  const deployer = await serving(withUrl('key', { rights: { privileged: true } }))
  await t.rejects(deployer.apply(withUrl(''), { safeguards: UNSET }), /only an admin may change shop: [^;]*$/)
})

t.test('only a plan for an admin tells what has become of an external volume', async t => {
  const deployer = new Deployer().finishUpgrade()
  const lost = { driver: 'hivemind-volume', installed: true, install: 1, placed: 1, made: 1 }
  deployer.put('vm', 'volume.bank_data', lost, { 'hivemind-app': 'bank' })
  const services = { db: mounting('bank_data', { external: true }) }
  t.match((await deployer.plan(services, ADMIN)).refusals.join(), /on a node that has left/)
  t.notMatch(JSON.stringify(await deployer.plan(services)), /on a node that has left/)
})
