/** Runs small test files as `npm test` does: each result counts, and files that break in any way fail. */
import { existsSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { runSystem, unavailable } from '../../test/rig/cleanup.ts'
import { isAlive } from '../../test/rig/processes.ts'
import { until } from '../../test/rig/until.ts'
import { type Queue, runFiles } from '../testing/run-files.ts'
import type { TapEvent } from '../testing/tap-stream.ts'

const TAP = "import t from 'tap'\n"
/** A file that passes after it has run a line of shell code. */
const running = (line: string): string => `import { spawnSync } from 'node:child_process'
${TAP}t.equal(spawnSync('sh', ['-ec', ${JSON.stringify(line)}], { stdio: 'inherit' }).status, 0)`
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
t.pass()`,
  'starts.ts': running('sleep infinity 2>&- & echo $! > pid'),
  'hides-a-process.ts': running(
    'root=$PWD; cd $TMPDIR; setsid env -i sh -c "echo \\$\\$ > $root/pid; exec sleep infinity" >&- 2>&- &' +
      ' until test -s $root/pid; do sleep 0.01; done'
  ),
  'starts-a-daemon.ts': running(`env -i HOME=$TMPDIR/role sh -c 'cd /; echo $$; exec sleep infinity' > pid 2>&- &
    until test -s pid; do sleep 0.01; done`),
  'contains.ts': running(`(cd /; env -i sh -c 'echo $$; exec sleep infinity'; true) > pid 2>&- &
    until grep -qs ^sleep /proc/$(cat pid)/cmdline; do sleep 0.01; done`),
  'mounts.ts': running(`cd $TMPDIR; mkdir point; mount -t tmpfs none point; truncate -s 1M disk; losetup --find disk
    ip netns add hm-$PPID-a; echo $TMPDIR hm-$PPID-a > $OLDPWD/names`),
  'hangs.ts': running('setsid sleep infinity >&- 2>&- & echo $! $TMPDIR > names; exec sleep infinity'),
  'misspells.ts': `/**\n * Roles: dsn.\n */\n${TAP}t.pass()`,
  'uses-roles.ts': `/**\n * Roles: dns.\n */\n${running('printf "dns\\nplacement\\nours\\n" > $TEST_USED_ROLES')}`
}

interface Results {
  readonly root: string
  readonly events: readonly TapEvent[]
}

async function results(
  t: Test,
  queues: readonly (readonly Queue[])[],
  stop = new AbortController().signal
): Promise<Results> {
  const root = t.testdir(FILES)
  symlinkSync(join(import.meta.dirname, '../../node_modules'), join(root, 'node_modules'))
  const events: TapEvent[] = []
  await runFiles({
    root,
    workers: queues.map(queues => ({ queues })),
    graceMs: 0,
    stop,
    tell: event => {
      events.push(event)
    }
  })
  return { root, events }
}

t.test('tests are counted', async t => {
  const { events } = await results(t, [[['passes.ts']]])
  t.match(events, [{ type: 'file', name: 'passes.ts', ok: true, totals: { passed: 2, failed: 0, skipped: 0 } }])
})

for (const [file, reason] of [
  ['fails.ts', 'numbers agree'],
  ['leaves.ts', 'two'],
  ['dies.ts', 'SIGKILL'],
  ['crashes.ts', 'exit code 1'],
  ['forgets.ts', 'before the last test'],
  ['prepares.ts', 'no cluster'],
  ['hides.ts', 'unnoticed'],
  ['misspells.ts', 'misspells.ts declares the role dsn']
]) {
  t.test(`${file} fails`, async t => {
    const { events } = await results(t, [[[file ?? '']]])
    t.match(
      events.filter(event => event.type === 'file'),
      [{ ok: false, totals: { failed: 1 } }]
    )
    t.match(JSON.stringify(events.filter(event => event.type === 'failure')), reason)
  })
}

t.test('a worker whose own queue is empty helps the others', async t => {
  const shared = ['writes.ts', 'writes.ts', 'writes.ts', 'writes.ts']
  const { root, events } = await results(t, [[shared], [[], shared]])
  t.equal(events.length, 4)
  t.match(readFileSync(join(root, 'workers'), 'utf8'), /^(?=.*0)(?=.*1)[01]{4}$/)
})

const failuresIn = (events: readonly TapEvent[]): string[] =>
  events.flatMap(event => (event.type === 'failure' ? event.failure.path.slice(-1) : []))

for (const [file, what] of [
  ['starts.ts', 'has its output'],
  ['hides-a-process.ts', 'has no variables'],
  ['starts-a-daemon.ts', 'has only the home of a role']
] as const) {
  t.test(`a file fails if it leaves a process behind that ${what}, and the process is killed`, async t => {
    const { root, events } = await results(t, [[[file]]])
    const pid = Number(readFileSync(join(root, 'pid'), 'utf8'))
    t.match(failuresIn(events), [`left behind: process ${pid}: `])
    t.match(events.at(-1), { type: 'file', ok: false })
    await until('the end of the process', async () => !isAlive(pid))
  })
}

t.test('a process is killed if only its parent refers to the file, as with a container', async t => {
  const { root, events } = await results(t, [[['contains.ts']]])
  const pid = Number(readFileSync(join(root, 'pid'), 'utf8'))
  t.ok(failuresIn(events).includes(`left behind: process ${pid}: sleep infinity`))
  await until('the end of the process', async () => !isAlive(pid))
})

t.test('a file is not blamed for what another one leaves behind', async t => {
  const { events } = await results(t, [[['starts.ts']], [['passes.ts']]])
  t.match(
    events.find(event => event.type === 'file' && event.name === 'passes.ts'),
    { ok: true }
  )
})

t.test('an interruption ends the file that runs, removes what it leaves, and begins no other', async t => {
  const interruption = new AbortController()
  const ended = results(t, [[['hangs.ts', 'passes.ts']]], interruption.signal)
  const names = (): string =>
    existsSync(join(t.testdirName, 'names')) ? readFileSync(join(t.testdirName, 'names'), 'utf8') : ''
  await until('its process', async () => names().endsWith('\n'))
  interruption.abort()
  t.same(
    (await ended).events.flatMap(event => (event.type === 'file' ? event.name : [])),
    ['hangs.ts']
  )
  const [pid, folder = ''] = names().trim().split(' ')
  t.notOk(existsSync(folder))
  await until('the end of the process', async () => !isAlive(Number(pid)))
})

const skip = unavailable('ip', 'losetup')

t.test('a file fails if it leaves a mount, a loop device or a namespace, and these are removed', { skip }, async t => {
  const { root, events } = await results(t, [[['mounts.ts']]])
  const [folder = '', namespace = ''] = readFileSync(join(root, 'names'), 'utf8').trim().split(' ')
  t.match(failuresIn(events), [`mount ${folder}/point`, /loop device loop\d+: .*disk/, `namespace ${namespace}`])
  t.notOk(existsSync(folder))
  t.notMatch(runSystem('ip', 'netns', 'list'), namespace)
  await until('the end of the loop device', async () => !runSystem('losetup', '--all').includes(folder))
})

t.test('a file fails if it runs a shipped role that it does not declare', async t => {
  const { events } = await results(t, [[['uses-roles.ts']]])
  t.same(failuresIn(events), ['undeclared role: add hypervisor to the line "Roles:" of the first comment'])
})
