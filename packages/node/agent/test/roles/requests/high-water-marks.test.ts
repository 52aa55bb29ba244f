/** A role that took an outdated `lastSequence` would reuse numbers, and the log would drop its events as repeated. */
import { start } from '@hivemind/control'
import t from 'tap'
import type { NodeServices } from '../../../src/roles/process/node-services.ts'
import { highWaterMarkRequests } from '../../../src/roles/requests/high-water-marks.ts'
import type { RoleCaller } from '../../../src/roles/requests/role-requests.ts'

async function lastSequence(hasQuorum: boolean): Promise<number> {
  const node = { self: { id: 'a', name: 'a' }, control: start, catchUp: async () => hasQuorum }
  const handlers = highWaterMarkRequests(node as unknown as NodeServices)
  return await handlers['last-sequence']({ role: { id: 'shop' } } as RoleCaller, { type: 'sold' })
}

t.test('the last sequence number is only told after a quorum read', async t => {
  t.equal(await lastSequence(true), 0)
  await t.rejects(lastSequence(false), { code: 'HIVE_TIMEOUT' })
})
