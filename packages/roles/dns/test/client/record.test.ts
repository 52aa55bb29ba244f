/** Values of static DNS records as people type them, or copy them from zone files. */
import * as fc from 'fast-check'
import t from 'tap'
import { recordFrom, unquotedText } from '../../src/client/record.ts'

t.test('text of a zone file loses its quotation marks and escapes; all other text stays', async t => {
  const texts = [
    ['"v=spf1 -all"', 'v=spf1 -all'],
    ['"v=DKIM1; p=MIIB" "IjAN"', 'v=DKIM1; p=MIIBIjAN'],
    ['" a "', ' a '],
    ['"a \\"b\\" \\\\ \\195\\169"', 'a "b" \\ é'],
    ['""', ''],
    ['v=spf1 "quoted"', 'v=spf1 "quoted"'],
    ['"open', '"open'],
    ['a\\b', 'a\\b'],
    ['', '']
  ] as const
  for (const [typed, stored] of texts) t.equal(unquotedText(typed), stored, typed)
  t.same(recordFrom('a.test', 'txt', ['"x"']).values, ['x'])
  for (const invalid of ['"\\195"', '"\\999"']) t.throws(() => unquotedText(invalid), /not valid UTF-8/, invalid)
})

t.test('any text survives quoting', async () => {
  const quoted = (text: string): string =>
    `"${[...Buffer.from(text)]
      .map(byte =>
        byte >= 32 && byte < 127 && byte !== 34 && byte !== 92
          ? String.fromCharCode(byte)
          : `\\${String(byte).padStart(3, '0')}`
      )
      .join('')}"`
  const text = fc.string({ unit: 'grapheme' })
  await fc.assert(
    fc.property(text, text, (one, other) => unquotedText(`${quoted(one)} ${quoted(other)}`) === one + other),
    {
      seed: 1
    }
  )
})
