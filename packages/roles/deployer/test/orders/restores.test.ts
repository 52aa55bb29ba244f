/** Goal: schedules restart nothing, a restore takes the right backup, and it gives nobody more rights. */
import { BACKUP_RECORD, type RestorePlan, volumeDefinition } from '@hivemind/contracts'
import t from 'tap'
import { RELEASE, REVISION } from '../../src/kinds.ts'
import { ADMIN, changesIn, Deployer, type Services } from '../deployer.ts'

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

function record (deployer: Deployer, name: string, hoursAgo: number, isAdminOnly = false): void {
  const counts = { files: 3, bytes: 9, addedBytes: 9, sizeMiB: 4_096 }
  const parts = [{ type: 'volume', name: 'shop_data', snapshot: 'a'.repeat(64), ...counts }]
  const at = deployer.nowMs - hoursAgo * HOUR_MS
  deployer.put(BACKUP_RECORD.name, name, { subject: 'app/shop', at, secret: 'hivemind-backup.a', parts, isAdminOnly })
}

async function deployed (services = shop('hourly')): Promise<Deployer> {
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
  const followed = (standbySeconds: number): Services =>
    ({ db: { volumes: [{ name: 'data', path: '/data', standbySeconds }, { name: 'logs', path: '/logs' }] } })
  t.match((await new Deployer().plan(followed(60))).refusals, [/upgrade finish/])
  const deployer = await deployed(shop())
  const first = await deployer.apply(followed(60))
  t.same(changesIn(first), ['db change: volumes'])
  t.match(first.notes.slice(1), [
    /are converted.*: data, logs$/, /: data \(every 60s\), logs \(every 60s\)$/, /run together.*: logs$/,
    /no second node has room.*: db$/
  ])
  deployer.end('succeeded')
  t.notOk((await deployer.plan(followed(60))).changed)
  t.match(await deployer.apply(followed(10)), { changed: true, services: [{ action: 'keep' }] })
  deployer.end('succeeded')
  await deployer.order('restart', {})
  t.same(deployer.rows(RELEASE.name).at(-1)?.definition['standbys'], { data: 10, logs: 10 })
  t.match((await deployer.plan(shop())).notes.join(), /lose their standby: data, logs/)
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
    [{ at: '1 week ago' }, /no backup .* from before/], [{ at: 'noon' }, /expected a time/],
    [{ volumes: ['date'] }, /has no volume "date"/], [{ volumes: ['data', 'logs'] }, /lacks the volume logs/],
    [{ undo: true }, /no restore has replaced/], [{ undo: true, at: '1h ago' }, /cannot be combined/],
    [{ cancel: true }, /no restore of shop is underway/], [{ as: 'shop' }, /exists already/]
  ] as const) await t.rejects(deployer.order('restore', input), error)
  t.same(deployer.names('vm'), ['volume.shop_data', 'volume.shop_logs'])
})

t.test('the restore of a removed application says how to get its last backup', async t => {
  const deployer = new Deployer().finishUpgrade()
  await t.rejects(deployer.order('restore'), /there is no application/)
  record(deployer, 'old', 3)
  record(deployer, 'new', 1)
  await t.rejects(deployer.order('restore'), /Apply its file again.* --at new$/)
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
  await t.rejects(deployer.order('scale', { replicas: { db: 1 } }), /its volume logs is gone/)
  await t.rejects(deployer.order('restore'), /add --empty logs/)
  t.match(await deployer.order('restore', { empty: ['logs'] }),
    { restore: { volumes: [{ name: 'data', from: 'backup' }, { name: 'logs', from: 'nothing' }] } })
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
  const [now, then] = [await deployed(shop('hourly', { runtime: { unconfined: true } })), await deployed()]
  record(then, 'new', 1, true)
  for (const deployer of [now, then]) {
    for (const input of [{}, { as: 'copy' }]) await t.rejects(deployer.order('restore', input), /only an admin/)
    t.equal(deployer.rows('vm').length, 2)
    await deployer.order('restore', { as: 'copy' }, ADMIN)
    await t.rejects(deployer.apply(shop(), { app: 'copy' }), /only an admin may change copy: db has the data of shop/)
  }
})
