/** Every node must apply the same entries, so leaving out a payload never changes whether an entry can be decoded. */
import { LIMITS } from '@hivemind/base'
import * as fc from 'fast-check'
import t from 'tap'
import { withoutPayload } from '../src/fast-path/skipped-payload.ts'
import { hivemind } from '../src/generated/messages.js'
import { BOUNDS, decodeEnvelope, decodeWithoutPayload } from '../src/index.ts'

/** Shorter bodies are always parsed. */
const PADDING = JSON.stringify('x'.repeat(600))
const BODIES = {
  'event-appended': (payload: string) => `{"event":"sold","payload":[${PADDING},${payload}],"producer":"web"}`,
  'role-wrote': (payload: string) =>
    `{"role":"a","member":"b","fence":1,"fact":{"type":"event-appended","body":{"event":"sold","payload":[${PADDING},${payload}]}}}`
}

const entryOf = (type: string, body: string | Buffer): Uint8Array =>
  hivemind.Envelope.encode({ type, version: 1, at: 1, body: Buffer.from(body) }).finish()
const apartFromPayload = (envelope: unknown): string =>
  JSON.stringify(envelope, (key, value) => (key === 'payload' ? null : value))

function isDecodedAlike(payload: string): boolean {
  return Object.entries(BODIES).every(([type, bodyOf]) => {
    const entry = entryOf(type, bodyOf(payload))
    return apartFromPayload(decodeWithoutPayload(entry)) === apartFromPayload(decodeEnvelope(entry))
  })
}

const written = fc.jsonValue({ stringUnit: 'binary' }).map(value => JSON.stringify(value))

t.test('the payload of every event that we write is skipped', async () => {
  const isSkipped = (payload: string): boolean =>
    Object.entries(BODIES).every(
      ([type, bodyOf]) => withoutPayload(type, bodyOf(payload), 0) !== null && isDecodedAlike(payload)
    )
  await fc.assert(fc.property(written, isSkipped), { seed: 1, numRuns: 1_000 })
})

t.test('a damaged payload makes the entry undecodable for both decoders, or for neither', async () => {
  const piece = fc.constantFrom(...'"\\,:[]{}0-.eE+u \n\u0001', '', 'true', '],"x":[', '],"event":[')
  const damaged = fc
    .tuple(written, fc.nat(), fc.nat(2), piece)
    .map(([json, at, cut, added]) => json.slice(0, at % json.length) + added + json.slice((at % json.length) + cut))
  await fc.assert(fc.property(damaged, isDecodedAlike), { seed: 1, numRuns: 5_000 })
})

t.test('both decoders have the same limits on depth and size, and refuse invalid UTF-8', async t => {
  const depths = Array.from({ length: 12 }, (_, less) => BOUNDS.bodyDepthMax + 1 - less)
  const nested = depths.flatMap(depth => ['', '1'].map(inner => '['.repeat(depth) + inner + ']'.repeat(depth)))
  const growing = [47_000, 49_000].map(count => Array(count).fill('1e20').join())
  const escapes = JSON.stringify('\n'.repeat(LIMITS.eventBytesMax / 2))
  t.strictSame([...nested, ...growing, escapes].filter(payload => !isDecodedAlike(payload)).length, 0)
  const invalid = Buffer.from(BODIES['event-appended']('"\xff"'), 'latin1')
  t.equal(decodeWithoutPayload(entryOf('event-appended', invalid)), null)
})
