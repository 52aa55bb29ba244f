/** What a node publishes about its addresses fits into the topic, also when all of them fail. */
import { fitsTopic } from '@hivemind/contracts'
import t from 'tap'
import { readinessFacts } from '../src/readiness-reports.ts'

const report = { ready: false, problem: 'p'.repeat(200), refusal: 'r'.repeat(200) }
const reportsOf = (count: number) => new Map(Array.from({ length: count }, (_, at) => [`203.0.113.${at}`, report]))

t.test('the reports of 100 failing addresses have shorter texts, and those of a few are complete', async t => {
  t.strictSame(readinessFacts(reportsOf(1)), { '203.0.113.0': report })
  const facts = readinessFacts(reportsOf(100))
  t.ok(fitsTopic(facts))
  t.match(Object.values(facts), Array(100).fill({ ready: false, problem: /^p{100,199}$/, refusal: /^r{100,199}$/ }))
})
