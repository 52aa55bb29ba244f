/** Runs small test files as `npm test` does: each result counts, and files that break in any way fail. */
import { readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { type Queue, runFiles } from '../testing/run-files.ts'
import type { TapEvent } from '../testing/tap-stream.ts'

const TAP = "import t from 'tap'\n"
const FILES = {
  'passes.ts': `${TAP}t.test('one', async t => { t.pass() })\nt.test('two', async t => { t.pass() })`,
  'fails.ts': `${TAP}t.test('one', async t => { t.equal(1, 2, 'numbers agree') })`,
  'leaves.ts': `${TAP}t.test('one', async t => { t.pass() })\nt.test('two', async () => { process.exit(0) })`,
  'dies.ts': `${TAP}t.test('one', async () => { process.kill(process.pid, 'SIGKILL') })`,
  'prepares.ts': `${TAP}t.teardown(async () => { await new Promise(resolve => setTimeout(resolve)) })
t.before(async () => { await new Promise(resolve => setTimeout(resolve)); throw new Error('no cluster') })
t.test('one', async t => { t.pass() })`,
  'hides.ts': "console.log('not ok 1 - unnoticed\\n1..1')",
  'crashes.ts': 'process.exit(1)',
  'forgets.ts': "console.log('tests nothing')",
  'writes.ts': `import { appendFileSync } from 'node:fs'
${TAP}appendFileSync('workers', process.env.TAP_JOB_ID)
t.pass()`
}

interface Results { readonly root: string, readonly events: readonly TapEvent[] }

async function results (t: Test, workers: readonly (readonly Queue[])[]): Promise<Results> {
  const root = t.testdir(FILES)
  symlinkSync(join(import.meta.dirname, '../../node_modules'), join(root, 'node_modules'))
  const events: TapEvent[] = []
  await runFiles({ root, workers, tell: event => { events.push(event) } })
  return { root, events }
}

t.test('tests are counted', async t => {
  const { events } = await results(t, [[['passes.ts']]])
  t.match(events, [{ type: 'file', name: 'passes.ts', ok: true, totals: { passed: 2, failed: 0, skipped: 0 } }])
})

for (const [file, reason] of [
  ['fails.ts', 'numbers agree'], ['leaves.ts', 'two'], ['dies.ts', 'SIGKILL'], ['crashes.ts', 'exit code 1'],
  ['forgets.ts', 'before the last test'], ['prepares.ts', 'no cluster'], ['hides.ts', 'unnoticed']
]) {
  t.test(`${file} fails`, async t => {
    const { events } = await results(t, [[[file ?? '']]])
    t.match(events.filter(event => event.type === 'file'), [{ ok: false, totals: { failed: 1 } }])
    t.match(JSON.stringify(events.filter(event => event.type === 'failure')), reason)
  })
}

t.test('a worker whose own queue is empty helps the others', async t => {
  const shared = ['writes.ts', 'writes.ts', 'writes.ts', 'writes.ts']
  const { root, events } = await results(t, [[shared], [[], shared]])
  t.equal(events.length, 4)
  t.match(readFileSync(join(root, 'workers'), 'utf8'), /^(?=.*0)(?=.*1)[01]{4}$/)
})
