/** The frame transport decodes what was sent, skips frames that are not accepted, and rejects invalid headers. */
import { LIMITS } from '@hivemind/base'
import * as fc from 'fast-check'
import t from 'tap'
import {
  encodeMuxerBytes,
  encodeTransportFrames,
  TRANSPORT_PROTOCOLS,
  type TransportHandlers,
  type TransportProtocol,
  transportDecoder
} from '../../src/transport/framing.ts'

interface Part {
  readonly kind: TransportProtocol | 'muxer'
  readonly bytes: Uint8Array
}

/** Records what was decoded. Consecutive bytes of the muxer are one part. */
function recorder(refused?: TransportProtocol): TransportHandlers & { readonly parts: Array<[string, number[]]> } {
  const parts: Array<[string, number[]]> = []
  return {
    parts,
    accepts: protocol => protocol !== refused,
    onFrame: (protocol, bytes) => {
      parts.push([protocol, [...bytes]])
    },
    onMuxerBytes(bytes) {
      const last = parts.at(-1)
      if (last?.[0] === 'muxer') last[1].push(...bytes)
      else parts.push(['muxer', [...bytes]])
    }
  }
}

function expected(parts: readonly Part[]): ReturnType<typeof recorder>['parts'] {
  const { parts: all, onMuxerBytes, onFrame } = recorder()
  for (const { kind, bytes } of parts) kind === 'muxer' ? onMuxerBytes(bytes) : onFrame(kind, bytes)
  return all
}

const encoded = (parts: readonly Part[]): Buffer =>
  Buffer.concat(
    parts.map(({ kind, bytes }) => (kind === 'muxer' ? encodeMuxerBytes(bytes) : encodeTransportFrames(kind, [bytes])))
  )

/** Decode bytes that arrive in parts. */
function decode(bytes: Uint8Array, cuts: readonly number[], handlers: TransportHandlers): void {
  const decoder = transportDecoder(handlers)
  const places = [...new Set([0, ...cuts.map(cut => cut % (bytes.length + 1)), bytes.length])].toSorted((a, b) => a - b)
  for (const [at, place] of places.entries()) decoder.decode(bytes.subarray(place, places[at + 1]))
}

const part = fc.record({
  kind: fc.constantFrom<Part['kind']>('muxer', ...TRANSPORT_PROTOCOLS),
  bytes: fc.uint8Array({ minLength: 1, maxLength: 40 })
})

t.test('frames and muxer bytes are decoded from arbitrary parts', async () => {
  await fc.assert(
    fc.property(fc.array(part, { maxLength: 12 }), fc.array(fc.nat()), (parts, cuts) => {
      const handlers = recorder()
      decode(encoded(parts), cuts, handlers)
      t.strictSame(handlers.parts, expected(parts))
    }),
    { numRuns: 200 }
  )
})

t.test('only frames that are not accepted are skipped', async () => {
  await fc.assert(
    fc.property(fc.array(part, { maxLength: 12 }), fc.array(fc.nat()), (parts, cuts) => {
      const handlers = recorder('swim')
      decode(encoded(parts), cuts, handlers)
      t.strictSame(handlers.parts, expected(parts.filter(({ kind }) => kind !== 'swim')))
    }),
    { numRuns: 100 }
  )
})

t.test('several frames are encoded together', async t => {
  const bytes = encodeTransportFrames('raft', [new Uint8Array([1]), new Uint8Array([2, 3])])
  t.same([...bytes], [1, 0, 0, 1, 1, 2, 0, 0, 1, 2, 3])
  t.same([...encodeMuxerBytes(new Uint8Array([7, 8]))], [2, 0, 0, 0, 7, 8])
})

t.test('a frame does not keep a larger buffer alive', async t => {
  const frames: Uint8Array[] = []
  const handlers = {
    ...recorder(),
    onFrame: (_: string, bytes: Uint8Array) => {
      frames.push(bytes)
    }
  }
  const bytes = encodeTransportFrames('ask', [new Uint8Array([1, 2, 3])])
  decode(bytes, [], handlers)
  decode(bytes, [5], handlers)
  t.equal(frames.length, 2)
  for (const frame of frames) {
    t.equal(frame.buffer.byteLength, 3)
    t.notOk(frame instanceof Buffer)
  }
})

t.test('an invalid header is rejected', async t => {
  const header = (kind: number, length: number): Uint8Array => {
    const bytes = Buffer.alloc(4)
    bytes.writeUInt32LE(kind * 2 ** 24 + length)
    return bytes
  }
  const kinds = TRANSPORT_PROTOCOLS.length
  for (const [what, bytes] of [
    ['an unknown kind', header(kinds + 1, 1)],
    ['the highest kind', header(255, 1)],
    ['an empty frame', header(1, 0)],
    ['a frame that is too large', header(kinds, LIMITS.frameBytesMax + 1)]
  ] as const)
    t.throws(() => decode(bytes, [1, 2], recorder()), { code: 'HIVE_NET_FRAME_SIZE' }, what)
  const tooLarge = new Uint8Array(LIMITS.frameBytesMax + 1)
  t.throws(() => encodeTransportFrames('raft', [tooLarge]), { code: 'HIVE_NET_FRAME_SIZE' })
  t.doesNotThrow(() => decode(header(1, LIMITS.frameBytesMax), [], recorder()), 'the largest frame')
})

t.test('no memory is allocated for bytes that were only announced', async t => {
  const decoder = transportDecoder(recorder())
  decoder.decode(Uint8Array.from([0, 0, 64, 1, 7])) // 4 MiB of raft, of which one byte arrived.
  t.ok(decoder.allocatedBytes <= 4_096)
})
