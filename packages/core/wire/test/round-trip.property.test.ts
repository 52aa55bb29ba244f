/** Every message is the same after it was encoded and decoded. */

import { isDeepStrictEqual } from 'node:util'
import { clusterId } from '@hivemind/base'
import type { Framed } from '@hivemind/kernel'
import * as fc from 'fast-check'
import { test } from 'tap'
import * as wire from '../src/index.ts'
import * as arbitrary from './fixtures/arbitrary.ts'

/** Prototypes are compared too: decoded messages consist of plain objects, arrays and Uint8Arrays. */
function checkEqual<Message>(message: Message, decoded: unknown): void {
  if (isDeepStrictEqual(decoded, message)) return
  throw new Error(`encoded ${JSON.stringify(message)}\ndecoded ${JSON.stringify(decoded)}`)
}
/** fast-check creates some objects without a prototype. */
const plain = <Value>(arb: fc.Arbitrary<Value>): fc.Arbitrary<Value> => arb.map(value => structuredClone(value))
const runs = { numRuns: 500 }

type Encode<Message> = (message: Message) => Uint8Array
type Decode = (bytes: Uint8Array) => unknown

async function hold<Message>(arb: fc.Arbitrary<Message>, encode: Encode<Message>, decode: Decode): Promise<void> {
  await fc.assert(
    fc.property(plain(arb), message => checkEqual(message, decode(encode(message)))),
    runs
  )
}

test('frames of each protocol can be decoded', async () => {
  const framed: fc.Arbitrary<Framed> = fc.oneof(
    plain(arbitrary.raft).map(message => ({ protocol: 'raft' as const, message })),
    plain(arbitrary.ask).map(message => ({ protocol: 'ask' as const, message })),
    plain(arbitrary.swim).map(message => ({ protocol: 'swim' as const, message })),
    plain(arbitrary.feed).map(message => ({ protocol: 'feed' as const, topic: 'host', message }))
  )
  await fc.assert(
    fc.property(plain(arbitrary.stamp), framed, (stamp, message) => {
      checkEqual({ stamp, framed: message }, wire.decodeFrame(message.protocol, wire.encodeFrame(stamp, message)))
    }),
    { numRuns: 1_500 }
  )
})

test('join requests and replies can be decoded', async () => {
  await hold(arbitrary.join, wire.encodeJoin, wire.decodeJoin)
  await hold(arbitrary.joinReply, wire.encodeJoinReply, wire.decodeJoinReply)
})

test('pull requests and frames can be decoded', async () => {
  await hold(arbitrary.pull, wire.encodePull, wire.decodePull)
  await hold(arbitrary.pullFrame, wire.encodePullFrame, wire.decodePullFrame)
})

test('calls, frames of their answers, and broadcasts can be decoded', async () => {
  await hold(arbitrary.call, wire.encodeCall, wire.decodeCall)
  await hold(arbitrary.callFrame, wire.encodeCallFrame, wire.decodeCallFrame)
  await hold(arbitrary.broadcast, wire.encodeBroadcast, wire.decodeBroadcast)
})

test('an envelope with any JSON body can be decoded', async () => {
  await hold(arbitrary.envelope, wire.encodeEnvelope, wire.decodeEnvelope)
})

test('feed contents have the same bytes to sign only if they, cluster and topic are equal', async () => {
  const scope = fc.record({
    cluster: fc.constantFrom(clusterId('c1'), clusterId('c2')),
    topic: fc.constantFrom('a', 'b')
  })
  const signed = plain(fc.tuple(scope, arbitrary.contents))
  await fc.assert(
    fc.property(signed, signed, plain(scope), (one, other, its) => {
      const bytes = ([around, contents]: typeof one): Uint8Array => wire.signedContentsBytes(around, contents)
      const same = (its: typeof one): boolean => Buffer.compare(bytes(one), bytes(its)) === 0
      const elsewhere: typeof one = [its, one[1]]
      return [other, elsewhere, structuredClone(one)].every(two => same(two) === isDeepStrictEqual(one, two))
    }),
    runs
  )
})

test('two digests have the same bytes to sign only if they are equal', async () => {
  await fc.assert(
    fc.property(plain(arbitrary.digest), plain(arbitrary.digest), (one, other) => {
      const same = (its: typeof one): boolean => Buffer.compare(wire.digestBytes(one), wire.digestBytes(its)) === 0
      return same(other) === isDeepStrictEqual(one, other) && same(structuredClone(one))
    }),
    runs
  )
})
