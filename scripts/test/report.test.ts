/** What a run of tests prints. */
import t from 'tap'
import { Report } from '../testing/report.ts'

/** @returns the lines of a run of twelve files, of which the third skips a test and the last one fails */
function printed(): string[] {
  const texts: string[] = []
  const report = new Report(12, text => texts.push(text))
  report.add({ type: 'skip', file: 'f3', reason: 'needs root' })
  report.add({ type: 'failure', failure: { path: ['f12', 'it works'], detail: [] } })
  for (let nth = 1; nth <= 12; nth++) {
    const totals = { passed: 2, failed: nth === 12 ? 1 : 0, skipped: nth === 3 ? 1 : 0 }
    report.add({ type: 'file', name: `f${nth}`, ok: nth < 12, totals, ms: nth * 1_000 })
  }
  report.end([])
  return texts.join('\n').split('\n')
}

t.test('each file is printed with the progress of the run', async t => {
  t.ok(printed().includes('[ 3/12] ok   f3  2 tests, 1 skipped  3000 ms'))
})

t.test('the summary has the ten slowest files, what was skipped, and what failed', async t => {
  const lines = printed()
  t.same(lines.slice(lines.indexOf('slowest:') + 1, -3), [
    ...[12, 11, 10, 9, 8, 7, 6, 5, 4, 3].map(nth => `${`${nth}.0`.padStart(8)} s  f${nth}`),
    '',
    'skipped:',
    '  needs root: f3',
    '',
    'failed:',
    '  f12 > it works'
  ])
})

t.test('the last line has the counts', async t => {
  t.equal(printed().at(-1), '24 passed, 1 failed')
})
