/** An archive of a stranger is unpacked below its target, and completely or not at all. */
import { readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { Header, type HeaderData, Pax } from 'tar'
import { unpackArchive } from '../src/files/unpack.ts'

type Entry = HeaderData & { readonly text?: string }

const archiveOf = (...entries: readonly Entry[]): Buffer =>
  Buffer.concat([
    ...entries.flatMap(({ text = '', ...given }) => {
      const fields: HeaderData = { type: 'File', mode: 0o644, mtime: new Date(1e12), size: text.length, ...given }
      const header = Buffer.alloc(512)
      const extended = new Header(fields).encode(header) ? [new Pax(fields).encode()] : []
      return [...extended, header, Buffer.from(text), Buffer.alloc(-text.length & 511)]
    }),
    Buffer.alloc(1_024)
  ])
const link = (path: string, linkpath: string): Entry => ({ type: 'SymbolicLink', path, linkpath })

async function* inPieces(archive: Buffer, bytes = 700, atEnd = (): void => {}): AsyncGenerator<Buffer> {
  for (let at = 0; at < archive.length; at += bytes) yield archive.subarray(at, at + bytes)
  atEnd()
}
const into = (folder: string, name = 'out') => ({ root: 'in', target: join(folder, name) })
const listing = (folder: string): string[] => readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort()

t.test('names stay text, however the archive is divided', async t => {
  const names = ['a b', '*[x]?', '-rf', 'Grüße 日本', 'a\\..\\b', 'c:d', 'x'.repeat(200)]
  const archive = archiveOf(...names.map((name, at) => ({ path: `in/${name}`, text: 'x'.repeat(256 * at) })))
  const folder = t.testdir()
  for (const bytes of [1, 511, 512, 513, 65_536]) {
    const options = into(folder, String(bytes))
    t.strictSame(await unpackArchive(inPieces(archive, bytes), options), { files: 7, bytes: 5_376, leftOut: [] })
    t.strictSame(
      names.map(name => readFileSync(join(options.target, name), 'utf8')),
      names.map((_, at) => 'x'.repeat(256 * at))
    )
  }
})

t.test('a file keeps its time, but neither its owner nor setuid', async t => {
  const options = into(t.testdir())
  await unpackArchive(inPieces(archiveOf({ path: 'in', mode: 0o6700, uid: 4_321, text: 'x' })), options)
  const { mode, uid, mtimeMs } = statSync(options.target)
  t.strictSame([mode & 0o7777, uid, mtimeMs], [0o700, process.getuid?.(), 1e12])
})

t.test('devices, links that may lead outside, and second entries of a name are left out and listed', async t => {
  const folder = t.testdir()
  const { leftOut } = await unpackArchive(
    inPieces(
      archiveOf(
        { path: 'in/file', text: 'first' },
        { path: 'in/file', text: 'second' },
        { path: 'in/null', type: 'CharacterDevice' },
        link('in/up', '..'),
        link('in/absolute', folder),
        link('in/sub/good', '../file'),
        link('in/detour', 'sub/good/..'),
        link('in/sub/top', '..'),
        link('in/sub/top/deep', '../../file'),
        { path: 'in/hard', type: 'Link', linkpath: 'in/file' },
        { path: 'in/ä\nb' }
      )
    ),
    into(folder)
  )
  t.strictSame(
    leftOut.map(({ path }) => path),
    ['file', 'null', 'up', 'absolute', 'detour', 'sub/top']
  )
  t.strictSame(listing(folder), [
    'out',
    'out/file',
    'out/hard',
    'out/sub',
    'out/sub/good',
    'out/sub/top',
    'out/sub/top/deep',
    'out/ä\nb'
  ])
  for (const name of ['hard', 'sub/good', 'sub/top/deep'])
    t.equal(readFileSync(join(folder, 'out', name), 'utf8'), 'first')
})

t.test('a name that is left out shows its undecodable byte, which restic drops from the plain header', async t => {
  const extended = Buffer.from(new Pax({ path: 'in/bad?' }).encode())
  extended[extended.lastIndexOf('?')] = 0xff
  const archive = Buffer.concat([extended, archiveOf({ path: 'in/bad' }, { path: 'in/good' })])
  const { leftOut } = await unpackArchive(inPieces(archive), into(t.testdir()))
  t.strictSame(
    leftOut.map(({ path }) => path),
    ['bad\uFFFD']
  )
})

t.test('an entry outside the root refuses the whole archive', async t => {
  const folder = t.testdir()
  const entries: Entry[] = [
    { path: 'in/../../x' },
    { path: join(folder, 'x') },
    { path: 'inner' },
    { path: 'in/x', type: 'Link', linkpath: '../x' }
  ]
  for (const entry of entries)
    await t.rejects(unpackArchive(inPieces(archiveOf({ path: 'in/a' }, entry)), into(folder)), /was not requested/)
  t.strictSame(listing(folder), [])
})

t.test('an archive that is cut anywhere, is garbled, or fails at its end leaves nothing', async t => {
  const folder = t.testdir()
  const archive = archiveOf({ path: 'in/a', text: 'x'.repeat(900) }, { path: 'in/b', text: 'y' })
  for (let length = 0; length < archive.length; length += 128)
    await t.rejects(unpackArchive(inPieces(archive.subarray(0, length)), into(folder)), /ended too early/)
  await t.rejects(unpackArchive(inPieces(Buffer.from(archive).fill('?', 1_536, 1_540)), into(folder)), /checksum/)
  await t.rejects(
    unpackArchive(
      inPieces(archive, 700, () => {
        throw new Error('late')
      }),
      into(folder)
    ),
    /late/
  )
  t.strictSame(listing(folder), [])
})

t.test('what exists is not replaced, even if it appears during the transfer', async t => {
  const folder = t.testdir()
  const archive = archiveOf({ path: 'in', text: 'theirs' })
  const options = into(folder)
  await t.rejects(
    unpackArchive(
      inPieces(archive, 700, () => writeFileSync(options.target, 'mine')),
      options
    ),
    /exists/
  )
  symlinkSync('nowhere', join(folder, 'link'))
  for (const name of ['out', 'link'])
    await t.rejects(unpackArchive(inPieces(archive), into(folder, name)), /exists already/)
  t.strictSame([listing(folder), readFileSync(options.target, 'utf8')], [['link', 'out'], 'mine'])
})
