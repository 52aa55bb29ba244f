/** What a role may read of the machine of its caller. */
import { realpathSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { findOffered } from '../src/roles/uploads.ts'

t.test('a role reads only the offered files, and the files inside an offered directory', async t => {
  const directory = realpathSync(
    t.testdir({
      one: 'one',
      'layout-key': 'secret',
      layout: { blobs: { a: 'a' }, link: t.fixture('symlink', '../layout-key') }
    })
  )
  const files = { file: join(directory, 'layout'), initrd: join(directory, 'one') }
  t.equal(await findOffered(files, 'initrd'), files.initrd)
  t.equal(await findOffered(files, 'file/blobs/a'), join(files.file, 'blobs/a'))
  const others = ['file', 'file/link', 'file/../layout-key', 'initrd/../layout-key', 'constructor', files.initrd]
  for (const name of others) t.equal(await findOffered(files, name), null, name)
})
