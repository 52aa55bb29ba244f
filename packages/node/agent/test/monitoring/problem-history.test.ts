/** The history of problems: what a voter records, what survives its restart, and how the voters' records are joined. */
import type { ClusterProblem } from '@hivemind/role/protocol'
import t from 'tap'
import {
  type Episode,
  episodesIn,
  HISTORY_LIMITS,
  mergeHistories,
  recorded
} from '../../src/monitoring/problem-history.ts'
import { VoterRecords } from '../../src/monitoring/voter-records.ts'

const LEAK: Episode = {
  role: 'shop',
  type: 'leak',
  object: 'pump/p1',
  severity: 'warning',
  cause: 'it drips',
  since: 10,
  nodes: ['a']
}
const listed = (fields: object = {}): ClusterProblem => ({ ...LEAK, remedy: 'Close it.', nodeCount: 1, ...fields })

/** Check N is at the time 100 + N. */
const after = (...checks: ReadonlyArray<readonly ClusterProblem[]>): readonly Episode[] =>
  checks.reduce<readonly Episode[]>((history, problems, nth) => recorded(history, problems, 100 + nth, true), [])

t.test('an ended problem keeps the cause that it had when it became worst', async t => {
  const burst = { severity: 'critical', cause: 'it has burst' }
  t.strictSame(after([listed()], [listed(burst)], [listed()], []), [{ ...LEAK, ...burst, endedAt: 103 }])
})

t.test('a muted problem is recorded with its real severity, and a mere notice is not recorded', async t => {
  t.strictSame(after([listed({ severity: 'info', muted: { severity: 'warning' } })]), [LEAK])
  t.strictSame(after([listed({ severity: 'info' })], []), [])
})

t.test('the history is bounded in size and age, and a problem that flaps does not push out another', async t => {
  const { problems, repeats, ageMs } = HISTORY_LIMITS
  const flaps = Array.from({ length: 2 * problems }, (_, nth) => (nth % 2 === 0 ? [listed()] : []))
  const history = after([listed({ type: 'rust' })], ...flaps)
  t.same(
    history.map(({ type }) => type),
    [...Array(repeats).fill('leak'), 'rust']
  )
  t.same(recorded(history, [], 2 * ageMs, true), [])
  t.equal(
    after(
      flaps.map((_, nth) => listed({ object: `pump/${nth}` })),
      []
    ).length,
    problems
  )
})

t.test('the records of several voters give each episode once', async t => {
  const merged = (...all: readonly object[]): unknown =>
    mergeHistories(
      all.map(one => ({ ...LEAK, ...one })),
      100
    ).map(({ since, endedAt }) => [since, endedAt])
  t.same(merged({ endedAt: 20 }, { since: 12, endedAt: 22 }, { since: 30, endedAt: 40 }), [
    [30, 40],
    [10, 22]
  ])
  t.same(merged({ endedAt: 20 }, {}), [], 'it has not ended while a voter sees it')
  t.same(
    merged({ endedAt: 90, isUnseen: true }, { endedAt: 20 }),
    [[10, 20]],
    'a voter that was down does not prolong it'
  )
})

t.test('values that are not valid episodes are dropped', async t => {
  const wrong = [{ since: 1e99 }, { endedAt: null }, { nodes: [1] }, { severity: 'fatal' }, { cause: {} }]
  t.same(episodesIn([null, 'text', ...wrong.map(fields => ({ ...LEAK, ...fields })), LEAK]), [LEAK])
})

/** A voter's records, and what it answers to another node. */
function voter(dataDirectory: string) {
  const records = new VoterRecords(
    {
      dataDirectory,
      runtime: { wallClock: { now: () => 100 } },
      log: { warn() {} }
    } as never,
    () => true
  )
  const told = async () => await records.handlers['problem-history'](0, 'b' as never, AbortSignal.any([]))
  return { records, told }
}

t.test('a restart loses no problem, and ends none before the voter is informed again', async t => {
  const directory = t.testdir()
  await voter(directory).records.record([listed()], true)
  const { records, told } = voter(directory)
  await records.record([], false)
  t.same(await told(), [{ ...LEAK, isUnseen: true }])
  await records.record([], true)
  t.same(await voter(directory).told(), [{ ...LEAK, isUnseen: true, endedAt: 100 }])
})

t.test('a damaged file begins a new history', async t => {
  t.same(await voter(t.testdir({ 'problem-history.json': '[{"role' })).told(), [])
})
