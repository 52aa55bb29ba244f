/** What users see of a move, and how they end it. */
import t from 'tap'
import { FailedMoves } from '../../src/placement/guests/failed-moves.ts'
import { factName } from '../../src/shared/facts.ts'
import { newVm } from '../../src/shared/vm.ts'
import { storedVm } from '../support/records.ts'
import { Cluster } from './placement-cluster.ts'

const web = { names: ['web'] }

/**
 * A guest that is moving from `a` to `b`.
 *
 * @param said - what `b` reports about it
 */
async function moving(said: object): Promise<Cluster> {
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
  t.match(((await cluster.run('migrate', { ...web, cancel: true })) as string[]).at(-1), /^web: running on a$/)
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
  for (const clock of [Date, performance]) t.capture(clock, 'now', () => nowMs)
  const moves = new FailedMoves()
  const wakes = [] as number[]
  const revise = (move: number) =>
    moves.allow(storedVm(newVm('web'), { move, problem: 'it did not move: no space' }), null, at => wakes.push(at))
  t.equal(revise(1), null)
  t.same(wakes, [601_000])
  nowMs = 601_000
  t.match(revise(1), { change: { problem: '' } })
  t.equal(revise(2), null, 'another failure')
})
