/** Goal: each way in which a consumer can be stuck is a problem with the right commands, and a busy one is none. */
import t from 'tap'
import { Debounce } from '../../src/monitoring/finding.ts'
import { ConsumerWatch } from '../../src/roles/consumer-findings.ts'
import type { ConsumerStatus } from '../../src/roles/process/local-status.ts'

const RUNNING: ConsumerStatus = {
  name: 'orders',
  state: 'running',
  position: null,
  index: 6,
  lag: 0,
  entry: null,
  error: '',
  skipTo: null,
  move: { index: 1, after: 1 },
  checkpointError: ''
}
const LOG = { movedIndex: () => 1, isOnHold: () => false }
const AT_7 = { entry: 7, skipTo: 7 }
const LOGS = 'role logs ledger --on b'
const seek = (target: string): string => `role seek ledger orders --to ${target} --node b`

t.test('each state has its problem and its commands', async t => {
  const cases: ReadonlyArray<readonly [Partial<ConsumerStatus>, ...string[]]> = [
    [{}],
    [{ checkpointError: 'no space' }, 'warning checkpoint-failing', 'status'],
    [{ state: 'starting', index: null, lag: null }],
    [{ state: 'failing' }, 'warning consumer-failing', LOGS],
    [{ state: 'failing', ...AT_7 }, 'warning consumer-failing', LOGS, seek('next')],
    [{ state: 'stalled' }, 'warning consumer-failing', LOGS, 'role restart ledger --on b'],
    [
      { state: 'invalid', ...AT_7 },
      'critical consumer-stopped',
      'log show 7',
      'role update ledger SOURCE',
      seek('next')
    ],
    [{ state: 'compacted', lag: 3_000 }, 'critical consumer-stopped', seek('oldest')],
    [{ state: 'lost', skipTo: 5 }, 'critical consumer-stopped', seek('next')],
    [{ state: 'lost' }, 'critical consumer-stopped', seek('oldest')],
    [{ state: 'unconfirmed' }, 'critical consumer-unconfirmed', 'role seek ledger orders --to stored']
  ]
  for (const [status, ...expected] of cases) {
    const findings = new ConsumerWatch('ledger', 'b', LOG).check([{ ...RUNNING, ...status }], 0)
    const found = findings.flatMap(({ severity, type, steps = [] }) => [
      `${severity} ${type}`,
      ...steps.flatMap(({ command }) => command?.slice(1).join(' ') ?? [])
    ])
    t.strictSame(found, expected, JSON.stringify(status))
  }
})

/** The log grows by one entry a second. @returns the seconds at which the consumer is reported */
function reportedAt(indexAt: (second: number) => number | null): readonly number[] {
  const watch = new ConsumerWatch('ledger', 'b', LOG)
  return [100, 130, 160, 190, 220, 250].filter(second => {
    const index = indexAt(second)
    const status = { ...RUNNING, index, lag: index === null ? null : second - index }
    return watch.check([status], second * 1_000).some(({ type }) => type === 'consumer-behind')
  })
}

t.test('a consumer is behind as long as it lacks entries that are a minute old', async t => {
  t.strictSame(
    reportedAt(second => second - 50),
    [],
    'it always lags, but by less'
  )
  t.strictSame(
    reportedAt(second => second - 70),
    [160, 190, 220, 250],
    'it advances, but too late'
  )
  t.strictSame(
    reportedAt(second => (second < 200 ? 0 : second)),
    [160, 190],
    'it catches up'
  )
  t.strictSame(
    reportedAt(second => (second === 100 ? 0 : null)),
    [160, 190, 220, 250],
    'it no longer tells its position'
  )
})

t.test('each stop of each consumer is a problem of its own, which a move ends at once', async t => {
  let movedIndex = 1
  const watch = new ConsumerWatch('ledger', 'b', { ...LOG, movedIndex: () => movedIndex })
  const debounce = new Debounce()
  function listedAt(ms: number, ...consumers: ReadonlyArray<Partial<ConsumerStatus>>): readonly string[] {
    const findings = watch.check(
      consumers.map(one => ({ ...RUNNING, ...one })),
      ms
    )
    return debounce
      .update(findings, ms, ms)
      .map(({ object, since }) => `${object} since ${since}`)
      .sort()
  }
  const stop = { state: 'invalid', ...AT_7 } as const
  const other = { ...stop, name: 'refunds' }
  listedAt(0, { state: 'unconfirmed' })
  t.strictSame(listedAt(1, stop, other), ['role/ledger/orders since 1', 'role/ledger/refunds since 1'])
  t.strictSame(listedAt(2, { ...stop, entry: 8 }, other), ['role/ledger/orders since 2', 'role/ledger/refunds since 1'])
  t.strictSame(listedAt(3, { state: 'starting' }, { name: 'refunds' }), ['role/ledger/orders since 2'])
  listedAt(4, { state: 'stalled' })
  t.strictSame(listedAt(5, {}), ['role/ledger/orders since 4'], 'a failure may come back')
  movedIndex = 9
  debounce.end()
  t.strictSame(debounce.problems(), [])
})
