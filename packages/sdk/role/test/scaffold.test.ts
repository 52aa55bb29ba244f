/** A scaffold without node_modules passes the conformance suite and its own test, and is short. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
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
  t.equal(output.findings?.filter(({ ok }) => ok).length, 9, JSON.stringify(output))
  t.match(JSON.stringify(output), '"undeclared":[]', 'it says who may run its action')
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

t.test('a missing role and an invalid name have error codes', async t => {
  t.match(tool('test', join(root, 'nothing')), { status: 1, output: { code: 'HIVE_ROLE_LOAD' } })
  t.match(tool('scaffold', 'Wrong', join(root, 'w')).output, { code: 'HIVE_ROLE_MANIFEST' })
})
