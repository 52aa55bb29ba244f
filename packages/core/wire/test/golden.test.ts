/**
 * The encoding does not change: agents of different releases communicate, and read old logs.
 *
 * Method: one message of each type is compared with its bytes in golden.txt, both ways. REWRITE=1 writes the file
 * again, which is right for a new type only. Any other change needs a new protocol version and an entry in
 * CHANGELOG.md.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Framed } from '@hivemind/kernel'
import { test } from 'tap'
import * as wire from '../src/index.ts'
import * as examples from './fixtures/examples.ts'

interface Vector {
  readonly message: unknown
  readonly bytes: Uint8Array
  readonly decode: (bytes: Uint8Array) => unknown
}

const { stamp } = examples
const frame = (framed: Framed): Vector => ({
  message: { stamp, framed },
  bytes: wire.encodeFrame(stamp, framed),
  decode: bytes => wire.decodeFrame(framed.protocol, bytes)
})

const vectors = new Map<string, Vector>()
for (const [type, message] of Object.entries(examples.raft)) {
  vectors.set(`raft ${type}`, frame({ protocol: 'raft', message }))
}
for (const [type, message] of Object.entries(examples.ask)) {
  vectors.set(`ask ${type}`, frame({ protocol: 'ask', message }))
}
for (const [type, message] of Object.entries(examples.swim)) {
  vectors.set(`swim ${type}`, frame({ protocol: 'swim', message }))
}
for (const [type, message] of Object.entries(examples.join)) {
  vectors.set(`join ${type}`, { message, bytes: wire.encodeJoin(message), decode: wire.decodeJoin })
}
for (const [type, message] of Object.entries(examples.joinReply)) {
  vectors.set(`join-reply ${type}`, { message, bytes: wire.encodeJoinReply(message), decode: wire.decodeJoinReply })
}
vectors.set('pull', { message: examples.pull, bytes: wire.encodePull(examples.pull), decode: wire.decodePull })
vectors.set('pull relayed', {
  message: examples.relayedPull,
  bytes: wire.encodePull(examples.relayedPull),
  decode: wire.decodePull
})
for (const [type, message] of Object.entries(examples.pullFrame)) {
  vectors.set(`pull-frame ${type}`, { message, bytes: wire.encodePullFrame(message), decode: wire.decodePullFrame })
}
vectors.set('call', { message: examples.call, bytes: wire.encodeCall(examples.call), decode: wire.decodeCall })
for (const [type, message] of Object.entries(examples.callFrame)) {
  vectors.set(`call-frame ${type}`, { message, bytes: wire.encodeCallFrame(message), decode: wire.decodeCallFrame })
}
const { broadcast } = examples
vectors.set('broadcast', { message: broadcast, bytes: wire.encodeBroadcast(broadcast), decode: wire.decodeBroadcast })
const { envelope } = examples
vectors.set('envelope', { message: envelope, bytes: wire.encodeEnvelope(envelope), decode: wire.decodeEnvelope })
vectors.set('digest to sign', { message: null, bytes: wire.digestBytes(examples.digest), decode: () => null })
const { state } = examples
const stated = wire.digestBytes({ ...examples.digest, state })
vectors.set('digest with a state to sign', { message: null, bytes: stated, decode: () => null })
const advertised = wire.advertisedAddressBytes(examples.advertised)
vectors.set('whereabouts to sign', { message: null, bytes: advertised, decode: () => null })
for (const [type, message] of Object.entries(examples.feed)) {
  vectors.set(`feed ${type}`, frame({ protocol: 'feed', topic: 'host', message }))
}
const scope = { cluster: stamp.cluster, topic: 'host' }
const toSign = wire.signedContentsBytes(scope, examples.contents)
vectors.set('feed contents to sign', { message: null, bytes: toSign, decode: () => null })

const path = join(import.meta.dirname, 'golden.txt')
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
if (process.env['REWRITE'] === '1') {
  writeFileSync(path, [...vectors].map(([name, { bytes }]) => `${name}: ${hex(bytes)}\n`).join(''))
}
const lines = readFileSync(path, 'utf8').trimEnd().split('\n')
const golden = new Map(lines.map(line => line.split(': ') as [string, string]))

test('each message type has its golden bytes', t => {
  t.same([...golden.keys()], [...vectors.keys()])
  t.end()
})

test('messages are encoded to their golden bytes, and decoded from them', t => {
  for (const [name, { message, bytes, decode }] of vectors) {
    const expected = golden.get(name) ?? ''
    t.equal(hex(bytes), expected, `${name} is encoded`)
    t.same(decode(new Uint8Array(Buffer.from(expected, 'hex'))), message, `${name} is decoded`)
  }
  t.end()
})
