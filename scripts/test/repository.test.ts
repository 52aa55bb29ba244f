/**
 * `npm run test:repository`: the checks of the repository itself, which are types, lint, tidy and docs. `npm run check`
 * runs them directly.
 *
 * A failure prints the output of the check.
 */
import { spawnSync } from 'node:child_process'
import { delimiter, dirname, join } from 'node:path'
import t, { type Test } from 'tap'

const root = join(import.meta.dirname, '..', '..')
const bin = join(root, 'node_modules', '.bin')
/** The `tsc` in `bin` may be that of version 6, which tidy needs as a library. */
const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc')
const source = ['--conditions=hivemind-src']

function runs(t: Test, program: string, ...words: string[]): void {
  const path = [dirname(process.execPath), bin, process.env['PATH'] ?? ''].join(delimiter)
  const options = { cwd: root, encoding: 'utf8', env: { ...process.env, PATH: path } } as const
  const { status, stdout, stderr } = spawnSync(program, words, options)
  if (status === 0) t.pass(`${words.join(' ')} passes`)
  else t.fail(`${program.split('/').at(-1)} fails`, { found: `${stdout}${stderr}`.trim() })
}

t.test('types check', async t => runs(t, process.execPath, compiler, '-p', 'tsconfig.check.json'))
t.test('types of the console check', async t =>
  runs(t, process.execPath, compiler, '-b', join('packages', 'node', 'ui'))
)
t.test('lint passes', async t => runs(t, 'biome', 'check', '--max-diagnostics=50', '.'))
t.test('tidy passes', async t => runs(t, process.execPath, ...source, join('scripts', 'tidy.ts')))
t.test('documents and code agree', async t => runs(t, process.execPath, ...source, join('scripts', 'docs-check.ts')))
