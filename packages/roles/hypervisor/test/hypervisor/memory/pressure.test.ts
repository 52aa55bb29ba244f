/** When shared memory counts as nearly full or as stalled, and who is blamed, as tables. */
import t from 'tap'
import { adviseLimit, type Tenant } from '../../../src/hypervisor/memory/advice.ts'
import { groupLimits } from '../../../src/hypervisor/memory/cap.ts'
import { type Consumer, Growth, type Observation } from '../../../src/hypervisor/memory/growth.ts'
import { isStalled, nextPressure, type Pressure } from '../../../src/hypervisor/memory/pressure.ts'
import { killScoresOf, victimAmong } from '../../../src/hypervisor/memory/victims.ts'
import { type Replica, restoreVm } from '../../../src/shared/vm.ts'
import { replicaOf } from '../../placement/replica-order.ts'
import { isAdmitted } from './admission.ts'
import { HOUR, MINUTE, SECOND } from './programs.ts'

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

const observed = (id: string, usedMiB: number, more: Partial<Observation> = {}): Observation => ({
  id,
  application: 'shop',
  service: id,
  usedMiB,
  startedAt: 0,
  isSettled: true,
  isTransient: false,
  admittedMiB: undefined,
  ...more
})

const consumer = (id: string, grownMiB: number, recentMiB: number, more: Partial<Observation> = {}): Consumer => ({
  ...observed(id, 200, more),
  grownMiB,
  recentMiB
})

const LEAK = consumer('leak', 150, 10)
const VICTIMS: ReadonlyArray<readonly [string, readonly Consumer[], victim?: string]> = [
  ['the victim has grown most', [consumer('db', 70, 10), LEAK], 'leak'],
  ['it has grown by 64 MiB', [consumer('db', 63, 10)]],
  ['it still grows', [consumer('db', 900, 3), LEAK], 'leak'],
  ['a run goes before it', [LEAK, consumer('run', 0, 0, { isTransient: true })], 'run'],
  ['a tiny run does not', [LEAK, consumer('run', 0, 0, { isTransient: true, usedMiB: 15 })], 'leak'],
  ['a new replica that takes more than was expected does', [LEAK, consumer('new', 9, 9, { admittedMiB: 190 })], 'new'],
  ['one that only regains its size does not', [LEAK, consumer('new', 9, 99, { admittedMiB: 200 })], 'leak']
]
for (const [title, consumers, victim] of VICTIMS) t.test(title, async t => t.equal(victimAmong(consumers)?.id, victim))

t.test(
  'the kernel gets the full score only for the first rank: runs and unknown starts, the victim, starts',
  async t => {
    const ranks = [
      consumer('run', 0, 0, { isTransient: true, usedMiB: 1 }),
      consumer('new', 0, 0, { admittedMiB: 0, usedMiB: 0, isSettled: false }),
      LEAK,
      consumer('successor', 0, 0, { admittedMiB: 300, isSettled: false })
    ]
    const firstOf = (all: readonly Consumer[]) => [...killScoresOf(all, true)].filter(([, score]) => score === 1_000)
    t.strictSame(
      ranks.map((_, first) => firstOf(ranks.slice(first)).map(([id]) => id)),
      [['run', 'new'], ['new'], ['leak'], ['successor']]
    )
    t.equal(killScoresOf([LEAK], false).size, 0, 'with room, there is no victim')
  }
)

t.test('after a tiny start, the kernel kills the small processes of a culprit, and not a large database', async t => {
  const tiny = consumer('tiny', 0, 0, { admittedMiB: 0, usedMiB: 0, isSettled: false })
  const database = consumer('database', 0, 0, { usedMiB: 600 })
  for (const admittedMiB of [undefined, 0]) {
    const rush = consumer('rush', 300, 300, { admittedMiB, usedMiB: 300 })
    const scores = killScoresOf([tiny, database, rush, consumer('site', 0, 0, { usedMiB: 100 })], true)
    t.strictSame(Object.fromEntries(scores), { rush: 699, tiny: 1_000 })
  }
})

type Step = readonly [atMs: number, usedMiB: number, more?: Partial<Observation>]
const STARTING = { isSettled: false, startedAt: 9 * MINUTE }

/** Each begins with a replica that has settled at 40 MiB, and ends with what it has grown by. */
const GROWTHS: ReadonlyArray<readonly [string, readonly Step[], hourMiB: number, minuteMiB: number]> = [
  ['growth counts for a minute', [[MINUTE, 140]], 100, 100],
  [
    'and for an hour, also through a pause',
    [
      [SECOND, 140],
      [50 * MINUTE, 140],
      [51 * MINUTE, 150]
    ],
    110,
    10
  ],
  [
    'and no longer',
    [
      [50 * MINUTE, 300],
      [HOUR + SECOND, 300]
    ],
    0,
    0
  ],
  ['a successor keeps the lowest use', [[9 * MINUTE, 300, { id: 'next', ...STARTING }]], 260, 300],
  [
    'a start does not lower it',
    [
      [9 * MINUTE, 4, STARTING],
      [20 * MINUTE, 100]
    ],
    60,
    0
  ],
  [
    'a start is no recent growth once it has settled',
    [
      [9 * MINUTE, 4, STARTING],
      [9.2 * MINUTE, 40, STARTING],
      [9.5 * MINUTE, 40]
    ],
    0,
    0
  ],
  [
    'a run does not lower it',
    [
      [MINUTE, 4, { id: 'run', isTransient: true }],
      [2 * MINUTE, 100]
    ],
    60,
    0
  ]
]
for (const [title, steps, ...expected] of GROWTHS) {
  t.test(title, async t => {
    const growth = new Growth({})
    const seen = [[0, 40] as Step, ...steps].map(([now, usedMiB, more]) => {
      const replica = observed('web', usedMiB, more)
      growth.note([replica], now)
      return growth.of(replica, now)
    })
    t.strictSame([seen.at(-1)?.grownMiB, seen.at(-1)?.recentMiB], expected)
  })
}

type Pair = readonly [memoryMiB: number, swapMiB: number]
const amounts = ([memoryMiB, swapMiB]: Pair) => ({ memoryMiB, swapMiB })

const LIMITS: ReadonlyArray<readonly [string, limits: Pair, used: Pair, hasZram: boolean, expected: Pair]> = [
  ['the group may swap as much as its cap of 400', [Infinity, Infinity], [0, 0], false, [400, 400]],
  ['with zram a quarter', [Infinity, Infinity], [0, 0], true, [400, 100]],
  ['a limit leaves what is already swapped', [400, Infinity], [0, 300], true, [400, 300]],
  ['but does not rise for it', [400, 100], [0, 300], true, [400, 100]],
  ['a lower cap leaves what is in use, with some room', [900, 900], [510, 0], false, [600, 400]],
  ['a leak does not raise the limit', [600, 400], [600, 0], false, [600, 400]]
]
for (const [title, limits, used, hasZram, expected] of LIMITS)
  t.test(title, async t =>
    t.strictSame(groupLimits(400, { limits: amounts(limits), used: amounts(used), hasZram }), amounts(expected))
  )

const VOLUME = { volumes: [{ name: 'data', path: '/data' }] }
const replica = (service: string, spec: object, order: object): Replica =>
  restoreVm(service, service, replicaOf({ runtime: {}, ...spec }, { service, ...order })) as Replica
const tenant = (service: string, mib: number, spec: object = {}): Tenant => ({
  vm: { ...replica(service, spec, {}), wanted: 'running', run: 1 },
  memory: { peakMiB: mib, usedMiB: mib, isSettled: true }
})

t.test('the scheduler admits the advised limit, and needs stop-first exactly where that is advised', async t => {
  const tenants = [tenant('web', 700), tenant('db', 250, VOLUME), tenant('cache', 20)]
  const advice = (service: string, lowestMiB: number) =>
    adviseLimit({ application: 'shop', service }, tenants, 1_000, lowestMiB)
  const admits = (service: string, memoryMiB: number, spec: object, stopsFirst?: true): boolean => {
    const vm = replica(service, { ...spec, container: { memoryMiB } }, { revision: '2', stopsFirst })
    return isAdmitted({ ...vm, id: 'new' }, tenants, 1_000)
  }
  t.strictSame(advice('web', 60), { limitMiB: 624, needsStopFirst: true })
  t.strictSame([admits('web', 624, {}), admits('web', 624, {}, true)], [false, true])
  t.strictSame(advice('db', 32), { limitMiB: 64, needsStopFirst: false })
  t.ok(admits('db', 64, VOLUME))
  t.equal(advice('db', 44), undefined, 'a limit without a margin is not advised')
})
