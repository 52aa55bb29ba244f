/** What a node says when no leader is elected although a majority of the voters answers. */
import t from 'tap'
import { answeringMajority, degradedReason } from '../../src/index.ts'
import { events, Writers } from '../fixtures/writers.ts'

t.test('a cluster without a leader names the disks while a majority answers', async t => {
  const cluster = new Writers()
  cluster.at('b').hangs = true
  cluster.crash(cluster.at('a'))
  const id = cluster.send('c', events(1))
  cluster.run(300)
  for (const name of 'bcm')
    t.match(degradedReason(cluster.at(name).kernel), /a majority answers, so the disks of b, c may be slow or hang/)
  t.match(cluster.answers.get(id), { error: { code: 'HIVE_DEGRADED', hint: /check those disks/ } })
})

t.test('voters whose connections are open but silent do not count', async t => {
  const cluster = new Writers()
  const c = cluster.at('c')
  for (let tick = 0; tick < 100; tick++) cluster.give(c, { type: 'tick', now: c.kernel.now })
  t.equal(answeringMajority(c.kernel), undefined)
  t.equal(degradedReason(c.kernel), 'no leader has a quorum (it needs 2 of 3 voters)')
})
