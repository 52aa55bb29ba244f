/**
 * The fast path encodes and decodes exactly what generated code does.
 *
 * Method: random common messages, and changed ones, are encoded and decoded by both, and the results are compared.
 */
import { isDeepStrictEqual } from 'node:util'
import { clusterId, epoch, index, term, wallMs } from '@hivemind/base'
import type { Envelope } from '@hivemind/control'
import * as fc from 'fast-check'
import { test } from 'tap'
import { encodeEnvelope, fromDraft, readEnvelope } from '../src/envelope.ts'
import { fastDecodeAppend, fastEncodeAppend } from '../src/fast-path/append-frame.ts'
import { fastDecodeEnvelope, fastEncodeEnvelope } from '../src/fast-path/envelope.ts'
import { hivemind } from '../src/generated/messages.js'
import { fromRaft, toRaft } from '../src/messages/raft.ts'
import { decodeMessage } from '../src/protobuf.ts'

const runs = { numRuns: 500 }
const count = fc.oneof(
  fc.nat(),
  fc.maxSafeNat().map(large => large % 2 ** 49),
  fc.constantFrom(0, 127, 128, 2 ** 32)
)
const ascii = (maxLength: number) => fc.string({ unit: 'binary-ascii', maxLength })
const text = fc.string({ unit: 'binary' })
const flat = fc.record({ event: text, payload: fc.oneof(text, fc.double(), fc.constant(null)) })

const envelope: fc.Arbitrary<Envelope> = fc
  .record({
    type: fc.string({ unit: 'binary-ascii', minLength: 1, maxLength: 40 }),
    version: fc.integer({ min: 1, max: 65_535 }),
    txid: ascii(40),
    actor: ascii(200),
    cause: ascii(40),
    reason: ascii(300),
    trace: ascii(40),
    session: ascii(60),
    sequence: count,
    at: count.map(wallMs),
    body: flat
  })
  .map(one => ({ ...one, body: JSON.parse(JSON.stringify(one.body)) as unknown }))

const generated = (one: Envelope): Uint8Array =>
  new Uint8Array(hivemind.Envelope.encode({ ...fromDraft(one), at: one.at }).finish())

test('common envelopes have the same bytes as with generated code', async () => {
  await fc.assert(
    fc.property(envelope, one => {
      const bytes = fastEncodeEnvelope(one, JSON.stringify(one.body))
      if (bytes === null || Buffer.compare(bytes, generated(one)) !== 0) throw new Error('the bytes differ')
      if (!isDeepStrictEqual(fastDecodeEnvelope(bytes), one)) throw new Error('it is decoded differently')
    }),
    runs
  )
})

test('events with an object as their payload have the same bytes too', async () => {
  await fc.assert(
    fc.property(envelope, fc.jsonValue({ maxDepth: 2 }), (others, payload) => {
      const one = { ...others, type: 'event-appended', body: { event: 'x', payload: { payload } } }
      const bytes = fastEncodeEnvelope(one, JSON.stringify(one.body))
      if (bytes === null || Buffer.compare(bytes, generated(one)) !== 0) throw new Error('the bytes differ')
    }),
    { ...runs, seed: 20_271 }
  )
})

test('uncommon envelopes are left to generated code', t => {
  const plain: Envelope = {
    type: 'event-appended',
    version: 1,
    txid: 't',
    actor: 'a',
    cause: '',
    reason: '',
    trace: '',
    session: 's',
    sequence: 1,
    at: wallMs(1),
    body: { event: 'x', payload: 1 }
  }
  const uncommon: readonly Partial<Envelope>[] = [
    { reason: 'schön' },
    { type: '' },
    { version: 0 },
    { sequence: -1 },
    { session: 'x'.repeat(65) },
    { actor: 'x'.repeat(257) },
    { type: 'config-set', body: { values: [1] } },
    { body: [] },
    { body: null },
    { body: { payload: JSON.parse(`${'['.repeat(72)}${']'.repeat(72)}`) } },
    { body: { event: 'x', payload: 'x'.repeat(200_000) } },
    { body: { event: 'x', toJSON: () => 1 } }
  ]
  for (const part of uncommon) {
    const one = { ...plain, ...part }
    t.equal(fastEncodeEnvelope(one, JSON.stringify(one.body)), null, Object.keys(part).join())
  }
  for (const payload of [1n, [1n]])
    t.throws(() => encodeEnvelope({ ...plain, body: { event: 'x', payload } }), { code: 'HIVE_WIRE_MALFORMED' })
  const nested = { ...plain, body: { event: 'x', payload: { items: [{ id: 1 }] } } }
  t.strictSame(fastDecodeEnvelope(generated(nested)), nested, 'the decoder takes a nested body')
  const tooDeep = `${'{"a":['.repeat(36)}{}${']}'.repeat(36)}`
  for (const body of [tooDeep, '[]', '1', '{', '"\ufffd"', '{"a":"\ufffd"}']) {
    const bytes = hivemind.Envelope.encode({ ...plain, body: Buffer.from(body) }).finish()
    t.equal(fastDecodeEnvelope(bytes), null, body)
  }
  const notUtf8 = hivemind.Envelope.encode({ ...plain, body: Buffer.from([0x7b, 0x22, 0xff, 0x22, 0x3a, 0x31, 0x7d]) })
  t.match(readEnvelope(notUtf8.finish()), { error: { code: 'HIVE_WIRE_MALFORMED' } })
  t.end()
})

const append = fc
  .record({
    term: fc.integer({ min: 5, max: 9 }).map(term),
    prevIndex: fc.nat().map(index),
    prevTerm: fc.nat(2).map(term),
    commit: count.map(index),
    hash: fc.oneof(fc.constant(0), fc.nat(), fc.constant(2 ** 48 - 1)),
    parts: fc.array(fc.tuple(fc.integer({ min: 3, max: 5 }), fc.uint8Array({ maxLength: 300 })), { maxLength: 8 })
  })
  .map(({ parts, prevIndex, prevTerm, commit, hash, term: leaders }) => ({
    type: 'append-request' as const,
    term: leaders,
    prevIndex,
    prevTerm,
    commit,
    ...(hash > 0 && { prevHash: hash }),
    entries: parts
      .toSorted(([one], [other]) => one - other)
      .map(([at, payload], place) =>
        payload.length === 0
          ? { index: index(prevIndex + 1 + place), term: term(at), kind: 'noop' as const, payload }
          : { index: index(prevIndex + 1 + place), term: term(at), kind: 'command' as const, payload }
      )
  }))
const stamp = fc
  .record({
    cluster: fc.stringMatching(/^[a-z0-9_-]{1,40}$/).map(clusterId),
    lineage: count,
    epoch: count.map(epoch)
  })
  .map(one => ({ ...one }))

test('append requests have the same bytes as with generated code', async () => {
  await fc.assert(
    fc.property(stamp, append, (at, message) => {
      const bytes = fastEncodeAppend(at, message)
      const wanted = new Uint8Array(hivemind.RaftFrame.encode({ stamp: at, ...fromRaft(message) }).finish())
      if (bytes === null || Buffer.compare(bytes, wanted) !== 0) throw new Error('the bytes differ')
      const read = fastDecodeAppend(bytes)
      if (!isDeepStrictEqual(read, { stamp: at, message })) throw new Error('it is decoded differently')
    }),
    runs
  )
})

test('a changed append request is decoded like generated code does, or not at all', async t => {
  const seen = { read: 0, left: 0 }
  const places = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 3 })
  await fc.assert(
    fc.property(stamp, append, places, (at, message, all) => {
      const bytes = fastEncodeAppend(at, message)
      if (bytes === null) throw new Error('the append request was not encoded')
      for (const [place, byte] of all) bytes[place % bytes.length] = byte
      const found = attempt(() => fastDecodeAppend(bytes))
      if (found === null) return void seen.left++
      seen.read++
      const slow = toRaft(decodeMessage('raft frame', hivemind.RaftFrame, bytes, 4_000_000))
      if (!isDeepStrictEqual(found.message, slow)) throw new Error('the messages differ')
    }),
    { numRuns: 2_000, seed: 20_261 }
  )
  t.ok(seen.read > 300 && seen.left > 300, 'both happened')
})

function attempt<Found>(read: () => Found): Found | null {
  try {
    return read()
  } catch {
    return null
  }
}
