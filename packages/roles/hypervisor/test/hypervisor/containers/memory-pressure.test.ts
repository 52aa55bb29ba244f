/** When shared memory counts as nearly full or as stalled, and who is blamed, as tables. */
import t from 'tap'
import { firstUse, nextUse, normalMiBOf } from '../../../src/hypervisor/controllers/memory-meter.ts'
import {
  firstVictimOf,
  isStalled,
  nextGrowth,
  nextPressure,
  type Pressure,
  suspectAmong
} from '../../../src/hypervisor/controllers/memory-pressure.ts'

type Period = readonly [seconds: number, share: number, refaultsPerSecond: number, majorFaultsPerSecond: number]

const COURSES: ReadonlyArray<readonly [string, readonly Period[], isNearlyFull: boolean, isStalled: boolean]> = [
  ['a full group that thrashes for five seconds stalls', [[6, 0.95, 9_000, 300]], true, true],
  ['four seconds are not enough', [[5, 0.95, 9_000, 300]], true, false],
  [
    'a break begins them again',
    [
      [5, 0.95, 9_000, 300],
      [1, 0.95, 0, 0],
      [4, 0.95, 9_000, 300]
    ],
    true,
    false
  ],
  ['a full group that does not page is only reported', [[60, 0.99, 0, 0]], true, false],
  ['so is one that reads large files', [[60, 0.95, 90_000, 1]], true, false],
  ['so is one whose kernel counts no refaults', [[60, 0.99, Number.NaN, 300]], true, false],
  ['a group with room for caches never stalls', [[60, 0.84, 90_000, 300]], false, false],
  [
    'the report outlasts a slight fall',
    [
      [1, 0.86, 0, 0],
      [1, 0.82, 0, 0]
    ],
    true,
    false
  ],
  [
    'it ends at four fifths',
    [
      [1, 0.86, 0, 0],
      [1, 0.8, 0, 0]
    ],
    false,
    false
  ]
]
for (const [title, periods, ...expected] of COURSES) {
  t.test(title, async t => {
    const seconds = periods.flatMap(period => new Array<Period>(period[0]).fill(period))
    const end = seconds.reduce<Pressure>(
      (last, [, share, refaults, majorFaults]) =>
        nextPressure(last, {
          share,
          atMs: last.atMs + 1_000,
          refaults: last.refaults + refaults,
          majorFaults: last.majorFaults + majorFaults
        }),
      nextPressure(undefined, { share: 0, atMs: 0, refaults: 0, majorFaults: 0 })
    )
    t.strictSame([end.isNearlyFull, isStalled(end)], expected)
  })
}

const consumer = (id: string, usedMiB: number, grownMiB: number) => ({
  id,
  application: 'shop',
  service: id,
  usedMiB,
  grownMiB
})

t.test('the suspect has grown most, and by at least 64 MiB', async t => {
  t.equal(suspectAmong([consumer('db', 900, 70), consumer('web', 200, 150)])?.id, 'web')
  t.equal(suspectAmong([consumer('db', 900, 63), consumer('web', 200, 10)]), undefined)
})

t.test('the kernel is told to prefer a suspect only while it grows', async t => {
  const first = nextGrowth(undefined, consumer('db', 900, 70), 0)
  const victimWith = (usedMiB: number) => firstVictimOf(nextGrowth(first, consumer('db', usedMiB, 70), 60_000), 60_000)
  t.strictSame([victimWith(900), victimWith(901)], [undefined, 'db'])
})

t.test('a killed replica that regains its memory before it settles has still grown', async t => {
  const fact = { state: 'running', since: 0, memoryKills: 1, allRestarts: 1 } as const
  const before = { ...firstUse({ state: 'running', since: 0 }), usedMiB: 600, settledMiB: 40 }
  const restarted = nextUse(before, { fact, mib: 600, now: 100_000 })
  t.equal(nextUse(restarted, { fact, mib: 600, now: 130_000 }).settledMiB, 40)
})

/** What a replica that has settled at 40 MiB does: for so many seconds, it changes by so many MiB in all. */
type Change = readonly [seconds: number, mib: number, isNearlyFull?: true]

const HISTORIES: ReadonlyArray<readonly [string, readonly Change[], grownMiB: number]> = [
  [
    'a database that has filled its buffers has not grown, once it is steady',
    [
      [10, 320],
      [60, 0]
    ],
    0
  ],
  [
    'until then it has',
    [
      [10, 320],
      [55, 0]
    ],
    320
  ],
  [
    'so has one that has left its node nearly full',
    [
      [10, 320],
      [600, 0, true]
    ],
    320
  ],
  ['a fast leak is never accepted', [[600, 600]], 600],
  ['nor is a slow one', [[30_000, 600]], 600],
  [
    'a leak counts from where the last burst has ended',
    [
      [10, 320],
      [60, 0],
      [100, 100]
    ],
    100
  ],
  [
    'memory that was given back is no credit for a later leak',
    [
      [10, 320],
      [60, 0],
      [5, -320],
      [100, 100]
    ],
    100
  ]
]
for (const [title, changes, grownMiB] of HISTORIES) {
  t.test(title, async t => {
    const fact = { state: 'running', since: 0 } as const
    let use = nextUse(firstUse(fact), { fact, mib: 40, now: 20_000 })
    let now = 20_000
    for (const [seconds, mib, isNearlyFull = false] of changes) {
      const fromMiB = use.usedMiB
      for (let second = 5; second <= seconds; second += 5) {
        now += 5_000
        use = nextUse(use, { fact, mib: fromMiB + (mib * second) / seconds, now, isNearlyFull })
      }
    }
    t.equal(use.usedMiB - normalMiBOf(use), grownMiB)
  })
}
