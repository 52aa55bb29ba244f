/** JSON files in the encodings that editors and shells write. */
import { join } from 'node:path'
import t from 'tap'
import { parseJsonObject } from '../src/input/text.ts'

const TEXT = '{"city":"Zürich"}'
const wide = Buffer.from(`\ufeff${TEXT}`, 'utf16le')

t.test('a file can start with a byte order mark', async t => {
  const forms = { plain: TEXT, marked: `\ufeff${TEXT}\r\n`, wide, swapped: Buffer.from(wide).swap16() }
  const directory = t.testdir(forms)
  for (const name of Object.keys(forms)) t.same(parseJsonObject(`@${join(directory, name)}`), { city: 'Zürich' }, name)
})

t.test('a file in another encoding is rejected', async t => {
  const directory = t.testdir({ latin: Buffer.from(TEXT, 'latin1') })
  const message = /cannot read .*latin/
  t.throws(() => parseJsonObject(`@${join(directory, 'latin')}`), { code: 'HIVE_CLI_USAGE', message })
})
