/** The unpacked code of a role. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { fingerprintOf } from '../../../src/roles/code/unpack.ts'

t.test('a fingerprint covers the files below a directory, and none behind a link', async t => {
  const directory = t.testdir({ beside: {}, code: { lib: { a: '' }, link: t.fixture('symlink', '../beside') } })
  const code = join(directory, 'code')
  const before = await fingerprintOf(code)
  writeFileSync(join(directory, 'beside/a'), 'new')
  t.equal(await fingerprintOf(code), before)
  writeFileSync(join(code, 'lib/a'), 'new')
  t.not(await fingerprintOf(code), before)
})
