/**
 * For any bytes, a decoder returns a message or throws a HivemindError of this package.
 *
 * Method: for each protocol 10,000 frames of random bytes, and valid frames that were changed, truncated or joined. The
 * randomness is seeded.
 */
import { HivemindError } from '@hivemind/base'
import type { Framed } from '@hivemind/kernel'
import * as fc from 'fast-check'
import { test } from 'tap'
import * as wire from '../src/index.ts'
import * as arbitrary from './fixtures/arbitrary.ts'

const FRAMES = 10_000
const SEED = 20_261

type Decode = (bytes: Uint8Array) => unknown

/** Mostly valid frames with changes. */
async function damaged(frames: fc.Arbitrary<Uint8Array>): Promise<fc.Arbitrary<Uint8Array>> {
  const good = fc.constantFrom(...(await fc.sample(frames, { numRuns: 400, seed: SEED })))
  const places = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 8 })
  return fc.oneof(
    { weight: 1, arbitrary: fc.uint8Array({ maxLength: 200 }) },
    { weight: 4, arbitrary: fc.tuple(good, places).map(([bytes, all]) => changed(bytes, all)) },
    { weight: 2, arbitrary: fc.tuple(good, fc.nat()).map(([bytes, end]) => bytes.slice(0, end % (bytes.length + 1))) },
    { weight: 2, arbitrary: fc.tuple(good, good).map(([one, other]) => new Uint8Array([...one, ...other])) }
  )
}

function changed(bytes: Uint8Array, places: ReadonlyArray<readonly [number, number]>): Uint8Array {
  const copy = bytes.slice()
  for (const [at, byte] of places) if (copy.length > 0) copy[at % copy.length] = byte
  return copy
}

interface Seen {
  readonly decoded: number
  readonly rejected: number
}

async function decodeAll(good: fc.Arbitrary<Uint8Array>, decode: Decode): Promise<Seen> {
  const seen = { decoded: 0, rejected: 0 }
  await fc.assert(
    fc.property(await damaged(good), bytes => {
      try {
        decode(bytes)
        seen.decoded++
      } catch (error) {
        if (!(error instanceof HivemindError) || !error.code.startsWith('HIVE_WIRE_')) throw error
        if (error.message.length > 400) throw new Error(`a message of ${error.message.length} characters`)
        seen.rejected++
      }
    }),
    { numRuns: FRAMES, seed: SEED }
  )
  return seen
}

const { stamp } = arbitrary
type Protocol = readonly [fc.Arbitrary<Uint8Array>, Decode]

function framed(protocol: Framed['protocol'], all: fc.Arbitrary<Framed>): Protocol {
  const bytes = fc.tuple(stamp, all).map(([at, one]) => wire.encodeFrame(at, one))
  return [bytes, found => wire.decodeFrame(protocol, found)]
}

const protocols: Readonly<Record<string, Protocol>> = {
  raft: framed(
    'raft',
    arbitrary.raft.map(message => ({ protocol: 'raft', message }))
  ),
  ask: framed(
    'ask',
    arbitrary.ask.map(message => ({ protocol: 'ask', message }))
  ),
  swim: framed(
    'swim',
    arbitrary.swim.map(message => ({ protocol: 'swim', message }))
  ),
  feed: framed(
    'feed',
    arbitrary.feed.map(message => ({ protocol: 'feed', topic: 'host', message }))
  ),
  join: [arbitrary.join.map(wire.encodeJoin), wire.decodeJoin],
  'join reply': [arbitrary.joinReply.map(wire.encodeJoinReply), wire.decodeJoinReply],
  'identity check': [arbitrary.identityCheck.map(wire.encodeIdentityCheck), wire.decodeIdentityCheck],
  'identity reply': [arbitrary.identityReply.map(wire.encodeIdentityReply), wire.decodeIdentityReply],
  pull: [arbitrary.pull.map(wire.encodePull), wire.decodePull],
  'pull frame': [arbitrary.pullFrame.map(wire.encodePullFrame), wire.decodePullFrame],
  call: [arbitrary.call.map(wire.encodeCall), wire.decodeCall],
  'call frame': [arbitrary.callFrame.map(wire.encodeCallFrame), wire.decodeCallFrame],
  broadcast: [arbitrary.broadcast.map(wire.encodeBroadcast), wire.decodeBroadcast]
}

for (const [protocol, [good, decode]] of Object.entries(protocols)) {
  test(`${FRAMES} damaged frames of the ${protocol} protocol are decoded or rejected`, async t => {
    const { decoded, rejected } = await decodeAll(good, decode)
    t.ok(decoded > 100 && rejected > 100, `${decoded} decoded, ${rejected} rejected`)
  })
}

test(`${FRAMES} damaged envelopes are decoded or rejected with an error`, async t => {
  const seen = { decoded: 0, rejected: 0 }
  await fc.assert(
    fc.property(await damaged(arbitrary.envelope.map(wire.encodeEnvelope)), bytes => {
      const found = wire.readEnvelope(bytes)
      if ('error' in found !== (wire.decodeEnvelope(bytes) === null)) throw new Error('the decoders disagree')
      'error' in found ? seen.rejected++ : seen.decoded++
    }),
    { numRuns: FRAMES, seed: SEED }
  )
  t.ok(seen.decoded > 100 && seen.rejected > 100, `${seen.decoded} read, ${seen.rejected} rejected`)
})
