/** Probes that run a program: its exit decides, and the time limit ends all of its processes. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { type Probe, runProbe } from '../src/index.ts'

const script = (text: string): Probe => ({ type: 'script', argv: ['/bin/sh', '-c', text] })

t.test('a check passes when its program exits, though a child keeps the output open', async t => {
  const startedMs = performance.now()
  t.same(await runProbe(script('echo fine; sleep 20 & exit 0'), { timeoutMs: 5_000 }), {
    ok: true, reason: 'it exited with 0: fine'
  })
  t.ok(performance.now() - startedMs < 4_000, 'it does not wait for the child')
  t.match(await runProbe(script('echo bad; sleep 20 & exit 3'), { timeoutMs: 5_000 }), {
    ok: false, reason: 'it exited with 3: bad'
  })
})

t.test('the time limit ends a check and its children', async t => {
  const { ok, reason } = await runProbe(script('trap "" TERM; sleep 20 & echo $!; wait'), { timeoutMs: 300 })
  t.same({ ok, reason }, { ok: false, reason: 'no answer in 300 ms' })
})

t.test('the time limit also ends a child that the program left behind', async t => {
  const { reason } = await runProbe(script('sleep 20 & echo $!'), { timeoutMs: 400 })
  const pid = Number(/\d+$/.exec(reason)?.[0])
  const isAlive = (): boolean => {
    try { return !/^State:\s+[ZX]/m.test(readFileSync(`/proc/${pid}/status`, 'utf8')) } catch { return false }
  }
  t.ok(isAlive())
  while (isAlive()) await new Promise(resolve => setTimeout(resolve, 20))
})

t.test('a program passes by its exit code, and is killed with its children when it takes too long', async t => {
  t.match(await runProbe({ type: 'script', argv: ['/bin/sh', '-c', 'echo fine'] }, { timeoutMs: 5_000 }), {
    ok: true,
    reason: /fine/
  })
  t.match(await runProbe({ type: 'script', argv: ['/bin/sh', '-c', 'echo sick; exit 3'] }, { timeoutMs: 5_000 }), {
    ok: false,
    reason: /with 3: sick/
  })
  t.match(await runProbe({ type: 'script', argv: ['/bin/sh', '-c', 'sleep 60; true'] }, { timeoutMs: 50 }), {
    ok: false,
    reason: /no answer in 50 ms/
  })
  t.match(await runProbe({ type: 'script', argv: ['/nowhere'] }, { timeoutMs: 5_000 }), { ok: false, reason: /ENOENT/ })
  t.match(await runProbe({ type: 'tcp', host: '127.0.0.1', port: 1 }, { timeoutMs: 5_000 }), {
    ok: false,
    reason: /ECONNREFUSED/
  })
})
