/** The snapshot before a release: what waits for it, when it is skipped or dropped, and which one is pinned. */
import { RELEASE_SNAPSHOT_SUPPORT } from '@hivemind/contracts'
import t from 'tap'
import { nextNumber } from '../../src/releases/checks.ts'
import { findBackupBefore } from '../../src/rollout/snapshots/status.ts'
import { inventoryOf } from '../../src/state/inventory.ts'
import { Snapshot } from '../../src/state/snapshot.ts'
import { Model } from '../model/model.ts'
import { backedUp, dropSnapshot, rollOut, shop, startsOf, uploads, version } from '../model/shop.ts'

const statesOf = ({ snapshots }: Model): string[] =>
  snapshots.all.map(
    ({ release, state, reason, isPinned }) =>
      `${release} ${state}${isPinned ? ', pinned' : ''}${reason && `: ${reason}`}`
  )
const backupBefore = ({ view }: Model, release: number): string | null =>
  findBackupBefore({ app: 'shop', release }, new Snapshot(view))
const failing = (number: number) => shop({ migrate: { ...version(number), image: 'crashes' } })

t.test('a first release, and one without a job or a new image on a volume, get no snapshot', async t => {
  const model = await backedUp()
  await rollOut(model, shop({ db: version(2), worker: { image: 'differs' } }))
  t.strictSame(statesOf(model), [])
  t.throws(() => backupBefore(model, 2), /that release got no snapshot/)
  t.throws(() => backupBefore(model, 9), /no such release/)
})

const CHANGES = [
  ['a job', { migrate: version(2) }],
  ['a new image', { db: { image: 'differs' } }]
] as const
for (const [what, change] of CHANGES) {
  t.test(`${what} waits for the snapshot, and not for its upload`, async t => {
    const model = await backedUp()
    const { running, snapshots } = model
    snapshots.isBucketUp = false
    snapshots.hanging.add('a')
    model.client.backups = undefined // It still gets one if the same release ends the schedule.
    model.client.apply(shop(change))
    await model.wait(20_000)
    t.strictSame([statesOf(model), startsOf(model), model.running], [['2 wanted'], [], running])
    snapshots.hanging.clear()
    await model.reach('done')
    t.strictSame([statesOf(model), model.client.app.serving, backupBefore(model, 2)], [['2 taken'], 2, null])
  })
}

t.test('a release fails before its migration if one of two nodes takes no snapshot', async t => {
  const model = await backedUp(shop({ worker: uploads(false) }))
  const volume = model.log.find('vm', 'volume.shop_uploads')
  if (volume !== undefined) model.log.change(volume, {}, 'b')
  model.snapshots.hanging.add('b')
  await rollOut(model, shop({ worker: uploads(false), migrate: version(2) }))
  const reason = 'a node has not taken it within 30 s'
  t.strictSame([statesOf(model), startsOf(model), model.client.app.serving], [[`2 skipped: ${reason}`], [], 1])
  t.equal(
    model.client.app.rollout?.failure?.reason,
    `it was not started, because the snapshot of the volumes failed: ${reason}`
  )
})

t.test('a new image does not get to its volume without a snapshot', async t => {
  const model = await backedUp()
  const { running } = model
  model.snapshots.hanging.add('a')
  await rollOut(model, shop({ db: { image: 'differs' } }))
  t.strictSame([model.events, model.running, model.client.app.serving], [[], running, 1])
})

t.test('a release goes on without a snapshot while backups are off', async t => {
  const model = await backedUp()
  model.snapshots.capabilities = [RELEASE_SNAPSHOT_SUPPORT.orders, RELEASE_SNAPSHOT_SUPPORT.takes]
  await rollOut(model, shop({ migrate: version(2) }))
  t.strictSame([statesOf(model), model.client.app.serving], [['2 skipped: backups are not enabled'], 2])
})

t.test('an upgrade that is finished between two jobs brings no snapshot with the changes of the first', async t => {
  const model = await backedUp()
  const { capabilities } = model.snapshots
  model.snapshots.capabilities = []
  model.client.apply({ ...shop(), seed: { job: true, dependsOn: [{ service: 'migrate', condition: 'completed' }] } })
  await model.until(() => startsOf(model).length > 0)
  t.strictSame(statesOf(model), [])
  model.snapshots.capabilities = capabilities
  await model.reach('done')
  t.strictSame(statesOf(model), ['2 skipped: the release had already begun'])
})

t.test('the first failure stays pinned through retries and a rollback, until an applied release passes', async t => {
  const model = await backedUp()
  const pinned = (): readonly string[] => statesOf(model).filter(text => text.includes('pinned'))
  for (let number = 2; number <= 14; number++) await rollOut(model, failing(number))
  t.equal(model.client.app.rollout?.hasRunJob, true)
  model.client.rollback(1)
  await model.reach('done')
  t.strictSame([pinned(), statesOf(model).length], [['2 saved, pinned'], 10])
  await rollOut(model, shop({ migrate: version(16) }))
  await rollOut(model, failing(17))
  t.strictSame(pinned(), ['17 saved, pinned'])
})

t.test('a dropped snapshot is a problem until the next backup, and the refusal names the one before it', async t => {
  const model = await backedUp()
  model.snapshots.record('earlier', 1)
  await dropSnapshot(model)
  t.strictSame(
    model.problems.map(({ type }) => type),
    ['snapshot-dropped']
  )
  model.snapshots.record('later', model.now)
  await model.wait(1_000)
  t.strictSame(model.problems, [])
  t.throws(() => backupBefore(model, 2), /was dropped \(no space\).*: replace --before-release with --at earlier$/)
})

t.test('a volume that leaves its node before the upload drops the snapshot', async t => {
  const model = await backedUp()
  model.snapshots.isBucketUp = false
  await rollOut(model, failing(2))
  const volume = model.log.find('vm', 'volume.shop_data')
  if (volume !== undefined) model.log.change(volume, {}, 'b')
  await model.wait(1_000)
  t.strictSame(statesOf(model), ['2 dropped: the volume shop_data was moved, replaced or removed'])
})

t.test('the snapshot outlasts its application, whose successor does not use its number again', async t => {
  const model = await backedUp()
  model.snapshots.isBucketUp = false
  await rollOut(model, failing(2))
  model.client.order({ removing: true })
  await model.until(() => model.client.row === undefined)
  for (const row of model.log.rows) if (/^hivemind-(release|revision)$/.test(row.kind)) model.log.remove(row)
  t.equal(nextNumber('shop', inventoryOf(model.view)), 3)
  model.snapshots.isBucketUp = true
  await model.wait(1_000)
  t.strictSame([statesOf(model), backupBefore(model, 2)], [['2 saved, pinned'], 'shop.before-2'])
})

t.test('a new image for a stopped service waits for its snapshot too', async t => {
  const model = await backedUp()
  model.client.order({ stopped: ['db', 'web', 'worker'] })
  await model.until(() => model.running.length === 0)
  model.snapshots.isBucketUp = false
  model.snapshots.hanging.add('a')
  model.client.apply(shop({ db: { image: 'differs' } }))
  await model.wait(20_000)
  t.strictSame([statesOf(model), model.client.app.serving], [['2 wanted'], 1])
  model.snapshots.hanging.clear()
  await model.reach('done')
  t.strictSame([statesOf(model), model.client.app.serving, model.running], [['2 taken'], 2, []])
})

t.test('the first migration waits for a snapshot of a database that has started early', async t => {
  const model = new Model()
  model.client.backups = { data: 'hourly' }
  model.client.apply(shop())
  model.client.order({ stopped: ['web', 'worker'], starting: ['db'], startedEarly: ['db'] })
  await model.until(() => model.client.app.starting?.length === 0)
  const { running, snapshots } = model
  model.events.length = 0
  snapshots.hanging.add('a')
  model.client.order({ stopped: undefined })
  await model.wait(20_000)
  t.strictSame([statesOf(model), startsOf(model), model.running], [['1 wanted'], [], running])
  snapshots.hanging.clear()
  await model.reach('done')
  t.strictSame([statesOf(model), model.client.app.serving], [['1 saved'], 1])
})
