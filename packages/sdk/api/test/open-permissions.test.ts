import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { openPlaces } from '../src/host/open-permissions.ts'

const root = mkdtempSync(join(tmpdir(), 'hm-open-'))
t.teardown(() => rmSync(root, { recursive: true }))
const inRoot = (...path: readonly string[]): string => join(root, ...path)
mkdirSync(inRoot('shared/role'), { recursive: true })
mkdirSync(inRoot('own'))
writeFileSync(inRoot('shared/role/index.js'), '')
symlinkSync(inRoot('shared/role'), inRoot('own/link'))
const modes = (shared: number): void => chmodSync(inRoot('shared'), shared)

t.test('a program is safe when only its owner can change it and all above it', async t => {
  modes(0o755)
  for (const path of ['shared/role/index.js', 'own/link/index.js', 'own/missing/index.js'])
    t.same(openPlaces(inRoot(path)), [], path)
})

t.test('a directory above that others can change is found, also through a link', async t => {
  modes(0o757)
  const open = [{ path: inRoot('shared'), remedy: `chmod go-w ${inRoot('shared')}` }]
  for (const path of ['shared', 'shared/role', 'own/link/index.js']) t.same(openPlaces(inRoot(path)), open, path)
})

t.test('others can create what is missing in a sticky directory, but replace nothing there', async t => {
  modes(0o1777)
  t.same(openPlaces(inRoot('shared/role/index.js')), [])
  t.match(openPlaces(inRoot('shared/missing/index.js')), [{ path: inRoot('shared'), remedy: /^create the missing/ }])
})

const skip = process.getuid?.() !== 0 && 'needs root'
t.test('another owner is found, unless that account became root with sudo', { skip }, async t => {
  modes(0o755)
  chownSync(inRoot('shared'), 1234, 1234)
  const open = [{ path: inRoot('shared'), remedy: `chown -h 0 ${inRoot('shared')}` }]
  t.same(openPlaces(inRoot('shared/role'), 0, undefined), open)
  t.same(openPlaces(inRoot('shared/role'), 0, '1234'), [])
})
