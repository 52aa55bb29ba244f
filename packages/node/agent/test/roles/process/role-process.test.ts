/** A role process is killed for its silence, not for a step of the clock or a pause of the agent. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { ROLE_TIMES, RoleProcess } from '../../../src/roles/process/role-process.ts'

t.test('a role survives a step of the clock, and a pause of the agent', async t => {
  const directory = mkdtempSync(join(tmpdir(), 'hm-role-process-'))
  t.teardown(() => rmSync(directory, { recursive: true, force: true }))
  let exitReason = ''
  const exited = Promise.withResolvers<void>()
  const main = fileURLToPath(import.meta.resolve('@hivemind/role/main'))
  const role = new RoleProcess({
    role: 'idle',
    main,
    directory,
    account: null,
    log: { info() {}, warn() {} } as never,
    received() {},
    exited(reason) {
      exitReason = reason
      exited.resolve()
    }
  })
  const wallNow = Date.now.bind(Date)
  const now = performance.now.bind(performance)
  t.intercept(Date, 'now', { value: () => wallNow() + 62_000 })
  t.intercept(performance, 'now', { value: () => now() + 62_000 })
  await Promise.race([exited.promise, new Promise(resolve => setTimeout(resolve, 2.5 * ROLE_TIMES.pingMs))])
  t.equal(exitReason, '')
  role.kill('the test is over')
  await exited.promise
})

t.test('a role that starts under a wrong clock has the time of its agent', async t => {
  const directory = t.testdir({
    'index.mjs': "import { steadyNow } from '@hivemind/role'\nthrow new Error(new Date(steadyNow()).toISOString())"
  })
  const { promise, resolve } = Promise.withResolvers<unknown>()
  const main = fileURLToPath(import.meta.resolve('@hivemind/role/bundled'))
  const role = new RoleProcess({
    role: 'clock',
    main,
    directory,
    account: null,
    log: { info() {}, warn() {} } as never,
    now: () => Date.UTC(2001, 1, 3),
    received: resolve,
    exited: resolve
  })
  t.teardown(() => role.kill('the test is over'))
  role.send({ type: 'begin', path: directory, self: { id: 'a', name: 'a' }, config: {} })
  t.match(await promise, { refusal: { message: /2001-02-03T/ } })
})

t.test('a role that sends a deeply nested line is killed, and its agent goes on', async t => {
  const directory = t.testdir({
    'main.mjs':
      "import { writeSync } from 'node:fs'\n" +
      "writeSync(3, '['.repeat(6_000) + ']'.repeat(6_000) + '\\n')\nsetInterval(() => {}, 1_000)"
  })
  const { promise, resolve } = Promise.withResolvers<string>()
  const role = new RoleProcess({
    role: 'deep',
    main: join(directory, 'main.mjs'),
    directory,
    account: null,
    log: { info() {}, warn() {} } as never,
    received() {},
    exited: resolve
  })
  t.teardown(() => role.kill('the test is over'))
  t.match(await promise, /nested too deeply/)
})
