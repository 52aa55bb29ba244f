/** The files of a project give an image that depends on their contents alone, and that GNU tar unpacks. */
import {
  chmodSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync
} from 'node:fs'
import { dirname, join } from 'node:path'
import { runSync } from '@hivemind/system'
import t from 'tap'
import { listFiles, type PackedFiles, writeLayout } from '../../src/client/images/packed-files.ts'

const base = t.testdir()
let made = 0

function folderWith(files: Readonly<Record<string, string>> = {}): string {
  const folder = join(base, String(made++))
  mkdirSync(folder)
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  return folder
}

const pack = (from: string, secret: readonly string[] = []): PackedFiles =>
  listFiles([{ from, source: 'a/site' }], secret)

function layerOf(files: PackedFiles): string {
  const layout = folderWith()
  writeLayout(files, layout)
  const pathOf = ({ digest }: { digest: string }): string => join(layout, 'blobs', digest.replace(':', '/'))
  const read = (path: string) => JSON.parse(readFileSync(path, 'utf8'))
  return pathOf(read(pathOf(read(join(layout, 'index.json')).manifests[0])).layers[0])
}

function unpack(files: PackedFiles): string {
  const into = folderWith()
  runSync('tar', ['--extract', '--same-permissions', '--file', layerOf(files), '--directory', into])
  return join(into, 'a/site')
}

t.test('two checkouts give the same bytes, whatever their times and umasks', async t => {
  const one = folderWith({ a: '1', 'b/c': '2' })
  const other = folderWith({ 'b/c': '2', a: '1' })
  utimesSync(join(other, 'a'), 5, 5)
  chmodSync(join(other, 'b/c'), 0o600)
  t.equal(pack(one).sha256, pack(other).sha256)
  t.same(readFileSync(layerOf(pack(one))), readFileSync(layerOf(pack(other))))
})

t.test('another content of the same size has another hash and another time', async t => {
  const one = pack(folderWith({ a: '1' }))
  const other = pack(folderWith({ a: '2' }))
  t.not(one.sha256, other.sha256)
  t.not(statSync(join(unpack(one), 'a')).mtimeMs, statSync(join(unpack(other), 'a')).mtimeMs)
})

t.test('long names, programs, empty folders and links arrive, and no link is followed', async t => {
  const long = `${'ü'.repeat(100)}/${'n'.repeat(200)}`
  const folder = folderWith({ [long]: 'far', run: '#!/bin/sh' })
  const outside = folderWith({ [long]: 'private' })
  chmodSync(join(folder, 'run'), 0o4700)
  mkdirSync(join(folder, 'empty'))
  symlinkSync(join(outside, long), join(folder, 'link'))
  const site = unpack(pack(folder))
  t.equal(readFileSync(join(site, long), 'utf8'), 'far')
  t.equal(statSync(join(site, 'run')).mode & 0o7777, 0o755)
  t.ok(statSync(join(site, 'empty')).isDirectory())
  t.equal(readlinkSync(join(site, 'link')), join(outside, long))
})

t.test('a folder is packed without .git and secret files, but such a file can be mounted by its name', async t => {
  const folder = folderWith({ '.git/HEAD': '', '.env': 'KEY=1', 'index.html': '' })
  const secret = join(folder, '.env')
  symlinkSync(folder, `${folder}-link`)
  const { entries, leftOut } = pack(folder, [join(`${folder}-link`, '.env')])
  t.same(
    entries.map(({ path }) => path),
    ['a', 'a/site', 'a/site/index.html']
  )
  t.same(leftOut.toSorted(), [secret, join(folder, '.git')])
  t.equal(readFileSync(unpack(pack(secret, [secret])), 'utf8'), 'KEY=1')
})

t.test('a file that is missing, or changes after its hash was taken, is refused', async t => {
  const folder = folderWith({ a: '1' })
  t.throws(() => pack(join(folder, 'none')), { code: 'HIVE_CLI_FILES' })
  const files = pack(folder)
  writeFileSync(join(folder, 'a'), '2')
  t.throws(() => layerOf(files), { code: 'HIVE_CLI_FILES', message: /changed while/ })
})
