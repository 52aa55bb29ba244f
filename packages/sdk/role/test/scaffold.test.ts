/** A scaffold without node_modules passes the conformance suite and its own test, and is short. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'

const TOOL = fileURLToPath(new URL('../src/tool.ts', import.meta.url))
const tool = (...args: string[]) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--conditions=hivemind-src', TOOL, ...args], {
    encoding: 'utf8'
  })
  if (stdout === '') throw new Error(stderr)
  return { status, output: JSON.parse(stdout) as { code?: string; message?: string; findings?: { ok: boolean }[] } }
}
const root = mkdtempSync(join(tmpdir(), 'hm-scaffold-'))
t.teardown(() => rmSync(root, { recursive: true }))

t.test('a scaffold has less than 50 lines and passes every check', async t => {
  const path = join(root, 'pages')
  t.equal(tool('scaffold', 'pages', path).status, 0)
  t.ok(readFileSync(join(path, 'index.ts'), 'utf8').split('\n').length < 50)
  const { output } = tool('test', path)
  t.equal(output.findings?.filter(({ ok }) => ok).length, 10, JSON.stringify(output))
  t.match(JSON.stringify(output), '"undeclared":[]', 'it says who may run its action')
  t.match(JSON.stringify(output), '"untested":[]', 'a sample reaches its consumer')
  t.same(
    output.findings?.filter(({ ok }) => !ok),
    []
  )
  t.equal(tool('scaffold', 'pages', path).output.code, 'HIVE_ROLE_LOAD', 'existing files are not overwritten')
})

t.test('a test that leaves a process behind ends when its own process exits', { timeout: 60_000 }, async t => {
  const path = join(root, 'leaves')
  tool('scaffold', 'leaves', path)
  writeFileSync(
    join(path, 'leaves.test.ts'),
    `import { spawn } from 'node:child_process'
  spawn('sleep', ['300'], { stdio: 'inherit' }).unref()`
  )
  t.same(
    tool('test', path).output.findings?.filter(({ ok }) => !ok),
    []
  )
})

t.test('the test script of a scaffold fails if no test has run', async t => {
  const path = join(root, 'empty')
  tool('scaffold', 'empty', path)
  const { scripts } = JSON.parse(readFileSync(join(path, 'package.json'), 'utf8'))
  const env = { PATH: `${dirname(process.execPath)}:${process.env['PATH']}` }
  const outcome = (): [number | null, boolean] => {
    const { status, stderr } = spawnSync('sh', ['-c', scripts.test], { cwd: path, env, encoding: 'utf8' })
    return [status, stderr.includes('No test ran.')]
  }
  const outcomeOf = (code: string): [number | null, boolean] => {
    writeFileSync(join(path, 'index.test.ts'), `import { describe, test } from 'node:test'\n${code}`)
    return outcome()
  }
  rmSync(join(path, 'index.test.ts'))
  t.strictSame(outcome(), [1, true], 'no file')
  t.strictSame(outcomeOf(''), [1, true], 'a file without tests')
  t.strictSame(outcomeOf("describe('all', () => test.skip('one', () => {}))"), [1, true], 'a skipped test')
  t.strictSame(outcomeOf("test('one', () => { throw new Error('no') })"), [1, false], 'a failed test')
  t.strictSame(outcomeOf("test('one', () => {})"), [0, false], 'a passed test')
})

t.test('a missing role and an invalid name have error codes', async t => {
  t.match(tool('test', join(root, 'nothing')), { status: 1, output: { code: 'HIVE_ROLE_LOAD' } })
  t.match(tool('scaffold', 'Wrong', join(root, 'w')).output, { code: 'HIVE_ROLE_MANIFEST' })
})
