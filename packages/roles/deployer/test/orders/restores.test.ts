/** Goal: schedules restart nothing, a restore takes the right backup, and it gives nobody more rights. */
import { BACKUP_RECORD, type RestorePlan, volumeDefinition } from '@hivemind/contracts'
import { coversApp } from '@hivemind/role'
import t from 'tap'
import { temporaryNameOf, verdictOf } from '../../src/client/verification.ts'
import { RELEASE, REVISION } from '../../src/kinds.ts'
import { ADMIN, changesIn, Deployer, lossesOf, OPERATOR, type Services } from '../deployer.ts'

const HOUR_MS = 3_600_000
const OWNED = { 'hivemind-app': 'shop' }
const DRY = { ...ADMIN, dryRun: true }

const shop = (backup?: string, more: object = {}): Services => ({
  db: {
    volumes: [
      { name: 'data', path: '/data', ...(backup && { backup }) },
      { name: 'logs', path: '/logs' }
    ],
    ...more
  }
})

function record(deployer: Deployer, name: string, hoursAgo: number, isAdminOnly = false, more = {}): void {
  const { subject = 'app/shop', volume = 'shop_data', ...part }: { subject?: string; volume?: string } = more
  const counts = { files: 3, bytes: 9, addedBytes: 9, sizeMiB: 4_096 }
  const parts = [{ type: 'volume', name: volume, snapshot: 'a'.repeat(64), ...counts, ...part }]
  const at = deployer.nowMs - hoursAgo * HOUR_MS
  deployer.put(BACKUP_RECORD.name, name, { subject, at, secret: 'hivemind-backup.a', parts, isAdminOnly })
}

async function deployed(services = shop('hourly')): Promise<Deployer> {
  const deployer = new Deployer().finishUpgrade()
  await deployer.deploy(services, ADMIN)
  for (const name of ['data', 'logs']) deployer.put('vm', `volume.shop_${name}`, volumeDefinition(), OWNED)
  record(deployer, 'old', 3)
  record(deployer, 'new', 1)
  return deployer
}

t.test('only the first backup of a volume restarts its service, and a rollback keeps the schedule', async t => {
  t.match((await new Deployer().plan(shop('daily'))).refusals, [/upgrade finish/])
  const deployer = await deployed(shop())
  t.match((await deployer.plan(shop())).notes, [/have no backup.*: data, logs$/])
  const first = await deployer.apply(shop('daily'))
  t.same(changesIn(first), ['db change: volumes'])
  t.match(first.notes, [
    /no backup.*: logs$/,
    /schedule: data \(daily\)$/,
    /are converted.*: data$/,
    /only some.*: db$/
  ])
  deployer.end('succeeded')
  t.notOk((await deployer.plan(shop('daily'))).changed)
  t.match(await deployer.apply(shop('hourly')), { changed: true, services: [{ action: 'keep' }] })
  deployer.end('succeeded')
  await deployer.deploy(shop('hourly', { content: 'v2' }))
  await deployer.order('rollback', { release: 1 })
  deployer.end('succeeded')
  t.match(deployer.rows(RELEASE.name).at(-1)?.definition, { origin: 'rollback', backups: { data: 'hourly' } })
  t.notOk((await deployer.plan(shop('hourly'))).changed, 'the volume is converted already')
})

t.test('volumes that run together all get a standby, and the plan says if no second node has room', async t => {
  const followed = (standbySeconds: number): Services => ({
    db: {
      volumes: [
        { name: 'data', path: '/data', standbySeconds },
        { name: 'logs', path: '/logs' }
      ]
    }
  })
  t.match((await new Deployer().plan(followed(60))).refusals, [/upgrade finish/])
  const deployer = await deployed(shop())
  const first = await deployer.apply(followed(60))
  t.same(changesIn(first), ['db change: volumes'])
  t.match(first.notes.slice(1), [
    /are converted.*: data, logs$/,
    /: data \(every 60s\), logs \(every 60s\)$/,
    /used together.*: logs$/,
    /no second node has room.*: db$/
  ])
  deployer.end('succeeded')
  t.notOk((await deployer.plan(followed(60))).changed)
  t.match(await deployer.apply(followed(10)), { changed: true, services: [{ action: 'keep' }] })
  deployer.end('succeeded')
  await deployer.order('restart', {})
  t.same(deployer.rows(RELEASE.name).at(-1)?.definition['standbys'], { data: 10, logs: 10 })
  t.strictSame(await lossesOf(async terms => await deployer.plan(shop(), terms)), [
    'unprotects:shop/data/standby',
    'unprotects:shop/logs/standby'
  ])
})

t.test('a restore takes the newest backup up to its time, and bad input changes nothing', async t => {
  const deployer = await deployed()
  const chosen = async (input: Record<string, unknown>): Promise<unknown> =>
    ((await deployer.order('restore', input, DRY)) as RestorePlan).restore.record
  t.same(
    [await chosen({}), await chosen({ at: '2 hours ago' }), await chosen({ record: 'old' })],
    ['new', 'old', 'old']
  )
  for (const [input, error] of [
    [{ at: '1 week ago' }, /no backup .* from before/],
    [{ at: 'noon' }, /expected a time/],
    [{ volumes: ['date'] }, /has no volume "date"/],
    [{ volumes: ['data', 'logs'] }, /does not include the volume logs/],
    [{ undo: true }, /no restore has replaced/],
    [{ undo: true, at: '1h ago' }, /cannot be combined/],
    [{ cancel: true }, /no restore of shop is underway/],
    [{ as: 'shop' }, /already exist/]
  ] as const)
    await t.rejects(deployer.order('restore', input), error)
  t.same(deployer.names('vm'), ['volume.shop_data', 'volume.shop_logs'])
})

t.test('only an admin restores a removed application, or a volume that has left the file', async t => {
  const removed = new Deployer().finishUpgrade()
  const changed = await deployed({ db: {} })
  await t.rejects(removed.order('restore'), /there is no application/)
  record(removed, 'new', 1)
  await t.rejects(removed.order('restore', { as: 'copy' }, ADMIN), /a copy needs/)
  await t.rejects(changed.order('restore', { as: 'copy', volumes: ['data'] }, ADMIN), /has no volume "data"/)
  for (const deployer of [removed, changed]) {
    for (const more of [{}, { empty: ['data'] }])
      await t.rejects(deployer.order('restore', { volumes: ['data'], ...more }), /only an admin .*no release mounts/)
    const { restore } = (await deployer.order('restore', { volumes: ['data'] }, ADMIN)) as RestorePlan
    t.same([restore.record, restore.isUnmounted], ['new', true])
    t.has(await deployer.role.ask('app-restore-status', { name: 'shop' }, true), { restore: { id: restore.id } })
  }
})

t.test('the volume of a removed application is restored at the size of its data, and can grow', async t => {
  const deployer = new Deployer().finishUpgrade()
  record(deployer, 'new', 1, false, { sizeMiB: 12_288, neededMiB: 3_277 })
  await deployer.order('restore', {}, ADMIN)
  const { disks, grows } = deployer.rows('vm').find(({ name }) => name.includes('.new-'))?.definition ?? {}
  t.strictSame({ disks, grows }, { disks: [{ name: 'data', sizeMiB: 4_480 }], grows: true })
})

t.test('a restored volume gets the host names of its backup, or else keeps the present ones', async t => {
  const [present, saved] = ['present', 'saved'].map(name => [{ service: 'db', name }])
  for (const [hostNames, expected] of [
    [saved, saved],
    [undefined, present]
  ]) {
    const deployer = await deployed()
    deployer.put('vm', 'volume.shop_data', { ...volumeDefinition(), hostNames: present }, OWNED)
    record(deployer, 'newest', 0.5, false, { hostNames })
    await deployer.order('restore', { volumes: ['data'] })
    t.strictSame(deployer.rows('vm').find(({ name }) => name.includes('.new-'))?.definition['hostNames'], expected)
  }
})

t.test('volumes that were backed up one by one come back together, but no namesake of theirs does', async t => {
  const deployer = await deployed()
  record(deployer, 'unmounted', 0.5, true, { subject: 'volume/shop_logs', volume: 'shop_logs' })
  record(deployer, 'namesake', 0.25, false, { subject: 'volume/shop_data' })
  const { restore, warnings } = (await deployer.order('restore', {}, DRY)) as RestorePlan
  t.same(
    [restore.record, ...restore.volumes.map(({ name, at }) => [name, at])],
    ['unmounted', ['data', '2027-01-04T23:00:00.000Z'], ['logs', undefined]]
  )
  t.same(warnings, ['these volumes come from earlier backups than the others: data'])
})

t.test('a backup that lacks a volume is not said to work', async t => {
  const deployer = await deployed()
  const verdict = async (): Promise<string> => {
    const plan = (await deployer.order('restore', { as: 'copy' }, DRY)) as RestorePlan
    const { end, verdict } = verdictOf(plan, { outcome: 'restored', reason: '', lastLines: [] })
    return `${end.outcome}: ${verdict}`
  }
  t.match(await verdict(), /^restored: works: .* with these volumes empty: logs$/)
  const volumes = [
    { name: 'data', path: '/data' },
    { name: 'logs', path: '/logs', backup: 'daily' }
  ]
  await deployer.apply({ db: { volumes } }, {}, { ...OPERATOR, accept: ['unprotects:shop/data'] })
  deployer.end('succeeded')
  t.match(await verdict(), /^partial: is partial: it lacks the volume logs,/)
  record(deployer, 'without data', 0, false, { volume: 'shop_logs' })
  deployer.put('vm', 'volume.shop_data', { ...volumeDefinition(), placed: 1 }, OWNED)
  t.match(await verdict(), /^partial: is partial: no backup covers the volume data\. Write "data: /)
  await deployer.apply({ db: { volumes } }, { backups: { data: 'none' } })
  deployer.end('succeeded')
  t.match(await verdict(), /^restored: works: .* with these volumes empty: data$/)
})

t.test('a volume that the newest backup lacks comes from an earlier one, as long as it has a schedule', async t => {
  const deployer = await deployed()
  record(deployer, 'without data', 0, false, { volume: 'shop_logs' })
  const sources = async () =>
    ((await deployer.order('restore', {}, DRY)) as RestorePlan).restore.volumes.map(({ name, at }) => [name, at])
  t.same(await sources(), [['logs', undefined]])
  deployer.put('vm', 'volume.shop_data', { ...volumeDefinition(), backup: 'hourly' }, OWNED)
  t.same(await sources(), [
    ['data', '2027-01-04T23:00:00.000Z'],
    ['logs', undefined]
  ])
})

t.test('a restore and a release exclude each other', async t => {
  const deployer = await deployed()
  await deployer.order('restore')
  t.match(deployer.rows('vm').at(-1)?.definition, {
    disks: [{ sizeMiB: 4_096 }],
    replaces: { name: 'volume.shop_data' }
  })
  await t.rejects(deployer.order('restart'), /is being restored/)
  await deployer.order('restore', { cancel: true })
  await deployer.order('restart')
  await t.rejects(deployer.order('restore'), /is being rolled out/)
})

t.test('a volume that is gone begins empty only if somebody says so', async t => {
  const deployer = await deployed()
  await deployer.order('scale', { replicas: { db: 0 } })
  deployer.put('vm', 'volume.shop_logs', null)
  await t.rejects(deployer.order('scale', { replicas: { db: 1 } }), /the volume shop_logs is gone/)
  await t.rejects(deployer.order('restore'), /add --empty logs/)
  t.match(await deployer.order('restore', { empty: ['logs'] }), {
    restore: {
      volumes: [
        { name: 'data', from: 'backup' },
        { name: 'logs', from: 'nothing' }
      ]
    }
  })
})

t.test('a copy has no routes, schedules or way out until a file is applied to it', async t => {
  const deployer = await deployed(shop('hourly', { ports: [{ published: 5432, target: 5432 }] }))
  t.match(await deployer.order('restore', { as: 'copy' }), { app: 'copy', exposed: { length: 0 } })
  const { spec } = REVISION.schema.parse(deployer.rows(REVISION.name).at(-1)?.definition)
  t.match(spec, { networks: [{ internal: true }], copy: { of: 'shop', isAdminOnly: false } })
  t.notMatch(JSON.stringify(deployer.role.resources.filter(({ name }) => name.includes('copy'))), 'hourly')
  t.match(changesIn(await deployer.plan(shop(), ADMIN, 'copy')), [/copy, networks/])
  await t.rejects(deployer.plan(shop('hourly', { copy: spec.copy })), /only a restore sets/)
})

t.test('a restore keeps data admin-only if its application is so, or was at the time of the backup', async t => {
  const now = await deployed(shop('hourly', { runtime: { unconfined: true } }))
  const then = await deployed()
  record(then, 'new', 1, true)
  for (const deployer of [now, then]) {
    for (const input of [{}, { as: 'copy' }]) await t.rejects(deployer.order('restore', input), /only an admin/)
    t.equal(deployer.rows('vm').length, 2)
    await deployer.order('restore', { as: 'copy' }, ADMIN)
    await t.rejects(deployer.apply(shop(), { app: 'copy' }), /only an admin may change copy: db has the data of shop/)
  }
})

t.test('the volumes that come from an admin-only backup are marked from their creation', async t => {
  const removed = new Deployer().finishUpgrade()
  const open = await deployed()
  for (const [deployer, input] of [
    [removed, {}],
    [open, { as: 'copy' }]
  ] as const) {
    record(deployer, 'new', 1, true)
    await deployer.order('restore', input, ADMIN)
    t.equal(deployer.rows('vm').find(({ name }) => name.includes('_data.new-'))?.tags['hivemind-admin-only'], 'true')
  }
  await t.rejects(removed.apply(shop()), /the volumes of a removed admin-only application/)
  t.strictSame(await lossesOf(async terms => await open.order('restore', {}, terms), ADMIN), ['opens:shop'])
})

t.test('an admin-only backup closes the unmarked volumes that an application has left', async t => {
  const deployer = new Deployer().finishUpgrade()
  deployer.put('vm', 'volume.shop_data', { driver: 'hivemind-volume' }, { 'hivemind-app': 'shop' })
  record(deployer, 'new', 1, true)
  await t.rejects(deployer.apply(shop()), /the volumes of a removed admin-only application/)
})

t.test('no token covers the copy of backup verify without its source, however long that name is', async t => {
  const head = 'customer-portal-backend-eu'
  const own = [head, `${head}-*`]
  const wide = ['customer-*']
  const whole = [`${head}*`]
  const readersOf = (source: string): string[][] =>
    [own, wide, whole, ['*-verify-*']].filter(apps => coversApp({ apps }, temporaryNameOf(source)))
  t.strictSame(readersOf(head), [own, wide, whole])
  t.strictSame(readersOf(`${head}1`), [wide, whole])
  t.equal(temporaryNameOf(`${head}1`).length, 40)
})
