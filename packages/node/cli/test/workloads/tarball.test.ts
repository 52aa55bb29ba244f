/**
 * Goal: the tarball of a role gives the same archive as its directory, and a bad one is refused with the reason.
 * Method: tarballs of npm and GNU tar, and others that are written header by header.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import t from 'tap'
import { Header, type HeaderData } from 'tar'
import { testRole } from '../../src/commands/workloads/role/tool.ts'
import { packRole, packTarball } from '../../src/roles/pack-role.ts'

const root = t.testdir({
  pages: {
    'package.json': '{"name":"pages","version":"1.0.0","dependencies":{"one":"1"},"bundleDependencies":true}',
    'index.js': 'export {}',
    '.env': 'KEY=1',
    [`${'long'.repeat(40)}.js`]: '',
    node_modules: { one: { 'package.json': '{"name":"one","version":"1.0.0"}', 'test.key': 'public' } }
  }
})
const role = join(root, 'pages')
const tarball = join(root, 'pages-1.0.0.tgz')

type Entry = HeaderData & { readonly text?: string }
const INDEX: Entry = { path: 'index.js', text: 'export {}' }
const link = (path: string, linkpath: string): Entry => ({ path, linkpath, type: 'SymbolicLink' })

function written(...entries: readonly Entry[]): string {
  const blocks = entries.map(({ text = '', ...fields }) => {
    const block = Buffer.alloc(text === '' ? 512 : 1_024)
    new Header({ type: 'File', mode: 0o644, size: text.length, ...fields }).encode(block)
    block.write(text, 512)
    return block
  })
  writeFileSync(tarball, gzipSync(Buffer.concat([...blocks, Buffer.alloc(1_024)])))
  return tarball
}

async function listed(path: string): Promise<readonly string[]> {
  const rows = execFileSync('tar', ['-tzv'], { input: (await packTarball(path)).archive, encoding: 'utf8' })
  return rows
    .trim()
    .split('\n')
    .map(row => row.replace(/^.*? \d\d:\d\d /, ''))
}

t.test('npm and tar give the archive of the directory, without its secrets', async t => {
  const expected = { sha256: (await packRole(role)).sha256, notes: ['left out: .env'] }
  for (const [program = '', ...words] of [
    ['npm', 'pack', '--offline', '--no-update-notifier', '--pack-destination', root],
    ['tar', '-czf', tarball, '.'],
    [
      'tar',
      '-cf',
      tarball,
      '--format=pax',
      '--pax-option=LIBARCHIVE.xattr.com.apple.provenance:=AQ',
      '-C',
      root,
      'pages'
    ]
  ]) {
    execFileSync(program, words, { cwd: role, stdio: 'ignore' })
    const { sha256, notes } = await packTarball(tarball)
    t.strictSame({ sha256, notes }, expected, `${program} ${words[0]}`)
  }
})

t.test('the files in which macOS keeps attributes are left out', async t => {
  const paths = ['./._pages', 'pages/._index.js', 'pages/index.js', 'pages/.DS_Store']
  t.strictSame(await listed(written(...paths.map(path => ({ path, text: 'x' })))), ['index.js'])
})

t.test('links lead straight to their files, and a hard link becomes a copy', async t => {
  const path = written(
    INDEX,
    { path: 'lib/copy.js', type: 'Link', linkpath: './index.js' },
    link('a', 'lib'),
    link('b', 'a/copy.js'),
    link('node_modules/tool', root)
  )
  t.strictSame(await listed(path), ['a -> lib', 'b -> lib/copy.js', 'index.js', 'lib/copy.js'])
})

const REFUSED: ReadonlyArray<readonly [readonly Entry[], string]> = [
  [[{ path: '../x' }], '../x leads out of it'],
  [[{ path: '/x' }], '/x leads out of it'],
  [[{ path: 'x', type: 'Link', linkpath: '../x' }], '../x leads out of it'],
  [[link('x', '/index.js')], 'the link x points to a file that is not in the tarball'],
  [[link('here', '.'), link('x', 'here/..')], 'the link x points to a file that is not in the tarball'],
  [[link('x', 'x')], 'the link x points to a file that is not in the tarball'],
  [[link('x', '..'), { path: 'x/y' }], 'it contains entries below x, which is not a folder'],
  [[{ path: 'x', type: 'FIFO' }], 'x is neither a file, a folder nor a link to one'],
  [[{ path: 'x', type: 'SparseFile' }], 'x has the unknown type SparseFile'],
  [[{ path: 'x', size: 2 ** 30 }], 'it unpacks to more than 512.0 MiB'],
  [[link('index.js', 'x')], 'it has none of index.ts, index.js, index.mjs'],
  [[{ path: 'package.json', text: '{"dependencies":{"one":"1"}}' }], 'lacks its dependencies one']
]

t.test('a bad tarball is refused with the reason', async t => {
  for (const [entries, message] of REFUSED)
    await t.rejects(packTarball(written(INDEX, ...entries)), { code: 'HIVE_CLI_PACK', message }, message)
})

t.test('a tarball that is cut anywhere is refused', async t => {
  const whole = readFileSync(written(INDEX, { path: 'more.js', text: 'export const more = 1' }))
  const codes = new Set<string>()
  for (let length = 0; length < whole.length; length++) {
    writeFileSync(tarball, whole.subarray(0, length))
    codes.add(
      await packTarball(tarball).then(
        () => `accepted at ${length}`,
        error => error.code
      )
    )
  }
  t.strictSame([...codes], ['HIVE_CLI_PACK'])
})

t.test('role test takes a tarball, and refuses one that role enable would refuse', async t => {
  const text = `import { defineRole } from '@hivemind/role'
    import { z } from 'zod'
    export const role = defineRole({
      name: 'pages', version: '1.0.0', holders: 'every', config: z.object({}), select: () => 0, reconcile () {}
    })`
  const { name, findings } = await testRole(written({ path: 'package/index.mjs', text }))
  t.strictSame([name, findings.filter(({ ok }) => !ok)], ['pages', []])
  await t.rejects(testRole(written(INDEX, { path: '../x' })), { code: 'HIVE_CLI_PACK' })
  await t.rejects(testRole(join(root, 'none.tgz')), { code: 'HIVE_CLI_USAGE' })
})
