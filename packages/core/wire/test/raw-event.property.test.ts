/**
 * An event that is read without parsing is the event that decoding finds, whatever text its body has.
 *
 * Method: bodies as we write them, and random changes of their text and of the whole entry, are read in both ways.
 */
import { deepStrictEqual, ok } from 'node:assert'
import { eventIn } from '@hivemind/control'
import * as fc from 'fast-check'
import { test } from 'tap'
import { decodeEnvelope } from '../src/envelope.ts'
import { readRawEvent } from '../src/fast-path/raw-event.ts'
import { hivemind } from '../src/generated/messages.js'

const runs = { numRuns: 5_000, seed: 1 }

const entryWith = (body: string | Buffer, fields: hivemind.Envelope.$Properties = {}): Uint8Array => {
  const usual = { type: 'event-appended', version: 1, txid: '0f', actor: 'ann', at: 7, session: 's', sequence: 2 }
  return new Uint8Array(hivemind.Envelope.encode({ ...usual, body: Buffer.from(body), ...fields }).finish())
}

const byClient = (payload: string): string => `{"event":"sold","payload":${payload}}`
const byRole = (payload: string, more = ''): string =>
  `{"role":"shop","member":"a","fence":4,"fact":{"type":"event-appended","body":${byClient(payload)}}${more}}`

const FORMS: ReadonlyArray<(payload: string) => { readonly type: string; readonly body: string }> = [
  payload => ({ type: 'event-appended', body: byClient(payload) }),
  payload => ({ type: 'event-appended', body: byClient(`${payload},"permission":"admin"`) }),
  payload => ({ type: 'role-wrote', body: byRole(payload) }),
  payload => ({ type: 'role-wrote', body: byRole(payload, ',"once":{"consumer":"c","ordinal":[3,1],"after":[0,0]}') })
]

const written = fc
  .tuple(fc.constantFrom(...FORMS), fc.jsonValue({ maxDepth: 5, stringUnit: 'binary' }))
  .map(([form, payload]) => form(JSON.stringify(payload)))

function expectSameEvent(bytes: Uint8Array): void {
  const raw = readRawEvent(bytes)
  if (raw === null) return
  const envelope = decodeEnvelope(bytes)
  ok(envelope !== null, 'the entry is invalid')
  const { event: type, payload } = eventIn(envelope) ?? {}
  const { payloadJson, ...fields } = raw
  deepStrictEqual(fields, { type, at: envelope.at, actor: envelope.actor })
  deepStrictEqual(JSON.parse(payloadJson), JSON.parse(JSON.stringify(payload)))
  ok(!payloadJson.includes('\n') && JSON.stringify(type) === `"${type}"`, 'it cannot be copied into a line of JSON')
}

test('common events of clients and roles keep the text of their payloads', t => {
  const payloads = [
    'null',
    '0',
    '-0.25',
    '1e+21',
    String.raw`"ü\n\"\\\u0000"`,
    '[]',
    '{}',
    '{"a":[{"b":[1,true]}],"c":2}'
  ]
  for (const { payloadJson, type, body } of FORMS.flatMap(form =>
    payloads.map(payloadJson => ({ payloadJson, ...form(payloadJson) }))
  ))
    t.strictSame(readRawEvent(entryWith(body, { type })), { type: 'sold', payloadJson, at: 7, actor: 'ann' }, body)
  t.end()
})

test('uncommon bodies are left to the decoder', t => {
  const payloads = [
    '1,"actor":"root"',
    '1,"payload":2',
    '1,"event":"other"',
    '1},{"actor":"root"',
    '1}]}}\n{"type":"again"',
    '[1,\n2]',
    '"a\nb"',
    String.raw`"a\"`,
    String.raw`"\x"`,
    '[1,]',
    '{"a":1,}',
    '[1}',
    '{"a"}',
    '[1 2]',
    '01',
    '1.',
    '',
    '-0',
    '-0.0',
    '1e+999',
    '-1e-999',
    '9'.repeat(400),
    '[[[[[1]]]]]',
    `"${'x'.repeat(200_000)}"`,
    `[${'"a",1,'.repeat(9_000)}`
  ]
  const bodies = [
    ...payloads.map(byClient),
    String.raw`{"event":"s\u006fld","payload":1}`,
    '{"payload":1,"event":"sold"}',
    '{"event":"sold"}',
    `${byClient('1')}\n`,
    Buffer.from(byClient('"\xff"'), 'latin1')
  ]
  for (const body of bodies) t.equal(readRawEvent(entryWith(body)), null, JSON.stringify(String(body).slice(0, 60)))
  t.equal(readRawEvent(entryWith(byRole('1', ',"fact":null'), { type: 'role-wrote' })), null)
  t.end()
})

test('uncommon envelopes are left to the decoder', t => {
  const uncommon = [{ type: 'role-wrote' }, { type: 'key-claimed' }, { version: 2 }, { actor: 'jörg' }, { reason: 'ü' }]
  for (const fields of [...uncommon, { session: 'x'.repeat(65) }])
    t.equal(readRawEvent(entryWith(byClient('1'), fields)), null, JSON.stringify(fields))
  const twoBodies = Buffer.concat([entryWith(byClient('1')), entryWith(byClient('2'))])
  t.equal(readRawEvent(twoBodies), null)
  t.end()
})

test('a body with changed text is read as the decoder reads it, or not at all', async () => {
  const fragment = fc.constantFrom(
    ...'{}[]",:\\\n -.e0',
    '',
    ',"actor":"root"',
    ',"event":"other"',
    ',"payload":2',
    '},{',
    '\\u0061',
    'e+999',
    '-0'
  )
  const edits = fc.array(fc.record({ fromEnd: fc.nat(200), removed: fc.nat(2), fragment }), { maxLength: 2 })
  await fc.assert(
    fc.property(written, edits, ({ type, body }, edits) => {
      let text = body
      for (const { fromEnd, removed, fragment } of edits) {
        const at = text.length - (fromEnd % (text.length + 1))
        text = text.slice(0, at) + fragment + text.slice(at + removed)
      }
      expectSameEvent(entryWith(text, { type }))
    }),
    runs
  )
})

test('an entry with a changed byte is read as the decoder reads it, or not at all', async () => {
  await fc.assert(
    fc.property(written, fc.nat(), fc.nat(255), ({ type, body }, at, byte) => {
      const bytes = entryWith(body, { type })
      bytes[at % bytes.length] = byte
      expectSameEvent(bytes)
      expectSameEvent(bytes.subarray(0, at % bytes.length))
    }),
    runs
  )
})
