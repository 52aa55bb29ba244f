/** Goal: dpkg reads the archives that we write, and no package with another hash than the pinned one is used. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findProgram } from '@hivemind/system'
import * as fc from 'fast-check'
import t from 'tap'
import { createSync } from 'tar'
import { debianArchive, type Entry } from '../../packaging/debian-archive.ts'
import { readManifest } from '../../packaging/dependencies.ts'
import { nodePin, readNode, withPackage } from '../../packaging/native-code.ts'

const FIELDS = 'Package: sample\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: sample\n'
const CONTROL = new Map([['control', { mode: 0o644, content: Buffer.from(FIELDS) }]])

const skip = findProgram('dpkg') === undefined && 'needs dpkg'
t.test('dpkg installs files of any size and with long paths as they were given', { skip }, async t => {
  const root = t.testdir({ var: { lib: { dpkg: { status: '', updates: {} } } } })
  const sizes = [0, 511, 512, 513, ...(await fc.sample(fc.nat(2_000), { seed: 1, numRuns: 60 }))]
  const files = sizes.map((size, at): [string, Entry] => [
    `opt/${'ab/'.repeat(at)}file`,
    { mode: at % 2 === 0 ? 0o644 : 0o755, content: Buffer.alloc(size, at) }
  ])
  writeFileSync(join(root, 'sample.deb'), debianArchive(CONTROL, new Map(files), new Date()))
  const options = [`--root=${root}`, `--log=${root}/log`, '--force-not-root,bad-path,unsafe-io']
  execFileSync('dpkg', [...options, '--install', join(root, 'sample.deb')])
  const read = (path: string): Entry => ({ mode: statSync(path).mode & 0o777, content: readFileSync(path) })
  t.strictSame(
    files.map(([path]) => [path, read(join(root, path))]),
    files
  )
})

t.test('a path that dpkg could not read is refused', async t => {
  t.throws(() => debianArchive(CONTROL, new Map([['x'.repeat(101), { mode: 0o755 }]]), new Date()), /too long/)
})

t.test('the Node of the lock file has a hash for each architecture', async t => {
  for (const architecture of ['amd64', 'arm64'] as const) t.doesNotThrow(() => nodePin(architecture))
})

t.test('a fetched package is read only if it has the pinned hash', async t => {
  const manifest = { name: 'sample', version: '1.0.0' }
  const cwd = t.testdir({ package: { 'package.json': JSON.stringify(manifest) } })
  const file = join(cwd, 'sample.tgz')
  createSync({ cwd, file, gzip: true }, ['package'])
  const fetchAs = (content: Buffer) =>
    withPackage(
      { name: 'sample', version: `file:${file}`, integrity: `sha512-${hash('sha512', content, 'base64')}` },
      cwd,
      readManifest
    )
  t.strictSame(fetchAs(readFileSync(file)), manifest)
  t.throws(() => fetchAs(Buffer.from('another')), /has the hash sha512-.*, expected sha512-/)
})

t.test('an installed Node is packaged only if it has the pinned hash', async t => {
  const { name, version } = nodePin('amd64')
  const installed = { 'package.json': JSON.stringify({ name, version }), bin: { node: 'another' } }
  t.throws(() => readNode('amd64', t.testdir({ node_modules: { [name]: installed } })), /bin\/node has the hash/)
})
