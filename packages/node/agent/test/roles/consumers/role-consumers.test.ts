/**
 * Goal: a seek, a new grant, a stop or an exit neither loses nor doubles an event or a checkpoint.
 * Method: the real consumers and state machine on a log in memory. The test plays the role, and sets the time.
 */
import { setImmediate as settle } from 'node:timers/promises'
import { type Index, nodeId } from '@hivemind/base'
import { type EntryBodies, HOLD_KIND, type Role } from '@hivemind/control'
import type { Request } from '@hivemind/kernel'
import type { ConsumerCall, ConsumerOutcome } from '@hivemind/role/protocol'
import t from 'tap'
import { type ConsumerTerms, RoleConsumers } from '../../../src/roles/consumers/role-consumers.ts'
import type { NodeServices } from '../../../src/roles/process/node-services.ts'
import { MemoryLog } from './memory-log.ts'

const member = nodeId('a')

function grant(log: MemoryLog): Index {
  log.write('role-disabled', { role: 'ledger', from: 1 })
  const { index: after } = log.enable()
  return log.write('role-granted', { role: 'ledger', member, replaces: '', after }).index
}

async function makeHolder(log = new MemoryLog(false)) {
  const world = { nowMs: 0, session: 1 as number | null, degraded: false, refusesWrites: false }
  const calls: ConsumerCall[] = []
  const kills: string[] = []
  const written: Array<EntryBodies['consumer-checkpointed']> = []
  const fence = grant(log)
  let terms: ConsumerTerms = { role: log.control.roles.get('ledger') as Role, fence, mayWait: false, limitMs: Infinity }
  const node = {
    self: { id: member, name: 'a' },
    dataDirectory: '/unused',
    control: () => log.control,
    events: log,
    appliedIndex: log.applied,
    degraded: () => world.degraded,
    votersShortOfSpace: () => [],
    log: { warn() {} },
    async request(request: Request & { type: 'propose' }) {
      const body = request.drafts[0]?.body as EntryBodies['consumer-checkpointed']
      written.push(body)
      const error = world.refusesWrites ? { message: 'no leader' } : log.write('consumer-checkpointed', body).error
      return { type: 'proposed', results: [error === null ? { type: 'applied' } : { type: 'refused', error }] }
    }
  } as unknown as NodeServices
  const consumers = new RoleConsumers(
    node,
    {
      session: () => world.session,
      isAsleep: () => false,
      wake() {},
      nowMs: () => world.nowMs,
      send: message => {
        if (message.type === 'consume') calls.push(message.call)
      },
      kill: reason => {
        kills.push(reason)
      },
      keepAwake: work => work()
    },
    terms
  )
  /** A round of the supervisor, after some time. */
  const pass = async (ms: number, changes: Partial<ConsumerTerms> = {}): Promise<void> => {
    world.nowMs += ms
    terms = { ...terms, ...changes }
    consumers.update(terms)
    await settle()
  }
  const answer = async (outcome: ConsumerOutcome = { type: 'applied' }): Promise<void> => {
    consumers.receive({ type: 'consumed', consumer: 'orders', outcome })
    await settle()
  }
  const sell = async (): Promise<Index> => {
    const at = log.append('sold')
    await settle()
    return at
  }
  /** The calls that the role has got: the entries of each batch, or `resume`. */
  const got = () => calls.map(call => (call.type === 'apply' ? call.events.map(({ index }) => index) : call.type))
  await pass(0)
  await pass(0)
  written.length = 0
  return { log, world, consumers, fence, calls, kills, written, pass, answer, sell, got, role: terms.role }
}

/** Keep the answers of the log back. @returns a function that releases them */
function holdReads(log: MemoryLog): () => Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  const read = log.read.bind(log)
  log.read = async query => (await Promise.all([read(query), promise]))[0]
  return async () => {
    resolve()
    await settle()
  }
}

t.test('a batch that was read before a seek is not delivered', async t => {
  const { log, sell, got } = await makeHolder()
  const release = holdReads(log)
  log.move(await sell())
  const next = await sell()
  await release()
  t.strictSame(got(), [[next]])
})

t.test('a batch that was read for an earlier process waits for the position of the store', async t => {
  const { log, world, answer, sell, got } = await makeHolder(new MemoryLog(true))
  await answer({ type: 'resumed', position: null })
  const release = holdReads(log)
  await sell()
  world.session = 2
  await release()
  t.strictSame(got(), ['resume', 'resume'])
})

t.test('a batch that was read before a stop is not delivered', async t => {
  const { log, consumers, sell, got } = await makeHolder()
  const release = holdReads(log)
  await sell()
  await consumers.stop()
  await release()
  t.strictSame(got(), [])
})

t.test('a new grant continues where another holder has stopped, and writes under the new fence', async t => {
  const { log, world, written, pass, answer, sell, got } = await makeHolder()
  const first = await sell()
  await answer()
  world.session = null
  const scanned = await sell()
  const checkpoint = { ...log.record.checkpoint, applied: await log.positionAt(scanned), scanned }
  log.write('consumer-checkpointed', { role: 'ledger', consumer: 'orders', member, fence: grant(log), ...checkpoint })
  const fence = grant(log)
  world.session = 2
  await pass(0, { fence })
  const third = await sell()
  await answer()
  t.strictSame(got(), [[first], [third]])
  await pass(0)
  await pass(3_000)
  t.strictSame(
    written.map(one => [one.fence, one.scanned]),
    [[fence, third]]
  )
})

t.test('a batch counts only when the role has applied it', async t => {
  const { consumers, written, pass, sell, got } = await makeHolder()
  const sold = await sell()
  await pass(0)
  await pass(3_000)
  t.strictSame([got(), consumers.isBusy], [[[sold]], true])
  consumers.exited('it was dismissed', false)
  await settle()
  await pass(3_000)
  t.strictSame([got(), written], [[[sold], [sold]], []])
})

t.test('a crash blames the event, and another exit does not', async t => {
  for (const isCrash of [true, false]) {
    const { consumers, sell } = await makeHolder()
    const sold = await sell()
    consumers.exited('it exited', isCrash)
    await settle()
    t.equal(consumers.status()[0]?.skipTo, isCrash ? sold : null)
  }
})

t.test('each batch names the last applied event, and one call runs at a time', async t => {
  const { log, calls, answer, sell, got } = await makeHolder()
  const first = await sell()
  const second = await sell()
  t.strictSame(got(), [[first]])
  await answer()
  t.strictSame(got(), [[first], [second]])
  t.strictSame(
    calls.map(call => call.type === 'apply' && call.previous),
    [null, await log.positionAt(first)]
  )
})

t.test('a call of an earlier grant must end before the next one is sent', async t => {
  const { log, pass, sell, got } = await makeHolder()
  const sold = await sell()
  await pass(0, { fence: grant(log) })
  t.strictSame(got(), [[sold]])
})

t.test('a refused checkpoint is written again', async t => {
  const { log, world, pass, answer, sell } = await makeHolder()
  const sold = await sell()
  await answer()
  world.refusesWrites = true
  for (const ms of [0, 3_000]) await pass(ms)
  world.refusesWrites = false
  for (const ms of [0, 3_000]) await pass(ms)
  t.equal(log.record.checkpoint.scanned, sold)
})

type Holder = Awaited<ReturnType<typeof makeHolder>>
const ENDS: ReadonlyArray<readonly [string, boolean, (holder: Holder) => unknown]> = [
  ['a clean stop', true, () => {}],
  ['a version without the consumer', true, ({ pass, role }) => pass(0, { role: { ...role, consumes: [] } })],
  [
    'a stop without a quorum',
    false,
    ({ world }) => {
      world.degraded = true
    }
  ],
  ['a stop after the end of the grant', false, ({ log }) => grant(log)]
]

for (const [what, writes, prepare] of ENDS) {
  t.test(`${what} writes ${writes ? 'the last' : 'no'} checkpoint, and ends the delivery`, async t => {
    const holder = await makeHolder()
    const sold = await holder.sell()
    await holder.answer()
    await prepare(holder)
    await holder.consumers.stop()
    await holder.sell()
    await holder.pass(0)
    t.strictSame([holder.written.map(({ scanned }) => scanned), holder.got()], [writes ? [sold] : [], [[sold]]])
  })
}

t.test('a store is not taken over before an admin has confirmed it', async t => {
  const { log, world, consumers, pass, answer, got } = await makeHolder(new MemoryLog(true))
  await answer({ type: 'resumed', position: null })
  log.control.consumers.set(log.record.id, { ...log.record, isUnconfirmed: true })
  world.session = 2
  await pass(0)
  t.strictSame([got(), consumers.status()[0]?.state], [['resume'], 'unconfirmed'])
})

t.test('a consumer without a store waits after a restore only while the hold exists', async t => {
  const { log, consumers, sell, got } = await makeHolder()
  log.control.consumers.set(log.record.id, { ...log.record, isUnconfirmed: true })
  log.control.idsByKind.set(HOLD_KIND, new Set(['R1']))
  const held = await sell()
  t.strictSame([got(), consumers.status()[0]?.state], [[], 'unconfirmed'])
  log.control.idsByKind.delete(HOLD_KIND)
  const next = await sell()
  t.strictSame(got(), [[held, next]])
})

t.test('a call without progress ends the process, unless the role may be waiting', async t => {
  const { consumers, kills, pass, sell } = await makeHolder()
  await sell()
  await pass(4_999, { limitMs: 5_000 })
  consumers.receive({ type: 'consuming', consumer: 'orders' })
  await pass(4_999)
  await pass(9_000, { mayWait: true })
  t.strictSame(kills, [])
  await pass(5_000, { mayWait: false })
  t.strictSame(kills, ['consumer orders: apply has made no progress for over 5 s'])
})

t.test('a seek ends a stalled call of a role that declares no limit', async t => {
  const { log, kills, pass, sell } = await makeHolder()
  const sold = await sell()
  await pass(60_000)
  t.equal(kills.length, 0)
  log.move(sold)
  await pass(0)
  t.equal(kills.length, 1)
})

t.test('a store whose position is out of sight is asked again, until it is back or an admin accepts that', async t => {
  const { log, world, consumers, calls, pass, answer, sell } = await makeHolder(new MemoryLog(true))
  const misplaced = { type: 'misplaced', error: 'it is in another schema' } as const
  await answer({ type: 'resumed', position: null })
  await sell()
  await answer()
  world.session = 2
  await pass(0)
  await answer(misplaced)
  t.hasStrict(consumers.status(), [{ state: 'misplaced', offer: (log.record.start ?? 0) + 1 }])
  await pass(10_000)
  await answer(misplaced)
  log.move(log.record.start ?? 0)
  await settle()
  t.strictSame(
    calls.flatMap(call => (call.type === 'resume' ? [call.hasApplied] : [])),
    [false, true, true, false]
  )
})

t.test('a seek that the store refuses does not undo an earlier skip', async t => {
  const { log, answer, sell, got } = await makeHolder(new MemoryLog(true))
  await answer({ type: 'resumed', position: null })
  const applied = await sell()
  await answer()
  const stored = { type: 'resumed', position: await log.positionAt(applied) } as const
  for (const target of [log.append('sold'), applied - 1]) {
    log.move(target)
    await settle()
    await answer(stored)
  }
  t.strictSame(got(), ['resume', [applied], 'resume', 'resume'])
})

t.test('a consumer that an update replaces gets the events before that update, and none after it', async t => {
  const { log, answer, sell, got, role } = await makeHolder()
  log.write('upgrade-finished', { release: '0.1.8' })
  const [first, second] = [await sell(), await sell()]
  const consumes = [{ ...log.spec, name: 'renamed' }]
  log.write('role-update-begun', { ...role, role: role.id, from: role.revision, consumes })
  await sell()
  await answer()
  await answer()
  t.strictSame(got(), [[first], [second]])
})

t.test('a consumer with each gets its next event only when the last one is in its checkpoint', async t => {
  const { world, pass, answer, sell, got } = await makeHolder(new MemoryLog(false, { each: true }))
  const [first, second] = [await sell(), await sell()]
  world.refusesWrites = true
  await answer()
  await pass(10_000)
  t.strictSame(got(), [[first]])
  world.refusesWrites = false
  await pass(10_000)
  await pass(0)
  t.strictSame(got(), [[first], [second]])
})

t.test('a consumer whose row is gone offers its last commit only if no later one is in doubt', async t => {
  const missing = { type: 'missing', error: 'there is no row' } as const
  for (const outcome of [missing, { type: 'interrupted' } as const]) {
    const { consumers, pass, answer, sell } = await makeHolder(new MemoryLog(true))
    await answer({ type: 'resumed', position: null })
    const booked = await sell()
    await answer()
    await sell()
    await answer(outcome)
    await pass(10_000)
    await answer(missing)
    t.hasStrict(consumers.status(), [{ state: 'missing', skipTo: outcome === missing ? booked : null }])
  }
})

t.test('a store that goes back across a forgotten skip waits until an admin allows the replay', async t => {
  const { log, world, consumers, pass, answer, sell, got } = await makeHolder(new MemoryLog(true))
  await answer({ type: 'resumed', position: null })
  const first = await sell()
  await answer()
  const [barrier, last] = [log.append('other'), await sell()]
  await answer()
  log.control.consumers.set(log.record.id, { ...log.record, barrier })
  const older = { type: 'resumed', position: await log.positionAt(first) } as const
  world.session = 2
  await pass(0)
  await answer(older)
  t.equal(consumers.status()[0]?.state, 'rewound')
  log.write('consumer-moved', { role: 'ledger', consumer: 'orders', member: '', target: null })
  await settle()
  await answer(older)
  t.strictSame(got().slice(-3), ['resume', 'resume', [last]])
})
