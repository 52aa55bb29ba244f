/** `decodeText` reads UTF-8 and UTF-16, and refuses anything else. */
import * as fc from 'fast-check'
import t from 'tap'
import { decodeText } from '../../src/index.ts'

const TEXT = '{"city":"Zürich €"}\r\n'
const wide = Buffer.from(TEXT, 'utf16le')
const swapped = Buffer.from(wide).swap16()

t.test('UTF-8 is read, and UTF-16 with a byte order mark', async t => {
  for (const [name, bytes] of Object.entries({
    utf8: Buffer.from(TEXT),
    utf8Mark: Buffer.from(`\ufeff${TEXT}`),
    wideMark: Buffer.concat([Buffer.from([0xff, 0xfe]), wide]),
    swappedMark: Buffer.concat([Buffer.from([0xfe, 0xff]), swapped])
  }))
    t.equal(decodeText(bytes), TEXT, name)
  t.equal(decodeText(Buffer.from('')), '')
})

t.test('another encoding, a broken character and a NUL get one refusal', async t => {
  const loneSurrogate = Buffer.from([0xff, 0xfe, 0x61, 0, 0, 0xd8, 0x62, 0])
  const unmarked = Buffer.from('plain', 'utf16le')
  for (const bytes of [Buffer.from('café', 'latin1'), loneSurrogate, wide, swapped, unmarked, Buffer.from('a\0')])
    t.throws(() => decodeText(bytes), { name: 'SyntaxError', message: 'the text is not UTF-8; save it as UTF-8' })
})

t.test('a text is the same after it was encoded and decoded, and random bytes are never replaced', async () => {
  await fc.assert(
    fc.property(
      fc.string({ unit: 'grapheme' }),
      text => text.startsWith('\ufeff') || text.includes('\0') || decodeText(Buffer.from(text)) === text
    ),
    { seed: 1 }
  )
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), bytes => {
      try {
        return (
          !decodeText(bytes).includes('\ufffd') ||
          Buffer.from(bytes).includes('\ufffd') ||
          Buffer.from(bytes).includes('\ufffd', 0, 'utf16le') ||
          Buffer.from(bytes).includes(Buffer.from([0xff, 0xfd]))
        )
      } catch (error) {
        return error instanceof SyntaxError
      }
    }),
    { seed: 1, numRuns: Number(process.env['RUNS'] ?? 2_000) }
  )
})
