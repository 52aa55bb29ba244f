/** A silent role process is killed when it hangs, and not when it works or waits for its turn. */
import { mock } from 'node:test'
import t from 'tap'
import {
  HangDetector,
  setProcessTimeout,
  type ThreadState,
  threadStateOf
} from '../../../src/roles/process/hang-detector.ts'

/** The first verdict about a process that never answers again. */
function verdictOf(stateAt: (ms: number) => ThreadState): string {
  const detector = new HangDetector()
  detector.heard(0)
  for (let ms = 2_000; ; ms += 2_000) {
    const verdict = detector.check(ms, stateAt(ms))
    if (verdict !== null) return verdict
  }
}

t.test('how long a process may be silent depends on whether it computes or is blocked', async t => {
  t.match(
    verdictOf(() => ({ cpuMs: 500, isActive: false })),
    /for 12 s, and was blocked/
  )
  t.match(
    verdictOf(ms => ({ cpuMs: ms / 200, isActive: false })),
    /for 12 s, and was blocked/,
    'it polls'
  )
  t.match(
    verdictOf(ms => ({ cpuMs: ms, isActive: true })),
    /for 34 s, and used more than .* of CPU time/
  )
  t.match(
    verdictOf(ms => ({ cpuMs: ms / 4, isActive: false })),
    /for 124 s, and used more than .* of CPU time/,
    'between reads'
  )
  t.match(
    verdictOf(ms => ({ cpuMs: ms / 100, isActive: true })),
    /for 302 s, and was waiting for CPU/
  )
  t.match(
    verdictOf(ms => ({ cpuMs: Math.min(ms, 20_000), isActive: ms <= 20_000 })),
    /for 32 s, and was blocked/
  )
})

t.test('a running process is read as active from /proc', async t => {
  const { cpuMs, isActive } = threadStateOf(process.pid)
  const { user, system } = process.cpuUsage()
  t.ok(isActive)
  t.ok(cpuMs > 0 && cpuMs <= (user + system) / 1_000 + 20)
})

t.test('the timeout of a process does not count the time in which it waits for a processor', async t => {
  mock.timers.enable({ apis: ['setInterval'] })
  t.teardown(() => mock.timers.reset())
  const expiries = (stateAt: (ms: number) => ThreadState): number[] => {
    const seconds: number[] = []
    let ms = 0
    setProcessTimeout(
      () => stateAt(ms),
      15_000,
      () => seconds.push(ms / 1_000)
    )
    for (ms = 1_000; ms <= 400_000; ms += 1_000) mock.timers.tick(1_000)
    return seconds
  }
  t.same(
    expiries(() => ({ cpuMs: 0, isActive: false })),
    [15],
    'it is blocked'
  )
  t.same(
    expiries(ms => ({ cpuMs: ms, isActive: true })),
    [15],
    'it computes'
  )
  t.same(
    expiries(ms => ({ cpuMs: ms / 20, isActive: true })),
    [300],
    'it gets a twentieth of a processor'
  )
})
