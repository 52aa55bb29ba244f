/**
 * Goal: consumers work with a role's sleep, stalls and changed code. Method: real role processes on a log in memory.
 */
import type { Role } from '@hivemind/control'
import t, { type Test } from 'tap'
import { makeNode, role, until, writeSimpleRole } from '../../fixtures/role-node.ts'
import { MemoryLog } from './memory-log.ts'

const code = writeSimpleRole(
  'ledger',
  `
  reconcile () {}, stallMs: 5_000, sleep: { until: () => Infinity },
  consumes: { orders: {
    events: { sold: z.string() },
    async apply (events, { log }) {
      log('info', 'gets ' + events.length)
      if (events[0].payload === 'hang') await new Promise(() => {})
    }
  } }`
)

function consumingNode(t: Test, log: MemoryLog, over: Partial<Role> = {}) {
  const node = makeNode({ quietMs: 50, events: log, appliedIndex: log.applied })
  t.teardown(async () => await node.roles.stop())
  Object.assign(node.control, { consumers: log.control.consumers })
  node.enable(role('ledger', code, { consumes: [log.spec], ...over }))
  node.grant('ledger', 7)
  const status = () => node.roles.localStatus('ledger', true)
  return { lines: node.lines, status, orders: () => status()?.consumers?.[0] }
}

t.test('only a matching event wakes a sleeping role', async t => {
  const log = new MemoryLog(false)
  const { lines, status, orders } = consumingNode(t, log)
  await until('its sleep', () => status()?.asleep)
  const ignored = log.append('other')
  await until('the scan', () => orders()?.index === ignored)
  t.match(status(), { asleep: true, consumers: [{ state: 'running', lag: 0 }] })
  const sold = log.append('sold', 'a hat')
  await until('the delivery', () => orders()?.index === sold)
  t.same(lines, ['gets 1'])
})

t.test('an apply that hangs holds two batches at most, and is restarted with one event', async t => {
  const log = new MemoryLog(false)
  for (let count = 0; count < 5_000; count++) log.append('sold', 'hang')
  const { lines, orders } = consumingNode(t, log)
  await until('the first batch', () => lines.includes('gets 1000'))
  t.equal(log.reads, 2)
  await until('the second try', () => lines.includes('gets 1'))
  t.match(orders(), { state: 'failing', lag: 5_000, error: 'apply has made no progress for over 5 s' })
})

t.test('a compacted position stops the consumer until it is moved', async t => {
  const log = new MemoryLog(false)
  log.compactedThrough = log.append('sold', 'a hat')
  log.append('sold', 'a coat')
  const { status, orders } = consumingNode(t, log)
  await until('its sleep', () => status()?.asleep)
  t.match(orders(), { state: 'compacted', entry: log.compactedThrough })
  log.move(log.compactedThrough)
  await until('the delivery', () => orders()?.lag === 0)
  t.match(orders(), { state: 'running', position: log.events[1]?.position })
})

t.test('code that consumes other events than the log says is refused', async t => {
  const log = new MemoryLog(false)
  const { status } = consumingNode(t, log, { consumes: [{ ...log.spec, events: ['bought'] }] })
  await until('its start', () => status()?.state === 'refused' || status()?.state === 'ready')
  t.match(status(), { state: 'refused', problem: 'hivemind role update ledger' })
})
