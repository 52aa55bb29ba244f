/** What users see of a move, how they end it, and in which order guests come back after a power cut. */
import t from 'tap'
import { StartPace } from '../../src/hypervisor/controllers/start-order.ts'
import { FailedMoves } from '../../src/placement/guests/failed-moves.ts'
import { factName } from '../../src/shared/facts.ts'
import { newVm } from '../../src/shared/vm.ts'
import { Cluster } from './placement-cluster.ts'

const web = { names: ['web'] }

/**
 * A guest that is moving from `a` to `b`.
 *
 * @param said - what `b` reports about it
 */
async function moving (said: object): Promise<Cluster> {
  const cluster = new Cluster()
  await cluster.run('define', { name: 'web', hint: 'a' })
  await cluster.run('start', web)
  cluster.more['b'] = { [factName(cluster.vm('web').id)]: { state: 'migrating', ...said } }
  cluster.update()
  return cluster
}

t.test('a move shows how far the next node is, and can be cancelled', async t => {
  const cluster = await moving({ problem: 'fetching the image: 40 %' })
  const waiting = t.rejects(cluster.run('migrate', { ...web, to: 'b' }), { message: /somebody cancelled its move/ })
  while (cluster.vm('web').moveTo === '') await new Promise(setImmediate)
  t.same(await cluster.run('migrate', { ...web, detach: true }), ['web: migrating on a: fetching the image: 40 %'])
  await t.rejects(cluster.run('migrate', { ...web, cancel: true, to: 'c' }), { message: /either --to or --cancel/ })
  t.match((await cluster.run('migrate', { ...web, cancel: true }) as string[]).at(-1), /^web: running on a$/)
  await waiting
})

t.test('a move that has failed is forgotten on request', async t => {
  const cluster = await moving({ refused: 1, problem: 'no space' })
  await cluster.run('migrate', { ...web, to: 'b', detach: true })
  await cluster.role.settled()
  t.equal(cluster.vm('web').problem, 'it did not move: no space')
  await cluster.run('migrate', { ...web, cancel: true })
  t.equal(cluster.vm('web').problem, '')
})

t.test('a move that has failed is forgotten after ten minutes', async t => {
  let nowMs = 1_000
  t.capture(Date, 'now', () => nowMs)
  const [moves, wakes] = [new FailedMoves(), [] as number[]]
  const revise = (move: number) =>
    moves.allow({ ...newVm('web'), move, problem: 'it did not move: no space' }, null, at => wakes.push(at))
  t.equal(revise(1), null)
  t.same(wakes, [601_000])
  nowMs = 601_000
  t.match(revise(1), { change: { problem: '' } })
  t.equal(revise(2), null, 'another failure')
})

t.test('after a power cut, guests start a few at a time, and new orders do not wait for them', async t => {
  const ids = ['a', 'b', 'c', 'd', 'e']
  const pace = new StartPace(ids.map(id => ({ id, definition: { run: 3 } })), 2, 0)
  const starting = (nowMs: number, some: readonly string[], run = 3): string =>
    some.filter(id => pace.mayStart({ id, run, driver: 'qemu' }, nowMs, () => true)).join('')
  t.equal(starting(0, ids), 'ab')
  t.equal(starting(4_999, ['c', 'd', 'e']), '')
  t.equal(starting(4_999, ['e', 'f'], 4), 'ef')
  t.equal(starting(5_000, ['c', 'd']), 'cd')
})

t.test('a replica that comes back waits three minutes for what it depends on, and a new order does not', async t => {
  const pace = new StartPace([{ id: 'web', definition: { run: 3 } }], 2, 1_000)
  const mayStart = (run: number, nowMs: number): boolean =>
    pace.mayStart({ id: 'web', run, driver: 'container' }, nowMs, () => false)
  t.same([mayStart(3, 180_999), mayStart(4, 2_000), mayStart(3, 181_000)], [false, true, true])
})
