/**
 * Goal: the tarballs of `npm run package` install with npm and nothing but Node 26, and work for an account that cannot
 * write to the installation, as does the unpacked Debian package. Method: the README's commands in empty folders.
 *
 * Roles: all.
 */
import { cpSync, globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findProgram } from '@hivemind/system'
import t from 'tap'
import { findOldNode, installedIn, Machine, ROOT } from '../rig/hosts/installation.ts'
import { expectOk } from '../rig/index.ts'

const { version: VERSION } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { version: string }
const machine = new Machine()
const release = join(machine.folder, 'release')
const tarball = (name: string): string => join(release, `${name}-${VERSION}.tgz`)
t.teardown(() => machine.remove())
t.before(async () => {
  const words = [join(ROOT, 'scripts/package.ts'), '--to', release]
  expectOk(await machine.run('node', words, { cwd: ROOT }))
})

t.test('the tarball installs as one package and runs for another account', async t => {
  const cwd = machine.newFolder('tarball')
  t.match((await machine.install(cwd, [tarball('hivemind')])).stdout, /added 1 package/)
  await machine.tryDemoAndExample(t, installedIn(cwd))
  await machine.tryInstallation(t, installedIn(cwd))
  const page = readFileSync(join(cwd, 'node_modules/hivemind/docs/errors.md'), 'utf8')
  t.match(page, /id="hive_kind_in_use"/, 'it has the page to which errors point')
})

const withoutDpkg = findProgram('dpkg-deb') === undefined && 'needs dpkg'
t.test('the Debian package runs the demo and has the examples', { skip: withoutDpkg }, async t => {
  const cwd = machine.newFolder('debian')
  const [debian = ''] = globSync(join(release, '*.deb'))
  expectOk(await machine.run('dpkg-deb', ['--extract', debian, cwd], { cwd }))
  const command = join(cwd, 'usr/bin/hivemind')
  writeFileSync(command, readFileSync(command, 'utf8').replaceAll(' /usr/lib/', ` ${cwd}/usr/lib/`))
  await machine.tryDemoAndExample(t, { bin: join(cwd, 'usr/bin'), root: join(cwd, 'usr/share/doc/hivemind') })
})

const oldNode = findOldNode()
const withoutOldNode = oldNode === undefined ? 'no older Node on PATH' : false
t.test('an older Node gets one line that says what is needed', { skip: withoutOldNode }, async t => {
  const command = join(machine.folder, 'tarball/node_modules/hivemind/bin/hivemind.cjs')
  const { code, stderr } = await machine.run(oldNode ?? '', [command, 'status'], { cwd: machine.folder })
  t.equal(code, 78)
  t.match(stderr, /^error .* needs Node\.js 26 or newer; this is v.* Install it from .*\n$/)
})

t.test(
  'npm ci with an older Node does not warn about the packages of the checkout',
  { skip: withoutOldNode },
  async t => {
    const cwd = machine.newFolder('checkout')
    const manifests = ['package.json', 'package-lock.json', ...globSync('packages/*/*/package.json', { cwd: ROOT })]
    for (const path of manifests) cpSync(join(ROOT, path), join(cwd, path))
    const words = [join(machine.folder, 'bin/npm'), 'ci', '--dry-run', '--offline', '--ignore-scripts', '--no-audit']
    const { code, stderr } = await machine.run(oldNode ?? '', words, { cwd })
    t.equal(code, 0, stderr)
    t.notMatch(stderr, /Unsupported engine \{\n.*@hivemind/)
  }
)

t.test('a new role installs, passes its tests and has types, although no registry has the SDK', async t => {
  const cwd = machine.newFolder('developed')
  const hivemind = join(machine.folder, 'tarball/node_modules/.bin/hivemind')
  expectOk(await machine.run(hivemind, ['role', 'scaffold', 'pages', '--dir', join(cwd, 'pages')], { cwd }))
  await machine.install(join(cwd, 'pages'), [])
  for (const words of [['test'], ['run', 'types']])
    expectOk(await machine.run('npm', words, { cwd: join(cwd, 'pages') }))
  const { stdout } = expectOk(await machine.run(hivemind, ['role', 'test', join(cwd, 'pages')], { cwd }))
  t.match(stdout, /index\.test\.ts +0 +ok/)
})

t.test('programs and roles get the client and the SDK with their types', async t => {
  const cwd = machine.newFolder('typed')
  await machine.install(cwd, [tarball('hivemind-api'), tarball('hivemind-role')])
  const hivemind = join(machine.folder, 'tarball/node_modules/.bin/hivemind')
  expectOk(await machine.run(hivemind, ['role', 'scaffold', 'pages', '--dir', join(cwd, 'pages')], { cwd }))
  writeFileSync(
    join(cwd, 'program.mts'),
    `import { connect } from '@hivemind/api'
const client = connect({ addr: 'unix:///run/agent.sock' })
export const index: number = (await client.log.append({ type: 'deploy.done', payload: { version: 42 } })).index
// @ts-expect-error: the type of an event is a text
await client.log.append({ type: 42 })
`
  )
  const options = '--noEmit --strict --target esnext --module nodenext --allowImportingTsExtensions --types node'.split(
    ' '
  )
  const types = ['--typeRoots', join(ROOT, 'node_modules/@types')]
  const files = ['program.mts', 'pages/index.ts', 'pages/index.test.ts']
  const tsc = join(ROOT, 'node_modules/typescript/bin/tsc')
  const { code, stdout } = await machine.run('node', [tsc, ...options, ...types, ...files], { cwd })
  t.equal(code, 0, stdout)
  expectOk(await machine.run('node', ['--test', 'pages/index.test.ts'], { cwd }))
})
