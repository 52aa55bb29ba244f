/** Probes that run a program: its exit decides, and the time limit ends all of its processes. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { type Probe, type ProbeResult, runProbe } from '../src/index.ts'

const script = (text: string): Probe => ({ type: 'script', argv: ['/bin/sh', '-c', text] })
/** It only limits broken tests. */
const DEADLINE_MS = 30_000

function isAlive(pid: number): boolean {
  try {
    return !/^State:\s+[ZX]/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))
  } catch {
    return false
  }
}

/** @returns whether the condition came true before the deadline */
async function comesTrue(condition: () => boolean): Promise<boolean> {
  const endMs = performance.now() + DEADLINE_MS
  while (!condition() && performance.now() < endMs) await delay(10)
  return condition()
}

interface Check {
  readonly result: Promise<ProbeResult>
  /** A child of the program. It ignores SIGTERM, and never ends by itself. */
  readonly child: number
  /** Let the time limit pass. */
  readonly expire: () => void
}

/** Start a check whose program starts a child, and then runs `rest`. Its time passes only when the test says so. */
async function startCheck(t: Test, rest: string): Promise<Check> {
  const file = join(t.testdir(), 'pid')
  const clock = new AbortController()
  const timeout = t.capture(AbortSignal, 'timeout', () => clock.signal)
  const result = runProbe(script(`trap "" TERM; sleep infinity & echo $! > '${file}'; ${rest}`), { timeoutMs: 300 })
  t.same(timeout.args(), [[300]])
  await comesTrue(() => existsSync(file) && readFileSync(file, 'utf8').endsWith('\n'))
  const child = Number(readFileSync(file, 'utf8'))
  t.teardown(() => {
    if (isAlive(child)) process.kill(child, 'SIGKILL')
  })
  return { result, child, expire: () => clock.abort() }
}

t.test('a check passes when its program exits, though a child keeps the output open', async t => {
  const { result, child } = await startCheck(t, 'echo fine')
  t.same(await result, { ok: true, reason: 'it exited with 0: fine' })
  t.ok(isAlive(child), 'it does not wait for the child')
})

t.test('a check fails when its program fails, though a child keeps the output open', async t => {
  const { result } = await startCheck(t, 'echo bad; exit 3')
  t.same(await result, { ok: false, reason: 'it exited with 3: bad' })
})

t.test('the time limit ends a check and its children', async t => {
  const { result, child, expire } = await startCheck(t, 'wait')
  t.ok(isAlive(child))
  expire()
  t.same(await result, { ok: false, reason: 'no answer in 300 ms' })
  t.ok(await comesTrue(() => !isAlive(child)), 'the child has ended')
})

t.test('the time limit also ends a child that the program left behind', async t => {
  const { result, child, expire } = await startCheck(t, 'exit 0')
  t.match(await result, { ok: true })
  t.ok(isAlive(child))
  expire()
  t.ok(await comesTrue(() => !isAlive(child)), 'the child has ended')
})

t.test('a program passes by its exit code, and fails when it takes too long or cannot start', async t => {
  t.match(await runProbe({ type: 'script', argv: ['/bin/sh', '-c', 'echo fine'] }, { timeoutMs: 5_000 }), {
    ok: true,
    reason: /fine/
  })
  t.match(await runProbe({ type: 'script', argv: ['/bin/sh', '-c', 'echo sick; exit 3'] }, { timeoutMs: 5_000 }), {
    ok: false,
    reason: /with 3: sick/
  })
  t.match(await runProbe({ type: 'script', argv: ['/bin/sh', '-c', 'sleep infinity; true'] }, { timeoutMs: 50 }), {
    ok: false,
    reason: /no answer in 50 ms/
  })
  t.match(await runProbe({ type: 'script', argv: ['/nowhere'] }, { timeoutMs: 5_000 }), { ok: false, reason: /ENOENT/ })
  t.match(await runProbe({ type: 'tcp', host: '127.0.0.1', port: 1 }, { timeoutMs: 5_000 }), {
    ok: false,
    reason: /ECONNREFUSED/
  })
})
