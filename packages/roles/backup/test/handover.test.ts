/** What the next holder still knows after the role has moved or restarted, in the model. */
import { BACKUP_REPOSITORY } from '@hivemind/contracts'
import { ResticError } from '@hivemind/system/restic'
import t from 'tap'
import { problemsOf } from '../src/monitoring/problems.ts'
import { DAY_MS, HOUR_MS } from '../src/retention.ts'
import { hasData } from '../src/view.ts'
import { SHOP, World } from './model.ts'

async function backedUp(): Promise<World> {
  const world = new World()
  await world.enable()
  await world.run(10)
  return world
}

/** The next holder takes one turn, in which no attempt ends. */
async function move(world: World): Promise<void> {
  world.changeHolder()
  await world.run(1, 1)
}

async function failing(): Promise<World> {
  const world = await backedUp()
  world.moods['a'] = 'fails'
  world.now += HOUR_MS
  await world.run(10)
  return world
}

async function withFailingPrune(): Promise<World> {
  const world = await backedUp()
  world.pruneError = new ResticError('it cannot prune')
  world.now += DAY_MS
  await world.run(15)
  return world
}

async function withMissingBackup(): Promise<World> {
  const world = await backedUp()
  world.isChecked = false
  world.repositories.get(`/bucket/${SHOP}`)?.snapshots.splice(0)
  world.now += HOUR_MS
  await world.run(10)
  return world
}

t.test('the next holder makes a backup that was ordered, and makes it once', async t => {
  const world = await backedUp()
  const before = world.shop.backups.find(hasData)?.at ?? 0
  const { writes } = world
  await world.holder.workers.get(SHOP)?.request()
  t.equal(world.writes, writes, 'the first holder has not begun it')
  world.changeHolder()
  await world.run(10)
  t.ok((world.shop.backups.find(hasData)?.at ?? 0) > before)
  t.strictSame(world.shop.repository?.tags, {})
})

t.test('a failing backup stays a problem after a move, gets its cause back, and ends with a success', async t => {
  const world = await failing()
  const causes = (): string[] => problemsOf(world.holder).map(({ cause }) => cause)
  world.moods['a'] = 'hangs'
  await world.run(2)
  await move(world)
  t.strictSame(causes(), [
    `${SHOP} cannot be backed up: it failed before the role moved or restarted, and is being tried again`
  ])
  world.moods['a'] = 'fails'
  await world.run(3)
  t.strictSame(causes(), [`${SHOP} cannot be backed up: on a: restic was ended by SIGKILL`])
  world.moods['a'] = 'works'
  await world.run(10)
  await move(world)
  t.strictSame(world.problems, [])
})

t.test('further tries write nothing about the failure', async t => {
  const world = await failing()
  const index = world.shop.repository?.changedIndex
  await world.run(30)
  await move(world)
  t.equal(world.shop.repository?.changedIndex, index)
})

t.test('a failing prune stays a problem after a move', async t => {
  const world = await withFailingPrune()
  await move(world)
  t.strictSame(world.problems, [`backup-prune-failed ${SHOP}`])
})

t.test('a failing prune is forgotten if a holder that ignores the tags has pruned since', async t => {
  const world = await withFailingPrune()
  const row = world.rows.get(world.shop.repository?.name ?? '')
  const definition = { ...row?.definition, prunedAt: world.now }
  world.put(BACKUP_REPOSITORY.name, row?.name ?? '', { ...row, definition })
  await move(world)
  t.strictSame(world.problems, [])
})

t.test('missing backups stay a problem after a move', async t => {
  const world = await withMissingBackup()
  const before = problemsOf(world.holder)
  await move(world)
  t.strictSame([world.problems, problemsOf(world.holder)], [[`backup-missing ${SHOP}`], before])
})

for (const [command, mend] of [
  ['enable --forget-missing', async (world: World) => await world.enable({ forgetMissing: true })],
  ['repair', async (world: World) => await world.repair(SHOP)]
] as const) {
  t.test(`backup ${command} ends the problem that another holder has found`, async t => {
    const world = await withMissingBackup()
    await move(world)
    await mend(world)
    await world.run(1, 1)
    t.strictSame(world.problems, [])
  })
}

t.test('a restored cluster does not report the faults of the original', async t => {
  const world = await withFailingPrune()
  await world.holder.workers.get('cluster')?.request()
  await world.run(3)
  world.restore()
  await world.run(1, 1)
  t.strictSame(world.problems, ['backups-read-only role/hivemind-backup'])
})
