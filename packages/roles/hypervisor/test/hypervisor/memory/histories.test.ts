/** No command kills a bystander, and the node kills only what grows: in two known histories, and in seeded ones. */
import t from 'tap'
import { randomFrom } from '../../model/random.ts'
import { History } from './history.ts'
import { HOUR, MINUTE, SECOND } from './programs.ts'
import { OFFERED_MIB, randomHistory } from './random-history.ts'

const SEEDS = process.env['SWEEP'] === 'all' ? 1_000 : 8

const WEB = { name: 'web', sizeMiB: 60, warmMs: 5 * SECOND }
const JVM = { name: 'jvm', sizeMiB: 400, warmMs: 10 * SECOND }
const DB = { name: 'db', sizeMiB: 100, warmMs: 10 * SECOND, hasVolume: true }
const CACHE = { name: 'cache', sizeMiB: 253, warmMs: 2 * HOUR, reloadMs: 10 * SECOND, hasVolume: true }

function serving(...services: ReadonlyArray<Parameters<History['deploy']>[0]>): History {
  const history = new History(OFFERED_MIB, 'none', randomFrom(1))
  for (const service of services) {
    if (history.deploy(service) === undefined) throw new Error(`${service.name} does not fit`)
    history.wait(4 * MINUTE)
  }
  return history
}

t.test('an update is refused if its second limit would take the memory of a JVM', async t => {
  const web = { ...WEB, limitMiB: 256 }
  const history = serving(web, { ...DB, limitMiB: 300 }, JVM)
  t.notOk(history.update(web))
  history.wait(MINUTE)
  t.ok(history.update({ ...web, stopsFirst: true }))
  t.strictSame(history.kills, [])
})

t.test('a cache that has filled slowly is not killed for a later leak, even if that pauses', async t => {
  const history = serving({ ...DB, limitMiB: 640 }, CACHE, WEB)
  history.wait(2 * HOUR)
  history.leak('web', { mibPerMinute: 30, rhythm: [3 * MINUTE, 2 * MINUTE] })
  t.strictSame(
    history.kills.map(({ service }) => service),
    ['web']
  )
})

t.test('on a nearly full node, a limit is replaced in place and a run starts, but no limit is added', async t => {
  const db = { ...DB, limitMiB: 500 }
  const history = serving(db, { ...JVM, sizeMiB: 590 })
  t.notOk(history.deploy({ ...WEB, sizeMiB: 8, limitMiB: 16 }))
  t.notOk(history.update({ ...db, limitMiB: 516 }))
  t.ok(history.update(db))
  t.ok(history.runOnce({ ...db, name: 'run', sizeMiB: 300, hasVolume: false }, MINUTE))
  history.wait(2 * MINUTE)
  t.strictSame(
    history.kills.map(({ service }) => service),
    ['run']
  )
})

t.test('a run or a new service that takes all memory at once does not kill a cache that is filling', async t => {
  const history = serving({ ...DB, limitMiB: 380 }, { ...CACHE, sizeMiB: 700, warmMs: 9 * MINUTE })
  const hog = { sizeMiB: 900, warmMs: 4 * SECOND }
  history.wait(3.5 * MINUTE)
  t.ok(history.runOnce({ ...hog, name: 'run' }, MINUTE))
  history.wait(21 * SECOND)
  t.ok(history.deploy({ ...hog, name: 'new' }))
  history.wait(MINUTE)
  t.strictSame([...new Set(history.kills.map(({ service }) => service))], ['run', 'new'])
})

t.test('a young JVM that has died for a leak while the agent was away is not killed again', async t => {
  const history = serving({ ...DB, limitMiB: 500 }, WEB)
  history.deploy(JVM)
  history.wait(MINUTE)
  history.node.restartAgent(MINUTE)
  history.leak('web', { mibPerMinute: 270 })
  t.strictSame(
    history.kills.map(({ service }) => service),
    ['jvm', 'web']
  )
})

t.test(`${SEEDS} seeded histories`, async t => {
  const histories = Array.from({ length: SEEDS }, (_, index) => randomHistory(randomFrom(index + 1)))
  const total = (name: keyof History['counts']): number => histories.reduce((sum, { counts }) => sum + counts[name], 0)
  t.strictSame(
    histories.flatMap(({ violations }, index) => violations.map(text => `seed ${index + 1}: ${text}`)),
    []
  )
  t.ok(Math.min(total('admitted'), total('refused'), total('leaks')) > SEEDS, 'they have commands and leaks')
  for (const name of ['mistakenByNode', 'mistakenByKernel'] as const)
    t.ok(total(name) <= total('leaks') / 20, `${name}: ${total(name)} of ${total('leaks')} leaks`)
})
