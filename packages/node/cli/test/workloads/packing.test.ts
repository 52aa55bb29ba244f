/**
 * Goal: an archive holds what a role needs to run elsewhere, and the same files give the same archive. Method: roles in
 * a workspace and alone, with installed packages made by hand; the unpacked archive is run by Node.
 */
import { spawnSync } from 'node:child_process'
import { chmodSync, cpSync, mkdirSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t, { type Test } from 'tap'
import { packRole } from '../../src/roles/pack-role.ts'

type Files = Readonly<Record<string, string>>

function place(t: Test, files: Files): string {
  const root = t.testdir()
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text)
  }
  return root
}

/** An installed package whose only export is a text. */
const installed = (path: string, says: string, more: object = {}): Files => ({
  [`${path}/package.json`]: JSON.stringify({ type: 'module', exports: './main.js', ...more }),
  [`${path}/main.js`]: says.startsWith('export') ? says : `export const says = '${says}'`
})

async function unpacked(t: Test, role: string): Promise<string> {
  const { archive } = await packRole(role)
  const to = join(t.testdirName, 'unpacked')
  mkdirSync(to)
  const { status, stderr } = spawnSync('tar', ['-xz', '-C', to], { input: archive, encoding: 'utf8' })
  if (status !== 0) throw new Error(stderr)
  return to
}

t.test('a role of a workspace runs without it, with every dependency in the version that it had', async t => {
  const root = place(t, {
    'packages/pages/package.json': JSON.stringify({
      type: 'module',
      dependencies: { '@x/one': '1', two: '1', shared: '*', '@hivemind/role': '*' },
      optionalDependencies: { missing: '1' },
      devDependencies: { unused: '1' }
    }),
    'packages/pages/index.ts': `import { says as one } from '@x/one'
import { says as two } from 'two'
import { says as shared } from 'shared'
console.log([one, two, shared].join())`,
    'packages/shared/package.json': JSON.stringify({
      type: 'module',
      exports: './main.ts',
      dependencies: { two: '2' }
    }),
    'packages/shared/main.ts': "import { says as two } from 'two'\nexport const says: string = 'shared+' + two",
    ...installed('node_modules/@x/one', "export { says } from 'two'", { dependencies: { two: '2' } }),
    ...installed('node_modules/@x/one/node_modules/two', 'two-2'),
    ...installed('node_modules/two', 'two-1'),
    ...installed('packages/shared/node_modules/two', 'two-3'),
    ...installed('node_modules/unused', 'unused')
  })
  spawnSync('ln', ['-s', '../packages/shared', join(root, 'node_modules/shared')])
  const to = await unpacked(t, join(root, 'packages/pages'))
  rmSync(join(root, 'packages'), { recursive: true })
  rmSync(join(root, 'node_modules'), { recursive: true })
  const { stdout, stderr } = spawnSync(process.execPath, [join(to, 'index.ts')], { encoding: 'utf8' })
  t.equal(stdout, 'two-2,two-1,shared+two-3\n', stderr)
  t.notOk(readdirSync(join(to, 'node_modules')).includes('unused'))
})

t.test('the same files give the same archive, wherever and whenever they were written', async t => {
  const root = place(t, { 'a/index.js': '1', 'a/lib/run': '2', 'a/lib.js': '3' })
  cpSync(join(root, 'a'), join(root, 'b'), { recursive: true })
  utimesSync(join(root, 'b/index.js'), 1, 1)
  const sha256 = async (name: string): Promise<string> => (await packRole(join(root, name))).sha256
  const first = await sha256('a')
  t.equal(await sha256('b'), first)
  chmodSync(join(root, 'b/lib/run'), 0o755)
  t.not(await sha256('b'), first, 'a program is not the same as a file')
})

t.test('secrets and files for development are left out, and named', async t => {
  const root = place(t, {
    'index.js': '',
    '.env': 'A=1',
    'keys/tls.key': 'x',
    id_ed25519: 'x',
    '.git/HEAD': 'x',
    'data/.hidden': ''
  })
  const { notes } = await packRole(root)
  t.match(notes[0], /^left out: /)
  for (const name of ['.env', 'keys/tls.key', 'id_ed25519', '.git']) t.ok(notes[0]?.includes(name), name)
  t.same(readdirSync(await unpacked(t, root)).sort(), ['data', 'index.js'])
})

const PRIVATE_KEY = `-----BEGIN PRIVATE KEY-----\n${'A'.repeat(64)}\n-----END PRIVATE KEY-----`

for (const manifest of [{}, { 'package.json': '{"files":["*"]}' }])
  t.test(`keys and tokens are left out ${'package.json' in manifest ? 'with' : 'without'} a package.json`, async t => {
    const keys = {
      's3.env': 'A=1',
      'web.token': 'x',
      'privkey.pem': 'x',
      'account.json': JSON.stringify([PRIVATE_KEY])
    }
    const kept = { 'ca.pem': '-----BEGIN CERTIFICATE-----', 'index.js': '', 'token.js': '', ...manifest }
    t.same(readdirSync(await unpacked(t, place(t, { ...keys, ...kept }))).sort(), Object.keys(kept).sort())
  })

t.test('what git ignores is left out, except for installed packages and what .npmignore asks for', async t => {
  const root = place(t, {
    'index.js': "import './dist/main.js'; process.stdin.on('data', () => {})",
    '.gitignore': 'dist/\nnode_modules/\ndata/\n*.sql',
    '.npmignore': '!dist',
    'dist/main.js': '',
    'data/customers': '',
    'dist/data/customers': '',
    'dump.sql': '',
    ...installed('node_modules/left-pad', '')
  })
  t.same((await packRole(root)).notes, ['left out: dump.sql, data, dist/data'])
  const to = await unpacked(t, root)
  t.same(readdirSync(to).sort(), ['.gitignore', '.npmignore', 'dist', 'index.js', 'node_modules'])
  t.same(readdirSync(join(to, 'dist')), ['main.js'])
})

t.test('an exception in .gitignore does not bring back an ignored folder of a package', async t => {
  const files = { 'index.js': '', 'package.json': '{}', '.gitignore': 'data/\n!example.txt', 'data/customers': '' }
  t.same(readdirSync(await unpacked(t, place(t, files))).sort(), ['index.js', 'package.json'])
})

t.test('a file that the code uses is not left out unnoticed', async t => {
  const built = { 'index.js': "await import('./dist/main.js')", '.gitignore': 'dist', 'dist/main.js': '' }
  await t.rejects(packRole(place(t, built)), { message: 'index.js uses dist, which is listed in .gitignore' })
  const keyed = { 'index.js': "read(join(import.meta.dirname, 's3.env'))", 's3.env': 'A=1' }
  await t.rejects(packRole(place(t, keyed)), { message: 'index.js uses s3.env, which looks like a key' })
  await t.resolves(packRole(place(t, { ...keyed, '.npmignore': 's3.env' })))
})

t.test('packages whose native code was built here are named', async t => {
  const root = place(t, {
    'index.js': '',
    'package.json': JSON.stringify({ dependencies: { here: '1', everywhere: '1' } }),
    ...installed('node_modules/here', ''),
    'node_modules/here/build/Release/here.node': 'x',
    ...installed('node_modules/everywhere', ''),
    'node_modules/everywhere/prebuilds/linux-x64/x.node': 'x'
  })
  t.same((await packRole(root)).notes, [`native code that only runs on ${process.platform}-${process.arch}: here`])
})

t.test('a role that could not run elsewhere is refused', async t => {
  const manifest = JSON.stringify({ dependencies: { absent: '1' } })
  const cases = {
    'needs the package absent, which is not installed': { 'index.js': '', 'package.json': manifest },
    'index.ts would be left out': { 'index.ts': '', 'package.json': '{"files":["lib"]}', 'lib/a.js': '' },
    'has none of index.ts, index.js, index.mjs': { 'main.js': '' }
  }
  for (const [message, files] of Object.entries(cases))
    await t.rejects(packRole(place(t, files)), { code: 'HIVE_CLI_PACK', message: new RegExp(message) })
})

t.test('an .npmignore does not bring back what git ignores, and copies of keys are left out', async t => {
  const ignored = { '.gitignore': 'local.json', '.npmignore': '*.md', 'local.json': '' }
  const keys = { 's3.env.bak': '', 'smtp-password.txt': '', 'credentials.json': '' }
  const root = place(t, { 'index.js': '', 'package.json': '{}', ...ignored, ...keys })
  t.same(readdirSync(await unpacked(t, root)).sort(), ['index.js', 'package.json'])
})
