/** The watchdog of a lease, in a process of its own: it kills that process. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import t from 'tap'

const LEASE = new URL('../../src/runner/lease.ts', import.meta.url).href
const CLOCK = new URL('../../src/protocol/boot-clock.ts', import.meta.url).href

/** Run code with a new `lease`, and return how the process ended. */
async function run (code: string): Promise<string> {
  const program = `import { Lease } from '${LEASE}'
    import { bootMs } from '${CLOCK}'
    const lease = new Lease()
    ${code}`
  const child = spawn(
    process.execPath,
    ['--conditions=hivemind-src', '--input-type=module-typescript', '-e', program],
    {
      stdio: ['ignore', 'inherit', 'inherit']
    }
  )
  const [status, signal] = await once(child, 'exit')
  return signal ?? `exit ${status}`
}

t.test('a process whose lease expires is killed, even if it is blocked', async t => {
  t.equal(await run('lease.renew(bootMs() + 200); for (;;);'), 'SIGKILL')
  t.equal(await run('lease.renew(bootMs() + 200); setInterval(() => {}, 1000)'), 'SIGKILL')
})

t.test('a process lives on when its lease is renewed, released or not needed', async t => {
  const waits = 'await new Promise(resolve => setTimeout(resolve, 1500)); process.exit(7)'
  t.equal(await run(`lease.renew(bootMs() + 500); lease.renew(bootMs() + 600000); ${waits}`), 'exit 7')
  t.equal(await run(`lease.renew(bootMs() + 500); lease.release(); ${waits}`), 'exit 7')
  t.equal(await run(`lease.renew(null); ${waits}`), 'exit 7')
})

t.test('a call waits until the lease lasts long enough', async t => {
  t.equal(await run(`lease.renew(bootMs() + 100000)
    const waiting = lease.waitFor(200000, new AbortController().signal)
    setTimeout(() => lease.renew(bootMs() + 300000), 50)
    await waiting
    process.exit(lease.leftMs() > 200000 ? 7 : 1)`), 'exit 7')
})
