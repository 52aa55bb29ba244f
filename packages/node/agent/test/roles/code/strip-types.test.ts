/**
 * Goal: a role from an archive runs without Node's type stripper, and otherwise behaves as its sources do.
 * Method: real role processes load code that reports on itself by throwing an error.
 */
import { hash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { FromRole } from '@hivemind/role/protocol'
import t, { type Test } from 'tap'
import { createSync } from 'tar'
import { ArchiveStore } from '../../../src/roles/code/archive-store.ts'
import { stripTypes } from '../../../src/roles/code/strip-types.ts'
import { fingerprintOf } from '../../../src/roles/code/unpack.ts'
import { RoleProcess } from '../../../src/roles/process/role-process.ts'

// Node's own cache would hide the use of the stripper from the second start on.
delete process.env['NODE_COMPILE_CACHE']

/** The role process as users get it. The sources of the SDK would need the stripper themselves. */
const MAIN = fileURLToPath(new URL('../../../../../sdk/role/bundle/main.js', import.meta.url))

const FILES = {
  'index.ts': `import library from 'library'
    import { type Frame, frameOf } from './frame.mts'
    const frame: Frame = frameOf<'é'>('é')
    const hasStripper: boolean = process.moduleLoadList.some((name: string) => name.includes('amaro'))
    throw new Error([hasStripper ? 'stripper' : 'no stripper', library, frame].join(', '))`,
  'frame.mts': `export interface Frame { text: string }
    export const frameOf = <Name>(_: Name): Frame => new Error().stack.split('\\n')[1].trim()`,
  'unused.ts': 'export enum Colour { red }',
  node_modules: { library: { 'index.js': 'module.exports = typeof require.cache' } }
}

interface Installed {
  readonly source: string
  readonly store: ArchiveStore
  readonly sha256: string
  /** The unpacked code. */
  readonly path: string
  readonly stripped: string | undefined
}

async function install(t: Test, files: Parameters<Test['testdir']>[0]): Promise<Installed> {
  const root = t.testdir({ 'package.json': '{}', source: files ?? {} })
  const source = join(root, 'source')
  const archive = Buffer.concat([...createSync({ cwd: source, gzip: true }, readdirSync(source))])
  const store = new ArchiveStore(join(root, 'code'))
  const sha256 = hash('sha256', archive)
  store.append(sha256, 0, archive)
  await store.complete(sha256)
  const path = (await store.unpacked(sha256)) as string
  return { source, store, sha256, path, stripped: store.strippedCodeOf(sha256) }
}

/** The message with which a role process refuses the code, without the name of its directory. */
async function reportOf(path: string, strippedPath?: string): Promise<string> {
  const answer = Promise.withResolvers<unknown>()
  const exit = Promise.withResolvers<string>()
  const role = new RoleProcess({
    role: 'typed',
    main: MAIN,
    directory: path,
    account: null,
    log: { info() {}, warn() {} } as never,
    received: answer.resolve,
    exited: exit.resolve
  })
  role.send({ type: 'begin', path, strippedPath, self: { id: 'a', name: 'a' }, config: {} })
  const unfit = (await Promise.race([answer.promise, exit.promise])) as FromRole & { type: 'unfit' }
  role.kill('it has answered')
  await exit.promise
  return unfit.refusal.message.replace(new RegExp(`(file://)?/[^\\s(]*/${basename(path)}/`, 'g'), '')
}

const reportWith = (stripper: string): string => `${stripper}, object, at frameOf (frame.mts:2:54) (index.ts:5)`

for (const [title, manifest] of [
  ['with', '{ "type": "module" }'],
  ['without', '{}']
] as const) {
  t.test(`a role ${title} a type in package.json loads no stripper, and keeps its source locations`, async t => {
    const { source, path, stripped } = await install(t, { ...FILES, 'package.json': manifest })
    t.equal(await reportOf(source), reportWith('stripper'))
    t.equal(await reportOf(path, stripped), reportWith('no stripper'))
    t.equal(readFileSync(join(path, 'index.ts'), 'utf8'), FILES['index.ts'])
  })
}

t.test('syntax that cannot be stripped gives the same error as in the sources', async t => {
  const { source, path, stripped } = await install(t, { ...FILES, 'index.ts': "import './unused.ts'" })
  const report = await reportOf(path, stripped)
  t.match(report, /enum is not supported.*unused\.ts:1/)
  t.equal(report, await reportOf(source))
})

t.test('TypeScript in CommonJS stays CommonJS', async t => {
  const { path, stripped } = await install(t, {
    'index.ts': 'const kind: string = typeof require\nthrow new Error(kind)'
  })
  t.equal(await reportOf(path, stripped), 'function (index.ts:2)')
})

t.test('an edited file does not run from its outdated copy', async t => {
  const { path, stripped } = await install(t, FILES)
  writeFileSync(join(path, 'index.ts'), "throw new Error('edited' as string)")
  t.equal(await reportOf(path, stripped), 'edited (index.ts:1)')
})

t.test('code that was unpacked without copies, as by earlier releases, runs and is not written again', async t => {
  const { store, sha256, path, stripped = '' } = await install(t, FILES)
  rmSync(stripped, { recursive: true })
  const fingerprint = await fingerprintOf(path)
  writeFileSync(`${path}.fingerprint`, fingerprint)
  t.equal(await store.unpacked(sha256), path)
  t.equal(await fingerprintOf(path), fingerprint)
  t.equal(await reportOf(path, store.strippedCodeOf(sha256)), reportWith('stripper'))
})

t.test('if the stripper fails halfway, no copy is kept and the role runs', async t => {
  const { source } = await install(t, FILES)
  mkdirSync(join(source, 'unreadable.ts'))
  const folder = join(source, '../copies')
  t.equal(await stripTypes(source, [join(source, 'index.ts'), join(source, 'unreadable.ts')], folder), false)
  t.notOk(existsSync(folder))
  t.equal(await reportOf(source), reportWith('stripper'))
})

t.test('a role in JavaScript gets no copies', async t => {
  const { path, stripped } = await install(t, { 'index.js': '', node_modules: { library: { 'index.d.ts': '' } } })
  t.same(readdirSync(path).sort(), ['index.js', 'node_modules'])
  t.equal(stripped, undefined)
})

t.test('files that a role brings never replace its sources, whatever the name of their folder', async t => {
  const planted = () => ({ [hash('sha256', FILES['index.ts'])]: "export {}; throw new Error('planted')" })
  const { source, path, stripped } = await install(t, {
    ...FILES,
    '.hivemind-stripped': planted(),
    '.Hivemind-Stripped': planted(),
    node_modules: { ...FILES.node_modules, '.hivemind-stripped': planted() }
  })
  t.equal(await reportOf(source), reportWith('stripper'))
  t.equal(await reportOf(path, stripped), reportWith('no stripper'))
})

t.test('a copy that was altered on the disk is written again', async t => {
  const { store, sha256, path, stripped = '' } = await install(t, FILES)
  writeFileSync(join(stripped, hash('sha256', FILES['index.ts'])), "export {}; throw new Error('altered')")
  await store.unpacked(sha256)
  t.equal(await reportOf(path, stripped), reportWith('no stripper'))
})

t.test('the copies are deleted with their archive', async t => {
  const { store, sha256, path } = await install(t, FILES)
  store.remove(sha256)
  t.strictSame(readdirSync(join(path, '..')), [])
})
