/** The limits for comments and folders, which Biome does not check. */
import t from 'tap'
import { largeFolders, wideComments } from '../../tidy/sizes.ts'
import { source } from '../../tidy/source.ts'

t.test('a comment has at most 120 columns, and code is left to the formatter', async t => {
  const rows = [
    `// ${'a'.repeat(117)}`,
    `// ${'a'.repeat(118)}`,
    '/**',
    ` * ${'a'.repeat(118)}`,
    ' */',
    `f('${'a'.repeat(130)}')`
  ]
  t.same(
    wideComments(source('packages/core/raft/src/a.ts', rows.join('\n'))).map(
      ({ line, reason }) => `${line}: ${reason}`
    ),
    ['2: 121 columns; the maximum is 120', '4: 121 columns; the maximum is 120']
  )
})

t.test('a source folder has at most 15 files', async t => {
  const files = Array.from({ length: 16 }, (_, index) => source(`packages/core/raft/src/f${index}.ts`, ''))
  t.same(largeFolders(files.slice(1)), [])
  t.same(
    largeFolders(files).map(({ reason }) => reason),
    ['more than 15 files: make subfolders']
  )
})
