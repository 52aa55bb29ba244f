/** Limits of envelopes, when encoded and when decoded. */
import { HivemindError, LIMITS } from '@hivemind/base'
import type { Envelope } from '@hivemind/control'
import { test } from 'tap'
import { malformed } from '../src/errors.ts'
import { hivemind } from '../src/generated/messages.js'
import { BOUNDS, decodeEnvelope, decodeFrame, encodeEnvelope, encodeFrame, readEnvelope } from '../src/index.ts'
import { draft, envelope, stamp } from './fixtures/examples.ts'

const nested = (levels: number): string => '['.repeat(levels) + ']'.repeat(levels)
const codeOf = (make: () => unknown): string => {
  try {
    make()
    return 'valid'
  } catch (error) {
    if (error instanceof HivemindError) return error.code
    throw error
  }
}
const written = (over: object): string => codeOf(() => encodeEnvelope({ ...envelope, ...over }))
/** An envelope with any text as its body. */
const withBody = (body: string | Uint8Array): Uint8Array =>
  hivemind.Envelope.encode({ ...envelope, body: Buffer.from(body) }).finish()
const readCode = (bytes: Uint8Array): string => {
  const found = readEnvelope(bytes)
  return 'error' in found ? found.error.code : 'valid'
}

test('a body may be nested up to the limit, not counting brackets in strings', t => {
  const deepest = withBody(nested(BOUNDS.bodyDepthMax))
  t.equal(readCode(deepest), 'valid')
  t.equal(readCode(withBody(nested(BOUNDS.bodyDepthMax + 1))), 'HIVE_WIRE_TOO_LARGE')
  t.equal(readCode(withBody(nested(400_000))), 'HIVE_WIRE_TOO_LARGE')
  t.equal(readCode(withBody(JSON.stringify(`\\" ${nested(500)} {`))), 'valid')
  t.equal(written({ body: JSON.parse(nested(BOUNDS.bodyDepthMax + 1)) as unknown }), 'HIVE_WIRE_TOO_LARGE')
  t.end()
})

test('an event with the deepest payload that the API accepts can be decoded', t => {
  const body = { event: 'deep', payload: JSON.parse(nested(65)) as unknown }
  t.same(decodeEnvelope(encodeEnvelope({ ...envelope, body }))?.body, body)
  t.end()
})

test('a body that is not JSON is neither encoded nor decoded', t => {
  for (const body of ['', '{', '{"a":}', 'undefined', 'NaN', '1 2', '[1,]', new Uint8Array([0x22, 0xff, 0x22])]) {
    t.equal(readCode(withBody(body)), 'HIVE_WIRE_MALFORMED', String(body))
    t.equal(decodeEnvelope(withBody(body)), null)
  }
  const cycle: unknown[] = []
  cycle.push(cycle)
  for (const body of [undefined, 1n, () => 1, cycle]) t.equal(written({ body }), 'HIVE_WIRE_MALFORMED')
  t.end()
})

test('a key named __proto__ is a key like any other', t => {
  const body = decodeEnvelope(withBody('{"__proto__":{"admin":true}}'))?.body as object
  t.same(Object.keys(body), ['__proto__'])
  t.notOk('admin' in body)
  t.end()
})

test('fields around the body are limited, and unpaired surrogates are replaced', t => {
  t.equal(written({ reason: 'r'.repeat(LIMITS.reasonBytesMax) }), 'valid')
  t.equal(written({ reason: 'ü'.repeat(LIMITS.reasonBytesMax) }), 'HIVE_WIRE_TOO_LARGE')
  t.equal(written({ type: '' }), 'HIVE_WIRE_RANGE')
  t.equal(written({ version: 0 }), 'HIVE_WIRE_RANGE')
  t.equal(written({ sequence: -1 }), 'HIVE_WIRE_RANGE')
  t.equal(written({ at: 1.5 }), 'HIVE_WIRE_RANGE')
  t.equal(decodeEnvelope(encodeEnvelope({ ...envelope, reason: 'half \ud83d' }))?.reason, 'half \ufffd')
  t.end()
})

test('the largest event with the longest fields fits into an entry', t => {
  const largest: Envelope = {
    ...envelope,
    type: 'event-appended',
    txid: 't'.repeat(BOUNDS.nameBytesMax),
    actor: 'a'.repeat(BOUNDS.actorBytesMax),
    reason: 'r'.repeat(LIMITS.reasonBytesMax),
    cause: 'c'.repeat(BOUNDS.nameBytesMax),
    trace: 't'.repeat(BOUNDS.nameBytesMax),
    session: 's'.repeat(LIMITS.sessionBytesMax),
    body: { event: 'e'.repeat(LIMITS.eventTypeBytesMax), payload: 'p'.repeat(LIMITS.eventBytesMax - 2) }
  }
  t.same(decodeEnvelope(encodeEnvelope(largest)), largest)
  t.equal(written({ body: 'p'.repeat(LIMITS.entryBytesMax) }), 'HIVE_WIRE_TOO_LARGE')
  t.end()
})

test('a proposed body that is too large when it is encoded again is rejected', t => {
  const growing = `[${'1e20,'.repeat(100_000)}1]`
  const drafts = [{ ...draft, body: Buffer.from(growing) }]
  const frame = hivemind.AskFrame.encode({ stamp, ask: { id: 1, propose: { drafts } } }).finish()
  t.ok(frame.length < LIMITS.entryBytesMax)
  t.equal(
    codeOf(() => decodeFrame('ask', frame)),
    'HIVE_WIRE_TOO_LARGE'
  )
  t.end()
})

test('a leader can encode every draft that it accepts', t => {
  const request = { type: 'propose' as const, drafts: [draft] }
  const frame = encodeFrame(stamp, { protocol: 'ask', message: { type: 'ask', id: 1, deadlineTicks: 1, request } })
  const { message } = decodeFrame('ask', frame).framed
  if (message.type !== 'ask' || message.request.type !== 'propose') throw new Error(`decoded a ${message.type}`)
  t.same(
    message.request.drafts.map(one => encodeEnvelope({ ...one, at: envelope.at })),
    [encodeEnvelope(envelope)]
  )
  t.end()
})

test('a proposal with more drafts than a leader accepts is not encoded', t => {
  const encode = (count: number) => () => {
    const request = { type: 'propose' as const, drafts: Array(count).fill(draft) }
    encodeFrame(stamp, { protocol: 'ask', message: { type: 'ask', id: 1, deadlineTicks: 1, request } })
  }
  t.equal(codeOf(encode(LIMITS.appendEntriesMax)), 'valid')
  t.equal(codeOf(encode(LIMITS.appendEntriesMax + 1)), 'HIVE_WIRE_TOO_LARGE')
  t.end()
})

test('the longest errors for the largest proposal fit into one answer', t => {
  const text = 'x'.repeat(10_000)
  const error = { ...malformed(text).details, hint: text }
  const answer = { type: 'proposed' as const, results: Array(LIMITS.appendEntriesMax).fill({ type: 'refused', error }) }
  const frame = () => encodeFrame(stamp, { protocol: 'ask', message: { type: 'answer', id: 1, answer } })
  t.equal(
    codeOf(() => decodeFrame('ask', frame())),
    'valid'
  )
  t.end()
})

test('payloads do not keep alive what was allocated between them', async t => {
  for (const body of [{ isFlat: true }, { is: { nested: true } }]) {
    const payloads = Array.from({ length: 1_000 }, () => {
      Buffer.allocUnsafe(Buffer.poolSize / 4)
      return encodeEnvelope({ ...envelope, actor: 'root', reason: 'a test', body })
    })
    const kept = [...new Set(payloads.map(({ buffer }) => buffer))].reduce((sum, one) => sum + one.byteLength, 0)
    t.ok(kept <= 2 * Buffer.concat(payloads).length, `${kept} bytes are kept`)
  }
})
