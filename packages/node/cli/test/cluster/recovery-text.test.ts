/** The next step after a recovery plan, which an operator copies. */
import t from 'tap'
import { nextStep, type Plan, surveyLines } from '../../src/commands/recovery/recover.ts'

const plan = {
  survivor: { id: 'B', name: 'b', lastIndex: 9, lastTerm: 1 },
  voters: [
    { id: 'A', name: 'a' },
    { id: 'B', name: 'b' }
  ]
} as unknown as Plan
const hash = '1f0c8a2b44d09e17ffff'

t.test('the next step after a plan applies it to the same sources', async t => {
  const found = { hash, plan, directories: { A: '/a', B: '/b' }, survey: null }
  t.equal(nextStep(found, ['/a', '/b']), 'next: hivemind recover apply /a /b --plan 1f0c8a2b44d09e17 --reason "..."')
  t.match(nextStep(found, ['/old disk/a']), "recover apply '/old disk/a' --plan")
})

t.test('the next step on another node does not name directories of this one', async t => {
  const found = { hash, plan, directories: { A: '/a' }, survey: null }
  const step = nextStep(found, ['/a', 'b.report.json'])
  t.match(step, /^next, on b: copy a\.report\.json .* recover apply DATA_DIR a\.report\.json --plan 1f0c8a2b44d09e17/)
  t.notMatch(step, '/a ')
})

t.test('a plan names an excluded node that runs, and the members that it could not ask', async t => {
  const risky = { ...plan, others: [{ id: 'M', name: 'm' }], maybeLost: { possible: true } } as unknown as Plan
  const survey = { longer: [], running: ['c'], unreached: [] }
  t.match(surveyLines({ plan: risky, survey }), [/^RUNNING: c answers/])
  t.match(surveyLines({ plan: risky, survey: null }), [/^Not asked, and may have a longer log: m\./, /dropped/])
})
