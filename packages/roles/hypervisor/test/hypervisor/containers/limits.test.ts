/** The cap of shared memory, the measured use of replicas, and the steps in which disks grow, as tables. */
import { memoryOf, NO_MEMORY, sizeWithMarginMiB } from '@hivemind/contracts'
import t from 'tap'
import { fittingReserveMiB } from '../../../src/hypervisor/controllers/offer.ts'
import { limitedMiB, sharedCapMiB } from '../../../src/hypervisor/memory/cap.ts'
import { firstUse, nextUse, reportOf } from '../../../src/hypervisor/memory/meter.ts'
import { floorMiB } from '../../../src/hypervisor/os/storages.ts'
import { isDue, nextSizeMiB, withWholeSize } from '../../../src/hypervisor/volumes/growth.ts'
import type { GuestFact } from '../../../src/shared/facts.ts'
import { restoreVm, type Vm } from '../../../src/shared/vm.ts'
import { promisedCapMiB, withStoredPeaks } from '../../../src/stored.ts'
import { replicaOf } from '../../placement/replica-order.ts'

const GIB = 1_024
const WEB = restoreVm('web', 'web', { ...replicaOf({ runtime: {} }), wanted: 'running' })
const db = (memoryMiB: number, wanted = 'running'): Vm => restoreVm('db', 'db', { memoryMiB, wanted })

const LIMITS: ReadonlyArray<readonly [string, Vm, runningMiB: number, limitedMiB: number]> = [
  ['a stopped guest leaves all memory to be shared', db(300, 'stopped'), 0, 0],
  ['a guest counts before it starts', db(300), 0, 300],
  ['a guest counts until it has shut down', db(300, 'stopped'), 300, 300],
  ['a guest counts with the larger limit that it still runs with', db(300), 500, 500]
]
for (const [title, vm, runningMiB, expectedMiB] of LIMITS)
  t.test(title, async t => t.equal(limitedMiB([WEB, vm], new Map([['db', runningMiB]])), expectedMiB))

const CAPS: ReadonlyArray<readonly [string, left: number, kept: number, estimated: number, measured: number, number]> =
  [
    ['the cap is what the node has left', 700, 700, 256, 100, 700],
    ['the estimates of many replicas do not raise it', 700, 700, 3_840, 600, 700],
    ['a replica that allocates without end does not raise it', 700, 700, 3_840, 1_400, 700],
    ['after a boot it begins outside the reserve', 700, 0, 3_840, 3_840, 700],
    ['a raised reserve lowers it only to what the replicas count as', 100, 700, 3_840, 400, 400],
    ['their estimates are all that they were promised', 100, 700, 256, 600, 256],
    ['a node that has nothing left still sets a cap', -50, 0, 128, 128, 16]
  ]
for (const [title, leftMiB, keptMiB, estimatedMiB, measuredMiB, capMiB] of CAPS) {
  const needed = { ...NO_MEMORY, estimatedMiB, measuredMiB }
  t.test(title, async t => t.equal(sharedCapMiB({ leftMiB, keptMiB, needed, hasChanged: true }), capMiB))
}

t.test('neither a quiet moment nor the end of the stored peaks lowers a cap that reaches into the reserve', async t => {
  const needed = { ...NO_MEMORY, estimatedMiB: 3_840, measuredMiB: 200 }
  t.equal(sharedCapMiB({ leftMiB: 100, keptMiB: 700, needed, hasChanged: false }), 700)
})

t.test(
  'until the upgrade is finished, the peaks of release 0.1.6 are reported for as long as it kept them',
  async t => {
    const report = { peakMiB: 8, usedMiB: 8, isSettled: true }
    const peaks = { periodAt: 0, presentMiB: 12, previousMiB: 92 }
    t.strictSame(
      [23, 24, 47, 48].map(hours => withStoredPeaks(report, peaks, hours * 3_600_000)),
      [92, 12, 12, 8].map(peakMiB => ({ peakMiB, isSettled: true }))
    )
  }
)

t.test('until the upgrade is finished, an overbooked node still gives the estimates', async t => {
  t.same(
    [700, -50].map(leftMiB => promisedCapMiB(leftMiB, memoryOf(WEB))),
    [700, 128]
  )
})

t.test('after a kill for memory, a replica counts as the lowest use of its service', async t => {
  const fact = { state: 'running', since: 0 } as const
  const reading = { fact: { ...fact, memoryKills: 1, allRestarts: 1 }, mib: 1, now: 2_000, lowestMiB: 300 }
  const use = nextUse(nextUse(firstUse(fact), { fact, mib: 900, now: 1_000 }), reading)
  t.equal(reportOf(use, reading).peakMiB, 300)
})

t.test('the default reserve grows with the node, up to 1 GiB', async t => {
  t.same([960, 1_920, 4_096, 65_536].map(fittingReserveMiB), [632, 752, 1_024, 1_024])
})

const SECOND = 1_000
const HOUR = 3_600_000
const RUNNING = { state: 'running', since: 0 } as const
const AGAIN = { allRestarts: 1 } as const
type Reading = readonly [atMs: number, mib: number | null, fact?: Partial<GuestFact>]
type Report = readonly [countedMiB: number, usedMiB: number, isSettled: boolean]

const USES: ReadonlyArray<readonly [string, expectedMiB: number, readonly Reading[], Report]> = [
  [
    'a young program has not settled',
    0,
    [
      [0, 1],
      [19 * SECOND, 9]
    ],
    [12, 12, false]
  ],
  [
    'a spike is forgotten at once',
    0,
    [
      [0, 250],
      [20 * SECOND, 9]
    ],
    [12, 12, true]
  ],
  [
    'a slight fall causes no report',
    0,
    [
      [0, 200],
      [HOUR, 190]
    ],
    [200, 200, true]
  ],
  ['a health check without a result keeps it from settling', 0, [[HOUR, 9, { health: 'starting' }]], [12, 12, false]],
  [
    'a program that has crashed keeps its last use',
    0,
    [
      [HOUR, 90],
      [2 * HOUR, null]
    ],
    [92, 92, false]
  ],
  [
    'after a restart it counts as its last use',
    0,
    [
      [HOUR, 90],
      [2 * HOUR, 1, AGAIN]
    ],
    [92, 4, false]
  ],
  [
    'that ends after three minutes',
    0,
    [
      [0, 90],
      [HOUR, 1, AGAIN],
      [HOUR + 180 * SECOND, 1, AGAIN]
    ],
    [4, 4, true]
  ],
  [
    'a kill for memory voids it',
    200,
    [
      [0, 900],
      [SECOND, 9, { ...AGAIN, memoryKills: 1 }]
    ],
    [12, 12, false]
  ],
  ['a replacement counts as its predecessor', 200, [[179 * SECOND, 9]], [200, 12, true]],
  ['after three minutes it counts as itself', 200, [[180 * SECOND, 9]], [12, 12, true]]
]
for (const [title, expectedMiB, readings, [peakMiB, usedMiB, isSettled]] of USES) {
  t.test(title, async t => {
    let use = firstUse(RUNNING, expectedMiB)
    const reports = readings.map(([now, mib, more]) => {
      const reading = { fact: { ...RUNNING, ...more }, mib, now }
      use = nextUse(use, reading)
      return reportOf(use, reading)
    })
    t.strictSame(reports.at(-1), { peakMiB, usedMiB, isSettled })
  })
}

const STEPS: ReadonlyArray<readonly [string, sizeGiB: number, percent: number, roomGiB: number, nextGiB: number]> = [
  ['a disk that is half empty stays', 2, 50, 100, 2],
  ['the first disk of a replica grows early', 0.25, 26, 100, 0.625],
  ['the first disk also grows early by its mounted size', 236 / GIB, 26, 100, 492 / GIB],
  ['a tiny disk does not grow for its own journal', 16 / GIB, 32, 100, 16 / GIB],
  ['a disk of one step stays while it is half empty', 0.125, 50, 100, 0.125],
  ['a small disk doubles', 2, 51, 100, 4],
  ['a large disk waits longer', 500, 89, 900, 500],
  ['a large disk grows by a fifth', 500, 91, 900, 600],
  ['a step leaves half of the room to others', 16, 60, 6, 19],
  ['the last step ends above the floor', 16, 99, 0.6, 16.5],
  ['a disk below the floor does not shrink', 16, 100, -3, 16]
]
for (const [title, sizeGiB, usedPercent, roomGiB, nextGiB] of STEPS)
  t.test(title, async t => t.equal(nextSizeMiB({ sizeMiB: sizeGiB * GIB, usedPercent }, roomGiB * GIB), nextGiB * GIB))

const SMALL_STEPS: ReadonlyArray<readonly [string, sizeGiB: number, percent: number, nextGiB: number]> = [
  ['a disk below 2 GiB doubles', 1.5, 51, 3],
  ['a disk with 1 GiB free stays', 3, 66, 3],
  ['a disk with less gets 1 GiB', 3, 67, 4],
  ['a larger disk stays while a quarter is free', 16, 75, 16],
  ['it then gets a quarter', 16, 76, 20],
  ['a huge disk gets a tenth', 500, 91, 550]
]
for (const [title, sizeGiB, usedPercent, nextGiB] of SMALL_STEPS) {
  const fill = { sizeMiB: sizeGiB * GIB, usedPercent, growsInUse: true }
  t.test(`in use, ${title}`, async t => t.equal(nextSizeMiB(fill, 900 * GIB), nextGiB * GIB))
}

const SIZES_MIB = Array.from({ length: 60 }, (_, index) => Math.round(16 * 1.2 ** index))

t.test('small steps never come earlier than large ones, so an upgrade resizes nothing', async t => {
  const fills = SIZES_MIB.flatMap(sizeMiB =>
    Array.from({ length: 101 }, (_, usedPercent) => ({ sizeMiB, usedPercent }))
  )
  t.strictSame(
    fills.filter(fill => isDue({ ...fill, growsInUse: true }) && !isDue(fill)),
    []
  )
})

t.test('an ext4 that is due by its mounted size gets its step at once', async t => {
  t.equal(nextSizeMiB(withWholeSize({ sizeMiB: 2_950, usedPercent: 66, growsInUse: true }, 3_072), 9_000), 4_096)
})

t.test('a volume that is restored at the size of its data need not grow yet', async t => {
  t.strictSame(
    SIZES_MIB.filter(dataMiB => {
      const sizeMiB = sizeWithMarginMiB(dataMiB)
      return isDue({ sizeMiB, usedPercent: (100 * dataMiB) / sizeMiB, growsInUse: true })
    }),
    []
  )
})

t.test('the floor is a tenth of the disk, from 2 to 10 GiB', async t => {
  t.same(
    [5, 40, 4_000].map(disk => floorMiB(disk * GIB) / GIB),
    [2, 4, 10]
  )
})
