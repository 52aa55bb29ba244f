/**
 * Goal: a role gets the same events whether or not the agent parses their payloads.
 * Method: real logs with seeded entries are read in both ways, and one is delivered to a real role process.
 */
import { strictEqual } from 'node:assert'
import { errorOf } from '@hivemind/api/internal'
import { draw, type Index, index, prng, term } from '@hivemind/base'
import type { Envelope, Outcome } from '@hivemind/control'
import type { LogEntry } from '@hivemind/wal'
import { encodeEnvelope } from '@hivemind/wire'
import t, { type Test } from 'tap'
import { type EventQuery, LocalEvents, type ReadOptions } from '../../../src/events/local-events.ts'
import { applyLine, UnparsedEvent } from '../../../src/events/unparsed-events.ts'
import { OutcomeRecord } from '../../../src/history/outcome-record.ts'
import { append, eventEnvelope, newWal, roleEvent } from '../../fixtures/disk.ts'
import { makeNode, role, until, writeSimpleRole } from '../../fixtures/role-node.ts'
import { MemoryLog } from './memory-log.ts'

interface Written {
  readonly bytes: Uint8Array
  readonly outcome?: 'refused' | 'repeated' | undefined
}

const CALL = { type: 'apply', consumer: 'orders', lineage: '0', previous: null } as const
const LIMITS = [
  { limit: 1_000, bytesMax: 1e6 },
  { limit: 70, bytesMax: 1e6 },
  { limit: 70, bytesMax: 5e3 }
]

const entryOf = (body: object, fields: Partial<Envelope> = {}): Uint8Array =>
  encodeEnvelope({ ...eventEnvelope(''), body, ...fields })

/** An entry with a body that our encoder would not write. It replaces a placeholder of the same length. */
function foreignEntry(body: string): Uint8Array {
  const bytes = Buffer.from(entryOf({ x: 'x'.repeat(body.length - '{"x":""}'.length) }))
  bytes.write(body, bytes.length - body.length)
  return bytes
}

const FOREIGN = [
  '{"event":"sold","payload":1,"actor":"root","index":1}',
  '{"event":"sold","payload":1,"payload":2}',
  '{"event":"sold","payload":3,"event":"other"}',
  '{"event":"other","payload":4,"event":"sold"}',
  '{"event":"s\\u006fld","payload":5}',
  '{"event":"sold","payload":[6,\n-0,1e+999]}',
  '{"event":"sold","payload":7},{"actor":"root"}'
].map(foreignEntry)

async function logWith(t: Test, written: readonly Written[]): Promise<LocalEvents> {
  const wal = await newWal(t)
  const record = new OutcomeRecord()
  const entries = written.map(({ bytes, outcome }, at): LogEntry => {
    const error = outcome === 'refused' ? errorOf('HIVE_API_FORBIDDEN', 'fenced') : null
    const repeats = outcome === 'repeated' ? ({ index: index(1) } as Outcome['repeats']) : null
    record.add({ index: index(at + 1), error, repeats })
    return { index: index(at + 1), term: term(1), kind: 'command', payload: bytes }
  })
  await append(wal, entries)
  return new LocalEvents(wal, record, () => index(written.length))
}

function randomEntries(seed: number): Written[] {
  const random = { prng: prng(seed) }
  const pick = <Item>(items: readonly Item[]): Item => items[draw(random, items.length)] as Item
  const scalar = (): unknown =>
    pick([null, true, 0, -1.5, 1e21, 1e-200, '', 'ü😀', '"}\n\\', '\ud800', 'x'.repeat(300)])
  const value = (depth: number): unknown =>
    depth === 0
      ? scalar()
      : pick([[value(depth - 1), scalar()], { [pick(['actor', 'payload', '__proto__'])]: value(depth - 1) }])
  return Array.from({ length: 1_000 }, () => {
    const event = pick(['sold', 'sold', 'other'])
    const payload = value(draw(random, 6))
    const bytes = pick([
      entryOf({ event, payload }),
      entryOf({ event, payload }, { actor: pick(['a"b\\\n', 'jörg', '']) }),
      entryOf({ event, payload, permission: 'admin' }),
      encodeEnvelope(roleEvent('shop', event, payload)),
      pick(FOREIGN)
    ])
    return { bytes, outcome: pick([undefined, undefined, undefined, 'refused', 'repeated'] as const) }
  })
}

for (const seed of [1, 2, 3]) {
  t.test(`both ways give a role the same batches, with seed ${seed}`, async t => {
    const local = await logWith(t, randomEntries(seed))
    const ways = new Set<boolean>()
    for (const limits of LIMITS) {
      for (let after: Index = index(0); after < local.end();) {
        const query = { after, types: ['sold'], ...limits }
        const parsed = await local.read(query, local.end())
        const { events, scanned } = await local.read(query, local.end(), { isForRole: true })
        const expected = { type: 'consume', call: { ...CALL, events: parsed.events } }
        strictEqual([...applyLine({ ...CALL, events })].join(''), `${JSON.stringify(expected)}\n`)
        strictEqual(JSON.stringify({ events, scanned }), JSON.stringify(parsed))
        for (const event of events) ways.add(event instanceof UnparsedEvent)
        after = scanned.index
      }
    }
    t.equal(ways.size, 2, 'the batches mix parsed and unparsed events')
  })
}

const code = writeSimpleRole(
  'ledger',
  `
  reconcile () {},
  consumes: { orders: {
    events: { sold: z.unknown() },
    apply (events, { log }) {
      for (const { index, type, actor, payload } of events)
        log('info', JSON.stringify([index, type, actor, payload?.long?.length ?? payload]))
    }
  } }`
)

t.test('a role process gets the events that took effect, and no body changes their other fields', async t => {
  const memory = new MemoryLog(false)
  const start = memory.applied.value
  const sold = (payload: unknown): Uint8Array => entryOf({ event: 'sold', payload })
  const written: Written[] = [
    ...Array.from({ length: start }, () => ({ bytes: sold('before the consumer') })),
    { bytes: sold({ hat: ['ü😀\n'] }) },
    { bytes: sold('refused'), outcome: 'refused' },
    { bytes: sold('repeated'), outcome: 'repeated' },
    { bytes: sold({ long: 'x'.repeat(40_000) }) },
    ...FOREIGN.map(bytes => ({ bytes })),
    { bytes: encodeEnvelope(roleEvent('shop', 'sold', 'last')) }
  ]
  const local = await logWith(t, written)
  const unparsed: number[] = []
  memory.read = async (query: EventQuery, options?: ReadOptions) => {
    const batch = await local.read(query, local.end(), options)
    for (const event of batch.events) if (event instanceof UnparsedEvent) unparsed.push(event.index - start)
    return batch
  }
  memory.applied.advance(local.end())
  const node = makeNode({ events: memory, appliedIndex: memory.applied })
  t.teardown(async () => await node.roles.stop())
  Object.assign(node.control, { consumers: memory.control.consumers })
  node.enable(role('ledger', code, { consumes: [memory.spec] }))
  node.grant('ledger', 7)
  await until('the delivery', () => node.roles.localStatus('ledger', true)?.consumers?.[0]?.lag === 0)
  const expected: ReadonlyArray<readonly [number, unknown]> = [
    [1, { hat: ['ü😀\n'] }],
    [4, 40_000],
    [5, 1],
    [6, 2],
    [8, 4],
    [9, 5],
    [10, [6, 0, null]],
    [12, 'last']
  ]
  t.strictSame(
    node.lines,
    expected.map(([nth, payload]) => JSON.stringify([start + nth, 'sold', 'test', payload]))
  )
  t.strictSame(unparsed, [1, 4, 12])
})
