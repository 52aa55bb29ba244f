/** Goal: `app cp` tells when the old program still writes to its source, and when the owners are lost. */
import { relative } from 'node:path'
import t from 'tap'
import { expectOneTarget, filesAt, identifySource, reviewSource } from '../../src/client/copy-source.ts'

for (const [title, file, callerUid, expected] of [
  ['is at rest', {}, 0, /^$/],
  ['was written during the copy', { mtimeMs: 1_500 }, 0, /inconsistent.*db\/log$/],
  ['was written again just after the copy', { mtimeMs: 2_500 }, 0, /inconsistent/],
  ['is dated far in the future', { mtimeMs: 1e9 }, 0, /^$/],
  ['loses its owner', { uid: 33 }, 0, /--archive.*33$/],
  ['gets its owner from an option', { uid: 33 }, undefined, /^$/]
] as const) {
  t.test(`the review of a file that ${title}`, async t => {
    const files = [{ path: 'db/log', uid: 0, mtimeMs: 500, ...file }]
    const { flaws, remarks } = reviewSource(files, { beganMs: 1_000, endedMs: 2_000, callerUid })
    t.match([...flaws, ...remarks].join(), expected)
    t.equal(flaws.length > 0, title.startsWith('was written'), 'only a write makes the result partial')
  })
}

t.test('--delete takes only a source whose copy goes to the same folder each time', async t => {
  const check = (source: string, destination: string) => () =>
    expectOneTarget('shop', { service: 'db', source, destination })
  const command = (paths: string): string => `hivemind app cp shop ${paths} --archive --delete`
  for (const source of ['pg/.', '.', '/srv/pg/./']) t.doesNotThrow(check(source, '/data/pg'), source)
  for (const source of ['pg', 'pg/']) {
    t.throws(check(source, '/data/pg'), {
      code: 'HIVE_CLI_USAGE',
      hint: `To make /data/pg match the source: ${command('pg/. db:/data/pg')}`
    })
  }
  t.throws(check('my pg', '/data'), {
    code: 'HIVE_CLI_USAGE',
    hint:
      `To make /data/my pg match the source: ${command("'my pg/.' 'db:/data/my pg'")}  ` +
      `To make all of /data match the source: ${command("'my pg/.' db:/data")}`
  })
})

t.test('a source is known under any spelling, and no link in it is followed', async t => {
  const home = t.testdir({ data: { file: '', up: t.fixture('symlink', '..') } })
  t.strictSame([...filesAt(`${home}/data`)].map(({ path }) => relative(home, path)).sort(), [
    'data',
    'data/file',
    'data/up'
  ])
  t.strictSame(identifySource(`${relative('.', home)}/data/.`, false), identifySource(`${home}/data`, false))
  t.not(identifySource(home, false).source, identifySource(`${home}/data`, false).source)
  t.strictSame(
    [false, true].map(follows => identifySource(`${home}/data/up`, follows).isFolder),
    [false, true]
  )
})
