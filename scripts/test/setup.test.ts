/** Goal: `npm start` and `npm test` notice what is missing, and install nothing else. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { installLine, missingPackages } from '../setup/debian.js'
import { missingModules } from '../setup/npm.js'

const ROOT = join(import.meta.dirname, '../..')
const LOCK = JSON.stringify({
  packages: {
    '': { version: '1.0.0' },
    'node_modules/one': { version: '1.0.0' },
    'node_modules/for-windows': { version: '1.0.0', optional: true }
  }
})
const NODE = { bin: { node: '' } }

const missingIn = (t: Test, modules: Parameters<Test['testdir']>[0] & object): readonly string[] =>
  missingModules(t.testdir({ 'package-lock.json': LOCK, node_modules: modules }))
const installed = (version: string): Record<string, string> => ({ 'package.json': JSON.stringify({ version }) })

t.test('a fresh clone lacks all modules but those of other platforms', async t => {
  t.same(missingIn(t, {}), ['node_modules/one', 'node_modules/node/bin/node'])
})

t.test('a module of another version counts as missing', async t => {
  t.same(missingIn(t, { one: installed('0.9.0'), node: NODE }), ['node_modules/one'])
})

t.test('an installation without scripts lacks Node', async t => {
  t.same(missingIn(t, { one: installed('1.0.0') }), ['node_modules/node/bin/node'])
})

t.test('the setup of a complete checkout prints nothing', async t => {
  const result = spawnSync(process.execPath, ['scripts/setup.js'], { cwd: ROOT, encoding: 'utf8' })
  t.strictSame([result.status, result.stdout, result.stderr], [0, '', ''])
})

for (const [name, value, found] of [
  ['platform', 'darwin', 'macOS'],
  ['arch', 'arm', 'Linux on arm']
])
  t.test(`npm start refuses ${found} before it installs anything`, async t => {
    const cwd = t.testdir({
      'package.json': readFileSync(join(ROOT, 'package.json')),
      'other.cjs': `if (/setup/.test(process.argv[1])) Object.defineProperty(process, '${name}', { value: '${value}' })`,
      scripts: t.fixture('symlink', join(ROOT, 'scripts'))
    })
    const env = { PATH: process.env['PATH'], HOME: cwd, NODE_OPTIONS: '--require ./other.cjs' }
    const { status, stderr } = spawnSync('npm', ['start', '-s'], { cwd, env, encoding: 'utf8' })
    t.equal(status, 78)
    t.match(stderr, new RegExp(`^npm start needs Linux .*; this is ${found}\\. Nothing was installed\\.`))
  })

const skip = spawnSync('dpkg-query', ['--version']).error !== undefined && 'needs dpkg'

t.test('the line to run names only the missing packages of Debian', { skip }, async t => {
  const line = installLine(missingPackages(['dpkg', 'hivemind-absent']))
  t.equal(line, 'sudo bash scripts/setup/install-packages.sh hivemind-absent')
})

t.test("a user's allow-scripts does not break the npm that a script of the project starts", async t => {
  const cwd = t.testdir({
    '.npmrc': readFileSync(join(ROOT, '.npmrc')),
    'user.npmrc': 'allow-scripts=some-tool\n',
    'package.json': JSON.stringify({ scripts: { start: 'npm install --offline --no-audit' } })
  })
  const env = { PATH: process.env['PATH'], HOME: cwd, npm_config_userconfig: join(cwd, 'user.npmrc') }
  const { status, stderr } = spawnSync('npm', ['start'], { cwd, env, encoding: 'utf8' })
  t.equal(status, 0, stderr)
})
