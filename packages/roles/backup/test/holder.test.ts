/** What the holder does over days, in the model. */
import { chooseBackup, DEFAULT_BACKUPS, SAVED_HOST_NAMES, VOLUME_DRIVER } from '@hivemind/contracts'
import { ResticError } from '@hivemind/system/restic'
import t from 'tap'
import { config } from '../src/config.ts'
import { backupLosses } from '../src/health/losses.ts'
import { backupMetrics, problemsOf } from '../src/monitoring/problems.ts'
import { DAY_MS, expiredBackups, HOUR_MS, MINUTE_MS } from '../src/retention.ts'
import { secretOf, TARGET_SECRET } from '../src/target.ts'
import { type Backup, emptySubject, hasData } from '../src/view.ts'
import { IMAGE, SHOP, World } from './model.ts'

async function backedUp(): Promise<World> {
  const world = new World()
  await world.enable()
  await world.run(10)
  return world
}

async function passDays(world: World, days: number): Promise<void> {
  for (let left = days; left > 0; left--) {
    world.now += DAY_MS
    await world.run(12)
  }
}

t.test('volumes are saved once in their interval, and an image only once', async t => {
  const world = await backedUp()
  await world.run(180)
  t.equal(world.stored.length, 1 + 4 * 2)
})

t.test('a backup records the host names of a volume, once the upgrade is finished', async t => {
  const world = new World()
  const hostNames = [{ service: 'queue', name: '0123456789ab' }]
  const volume = world.rows.get('volume.shop_a')
  world.put('vm', 'volume.shop_a', { ...volume, definition: { ...volume?.definition, hostNames } })
  const saved = () =>
    world.view.subjects[SHOP]?.backups.flatMap(({ parts }) => parts).find(({ name }) => name === 'shop_a')
  await world.enable()
  await world.run(10)
  t.strictSame([saved()?.type, saved()?.hostNames], ['volume', undefined])
  world.capabilities.push(SAVED_HOST_NAMES)
  await world.run(70)
  t.strictSame(saved()?.hostNames, hostNames)
})

t.test('a preview gets no repository, and its images are not saved', async t => {
  const world = new World()
  world.put('hivemind-app', 'shop', { definition: { wanted: 1, serving: 1, preview: { seconds: 1, expiresAt: 1 } } })
  for (const node of ['a', 'b']) world.put('vm', `volume.shop_${node}`, { definition: { driver: VOLUME_DRIVER } })
  await world.enable()
  await world.run(10)
  t.same([world.view.subjects[SHOP]?.repository, world.stored, world.problems], [undefined, [], []])
})

for (const [mood, cause] of [
  ['hangs', 'a has made no progress for 15 minutes'],
  ['fails', 'on a: restic was ended by SIGKILL'],
  ['lies', 'lacks a snapshot that a node has reported'],
  ['omits', 'a has not saved what was ordered'],
  ['down', 'the node of volume shop_a is unreachable']
] as const) {
  t.test(`a lasting failure is a problem with its cause: ${cause}`, async t => {
    const world = await backedUp()
    const { recorded } = world
    world.moods['a'] = mood
    await world.run(36, 5 * MINUTE_MS)
    t.same(world.problems, [`backup-failed ${SHOP}`, `backup-overdue ${SHOP}`])
    t.match(problemsOf(world.holder).find(({ type }) => type === 'backup-failed')?.cause, cause)
    t.match(problemsOf(world.holder).find(({ type }) => type === 'backup-overdue')?.cause, cause)
    t.same(world.recorded, recorded)
    const age = backupMetrics(world.holder)[0]?.samples.find(([{ subject }]) => subject === SHOP)?.[1] ?? 0
    t.equal(Math.floor(age / 3_600), 3)
  })
}

t.test('while one node is down, the volumes of the others keep their schedule, and the problem stays', async t => {
  const world = await backedUp()
  world.capabilities.push(DEFAULT_BACKUPS)
  const newest = (count: number): string[] =>
    world.shop.backups
      .filter(hasData)
      .slice(0, count)
      .map(({ parts }) => parts.map(({ name }) => name).join())
  world.moods['a'] = 'down'
  await world.run(36, 5 * MINUTE_MS)
  t.strictSame(newest(2), ['shop_b', 'shop_a,shop_b'])
  t.ok(world.now - (world.shop.backups[0]?.at ?? 0) < 1.5 * HOUR_MS, 'it is not only the first one')
  t.same(world.problems, [`backup-failed ${SHOP}`, `backup-overdue ${SHOP}`])
  world.moods['a'] = 'works'
  await world.run(2, 5 * MINUTE_MS)
  await world.run(10)
  t.strictSame([newest(1), world.problems], [['shop_a,shop_b'], []])
})

t.test('only the first backup enable turns on the default schedule', async t => {
  for (const isUpgraded of [false, true]) {
    const world = isUpgraded ? await backedUp() : new World()
    world.capabilities.push(DEFAULT_BACKUPS)
    await world.run(1)
    for (const keys of [{}, { AWS_ACCESS_KEY_ID: 'new' }]) {
      await world.enable({ keys })
      await world.run(10)
      t.equal(world.view.subjects['cluster']?.repository?.savesByDefault, isUpgraded ? undefined : true)
    }
  }
})

t.test('a failed backup stays a problem while a promotion briefly takes its volume away', async t => {
  const world = await backedUp()
  world.moods['a'] = 'fails'
  await world.run(18, 5 * MINUTE_MS)
  const volumes = [...world.rows.values()].filter(({ name }) => name.startsWith('volume.'))
  t.same(world.problems, [`backup-failed ${SHOP}`])
  for (const { kind, name, parent } of volumes) world.put(kind, name, { parent, definition: { driver: VOLUME_DRIVER } })
  await world.run(3, 1_000)
  t.same(world.problems, [`backup-failed ${SHOP}`])
  await world.run(3, MINUTE_MS)
  t.same(world.problems, [], 'but not for long once nothing has a schedule')
})

t.test('a restored cluster fetches its images, and writes nothing until an admin confirms', async t => {
  const world = await backedUp()
  const { writes } = world
  world.images = []
  world.restore()
  await passDays(world, 3)
  t.same([world.images, world.writes], [[IMAGE], writes])
  t.match(world.problems.join(), 'backups-read-only')
  await t.rejects(world.enable(), /add --yes/)
  await world.enable({ yes: true })
  await world.run(12)
  t.same(world.problems, [])
})

t.test('snapshots that the old cluster made after its last own backup are never pruned', async t => {
  const world = await backedUp()
  world.repositories.get(`/bucket/${SHOP}`)?.snapshots.push({ id: 'unlisted', at: world.now, tags: [] })
  world.restore()
  await world.enable({ yes: true })
  await passDays(world, 3)
  t.same(
    world.stored.filter(id => !world.recorded.includes(id)),
    ['unlisted']
  )
})

t.test('nothing is pruned once a copy of the cluster writes to the same place', async t => {
  const world = await backedUp()
  const [ofCluster] = world.repositories.values()
  ofCluster?.snapshots.push({ id: 'rival', at: world.now, tags: ['lineage=7'] })
  await passDays(world, 2)
  t.equal(world.stored.length, 1 + 3 * 2)
  t.same(world.problems, [`backup-prune-failed ${SHOP}`, 'backup-prune-failed cluster'])
})

for (const [reason, type] of [
  ['other', 'backup-prune-failed'],
  ['damaged', 'backup-damaged']
] as const) {
  t.test(`${type} lasts until a prune succeeds, although nothing is left to forget`, async t => {
    const world = new World()
    if (reason === 'damaged') world.capabilities = [] // After `upgrade finish`, reading back decides that.
    await world.enable()
    await world.run(10)
    world.pruneError = new ResticError('it cannot prune', reason)
    await passDays(world, 2)
    t.same(world.problems, [`${type} ${SHOP}`])
    world.pruneError = null
    await passDays(world, 1)
    t.same(world.problems, [])
  })
}

t.test('while the cluster cannot be backed up, the snapshots that its last backup lists stay', async t => {
  const world = await backedUp()
  const [ofCluster] = world.repositories.values()
  Object.defineProperty(ofCluster, 'isLocked', { get: () => true, set: () => {} }) // A lock that is not stale.
  await passDays(world, 3)
  t.equal(world.stored.length, 1 + 4 * 2)
  t.same(world.problems, ['backup-failed cluster', 'backup-overdue cluster'])
})

t.test('a backup that is being restored does not expire, and nothing is pruned meanwhile', async t => {
  const world = await backedUp()
  const [snapshot = ''] = world.stored
  world.put('vm', 'volume.new', {
    parent: 'a',
    definition: { restored: { subject: SHOP, snapshot, at: 0 }, replaces: { set: 'abc', at: 1, name: 'volume.data' } }
  })
  await passDays(world, 3)
  t.same([world.recorded.includes(snapshot), world.stored.length], [true, 1 + 4 * 2])
})

t.test('a repository that has vanished is a problem, and only an admin starts it anew', async t => {
  const world = await backedUp()
  world.isChecked = false
  world.repositories.delete(`/bucket/${SHOP}`)
  await passDays(world, 1)
  t.match(world.problems.join(), `backup-missing ${SHOP}`)
  t.notOk(world.repositories.has(`/bucket/${SHOP}`))
  await t.rejects(world.enable({ yes: true }), /is missing 2 of the listed backups/)
  await world.enable({ forgetMissing: true })
  await world.run(12)
  t.same([world.problems, world.stored.length], [[], 3])
})

t.test('the backups of the volumes of a removed application stay, and its images go', async t => {
  const world = await backedUp()
  for (const { name, kind } of [...world.rows.values()]) if (!kind.startsWith('hivemind-backup')) world.remove(name)
  await passDays(world, 3)
  t.same([world.stored, world.stored.length, world.problems], [world.recorded, 2, []])
})

t.test('a removed application without volumes leaves no secret', async t => {
  const world = new World()
  world.isChecked = false
  for (const node of ['a', 'b']) world.remove(`volume.shop_${node}`)
  world.put('vm', 'shop.db.1.1', { parent: 'a', tags: { 'hivemind-app': 'shop' }, definition: { replica: {} } })
  await world.enable()
  await world.run(10)
  t.equal(world.stored.length, 1)
  for (const name of ['shop', 'shop.1', 'shop.db.1', 'shop.db.1.1']) world.remove(name)
  await passDays(world, 2)
  t.same([world.stored, [...world.secrets.keys()]], [[], [TARGET_SECRET]])
})

t.test('hypervisors get their own keys, and keep them when the others change', async t => {
  const world = new World()
  const keysOf = (id: string): object => ({ AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: id })
  const location = 's3:http://127.0.0.1/bucket'
  await t.rejects(world.enable({ location, keys: keysOf('voter'), hypervisorKeys: {} }), /needs AWS_ACCESS_KEY_ID/)
  await world.enable({ location, keys: keysOf('voter'), hypervisorKeys: keysOf('node') })
  await world.enable({ location, keys: keysOf('changed') })
  await world.run(1)
  t.same(JSON.parse(world.secrets.get(secretOf(SHOP)) ?? '').keys, keysOf('node'))
  await t.rejects(world.enable({ location: `${location}2`, keys: keysOf('voter') }), /--hypervisor-keys-file/)
  const mirror = { location: `${location}2`, keys: keysOf('voter') }
  for (const [path, one] of [...world.repositories]) world.repositories.set(path.replace('bucket', 'bucket2'), one)
  await world.enable({ ...mirror, readOnly: true })
  await t.rejects(world.enable({ ...mirror, yes: true }), /--hypervisor-keys-file/, 'also after a restore from a copy')
})

t.test('a volume that only has the tag of an application is no part of its backups', async t => {
  const world = new World()
  const { tags, definition } = world.rows.get('volume.shop_a')!
  world.put('vm', 'volume.shop_dropped', { parent: 'c', tags, definition })
  t.same(
    [world.shop.sources.map(({ name }) => name), world.shop.hosts],
    [
      ['shop_a', 'shop_b'],
      ['a', 'b']
    ]
  )
  t.match(world.view.subjects['volume/shop_dropped'], { isAdminOnly: true, sources: [{ node: 'c' }] })
})

t.test('the default retention keeps a day of hourly backups, and daily, weekly and monthly ones', async t => {
  const backups = Array.from(
    { length: 365 * 24 },
    (_, age) =>
      ({
        at: Date.UTC(2030, 5, 12, 23) - age * HOUR_MS,
        parts: [{ type: 'volume', name: 'data' }]
      }) as Backup
  )
  const expired = new Set(expiredBackups({ ...emptySubject(SHOP), backups }, config.parse({})))
  const days = backups.filter(one => !expired.has(one)).map(({ at }) => new Date(at).toISOString().slice(5, 10))
  t.equal(
    days.join(' '),
    `${'06-12 '.repeat(24)}06-11 06-10 06-09 06-08 06-07 06-06 06-02 05-31 05-26 04-30 03-31 02-28 01-31`
  )
})

t.test('a backup from a clock a year ahead promises no later writes, and does not stay the newest', async t => {
  const world = await backedUp()
  const chosenAt = (rows = world.rows): number =>
    chooseBackup({ subject: SHOP, names: ['shop_a'], at: undefined, atMs: Number.NaN, now: world.now }, [
      ...rows.values()
    ]).at
  const earlier = new Map(world.rows)
  const firstAt = chosenAt()
  world.now += 365 * DAY_MS
  await world.run(10)
  await world.holder.workers.get(SHOP)?.request()
  world.now -= 365 * DAY_MS
  t.equal(chosenAt(new Map([...earlier, ...world.rows])), firstAt)
  const correctedAt = world.now
  await world.run(20)
  t.same([chosenAt() - correctedAt, world.recorded.length, world.problems], [2 * MINUTE_MS, 3, []])
})

t.test('a failed backup is made as soon as its node is back', async t => {
  const world = await backedUp()
  world.moods['a'] = 'down'
  await world.run(18, 5 * MINUTE_MS)
  t.same(world.problems, [`backup-failed ${SHOP}`])
  world.moods['a'] = 'works'
  await world.run(4, 1_000)
  t.same(world.problems, [])
})

t.test('a record that is dated back does not displace the last backup of that day', async t => {
  const backups = [50, 1, 23].map(hour => ({ at: hour * HOUR_MS, parts: [{ type: 'volume', name: 'data' }] }) as Backup)
  const expired = expiredBackups({ ...emptySubject(SHOP), backups }, config.parse({ keepLast: 1, keepHourly: 0 }))
  t.strictSame(
    expired.map(({ at }) => at),
    [HOUR_MS]
  )
})

t.test('a record that is dated back is the newest, but hides no other from a search by time', async t => {
  const rows = [...(await backedUp()).rows.values()]
  const choose = (at: string | undefined, all = rows): string =>
    chooseBackup({ subject: SHOP, names: ['shop_a'], at, atMs: Infinity, now: Infinity }, all).name
  const real = choose(undefined)
  const all = rows
    .filter(({ name }) => name === real)
    .flatMap(row => [row, { ...row, name: 'late', changedIndex: 1e9, definition: { ...row.definition, at: 1 } }])
  t.strictSame([choose(undefined, all), choose('now', all)], ['late', real])
})

t.test('a shorter retention says first how many backups it deletes', async t => {
  const { view } = await backedUp()
  const newest = view.subjects[SHOP]?.backups.find(hasData) as Backup
  const backups = [0, 1, 2].map(days => ({ ...newest, at: newest.at - days * DAY_MS }))
  const subjects = { [SHOP]: { ...emptySubject(SHOP), backups } }
  const lossesOf = (settings: object) =>
    backupLosses({ type: 'settings', config: config.parse(settings) }, { ...view, subjects }, config.parse({}))
  t.same(lossesOf({ keepMonthly: 12 }), [])
  const shortest = { keepLast: 1, keepHourly: 0, keepDaily: 0, keepWeekly: 0, keepMonthly: 0 }
  t.strictSame(
    lossesOf(shortest).map(({ kind, name, text }) => [kind, name, text]),
    [
      ['deletes', `backups/${SHOP}`, `deletes 2 of the 3 backups of ${SHOP}`],
      [
        'unprotects',
        'backups',
        'keeps fewer backups, because it lowers keepLast, keepHourly, keepDaily, keepWeekly, keepMonthly'
      ]
    ]
  )
})

t.test('a shorter retention that deletes nothing yet is a loss once there are backups', async t => {
  const { view } = await backedUp()
  const change = { type: 'settings', config: config.parse({ keepMonthly: 0 }) } as const
  t.match(backupLosses(change, view, config.parse({})), { length: 1, 0: { kind: 'unprotects', name: 'backups' } })
  t.strictSame(backupLosses(change, { ...view, subjects: { [SHOP]: emptySubject(SHOP) } }, config.parse({})), [])
})
