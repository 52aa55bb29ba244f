/** Goal: a consumer that starts with the oldest event never passes compacted events that it should have had. */
import { setImmediate as settle } from 'node:timers/promises'
import { index, nodeId } from '@hivemind/base'
import { type Consumer, consumerAt, isLatecomer } from '@hivemind/control'
import t from 'tap'
import { Delivery } from '../../../src/roles/consumers/delivery.ts'
import { MANIFEST } from '../../http/fixtures/applied.ts'
import { MemoryLog } from './memory-log.ts'

const ROLE = { id: 'cache', holders: 0 }

/** The role is enabled on `a` by entry 3, and `b` joins after an event. */
function logWithLatecomer(compactedThrough: number): MemoryLog {
  const log = Object.assign(new MemoryLog(true, { from: 'oldest' }), { compactedThrough })
  log.write('role-enabled', {
    ...MANIFEST,
    role: ROLE.id,
    holders: 0,
    source: { type: 'path', at: '/r' },
    members: [],
    from: 0,
    consumes: [log.spec]
  })
  log.append('sold')
  const claim = { id: nodeId('b'), name: 'b', addresses: [], version: '0.1.7' }
  log.write('join-requested', { request: 'J1', claim, voter: false, token: null, via: nodeId('a') })
  log.write('join-approved', { request: 'J1', by: 'operator' })
  return log
}

/** @param applied - what the checkpoint says; the store is empty */
async function stateOn(log: MemoryLog, node: string, applied: string | null = null): Promise<string> {
  const delivery = new Delivery(
    {
      record: () => consumerAt(log.control, ROLE, 'orders', nodeId(node)),
      events: log,
      end: () => log.applied.value,
      isLatecomer: (record: Consumer) => isLatecomer(log.control, record),
      isOnHold: () => false,
      heirOf: () => undefined,
      takeOver: async () => null,
      waitOf: () => Promise.reject(new Error('it has no successor')),
      tenure: () => ({ fence: index(1), isOutdated: false }),
      pause: () => '',
      nowMs: () => 0,
      warn() {},
      checkpoints: { read: async ({ checkpoint }) => ({ ...checkpoint, applied }), async write() {} },
      role: {
        session: () => 1,
        isAsleep: () => false,
        wake() {},
        resume: async () => ({ type: 'resumed', position: null }),
        apply: async () => ({ type: 'applied' })
      }
    },
    log.spec
  )
  delivery.work()
  await settle()
  return delivery.status().state
}

t.test('a node that joins after a compaction stops, until an admin accepts the gap', async t => {
  t.equal(await stateOn(logWithLatecomer(0), 'b'), 'running')
  const log = logWithLatecomer(4)
  t.equal(await stateOn(log, 'b'), 'compacted')
  log.write('consumer-moved', { role: ROLE.id, consumer: 'orders', member: nodeId('b'), target: index(4) })
  t.equal(await stateOn(log, 'b'), 'running')
})

t.test('only the first start accepts a compacted log, and only what was gone when the role was enabled', async t => {
  t.equal(await stateOn(logWithLatecomer(2), 'a'), 'running')
  t.equal(await stateOn(logWithLatecomer(4), 'a'), 'compacted')
  t.equal(await stateOn(logWithLatecomer(2), 'a', '4-aaaaaaaaaaaa'), 'compacted')
})
