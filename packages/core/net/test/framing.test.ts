/** A stream that arrives in arbitrary parts is decoded to the same frames, and an invalid length ends it. */
import * as fc from 'fast-check'
import t from 'tap'
import { encodeFrames, frameDecoder } from '../src/framing.ts'

const FRAME_MAX = 9_000

t.test('frames are decoded from arbitrary parts', async () => {
  const frame = fc.uint8Array({ minLength: 1, maxLength: FRAME_MAX, size: 'max' })
  const cuts = fc.iterator(fc.integer({ min: 1, max: 6_000 }), { minLength: Infinity })
  await fc.assert(
    fc.property(fc.array(frame, { maxLength: 8 }), cuts, (frames, sizes) => {
      const decoded: Uint8Array[] = []
      const decoder = frameDecoder(FRAME_MAX, frame => decoded.push(frame))
      let rest: Uint8Array = Buffer.from(encodeFrames(frames, FRAME_MAX)) // A Buffer, as from a socket.
      while (rest.byteLength > 0) {
        const { value: size } = sizes.next()
        decoder.decode(rest.subarray(0, size))
        rest = rest.subarray(size)
      }
      const same = decoded.every((frame, at) => Buffer.from(frame).equals(frames[at] ?? Buffer.of()))
      const owned = decoded.every(frame => !(frame instanceof Buffer))
      return same && owned && decoded.length === frames.length && !decoder.isMidFrame
    }),
    { numRuns: 300 }
  )
})

t.test('arbitrary bytes are decoded to frames of a valid size or rejected, in little memory', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ minLength: 1, maxLength: 64 }), { maxLength: 50 }), parts => {
      const decoder = frameDecoder(32, ({ byteLength }) => {
        if (byteLength < 1 || byteLength > 32) throw new Error(`a frame of ${byteLength} bytes was decoded`)
      })
      try {
        for (const part of parts) decoder.decode(part)
      } catch (error) {
        if ((error as { code?: string }).code !== 'HIVE_NET_FRAME_SIZE') throw error
      }
      return decoder.allocatedBytes <= 4_096
    }),
    { numRuns: 2_000 }
  )
})

t.test('no memory is allocated for bytes that were only announced', async t => {
  const decoder = frameDecoder(4 * 1024 * 1024, () => t.fail('no frame is complete'))
  decoder.decode(new Uint8Array([0, 0, 64, 0, 1, 2, 3]))
  t.ok(decoder.isMidFrame)
  t.ok(decoder.allocatedBytes <= 4_096)
})

t.test('a frame of an invalid size is not encoded', async t => {
  t.throws(() => encodeFrames([new Uint8Array(0)], 10), { code: 'HIVE_NET_FRAME_SIZE' })
  t.throws(() => encodeFrames([new Uint8Array(11)], 10), { code: 'HIVE_NET_FRAME_SIZE' })
})
