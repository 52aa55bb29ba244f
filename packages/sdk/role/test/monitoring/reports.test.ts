/** What a role reports as problems and metrics is checked, and bounded. */
import t from 'tap'
import { counter, gauge, histogram, hivemind, remedyText, step } from '../../src/index.ts'
import { readMetrics } from '../../src/monitoring/metrics.ts'
import { parseNodeProblems, readProblems, reportProblems } from '../../src/monitoring/problems.ts'

const PROBLEM = { type: 'leak', object: 'pump/a', severity: 'warning', cause: 'it leaks', remedy: 'Close it.' }

t.test('an invalid problem is refused with its field', async t => {
  t.throws(() => readProblems('x', [{ ...PROBLEM, severity: 'error' }]), /problems: 0.severity.* leak of pump.a$/)
  t.throws(() => readProblems('x', [{ ...PROBLEM, type: 'No Instance' }]), /0.type: expected a word/)
  t.throws(() => readProblems('x', [{ ...PROBLEM, since: new Date('never') }]), /0.since/)
})

t.test('the agent is told the valid problems, and why another is not', async t => {
  const [valid, ...rest] = reportProblems('x', [{ ...PROBLEM, severity: 'error' }, PROBLEM])
  t.strictSame(valid, PROBLEM)
  t.match(rest, { length: 1, 0: { unknown: /problems: 0.severity/ } })
})

t.test('texts become one short line, and problems beyond the limit are counted', async t => {
  t.match(readProblems('x', [{ ...PROBLEM, cause: `a\r\n\u001bb${'c'.repeat(999)}`, since: new Date(7) }]), [
    { cause: /^a bc{394}\.\.\.$/, since: 7 }
  ])
  const many = readProblems('x', [...Array(150).fill(PROBLEM), { ...PROBLEM, severity: 'critical' }])
  t.match([many.length, many[0], many.at(-1)], [101, { severity: 'critical' }, { cause: /51 more problems/ }])
})

const restores = (count: number) =>
  Array.from({ length: count }, (_, at) => step('Restore it: ', hivemind`volume restore data-${at}`, '.'))

t.test('a long remedy of steps reaches a voter whole', async t => {
  const steps = restores(12)
  const [read] = readProblems('x', [{ ...PROBLEM, steps, afterMs: 0 }])
  t.equal(read?.afterMs, 0)
  t.strictSame(parseNodeProblems([{ ...read, role: 'x', since: 1 }]), [
    { ...PROBLEM, role: 'x', since: 1, steps, remedy: remedyText(steps) }
  ])
})

t.test('steps beyond the limit are left out whole, and only once', async t => {
  const read = readProblems('x', [{ ...PROBLEM, steps: restores(100) }])
  t.match(read[0]?.remedy, /restore data-\d\d\. More steps will be shown when these are done\.$/)
  t.strictSame(readProblems('x', read), read)
})

t.test('a problem with unusable steps keeps its plain remedy', async t => {
  for (const steps of [3, [], [step('Run ', ['a\nb'])], [step('a'.repeat(4_000))]])
    t.strictSame(readProblems('x', [{ ...PROBLEM, steps }]), [PROBLEM])
})

t.test('metrics with a label for users, or with an invalid name, are refused', async t => {
  t.throws(() => readMetrics([gauge('bytes', 'Bytes.', [[{ user: 'ann' }, 1]])]), /must not identify a user/)
  t.throws(() => readMetrics([counter('requests_total', 'Requests.', 1)]), /suffix is reserved/)
  t.throws(() => readMetrics([gauge('a', 'A.', [[{ 'a b': '' }, 1]])]), /invalid name/)
  t.throws(() => readMetrics([gauge('a', 'A.', 1), gauge('a', 'A.', 2)]), /same name/)
})

t.test('the largest metric is cut to the limit, and a histogram keeps whole series', async t => {
  const series = Array.from({ length: 1_000 }, (_, at) => [{ route: `r${at}` }, { counts: [1, 2], sum: 3 }] as const)
  const { metrics, dropped } = readMetrics([histogram('seconds', 'Time.', [1], series), gauge('up', 'Up.', 1)])
  t.same([metrics.map(({ samples }) => samples.length), dropped], [[1_996, 1], 2_004])
})

t.test('a value that is no number, such as 0 / 0, is left out', async t => {
  const { metrics } = readMetrics([
    gauge('ratio', 'Ratio.', [
      [{ a: '1' }, 0 / 0],
      [{ a: '2' }, 0.5]
    ])
  ])
  t.same(metrics[0]?.samples, [[{ a: '2' }, 0.5]])
})
