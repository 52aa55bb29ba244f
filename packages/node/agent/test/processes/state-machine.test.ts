/** The state machine of a process, without a process: which effects it returns, and which status it reports. */
import * as fc from 'fast-check'
import t from 'tap'
import {
  type DesiredState,
  type Effect,
  type Input,
  initialLifecycle,
  isRunning,
  KILL_MS,
  type Lifecycle,
  RECHECK_MS,
  RECOVERY_MS,
  START_MS,
  STEADY_MS,
  step
} from '../../src/processes/state-machine.ts'

const desired = (over: Partial<DesiredState> = {}): DesiredState => ({
  wanted: 'online',
  version: 1,
  restarted: 0,
  restarts: 2,
  checks: false,
  keepsChecking: true,
  stop: { signal: 'SIGTERM', ms: 1_000, kills: true },
  ...over
})

/** A lifecycle with a clock that the test advances. */
class Driver {
  now = 0
  readonly lifecycle: Lifecycle
  constructor(given: DesiredState) {
    this.lifecycle = initialLifecycle(given, 0)
  }
  do(input: Input, ms = 0): string {
    this.now += ms
    return step(this.lifecycle, input, this.now).map(shown).join(' ')
  }

  tick(ms: number): string {
    return this.do({ type: 'tick' }, ms)
  }
  end(ms: number): string {
    return this.do({ type: 'exited', reason: 'it exited with code 1' }, ms)
  }
}
const shown = (effect: Effect): string => (effect.type === 'signal' ? effect.signal : effect.type)

t.test('a process is started, becomes ONLINE after a moment, and stops when it is signalled', async t => {
  const driver = new Driver(desired())
  t.equal(driver.tick(0), 'start')
  t.equal(driver.lifecycle.state, 'STARTING')
  t.equal(driver.tick(STEADY_MS - 1), '')
  driver.tick(1)
  t.equal(driver.lifecycle.state, 'ONLINE')
  t.equal(driver.do({ type: 'desired', desired: desired({ wanted: 'offline', version: 2 }) }), 'SIGTERM')
  t.equal(driver.lifecycle.state, 'STOPPING')
  t.equal(driver.end(10), '')
  t.equal(driver.lifecycle.state, 'OFFLINE')
  t.equal(driver.tick(100_000), '')
})

t.test('a process with a health check becomes ONLINE when it passes, and is killed when it never does', async t => {
  const driver = new Driver(desired({ checks: true }))
  t.equal(driver.tick(0), 'start')
  t.equal(driver.tick(STEADY_MS), 'check')
  driver.do({ type: 'checked', verdict: 'down', problem: 'port 80: ECONNREFUSED' })
  t.match(driver.lifecycle, { state: 'STARTING', problem: 'port 80: ECONNREFUSED' })
  t.equal(driver.tick(START_MS), 'kill')
  t.equal(driver.end(1), '')
  t.equal(driver.tick(250), 'start')
  t.equal(driver.tick(500), 'check')
  driver.do({ type: 'checked', verdict: 'up', problem: '' })
  t.match(driver.lifecycle, { state: 'ONLINE', problem: '' })
})

/** A process that has passed its first check. */
function readyProcess(over: Partial<DesiredState> = {}): Driver {
  const driver = new Driver(desired({ checks: true, ...over }))
  driver.tick(0)
  driver.do({ type: 'checked', verdict: 'up', problem: '' })
  return driver
}

t.test('a ready process is FAILED after three failed checks in a row, is left running, and can recover', async t => {
  const driver = readyProcess()
  for (const [verdict, state] of [
    ['down', 'ONLINE'],
    ['down', 'ONLINE'],
    ['up', 'ONLINE'],
    ['down', 'ONLINE'],
    ['dead', 'ONLINE'],
    ['down', 'FAILED'],
    ['down', 'FAILED'],
    ['down', 'FAILED'],
    ['up', 'ONLINE']
  ] as const) {
    const effects = [driver.tick(RECHECK_MS), driver.do({ type: 'checked', verdict, problem: 'refused' })]
    t.strictSame([...effects, driver.lifecycle.state], ['check', '', state])
  }
})

t.test('a request to start a running process replaces it only if it is FAILED', async t => {
  for (const [failures, effect] of [
    [2, ''],
    [3, 'SIGTERM']
  ] as const) {
    const driver = readyProcess()
    for (let count = 0; count < failures; count++) driver.do({ type: 'checked', verdict: 'down', problem: '' })
    t.equal(driver.do({ type: 'desired', desired: desired({ checks: true, version: 2 }) }), effect)
  }
})

t.test('the program of a role is checked only until it is ready', async t => {
  t.equal(readyProcess({ keepsChecking: false }).tick(RECHECK_MS), '')
})

t.test('restarts are counted however far apart they are, until a restart is requested', async t => {
  const driver = readyProcess()
  for (const expected of [1, 2, 3]) {
    driver.end(3_600_000)
    t.strictSame([driver.tick(250), driver.lifecycle.restarts], ['start', expected])
  }
  driver.do({ type: 'desired', desired: desired({ version: 2, restarted: 2 }) })
  t.strictSame([driver.end(1), driver.lifecycle.restarts], ['start', 0])
})

t.test('a process that exits is restarted with backoff, and is FAILED after too many exits', async t => {
  const driver = new Driver(desired())
  driver.tick(0)
  driver.end(10)
  t.match(driver.lifecycle, { state: 'STARTING', problem: 'it exited with code 1 (1 in a row)' })
  t.equal(driver.tick(249), '')
  t.equal(driver.tick(1), 'start')
  driver.end(10)
  t.equal(driver.tick(499), '')
  t.equal(driver.tick(1), 'start')
  driver.end(10)
  t.match(driver.lifecycle, { state: 'FAILED', ends: 3 })
  t.equal(driver.tick(1_000_000), '')
  t.equal(driver.do({ type: 'desired', desired: desired({ version: 2 }) }), 'start')
  t.match(driver.lifecycle, { state: 'STARTING', ends: 0 })
  // After running for a minute, the next exit counts as the first.
  driver.end(60_000)
  t.equal(driver.lifecycle.ends, 1)
})

/** A process with the default number of restarts, which has used them up. */
function failedProcess(): Driver {
  const driver = new Driver(desired({ restarts: 5 }))
  for (const pauseMs of [0, 250, 500, 1_000, 2_000, 4_000]) {
    driver.tick(pauseMs)
    driver.end(10)
  }
  return driver
}

t.test('a FAILED process is retried with backoff, and stays FAILED until it has recovered', async t => {
  const driver = failedProcess()
  t.same([driver.tick(7_999), driver.tick(1), driver.tick(STEADY_MS)], ['', 'start', ''])
  t.equal(driver.lifecycle.state, 'FAILED')
  driver.end(10)
  t.same([driver.tick(15_999), driver.tick(1), driver.tick(RECOVERY_MS)], ['', 'start', ''])
  t.same([driver.lifecycle.state, driver.lifecycle.problem], ['ONLINE', ''])
})

t.test('a request ends the FAILED state of a process, between its retries and during one', async t => {
  for (const [waitMs, wanted, ...expected] of [
    [0, 'online', 'start', 'STARTING'],
    [0, 'offline', '', 'OFFLINE'],
    [8_000, 'online', '', 'STARTING'],
    [8_000, 'offline', 'SIGTERM', 'STOPPING']
  ] as const) {
    const driver = failedProcess()
    driver.tick(waitMs)
    const effects = driver.do({ type: 'desired', desired: desired({ restarts: 5, version: 2, wanted }) })
    t.same([effects, driver.lifecycle.state], expected)
  }
})

t.test('a process that ignores its signal is killed, or is FAILED where killing is not allowed', async t => {
  const killed = new Driver(desired())
  killed.tick(0)
  killed.do({ type: 'desired', desired: desired({ wanted: 'offline', version: 2 }) })
  t.equal(killed.tick(1_000), 'kill')
  killed.end(1)
  t.match(killed.lifecycle, { state: 'OFFLINE', problem: 'it did not stop within 1000 ms and was killed' })

  const stop = { signal: 'SIGINT', ms: 500, kills: false }
  const left = new Driver(desired({ stop }))
  left.tick(0)
  t.equal(left.do({ type: 'desired', desired: desired({ wanted: 'offline', version: 2, stop }) }), 'SIGINT')
  t.equal(left.tick(500), '')
  t.match(left.lifecycle, { state: 'FAILED', phase: 'stuck' })
  t.ok(isRunning(left.lifecycle))
  t.equal(left.tick(10_000), '')
  t.equal(left.do({ type: 'desired', desired: desired({ wanted: 'offline', version: 3, stop }) }), 'SIGINT')
  left.end(1)
  t.equal(left.lifecycle.state, 'OFFLINE')

  const gone = new Driver(desired())
  gone.tick(0)
  gone.do({ type: 'desired', desired: desired({ wanted: 'offline', version: 2 }) })
  gone.tick(1_000)
  gone.tick(KILL_MS)
  t.match(gone.lifecycle, { state: 'FAILED', problem: 'it was killed, but is still running' })
})

t.test('a restart stops the process first, in whatever phase it is, and starts it once', async t => {
  const again = desired({ version: 2, restarted: 2 })
  const working = new Driver(desired())
  working.tick(0)
  working.tick(STEADY_MS)
  t.equal(working.do({ type: 'desired', desired: again }), 'SIGTERM')
  t.match(working.lifecycle, { state: 'STOPPING', ends: 0 })
  t.equal(working.end(10), 'start')
  t.match(working.lifecycle, { state: 'STARTING', ends: 0, startedVersion: 2 })
  working.tick(STEADY_MS)
  t.equal(working.lifecycle.state, 'ONLINE')
  t.equal(working.tick(100_000), '', 'it is not restarted again')

  const ignoring = new Driver(desired())
  ignoring.tick(0)
  ignoring.do({ type: 'desired', desired: again })
  t.equal(ignoring.tick(1_000), 'kill')
  t.equal(ignoring.end(1), 'start')

  const stop = { signal: 'SIGINT', ms: 500, kills: false }
  const stuck = new Driver(desired({ stop }))
  stuck.tick(0)
  t.equal(stuck.do({ type: 'desired', desired: { ...again, stop } }), 'SIGINT')
  stuck.tick(500)
  t.match(stuck.lifecycle, { state: 'FAILED', phase: 'stuck' })
  const retried = desired({ stop, version: 3, restarted: 3 })
  t.equal(stuck.do({ type: 'desired', desired: retried }), 'SIGINT', 'it is signalled again')

  const pausing = new Driver(desired())
  pausing.tick(0)
  pausing.end(1)
  t.equal(pausing.do({ type: 'desired', desired: again }), 'start', 'the backoff ends')
  t.equal(pausing.lifecycle.ends, 0)

  const off = new Driver(desired({ wanted: 'offline' }))
  off.tick(0)
  t.equal(off.do({ type: 'desired', desired: again }), 'start')
})

t.test('an unmanaged process is checked only: it is ONLINE, OFFLINE, or FAILED after a crash', async t => {
  const driver = new Driver(desired({ wanted: 'watched', checks: true }))
  t.equal(driver.tick(0), 'check')
  t.equal(driver.lifecycle.state, null)
  for (const [verdict, state] of [
    ['up', 'ONLINE'],
    ['dead', 'FAILED'],
    ['down', 'OFFLINE']
  ] as const) {
    driver.do({ type: 'checked', verdict, problem: '' })
    t.equal(driver.lifecycle.state, state)
  }
  t.equal(driver.tick(1_999), '')
  t.equal(driver.tick(1), 'check')
})

t.test('a process is never started while another one of it runs, whatever is requested', async t => {
  const stop = { signal: 'SIGTERM', ms: 500 }
  const request = fc.record({
    type: fc.constant('desired' as const),
    wanted: fc.constantFrom('online' as const, 'offline' as const),
    kills: fc.boolean(),
    again: fc.boolean()
  })
  const input = fc.oneof(
    request,
    fc.constantFrom({ type: 'tick' as const }, { type: 'exited' as const, reason: 'it exited' }),
    fc.record({
      type: fc.constant('checked' as const),
      verdict: fc.constantFrom('up' as const, 'down' as const),
      problem: fc.constant('')
    })
  )
  await fc.assert(
    fc.property(fc.array(fc.tuple(input, fc.constantFrom(0, 100, 1_000, 40_000)), { maxLength: 60 }), steps => {
      const lifecycle = initialLifecycle(desired({ checks: true }), 0)
      let now = 0
      let running = false
      let version = 1
      let restarted = 0
      for (const [one, ms] of steps) {
        now += ms
        if (one.type === 'exited') {
          if (!running) continue
          running = false
        }
        const { kills = true, wanted = 'online', again = false } = one.type === 'desired' ? one : {}
        if (one.type === 'desired') version++
        if (again) restarted = version
        const given: Input =
          one.type === 'desired'
            ? {
                type: 'desired',
                desired: desired({ checks: true, wanted, version, restarted, stop: { ...stop, kills } })
              }
            : one
        for (const { type } of step(lifecycle, given, now)) {
          if (type !== 'start') continue
          if (running) throw new Error('two run at once')
          running = true
        }
        const { phase, state, startedVersion } = lifecycle
        if (running !== isRunning(lifecycle))
          throw new Error(`it ${running ? 'runs' : 'does not run'}, and is ${phase}`)
        if (state === 'OFFLINE' && running) throw new Error('OFFLINE, and it runs')
        if (state === 'ONLINE' && startedVersion < restarted) throw new Error('ONLINE, and not restarted')
      }
    }),
    { numRuns: 500 }
  )
  t.pass('no counterexample')
})
