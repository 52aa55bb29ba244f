/** The count of memory, as tables. */
import t from 'tap'
import {
  addMemory,
  fitsMemory,
  fitsOnceSettled,
  fixedMemory,
  holdsMemory,
  largestFitMiB,
  type Memory,
  type MemoryReport,
  memoryOf,
  memoryOfDefinition,
  subtractMemory
} from '../src/index.ts'

const replica = (inheritedMiB?: number) =>
  ({ memoryMiB: 128, run: 1, replica: { sharesMemory: true, inheritedMiB } }) as const
const settled = (peakMiB: number): MemoryReport => ({ peakMiB, isSettled: true })
const measured = (peakMiB: number): Memory => memoryOf(replica(), { run: 1, memory: settled(peakMiB) })

const COUNTS: ReadonlyArray<readonly [string, Memory, measuredMiB: number]> = [
  ['a limit counts in full, whatever is reported', memoryOf({ memoryMiB: 512 }, { run: 0, memory: settled(4) }), 512],
  ['a small replica counts as its use with the margin', measured(4), 21],
  ['so does a large one', measured(400), 516],
  ['a replica without a report counts as its estimate', memoryOf(replica(), { run: 1 }), 128],
  ['so does one that starts', memoryOf(replica(), { run: 1, memory: { peakMiB: 4, isSettled: false } }), 128],
  ['unless it has used more already', memoryOf(replica(), { run: 1, memory: { peakMiB: 400, isSettled: false } }), 516],
  ['a report from before a restart does not lower it', memoryOf(replica(), { run: 0, memory: settled(4) }), 128],
  ['a replacement of release 0.1.6 counts as its predecessor', memoryOf(replica(400)), 516],
  ['it counts as its estimate if that is more', memoryOf(replica(4)), 128],
  [
    'an expected use replaces the estimate',
    memoryOf({ memoryMiB: 128, replica: { sharesMemory: true, expectedMiB: 4 } }),
    21
  ],
  ['a malformed report is no report', memoryOfDefinition(replica(), { run: 1, memory: settled(-900) }), 128]
]
for (const [title, memory, measuredMiB] of COUNTS) t.test(title, async t => t.equal(memory.measuredMiB, measuredMiB))

const freeBeside = (count: number, each: Memory): Memory =>
  subtractMemory(fixedMemory(1_000), Array.from({ length: count }, () => each).reduce(addMemory))
const NEW = memoryOf(replica())

const FITS: ReadonlyArray<readonly [string, needed: Memory, free: Memory, fits: boolean]> = [
  ['the eighth tiny replica fits', NEW, freeBeside(7, measured(4)), true],
  ['the last room must hold a whole estimate', NEW, freeBeside(42, measured(4)), false],
  ['seven replicas that start leave no room', NEW, freeBeside(7, NEW), false],
  ['a limit fits beside tiny replicas, to the last MiB', fixedMemory(790), freeBeside(10, measured(4)), true],
  ['and not beyond', fixedMemory(791), freeBeside(10, measured(4)), false],
  [
    'a large replacement does not fit where a new one would',
    memoryOf(replica(400)),
    freeBeside(30, measured(4)),
    false
  ],
  [
    'the estimates do not admit it where the memory is in use',
    memoryOf(replica(400)),
    freeBeside(2, measured(400)),
    false
  ],
  ['what they admit needs no margin', memoryOf(replica(200)), freeBeside(2, measured(400)), true],
  [
    'they admit a limit while the others stay below 85 % of their cap',
    fixedMemory(400),
    freeBeside(1, measured(510)),
    true
  ],
  ['and no larger one', fixedMemory(401), freeBeside(1, measured(510)), false]
]
for (const [title, needed, free, fits] of FITS) t.test(title, async t => t.equal(fitsMemory(needed, free), fits))

t.test('the largest limit that fits leaves the same', async t =>
  t.equal(largestFitMiB(freeBeside(1, measured(510))), 400)
)

t.test('replicas that start may make room, unless they replace large ones', async t => {
  t.ok(fitsOnceSettled(NEW, freeBeside(7, NEW)))
  t.notOk(fitsOnceSettled(NEW, freeBeside(7, memoryOf(replica(90)))))
})

t.test('a guest counts while it should run, and a replica without volumes also before its first start', async t => {
  const prepared = { wanted: 'stopped', run: 0, replica: {} }
  t.strictSame([{ wanted: 'running' }, prepared].map(holdsMemory), [true, true])
  t.strictSame(
    [
      { ...prepared, replica: undefined },
      { ...prepared, run: 1 },
      { ...prepared, volumes: [{}] },
      { ...prepared, replica: { runtime: { networkOf: 'vpn' } } }
    ].filter(holdsMemory),
    []
  )
})
