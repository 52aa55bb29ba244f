/** Goal: `--resume` leaves out only what has wholly passed on the same working tree. Method: small checkouts of git. */
import { execSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { PassedFiles } from '../../testing/passed-files.ts'
import { Report } from '../../testing/report.ts'
import { runSuite } from '../../testing/run-suite.ts'
import type { TapEvent } from '../../testing/tap-stream.ts'

const FILE = 'test/one.test.ts'
const result = (ok = true, skipped = 0): TapEvent => ({
  type: 'file',
  name: FILE,
  ok,
  totals: { passed: 1, failed: ok ? 0 : 1, skipped },
  ms: 1
})

function checkout(t: Test) {
  const cwd = t.testdir({ '.gitignore': '/tmp/\n*.log\n', tracked: '1', untracked: '1' })
  // A hook of git has variables that lead to the developer's repository.
  const type = (line: string): void => {
    execSync(line, { cwd, env: { PATH: process.env['PATH'] } })
  }
  type('git init --quiet && git add tracked && ln -s tracked link')
  return { cwd, type, run: PassedFiles.open(cwd), isLeftOut: () => PassedFiles.open(cwd)?.has(FILE) }
}

for (const [line, counts] of [
  ['touch tracked', true],
  ['git add .', true],
  ['echo > run.log', true],
  ['printf 2 > tracked', false],
  ['printf 2 > untracked', false],
  ['touch new', false],
  ['rm tracked', false],
  ['mv untracked untracked2', false],
  ['chmod +x tracked', false],
  ['ln -sf untracked link', false]
] as const) {
  t.test(`a pass ${counts ? 'still' : 'no longer'} counts after "${line}"`, async t => {
    const { type, run, isLeftOut } = checkout(t)
    run?.add(result())
    type(line)
    t.equal(isLeftOut(), counts)
  })
}

for (const [what, last] of [
  ['failure', result(false)],
  ['skip', result(true, 1)]
] as const) {
  t.test(`a file runs again after a ${what}, even if it had passed before`, async t => {
    const { run, isLeftOut } = checkout(t)
    run?.add(result())
    run?.add(last)
    t.equal(isLeftOut(), false)
  })
}

t.test('a pass after an edit during the run counts for neither tree', async t => {
  const { type, run, isLeftOut } = checkout(t)
  type('printf 2 > tracked')
  run?.add(result())
  t.equal(isLeftOut(), false)
  type('printf 1 > tracked')
  t.equal(isLeftOut(), false)
})

t.test('an interrupted run keeps the passes that it has printed', async t => {
  const { cwd: root, type } = checkout(t)
  type(`echo "console.log('ok 1'); console.log('1..1')" > ends.ts; echo 'setInterval(() => {}, 1000)' > hangs.ts`)
  const files = ['ends.ts', 'hangs.ts']
  const interruption = new AbortController()
  const report = new Report(files.length, () => interruption.abort())
  const passed = PassedFiles.open(root)
  await runSuite(files, report, { root, stop: interruption.signal, passed, repeatsFailures: true })
  t.strictSame(
    files.filter(file => PassedFiles.open(root)?.has(file)),
    ['ends.ts']
  )
})

t.test('nothing is remembered in a folder that git does not know', async t => {
  t.equal(PassedFiles.open(t.testdir({ file: '' })), undefined)
})

t.test('CI never resumes', async t => {
  const runner = join(import.meta.dirname, '../../test.ts')
  const words = ['--conditions=hivemind-src', runner, '--long', '--resume', '--list']
  const env = { ...process.env, CI: 'true' }
  t.match(spawnSync(process.execPath, words, { env, encoding: 'utf8' }), { status: 2, stderr: /^CI never resumes/ })
})
