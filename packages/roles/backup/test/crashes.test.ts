/** Random faults at every step. The model checks its invariants after each effect, with the shortest retention. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { presentFolder } from '../src/health/generations.ts'
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../src/retention.ts'
import { hasData } from '../src/view.ts'
import { FAULTS, NODE_MOODS, World } from './model.ts'

const RUNS = process.env['SWEEP'] === 'all' ? 1_000 : 100

const sometimes = <Value>(values: readonly Value[], oneIn: number): fc.Arbitrary<Value | null> =>
  fc.oneof({ arbitrary: fc.constant(null), weight: oneIn - 1 }, fc.constantFrom(...values))

const episode = fc.record({
  afterMs: fc.constantFrom(MINUTE_MS, HOUR_MS, DAY_MS),
  turns: fc.integer({ min: 1, max: 8 }),
  faults: fc.array(sometimes(FAULTS, 6), { maxLength: 40, size: 'max' }),
  mood: sometimes(NODE_MOODS, 3),
  outage: sometimes(['connection refused', 'no space left on device', 'the server refuses the keys'], 6),
  release: sometimes(['uploads', 'fails to upload'], 3),
  newKey: sometimes(['rotated'], 10)
})

t.test(`in ${RUNS} runs with faults the last good backup stays whole, and all heals when they end`, async () => {
  await fc.assert(
    fc.property(fc.array(episode, { minLength: 8, maxLength: 12 }), async episodes => {
      const world = new World()
      await world.enable()
      for (const { afterMs, turns, faults, mood, outage, release, newKey } of episodes) {
        Object.assign(world, { now: world.now + afterMs, faults: [...faults], outage })
        world.moods['a'] = mood ?? 'works'
        world.recoveryKey += newKey ?? ''
        const taken = world.shop.releaseSnapshots.length
        if (release !== null) world.takeSnapshot(2 + taken, taken === 0)
        world.failsUploads = release === 'fails to upload'
        await world.run(turns)
      }
      Object.assign(world, { faults: [], failsUploads: false, outage: null })
      world.moods['a'] = 'works'
      await world.run(10, 5 * MINUTE_MS)
      await world.run(3 * world.shop.releaseSnapshots.length)
      world.now += 2 * DAY_MS
      await world.run(12)
      assert.ok(world.now - (world.shop.backups.find(hasData)?.at ?? 0) < HOUR_MS, 'there is a new backup')
      assert.deepEqual([world.problems, world.shop.jobs], [[], []])
      for (const { release, state, isPinned } of world.shop.releaseSnapshots) {
        assert.equal(state, 'saved')
        assert.ok(!isPinned || world.shop.backups.some(one => one.beforeRelease === release), 'the pinned backup stays')
      }
      assert.ok(world.isRestorable, 'each listed backup has its password')
      const leftovers = world.repositories
        .get(`/bucket/${presentFolder(world.shop)}`)
        ?.snapshots.filter(({ id, at }) => !world.recorded.includes(id) && world.now - at > DAY_MS)
      assert.deepEqual(leftovers, [])
    }),
    { numRuns: RUNS, seed: 1, endOnFailure: true }
  )
})
