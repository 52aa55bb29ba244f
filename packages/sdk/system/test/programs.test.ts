/** Running programs. */
import t from 'tap'
import { findProgram, run, runSync } from '../src/index.ts'

for (const start of [run, runSync]) {
  t.test(`${start.name} passes arguments and input as they are`, async t => {
    const output = await start('sh', ['-c', 'cat; echo "$1" >&2', 'sh', '$HOME; a'], { input: 'ü' })
    t.same(output, { stdout: 'ü', stderr: '$HOME; a\n' })
    t.equal((await start('cat', [])).stdout, '', 'no input is an empty one')
    t.equal((await start('true', [], { input: 'x'.repeat(1_000_000) })).stdout, '', 'input need not be read')
  })

  t.test(`${start.name} says how a program has failed`, async t => {
    await t.rejects(async () => await start('/bin/sh', ['-c', 'echo out; echo a >&2; echo b >&2; exit 3']), {
      message: 'sh exited with 3: a; b',
      exitCode: 3,
      stdout: 'out\n'
    })
    await t.rejects(async () => await start('sh', ['-c', 'kill -ALRM $$']), {
      message: 'sh was ended by SIGALRM',
      signal: 'SIGALRM'
    })
    await t.rejects(async () => await start('no-such-program', []), { message: /was not found/, code: 'ENOENT' })
    await t.rejects(async () => await start('sh', ['-c', 'trap "" TERM; exec sleep 600'], { timeoutMs: 20 }), {
      message: 'sh did not end in time',
      code: 'ETIMEDOUT'
    })
    await t.rejects(async () => await start('cat', ['/dev/zero']), { message: /^cat printed too much/ })
  })
}

t.test('an abort ends a program', async t => {
  const abort = new AbortController()
  const running = run('sleep', ['600'], { signal: abort.signal })
  abort.abort()
  await t.rejects(running, { name: 'AbortError' })
})

t.test('a program is found in the directories of a path', async t => {
  const directory = t.testdir({ tool: '' })
  t.equal(findProgram('tool', `/nowhere:${directory}`), `${directory}/tool`)
  t.equal(findProgram('tool', '/nowhere'), undefined)
})

t.test('a detached program leads a process group, and fails like any other', async t => {
  const script = 'test "$(cut -d " " -f 5 /proc/$$/stat)" = $$ && exit 7'
  await t.rejects(run('sh', ['-c', script], { detached: true }), { message: 'sh exited with 7' })
  await t.rejects(run('no-such-program', [], { detached: true }), { code: 'ENOENT' })
})
