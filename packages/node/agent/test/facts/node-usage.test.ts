/** Goal: the usage of a node is measured as top and df do, is bounded, and is checked when another node sends it. */
import { tmpdir } from 'node:os'
import t from 'tap'
import { cpuPercentBetween, cpuTicksIn, NodeUsage } from '../../src/facts/node-usage.ts'
import { startServer } from '../http/fixtures/server.ts'

t.test('waiting for a disk counts as idle, and the time of guests counts once', async t => {
  const before = cpuTicksIn('cpu  100 0 100 700 100 0 0 0 50 0\ncpu0 1 1 1 1')
  t.equal(cpuPercentBetween(before, cpuTicksIn('cpu  120 0 105 750 125 0 0 0 70 0\n')), 25)
  t.strictSame(
    [before, cpuTicksIn('no numbers')].map(now => cpuPercentBetween(before, now)),
    [null, null]
  )
})

t.test('a node keeps the samples of one hour', async t => {
  const usage = new NodeUsage(tmpdir())
  for (let step = 1; step <= 400; step++) await usage.sample(step * 10_000 - 2)
  const samples = usage.latest(1_000)
  t.same([samples.length, samples[0]?.at], [360, '1970-01-01T00:06:40.000Z'])
  for (const fill of [samples[0]?.memory, samples[0]?.disk]) t.ok(fill && fill.usedBytes < fill.totalBytes)
})

t.test('an invalid answer of another node is reported, and is not passed on', async t => {
  const { client, node } = await startServer(t)
  node.askUsage = async () => [{ at: 'never', cpuPercent: 900 }]
  const { items } = await client.call('usage-list', { query: { node: 'b' } })
  t.same(items, [{ node: 'b', samples: [], problem: 'its answer is invalid' }])
  await t.rejects(client.call('usage-list', { query: { node: 'nobody' } }), /nobody/)
})
