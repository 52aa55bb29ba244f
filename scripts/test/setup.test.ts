/** Goal: `npm start` and `npm test` notice what is missing, and install nothing else. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { installLine, missingPackages } from '../setup/debian.js'
import { missingModules } from '../setup/npm.js'

const ROOT = join(import.meta.dirname, '../..')
const LOCK = JSON.stringify({ packages: {
  '': { version: '1.0.0' },
  'node_modules/one': { version: '1.0.0' },
  'node_modules/for-windows': { version: '1.0.0', optional: true }
} })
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

const skip = spawnSync('dpkg-query', ['--version']).error !== undefined && 'needs dpkg'

t.test('the line to run names only the missing packages of Debian', { skip }, async t => {
  const line = installLine(missingPackages(['dpkg', 'hivemind-absent']))
  t.match(line, /^sudo apt-get update && sudo apt-get install .* hivemind-absent\b/)
  t.notMatch(line, /dpkg/)
})
