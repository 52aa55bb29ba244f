/** Goal: an exact copy equals its source, and `--delete` deletes only leftovers, inside, after a complete transfer. */
import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  closeSync,
  ftruncateSync,
  linkSync,
  lstatSync,
  lutimesSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
  writeSync
} from 'node:fs'
import * as fc from 'fast-check'
import t, { type Test } from 'tap'
import { Header, type HeaderData } from 'tar'
import { modeWithoutAcl } from '../src/copy/attributes.ts'
import { expectFilledFolder, nameOfCopy, receiveFiles, sendFiles, localTree as tree } from '../src/copy/index.ts'
import { escapePath, onDisk, pathFrom, unescapePath } from '../src/copy/names.ts'
import type { ReceiveOptions } from '../src/copy/receiver.ts'

const send = (path: string) => sendFiles(tree, path, false, { exact: true })
const receive = async (archive: Iterable<Buffer>, path: string, more: Partial<ReceiveOptions> = {}) =>
  await receiveFiles(archive, {
    tree,
    path,
    name: '.',
    allowsAnyLink: 'below-top',
    keepsOwners: true,
    exact: true,
    ...more
  })
const mirror = async (archive: Iterable<Buffer>, path: string, more: Partial<ReceiveOptions> = {}) =>
  await receive(archive, path, { deletes: true, ...more })

/** Such as `a=text b/ b/c->target`. Temporary names are left out. */
function contentOf(folder: string): string {
  const lines = execFileSync('find', ['.', '-name', '.hivemind-*', '-prune', '-o', '-printf', '%P:%y\n'], {
    cwd: folder
  })
  return lines
    .toString()
    .split('\n')
    .slice(1, -1)
    .sort()
    .map(line => {
      const [path = '', type] = line.split(':')
      if (type === 'l') return `${path}->${readlinkSync(`${folder}/${path}`)}`
      return type === 'f' ? `${path}=${readFileSync(`${folder}/${path}`)}` : `${path}${type === 'd' ? '/' : '|'}`
    })
    .join(' ')
}

function archiveOf(...entries: readonly HeaderData[]): Buffer[] {
  const blocks = [{ path: 'content', type: 'Directory' } as const, ...entries].map(entry => {
    const block = Buffer.alloc(512)
    new Header({ type: 'File', size: 0, mode: 0o755, ...entry }).encode(block)
    return block
  })
  return [...blocks, Buffer.alloc(1_024)]
}

t.test('any bytes survive as a path, and no escape changes its parts', async t => {
  const byte = fc.oneof(fc.integer({ min: 1, max: 255 }), fc.constantFrom(0x25, 0x2e, 0x2f, 0xc3, 0xa9))
  await fc.assert(
    fc.property(fc.array(byte), numbers => {
      const bytes = Buffer.from(numbers)
      const path = pathFrom(bytes.toString('latin1'))
      return (
        bytes.equals(Buffer.from(onDisk(path))) &&
        unescapePath(escapePath(path)) === path &&
        escapePath(path).split('/').map(unescapePath).join('/') === path
      )
    }),
    { seed: 1, numRuns: 500 }
  )
  for (const text of ['%2F', '%2E%2E', '%00', '%', '%e9', '\u012F'])
    t.throws(() => unescapePath(text), /malformed/, text)
})

t.test('holes, hard links, times, closed folders, any names and absolute links arrive', async t => {
  const home = t.testdir({ from: { closed: { first: 'F' }, '100%25\n': 'N' } })
  const from = `${home}/from`
  const to = `${home}/to`
  const latin = (folder: string): Buffer => Buffer.concat([Buffer.from(folder), Buffer.from('/caf\xE9', 'latin1')])
  const sparse = openSync(`${from}/sparse`, 'w')
  writeSync(sparse, 'middle', 3_000_001)
  ftruncateSync(sparse, 8_000_000)
  closeSync(sparse)
  writeFileSync(`${from}/reserved`, Buffer.alloc(1_048_576))
  linkSync(`${from}/closed/first`, latin(from))
  symlinkSync(latin('/etc'), `${from}/away`)
  lutimesSync(`${from}/away`, 1_000, 1_000)
  utimesSync(`${from}/closed`, 2_000, 2_000.9999)
  chmodSync(`${from}/closed`, 0o555)

  symlinkSync('closed/first', `${from}/near`)
  const outwardLinks = { count: 1, first: ['away -> /etc/caf\uFFFD'] }

  for (const round of ['first', 'second'])
    t.strictSame(
      await receive(send(`${from}/.`), to),
      { files: 5, bytes: 9_048_578, leftOutCount: 0, leftOut: [], outwardLinks },
      round
    )
  t.ok(readFileSync(`${to}/sparse`).equals(readFileSync(`${from}/sparse`)))
  t.strictSame(
    ['sparse', 'reserved'].map(name => lstatSync(`${to}/${name}`).blocks < 64),
    [true, false]
  )
  t.equal(lstatSync(latin(to)).ino, lstatSync(`${to}/closed/first`).ino)
  t.strictSame([readFileSync(`${to}/100%25\n`, 'utf8'), readlinkSync(`${to}/away`, 'buffer')], ['N', latin('/etc')])
  t.strictSame(
    ['away', 'closed'].map(name => lstatSync(`${to}/${name}`).mtimeMs),
    [1_000_000, 2_000_000]
  )
  t.equal(lstatSync(`${to}/closed`).mode & 0o777, 0o555)
  for (const folder of [from, to]) chmodSync(`${folder}/closed`, 0o755)

  const strict = await receive(send(`${from}/.`), `${home}/strict`, { tree: { ...tree, needsUtf8: true } })
  t.strictSame(
    strict.leftOut.map(({ path }) => path),
    ['away', 'caf\uFFFD', 'closed/first']
  )
  await t.rejects(receive(send(`${from}/away`), `${home}/link`), /may be outside/)
})

function aclOf(entries: string): Buffer {
  const tags: Record<string, number> = { user: 0x02, owners: 0x04, group: 0x08 }
  return Buffer.from([
    2,
    0,
    0,
    0,
    ...entries.split(' ').flatMap(entry => {
      const [tag = '', rights] = entry.split(':')
      return [tags[tag] ?? 0, 0, Number(rights), 0, 0, 0, 0, 0]
    })
  ])
}

t.test('without its ACL, a file gives nobody more', async t => {
  for (const [mode, entries, expected] of [
    [0o660, 'user:6 owners:0', 0o600],
    [0o664, 'user:6 owners:4', 0o644],
    [0o640, 'user:6 owners:6', 0o640],
    [0o644, 'owners:4 group:0', 0o640],
    [0o644, 'user:0 owners:4', 0o600],
    [0o646, 'owners:4 group:6', 0o644],
    [0o2770, 'owners:5 group:7', 0o2750]
  ] as const)
    t.equal(modeWithoutAcl(mode, aclOf(entries)).toString(8), expected.toString(8), entries)
})

t.test('what a file loses is named', async t => {
  const home = t.testdir({ from: { program: '', shared: '' } })
  chmodSync(`${home}/from/program`, 0o4755)
  chmodSync(`${home}/from/shared`, 0o660)
  const readAttributes = (path: string | Buffer) =>
    String(path).endsWith('/shared') ? { names: ['ACL'], acl: aclOf('user:6 owners:0') } : { names: [] }
  const archive = sendFiles(tree, `${home}/from`, false, { exact: true, readAttributes })
  const { dropped } = await receive(archive, `${home}/to`)
  t.strictSame(dropped, { count: 2, first: ['program (setuid bit)', 'shared (ACL)'] })
  t.equal(lstatSync(`${home}/to/shared`).mode & 0o777, 0o600)
})

t.test('a symbolic link with two names is named as split', async t => {
  const home = t.testdir({ from: { first: t.fixture('symlink', 'away'), single: t.fixture('symlink', 'away') } })
  execFileSync('ln', ['-P', `${home}/from/first`, `${home}/from/second`])
  const { dropped } = await receive(send(`${home}/from`), `${home}/to`)
  t.strictSame(dropped, { count: 1, first: ['second (hard link)'] })
  t.equal(contentOf(`${home}/to`), 'first->away second->away single->away')
})

t.test('a folder that lands in a folder of its own name is reported', async t => {
  const home = t.testdir({ db: { file: 'F' }, to: { file: {} } })
  const nestedAt = async (source: string, destination: string) =>
    (await receive(send(`${home}/${source}`), `${home}/${destination}`, { name: nameOfCopy(source) })).nestedAt
  t.equal(await nestedAt('db/', 'to/db'), undefined, 'the first copy creates the folder')
  t.equal(await nestedAt('db/', 'to/db/'), `${home}/to/db/db`)
  t.equal(contentOf(`${home}/to/db`), 'db/file=F db/ file=F')
  for (const [source, destination] of [
    ['db', 'to'],
    ['db/.', 'to/db/.'],
    ['db/file', 'to/file']
  ] as const)
    t.equal(await nestedAt(source, destination), undefined, source)
})

t.test('a copy names what it leaves behind only if it overwrites something', async t => {
  const home = t.testdir({ from: { db: 'new', sub: {} }, to: { notes: 'N', sub: { old: { file: 'O' } } } })
  t.equal((await receive(send(`${home}/from`), `${home}/to`)).leftBehind, undefined)
  t.strictSame((await receive(send(`${home}/from`), `${home}/to`)).leftBehind, {
    count: 2,
    first: ['notes', 'sub/old']
  })
  t.equal(contentOf(`${home}/to`), 'db=new notes=N sub/old/file=O sub/old/ sub/')
})

for (const [title, from, to, stale] of [
  ['an old write-ahead log', { db: 'new' }, { db: 'old', 'db-wal': 'W' }, 'db-wal'],
  ['an old journal', { db: 'new' }, { db: 'old', 'db-journal': 'J' }, 'db-journal'],
  ['old segments', { PG_VERSION: '18', wal: {} }, { PG_VERSION: '18', wal: { 7: 'W' } }, 'wal/7'],
  ['a log that the copy replaces', { db: 'new', 'db-wal': 'new' }, { db: 'old', 'db-wal': 'W' }, null],
  ['an empty log', { db: 'new' }, { db: 'old', 'db-wal': '' }, null],
  ['a file beside its folder', { pg: { PG_VERSION: '18' } }, { pg: { PG_VERSION: '18' }, notes: 'N' }, null],
  ['a name that has no room for a log', { ['n'.repeat(255)]: 'new' }, { ['n'.repeat(255)]: 'old' }, null]
] as const) {
  t.test(`a copy over a database with ${title} ${stale === null ? 'succeeds' : 'fails'}`, async t => {
    const home = t.testdir({ from, to })
    const copying = receive(send(`${home}/from`), `${home}/to`)
    if (stale === null) await t.resolves(copying)
    else await t.rejects(copying, { message: `${home}/to/${stale} is left from the old one` })
  })
}

t.test('a single file fails too if it replaces a database that has a log', async t => {
  const home = t.testdir({ db: 'new', to: { db: 'old', 'db-wal': 'W' } })
  await t.rejects(receive(send(`${home}/db`), `${home}/to`, { name: 'db' }), /db-wal is left from the old one/)
})

/** Each name has another type on the two sides, or is on only one. */
const twoSides = (test: Test): string =>
  test.testdir({
    outside: { kept: 'K' },
    from: { a: 'new', b: { file: 'B' }, c: 'C', way: { kept: 'mine' } },
    to: {
      a: 'new',
      b: 'file',
      c: { inner: 'I' },
      way: t.fixture('symlink', '../outside'),
      extra: { deep: { away: t.fixture('symlink', '../../../outside') } },
      out: t.fixture('symlink', '../outside')
    }
  })

t.test('--delete makes the destination equal to the source, and follows no link', async t => {
  const home = twoSides(t)
  linkSync(`${home}/from/b/file`, `${home}/from/way/again`)
  writeFileSync(onDisk(`${home}/to/extra/caf\uDCE9`), '')
  utimesSync(`${home}/from`, 5, 5)
  const { deleted } = await mirror(send(`${home}/from`), `${home}/to`)
  t.equal(contentOf(`${home}/to`), contentOf(`${home}/from`))
  t.strictSame([readdirSync(`${home}/to`), lstatSync(`${home}/to`).mtimeMs], [['a', 'b', 'c', 'way'], 5_000])
  t.strictSame([deleted?.count, deleted?.first.length, contentOf(`${home}/outside`)], [9, 8, 'kept=K'])
})

t.test('a copy that breaks off at any block deletes nothing, and its repetition clears up', async t => {
  const home = twoSides(t)
  const before = contentOf(`${home}/to`)
  const archive = Buffer.concat([...send(`${home}/from`)])
  for (let bytes = 0; bytes < archive.length; bytes += 512) {
    await t.rejects(mirror([archive.subarray(0, bytes)], `${home}/to`), /ended too early/)
    t.equal(contentOf(`${home}/to`), before, `after ${bytes} bytes`)
  }
  await mirror([archive], `${home}/to`)
  t.strictSame([readdirSync(`${home}/to`), contentOf(`${home}/outside`)], [['a', 'b', 'c', 'way'], 'kept=K'])
})

t.test('the target is checked again before the first deletion', async t => {
  const home = twoSides(t)
  const before = contentOf(`${home}/to`)
  let checks = 0
  const checkTarget = (): void => {
    if (++checks > 1) throw new Error('it is in use now')
  }
  await t.rejects(mirror(send(`${home}/from`), `${home}/to`, { checkTarget }), /in use now/)
  t.equal(contentOf(`${home}/to`), before)
})

t.test('--delete spares what the sender has skipped', async t => {
  const home = t.testdir({
    from: { a: 'A', moved: { file: 'M' } },
    to: { fifo: { file: 'F' }, moved: { old: 'O' }, z: '' }
  })
  execFileSync('mkfifo', [`${home}/from/fifo`])
  function* movingMeanwhile(): Generator<Buffer> {
    const archive = send(`${home}/from`)
    yield archive.next().value as Buffer
    renameSync(`${home}/from/moved`, `${home}/moved`)
    yield* archive
  }
  const { leftOut } = await mirror(movingMeanwhile(), `${home}/to`)
  t.strictSame(
    leftOut.map(({ why }) => why),
    ['it is a special file', 'it disappeared during the copy']
  )
  t.equal(contentOf(`${home}/to`), 'a=A fifo/file=F fifo/ moved/old=O moved/')
})

t.test('both ends refuse --delete for a source without files', async t => {
  const home = t.testdir({ from: { 'lost+found': {}, sub: { file: '' } }, to: { kept: 'K' } })
  expectFilledFolder(tree, `${home}/from`, false)
  for (const [source, error] of [
    ['from/sub/file', /needs a folder/],
    ['from', /has no files/]
  ] as const) {
    t.throws(() => expectFilledFolder(tree, `${home}/${source}`, false), error)
    await t.rejects(mirror(send(`${home}/${source}`), `${home}/to`), error)
    t.equal(readFileSync(`${home}/to/kept`, 'utf8'), 'K')
    rmSync(`${home}/from/sub/file`, { force: true })
  }
})

const hard = (linkpath: string): HeaderData => ({ path: 'content/hard', type: 'Link', linkpath })

for (const [what, entry, error] of [
  ['a hard link to the outside', hard('content/../outside/kept'), /not requested/],
  ['a hard link through a link', hard('content/way/kept'), /way is a link/],
  ['a hard link to a link', hard('content/way'), /not a file in the copy/],
  ['a file below a link', { path: 'content/way/kept' }, /way is a link/],
  ['an escaped slash', { path: 'content/..%2Foutside%2Fkept' }, /malformed/]
] as const) {
  t.test(`an archive with ${what} fails, and changes nothing`, async t => {
    const home = t.testdir({ outside: { kept: 'K' }, to: { old: 'O', way: t.fixture('symlink', '../outside') } })
    await t.rejects(mirror(archiveOf(entry), `${home}/to`), error)
    t.equal(contentOf(home), 'outside/kept=K outside/ to/old=O to/way->../outside to/')
  })
}
