/** Goal: a copy follows the path rules of `docker cp`, and no archive changes anything outside its target. */
import { lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { join, relative } from 'node:path'
import { gzipSync } from 'node:zlib'
import t from 'tap'
import { Header, type HeaderData } from 'tar'
import { nameOfCopy, receiveFiles, sendFiles, localTree as tree } from '../src/copy/index.ts'

const filesIn = (folder: string): string =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter(entry => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .map(path => `${relative(folder, path)}=${readFileSync(path)}`)
    .sort()
    .join(' ')

const receive = async (archive: Iterable<Buffer>, path: string, name = '.') =>
  await receiveFiles(archive, { tree, path, name, allowsAnyLink: false })

const LONG = 'é'.repeat(120)

for (const [source, target, expected] of [
  ['a', 'new', 'new=A old=O'],
  ['a', 'old', 'old=A'],
  ['a', 'link', 'old=A'],
  ['a', '.', 'a=A old=O'],
  ['a', 'new/', /new\/ is no folder/],
  ['a', 'no/new', /no such file/],
  ['a/', '.', /a\/ is no folder/],
  ['none', '.', /none: no such file/],
  ['d', 'new', 'new/b=B new/empty= old=O'],
  ['d', 'new/', 'new/b=B new/empty= old=O'],
  ['d', 'old', /old exists, and is no folder/],
  ['d/', '.', 'd/b=B d/empty= old=O'],
  ['d/.', '.', 'b=B empty= old=O'],
  ['d/sub/..', '.', 'b=B empty= old=O'],
  ['link', '.', /-L follows it/],
  ['link/', 'new', 'new/b=B new/empty= old=O'],
  ['long', '.', `long/${LONG}=L old=O`]
] as const) {
  t.test(`${source} to ${target} follows the rules`, async t => {
    const home = t.testdir({
      from: { a: 'A', d: { b: 'B', empty: '', sub: {} }, long: { [LONG]: 'L' }, link: t.fixture('symlink', 'd') },
      to: { old: 'O', link: t.fixture('symlink', 'old') }
    })
    const copy = async () =>
      await receive(sendFiles(tree, `${home}/from/${source}`, false), `${home}/to/${target}`, nameOfCopy(source))
    await (typeof expected === 'string' ? copy() : t.rejects(copy, expected))
    t.equal(filesIn(`${home}/to`), typeof expected === 'string' ? expected : 'old=O')
  })
}

const archiveOf = (...entries: readonly HeaderData[]): Buffer[] => [
  ...[{ path: 'content', type: 'Directory' } as const, ...entries].map(entry => {
    const block = Buffer.alloc(512)
    new Header({ type: 'File', size: 0, mode: 0o755, ...entry }).encode(block)
    return block
  }),
  Buffer.alloc(1_024)
]
const link = (name: string, linkpath: string): HeaderData => ({
  path: `content/${name}`,
  type: 'SymbolicLink',
  linkpath
})

for (const [what, archive, error] of [
  ['goes up', archiveOf({ path: 'content/../outside/kept' }), /not requested/],
  ['has another name', archiveOf({ path: 'old' }), /not requested/],
  ['has a second root', archiveOf({ path: 'content' }), /not contain exactly one file or folder/],
  ['uses a link of the user', archiveOf({ path: 'content/way/kept' }), /way is a link/],
  ['uses its own link', archiveOf(link('own', 'way'), { path: 'content/own/kept' }), /own is a link/],
  ['is compressed', [gzipSync(Buffer.concat(archiveOf({ path: 'content/old' })))], /compressed/],
  ['ends within a file', archiveOf({ path: 'content/old', size: 5_000 }), /ended too early/]
] as const) {
  t.test(`an archive that ${what} fails, and changes no file`, async t => {
    const home = t.testdir({ outside: { kept: 'K' }, to: { old: 'O', way: t.fixture('symlink', '../outside') } })
    await t.rejects(receive(archive, `${home}/to`), error)
    t.strictSame([filesIn(`${home}/outside`), readFileSync(`${home}/to/old`, 'utf8')], ['kept=K', 'O'])
    t.strictSame(
      readdirSync(`${home}/to`).filter(name => name !== 'own'),
      ['old', 'way']
    )
  })
}

t.test('devices, hard links, links to the outside and setuid bits do not arrive', async t => {
  const home = t.testdir()
  const { leftOut } = await receive(
    archiveOf(
      { path: 'content/su', mode: 0o6700 },
      { path: 'content/disk', type: 'BlockDevice' },
      link('up', '..'),
      { path: 'content/hard', type: 'Link', linkpath: '../other' },
      link('near', 'su')
    ),
    home
  )
  t.strictSame(
    [leftOut.map(({ path }) => path), readdirSync(home)],
    [
      ['disk', 'up', 'hard'],
      ['near', 'su']
    ]
  )
  t.strictSame([lstatSync(`${home}/su`).mode & 0o7777, readlinkSync(`${home}/near`)], [0o700, 'su'])
})

t.test('with their owners, folders open only after the last file, and setuid bits and devices stay out', async t => {
  const home = t.testdir()
  const { uid, gid } = lstatSync(home)
  const modeOf = (name: string): number => lstatSync(`${home}/to/${name}`).mode & 0o7777
  const [, ...archive] = archiveOf(
    { path: 'content', type: 'Directory', mode: 0o777, uid, gid },
    { path: 'content/sub', type: 'Directory', mode: 0o2775, uid, gid },
    { path: 'content/sub/program', mode: 0o6755, uid, gid },
    { path: 'content/disk', type: 'BlockDevice' }
  )
  const during: number[] = []
  const onPartial = (): void => {
    during.push(...['', 'sub'].map(name => modeOf(name) & 0o777))
  }
  await receiveFiles(archive, { tree, path: home, name: 'to', allowsAnyLink: false, keepsOwners: true, onPartial })
  t.strictSame(during, [0o700, 0o700])
  t.strictSame([['', 'sub', 'sub/program'].map(modeOf), readdirSync(`${home}/to`)], [[0o777, 0o2775, 0o755], ['sub']])
})
