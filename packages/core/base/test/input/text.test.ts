/** `decodeText` reads UTF-8 and UTF-16, and names the position of anything else. */
import * as fc from 'fast-check'
import t from 'tap'
import { decodeText } from '../../src/index.ts'

const TEXT = '{"city":"Zürich €"}\r\n'
const wide = Buffer.from(TEXT, 'utf16le')
const swapped = Buffer.from(wide).swap16()

t.test('UTF-8 and UTF-16 are read, with or without a byte order mark', async t => {
  for (const [name, bytes] of Object.entries({
    utf8: Buffer.from(TEXT),
    utf8Mark: Buffer.from(`\ufeff${TEXT}`),
    wide,
    swapped,
    wideMark: Buffer.concat([Buffer.from([0xff, 0xfe]), wide]),
    swappedMark: Buffer.concat([Buffer.from([0xfe, 0xff]), swapped])
  }))
    t.equal(decodeText(bytes), TEXT, name)
  t.equal(decodeText(Buffer.from('')), '')
})

t.test('another encoding is an error with its position', async t => {
  const message = 'byte 15 is 0xfc, which is not UTF-8 (line 2 column 3); save the text as UTF-8'
  t.throws(() => decodeText(Buffer.from('first line\r\nZZürich', 'latin1')), { name: 'SyntaxError', message })
  t.throws(() => decodeText(Buffer.from('café', 'latin1')), { message: /^byte 4 is 0xe9, .*line 1 column 4/ })
  t.throws(() => decodeText(Buffer.from('éa', 'latin1')), { message: /^byte 1 is 0xe9/ })
  t.throws(() => decodeText(Buffer.from([0xff, 0xfe, 0x61, 0, 0, 0xd8, 0x62, 0])), { message: /^byte 5 .* not UTF-16/ })
})

t.test('a text is the same after it was encoded and decoded, and random bytes are never replaced', async () => {
  await fc.assert(
    fc.property(
      fc.string({ unit: 'grapheme' }),
      text =>
        text.startsWith('\ufeff') || text[1] === '\0' || text[0] === '\0' || decodeText(Buffer.from(text)) === text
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
        return error instanceof SyntaxError && /^byte \d+ is 0x/.test(error.message)
      }
    }),
    { seed: 1, numRuns: Number(process.env['RUNS'] ?? 2_000) }
  )
})
