/** When a role counts as stalled, and when another node should try it. */
import t from 'tap'
import { type ProgressSample, ProgressWatch } from '../../../src/roles/supervision/progress-watch.ts'

function watching(limitMs = Infinity) {
  const watch = Object.assign(new ProgressWatch(0), { limitMs })
  let second = 0
  function pass(seconds: number, sampleAt: (second: number) => Partial<ProgressSample> = () => ({})) {
    for (const end = second + seconds; second < end; second++)
      watch.observe(second * 1_000, { phase: 'working', step: 1, mayWait: false, ...sampleAt(second) })
    return [watch.problem, watch.isOverdue, watch.failure]
  }
  return { watch, pass }
}
const FINE = ['', false, '']
const stalled = (seconds: number): string => `its reconcile has made no progress for over ${seconds} s`

t.test('a role without a limit is reported after a minute, and is never restarted or moved for it', async t => {
  const { pass } = watching()
  t.strictSame(pass(60), FINE)
  t.strictSame(pass(1), [stalled(60), false, ''])
  t.strictSame(pass(86_400), [stalled(60), false, ''])
})

t.test('the problem outlasts the restart at the limit, until a call ends', async t => {
  const { watch, pass } = watching(120_000)
  t.strictSame(pass(121), [stalled(120), true, ''])
  pass(1, () => ({ phase: 'starting', step: null }))
  t.strictSame(pass(5), [stalled(120), false, ''])
  watch.ended('reconciled')
  t.strictSame(pass(1), FINE)
})

t.test('long work, idleness, sleep and the lack of a quorum are no faults', async t => {
  t.strictSame(
    watching(120_000).pass(3_600, second => ({ step: Math.floor(second / 59) })),
    FINE
  )
  const samples = [{ step: null }, { phase: 'asleep' }, { mayWait: true }, { mayWait: true, phase: 'idle' }] as const
  for (const sample of samples)
    t.strictSame(
      watching(120_000).pass(3_600, () => sample),
      FINE
    )
})

t.test('a role that cannot wake should move', async t => {
  for (const phase of ['off', 'starting', 'idle'] as const) {
    const { pass } = watching()
    pass(600, () => ({ phase: 'asleep' }))
    t.strictSame(
      pass(59, () => ({ phase })),
      FINE
    )
    t.strictSame(
      pass(1, () => ({ phase })),
      ['', false, 'it has not started in 60 s']
    )
  }
})

t.test('a role that keeps throwing should move only if it declares a limit', async t => {
  for (const [limitMs, failure] of [
    [120_000, 'its reconcile has failed for 120 s'],
    [Infinity, '']
  ] as const) {
    const { watch, pass } = watching(limitMs)
    watch.ended('failed')
    t.strictSame(
      pass(121, () => ({ step: null })),
      ['', false, failure]
    )
  }
})
