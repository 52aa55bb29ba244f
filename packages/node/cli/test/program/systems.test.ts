/** Goal: outside Linux, a command that cannot work says so. Method: Node reports another platform. */
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { directory } from '../directory.ts'
import { ran } from '../running.ts'

const LOCAL = [
  'init',
  'join 127.0.0.1:1',
  'agent run',
  'agent start',
  'agent stop --guests',
  'agent reset --yes',
  'lab status',
  'recover inspect',
  'state import state.json',
  'backup restore a.hivebak',
  'backup verify a.hivebak'
]

t.test('on macOS, commands about an agent of this machine need Linux, and write nothing', async t => {
  t.intercept(process, 'platform', { value: 'darwin' })
  const home = directory(t)
  for (const line of LOCAL) {
    const { exit, err } = await ran([...line.split(' '), '--data-dir', join(home, 'a')], { env: { HOME: home } })
    t.equal(exit, 78, line)
    t.match(err, /HIVE_CLI_SYSTEM.* needs Linux, .* this is macOS/s)
  }
  t.strictSame(readdirSync(home), [])
  t.equal((await ran(['init', '--help'])).exit, 0, 'their help is still there')
})

t.test('on macOS without a context, the advice is not to start an agent', async t => {
  t.intercept(process, 'platform', { value: 'darwin' })
  const { exit, err } = await ran(['node', 'list', '--data-dir', directory(t)])
  t.equal(exit, 3)
  t.match(err, /An agent needs Linux.*hivemind setup/s)
  const doctor = await ran(['doctor', '--data-dir', directory(t)])
  t.match(doctor, { exit: 1, out: /An agent needs Linux.*hivemind setup/s })
  t.notMatch(doctor.out, /hivemind (init|agent start)/)
})

t.test('on Windows, both programs say to use WSL', async t => {
  for (const name of ['hivemind', 'hivemind-lite']) {
    const script = "Object.defineProperty(process, 'platform', { value: 'win32' }); require(process.argv[1])"
    const words = ['-e', script, join(import.meta.dirname, `../../bin/${name}.js`), '--version']
    const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' })
    t.strictSame([status, stdout], [78, ''])
    t.match(stderr, /^error HIVE_CLI_SYSTEM: .*use WSL.*\n$/)
  }
})
