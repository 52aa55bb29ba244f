/** Runs small test files in one process: none sees what another has done, and each failure names its own file. */
import { readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { sharesProcess } from '../../testing/processes/sharing.ts'
import { runFiles } from '../../testing/run-files.ts'
import type { TapEvent } from '../../testing/tap-stream.ts'

const HEAD = `import { spawn } from 'node:child_process'
import fs from 'node:fs'
import t from 'tap'
import { role } from '../roles/dns/index.ts'
import { seen } from './fixture.ts'
fs.appendFileSync('pids', process.pid + ' ')
`
const PASSES = "t.test('one', async t => { t.pass() })"

interface Results {
  readonly events: readonly TapEvent[]
  readonly passed: readonly boolean[]
  readonly processes: number
}

const pathOf = (at: number): string => `unit/test/${at}.test.ts`

async function run(t: Test, bodies: readonly string[]): Promise<Results> {
  const files = Object.fromEntries(bodies.map((body, at) => [`${at}.test.ts`, HEAD + body]))
  const roles = { dns: { 'index.ts': 'export const role = []' } }
  const root = t.testdir({ unit: { roles, test: { ...files, 'fixture.ts': 'export const seen = []' } } })
  symlinkSync(join(import.meta.dirname, '../../../node_modules'), join(root, 'node_modules'))
  const events: TapEvent[] = []
  const queue = bodies.map((_, at) => pathOf(at))
  await runFiles({ root, workers: [{ queues: [queue] }], graceMs: 0, tell: event => events.push(event) })
  return {
    events,
    passed: events.flatMap(event => (event.type === 'file' ? event.ok : [])),
    processes: new Set(readFileSync(join(root, 'pids'), 'utf8').trim().split(' ')).size
  }
}

t.test('files share a process, but no hooks, fixtures, roles, variables, folders or timers', async t => {
  const { events, processes } = await run(t, [
    `
    const ended = process.cwd() + '/ended'
    process.on('exit', () => fs.writeFileSync(ended, process.env.TMPDIR))
    setInterval(() => { if (fs.existsSync(ended)) throw new Error('too late') }, 1).unref()
    t.beforeEach(t => t.equal(t.name, 'one'))
    seen.push(1)
    role.push(1)
    process.env.LEFT = '1'
    process.chdir('/')
    ${PASSES}
    t.test('later', { skip: 'no program' }, async () => {})`,
    `
    await new Promise(resolve => setTimeout(resolve, 5))
    t.test('state', async t => { t.strictSame([seen, role, process.env.LEFT], [[], [], undefined]) })
    t.test('folder', async t => { t.not(fs.readFileSync('ended', 'utf8'), process.env.TMPDIR) })`
  ])
  t.equal(processes, 1)
  t.match(events, [
    { type: 'skip', file: pathOf(0), reason: 'no program' },
    { name: pathOf(0), ok: true, totals: { passed: 1, failed: 0, skipped: 1 } },
    { name: pathOf(1), ok: true, totals: { passed: 2, failed: 0, skipped: 0 } }
  ])
})

t.test('a file can make an HTTPS certificate after another has loaded the ACME client', async t => {
  const { passed, processes } = await run(t, [
    `await import('acme-client'); ${PASSES}`,
    `
    import { readKeyPair } from '${import.meta.resolve('../../../packages/node/agent/src/http/listeners/https-certificate.ts')}'
    t.test('certificate', async t => { await t.resolves(readKeyPair({ file: name => name, writeFile: fs.writeFileSync }, null)) })`
  ])
  t.strictSame({ passed, processes }, { passed: [true, true], processes: 1 })
})

const FAULTS: ReadonlyArray<readonly [body: string, reason: string]> = [
  [`${PASSES}; spawn('sleep', ['infinity'], { stdio: 'ignore' }).unref()`, 'left behind: process'],
  ['', 'before the last test'],
  ["t.test('one', async t => { t.equal(1, 2, 'numbers agree') })", 'numbers agree'],
  [`${PASSES}; throw new Error('at import')`, 'at import'],
  ["process.kill(process.pid, 'SIGKILL')", 'SIGKILL'],
  [`${PASSES}; t.test('leaves', async () => { process.exit(0) })`, 'leaves'],
  ["t.test('waits', () => new Promise(() => {}))", 'waits'],
  [`${PASSES}; t.teardown(() => { setTimeout(() => { process.exitCode = 3 }, 5) })`, 'exit code 3'],
  ["t.test('one', () => new Promise(() => { Promise.reject(new Error('unhandled')) }))", 'unhandled']
]

t.test('a file that breaks in any way is named, and the files around it pass', async t => {
  const { events, passed } = await run(t, [PASSES, ...FAULTS.flatMap(([body]) => [body, PASSES])])
  t.strictSame(passed, [true, ...FAULTS.flatMap(() => [false, true])])
  for (const [at, [, reason]] of FAULTS.entries()) {
    const failures = events.filter(event => event.type === 'failure' && event.failure.path[0] === pathOf(2 * at + 1))
    t.match(JSON.stringify(failures), reason)
  }
})

t.test('a file that has changed or ended its process is the last one in it', async t => {
  const changes = ['Date.now = () => 0', "process.on('uncaughtException', () => {})", 'process.exit()']
  t.match(
    await run(
      t,
      changes.map(change => `t.pass(); ${change}`)
    ),
    { passed: [true, true, true], processes: 3 }
  )
})

t.test('scenarios, long files and files with mocks get a process of their own', async t => {
  t.ok(sharesProcess(pathOf(0), PASSES))
  for (const file of ['test/ssh/login.test.ts', 'packages/core/net/test/fuzz.test.ts'])
    t.notOk(sharesProcess(file, PASSES), file)
  for (const text of ["import { mock } from 'node:test'", 'enterOwnNetwork()', '/**\n * Own process: it sets a clock.'])
    t.notOk(sharesProcess(pathOf(0), text), text)
})
