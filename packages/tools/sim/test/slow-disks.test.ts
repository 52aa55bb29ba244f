/**
 * Goal: slow disks make writes slow, and nothing worse. Method: slow down the flushes of a simulated cluster that has
 * the real timeouts, under steady writes and all checkers.
 */
import t from 'tap'
import { startSlowCluster } from '../src/kernel/run.ts'
import { slowDown } from '../src/kernel/storage.ts'

const SECOND = 50
const SEEDS = Array.from({ length: process.env['SWEEP'] === 'all' ? 30 : 3 }, (_, at) => at + 1)

for (const slow of [1, 2]) {
  t.test(
    `writes resume within five seconds after the leader freezes, with 500 ms on ${slow} of 2 followers`,
    async t => {
      for (const seed of SEEDS) {
        const cluster = await startSlowCluster(seed)
        for (const { disk } of cluster.followers.slice(0, slow)) slowDown(disk, SECOND / 2)
        await cluster.run(SECOND + 7 * seed)
        const frozenAt = cluster.sim.tick
        cluster.leader.disk.pausedUntil = Number.POSITIVE_INFINITY
        const resumed = () => cluster.writes.find(({ startedAt }) => startedAt >= frozenAt)
        await cluster.run(5 * SECOND, () => resumed() !== undefined)
        t.equal(cluster.sim.history.failure, null)
        t.ok(resumed(), `seed ${seed}: ${(cluster.sim.tick - frozenAt) / SECOND} s, term ${cluster.term}`)
      }
    }
  )
}

t.test('flushes that suddenly take two seconds on all voters cause no election, and cost no lease', async t => {
  for (const seed of SEEDS) {
    const cluster = await startSlowCluster(seed)
    const { term, leader, followers, sim } = cluster
    await cluster.run(SECOND + 7 * seed)
    for (const { disk } of [leader, ...followers]) slowDown(disk, 2 * SECOND)
    await cluster.run(30 * SECOND)
    const { errors, lostLeases, writes } = cluster
    const slowest = Math.max(...writes.map(({ startedAt, endedAt }) => endedAt - startedAt))
    t.strictSame(
      { failure: sim.history.failure, term: cluster.term, errors, lostLeases: [...lostLeases] },
      { failure: null, term, errors: [], lostLeases: [] },
      `seed ${seed}`
    )
    t.ok(writes.length > 100 && slowest < 10 * SECOND, `${writes.length} writes in ${slowest / SECOND} s at most`)
  }
})

t.test('a new segment of the log, which takes several slow flushes, causes no election', async t => {
  const cluster = await startSlowCluster(1, { largeSegments: false })
  const { term, leader, followers } = cluster
  const segments = (): string => [...leader.disk.device.names.keys()].sort().join()
  for (const { disk } of [leader, ...followers]) slowDown(disk, 2 * SECOND)
  await cluster.run(10 * SECOND)
  const before = segments()
  await cluster.run(30 * SECOND)
  t.not(segments(), before)
  t.equal(cluster.term, term)
})

t.test('of five voters, a fast one does not depose each winner that the slow ones elect', async t => {
  for (const seed of SEEDS) {
    const cluster = await startSlowCluster(seed, { voters: 5 })
    const { term, leader, followers, sim } = cluster
    for (const { disk } of followers.slice(0, 2)) slowDown(disk, SECOND / 2)
    await cluster.run(SECOND + 7 * seed)
    const frozenAt = sim.tick
    leader.disk.pausedUntil = Number.POSITIVE_INFINITY
    await cluster.run(5 * SECOND)
    t.equal(sim.history.failure, null)
    t.ok(
      cluster.writes.some(({ startedAt }) => startedAt >= frozenAt),
      `seed ${seed}: ${cluster.term - term} elections`
    )
  }
})

t.test('voters whose flushes take two seconds elect a leader', async t => {
  for (const seed of SEEDS) {
    const cluster = await startSlowCluster(seed)
    for (const { disk } of cluster.followers) slowDown(disk, 2 * SECOND)
    const frozenAt = cluster.sim.tick
    cluster.leader.disk.pausedUntil = Number.POSITIVE_INFINITY
    await cluster.run(60 * SECOND, () => cluster.writes.length > 0)
    t.equal(cluster.sim.history.failure, null)
    t.ok(cluster.writes.length > 0, `seed ${seed}: ${(cluster.sim.tick - frozenAt) / SECOND} s, term ${cluster.term}`)
  }
})

t.test('a leader whose disk hangs after being slow steps down within five seconds', async t => {
  for (const seed of SEEDS) {
    const cluster = await startSlowCluster(seed)
    const { term, leader, followers, sim } = cluster
    for (const { disk } of [leader, ...followers]) slowDown(disk, 2 * SECOND)
    await cluster.run(6 * SECOND + 7 * seed)
    t.equal(cluster.term, term, `seed ${seed}: it leads while it is slow`)
    for (const { disk } of followers) slowDown(disk, 0)
    if (leader.disk.mounted !== null) leader.disk.mounted.hangsUntil = Number.POSITIVE_INFINITY
    await cluster.run(5 * SECOND)
    t.equal(leader.kernel?.leadsFrom, 0, 'it steps down')
    const steppedDownAt = sim.tick
    await cluster.run(2 * SECOND)
    t.ok(
      cluster.writes.some(({ startedAt }) => startedAt >= steppedDownAt),
      'the others go on'
    )
    t.equal(sim.history.failure, null)
  }
})
