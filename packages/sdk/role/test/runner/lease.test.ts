/** The lease as the process of a role knows it. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { bootMs } from '../../src/protocol/boot-clock.ts'
import { Lease } from '../../src/runner/lease.ts'

t.test('a call waits until the lease lasts long enough', async t => {
  const lease = new Lease()
  lease.renew(bootMs() + 100_000)
  const waiting = lease.waitFor(200_000, new AbortController().signal).then(() => 'confirmed')
  t.equal(await Promise.race([waiting, nextTurn('waiting')]), 'waiting')
  lease.renew(bootMs() + 300_000)
  t.equal(await waiting, 'confirmed')
})
