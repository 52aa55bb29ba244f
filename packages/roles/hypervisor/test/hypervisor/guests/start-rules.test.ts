/** What keeps a guest from starting, or from using its disks. */
import t from 'tap'
import {
  isCurrent,
  type StartConditions,
  type StartObstacle,
  startObstacle
} from '../../../src/hypervisor/controllers/start-rules.ts'
import type { Vm } from '../../../src/shared/vm.ts'

type Guest = Pick<Vm, 'volumes' | 'backup'>

const plain: Guest = {}
const withVolume = { volumes: [{ name: 'data' }] } as Guest
const withBackups = { backup: 'daily' } as Guest
const CLEAR: StartConditions = {
  isVolumeHeld: false,
  isMemoryLimited: true,
  mustUnmount: false,
  mayBePromoted: false,
  log: { isDone: true, elapsedMs: 0 }
}
const oldLog = (elapsedMs: number): Partial<StartConditions> => ({ log: { isDone: false, elapsedMs } })

const STARTS: ReadonlyArray<readonly [string, Guest, Partial<StartConditions>, StartObstacle | null]> = [
  ['a guest starts when nothing is in its way', withVolume, {}, null],
  ['a guest waits for the replica that has its volume', withVolume, { isVolumeHeld: true }, 'volume-held'],
  ['a guest waits for the cap on shared memory', plain, { isMemoryLimited: false }, 'memory-unlimited'],
  ['a guest waits for work on its disk', plain, { mustUnmount: true }, 'must-unmount'],
  ['a guest with a volume waits for the log', withVolume, oldLog(29_999), 'may-be-restored'],
  ['a guest with backups waits for the log', withBackups, oldLog(0), 'may-be-restored'],
  ['a guest without data starts by an old log', plain, oldLog(0), null],
  ['the wait for the log ends after 30 seconds', withVolume, oldLog(30_000), null],
  ['a volume with a standby waits without end', withVolume, { ...oldLog(1e9), mayBePromoted: true }, 'may-be-promoted'],
  ['the wait for a volume outlasts that', withVolume, { ...oldLog(30_000), isVolumeHeld: true }, 'volume-held']
]

for (const [title, guest, conditions, obstacle] of STARTS)
  t.test(title, async t => {
    t.equal(startObstacle(guest, { ...CLEAR, ...conditions }), obstacle)
  })

t.test('shared disks need a fresh log and a node that is not fenced, and local disks need neither', async t => {
  const rows = [
    { isShared: false, isDone: false, isFenced: true, expected: true },
    { isShared: true, isDone: true, isFenced: false, expected: true },
    { isShared: true, isDone: false, isFenced: false, expected: false },
    { isShared: true, isDone: true, isFenced: true, expected: false }
  ]
  for (const row of rows) t.equal(isCurrent(row, row, row), row.expected, JSON.stringify(row))
})
