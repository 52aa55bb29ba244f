/**
 * Goal: a command that is repeated, such as by a script that got no answer, succeeds and changes nothing; with other
 * arguments it fails. Method: a real agent, and a role with actions.
 */
import t from 'tap'
import { writeIdleRole } from '../rig/fixtures/roles/idle-role.ts'
import { expectOk, Site } from '../rig/index.ts'

const site = new Site({ t })

t.before(async () => {
  await site.init('a')
  await site.a.run('role enable', writeIdleRole(site.directory), '--timeout', '60s')
})

t.test('task run with the ID of the same task waits for its result', async t => {
  const words = ['task', 'run', 'idle', 'rest', '--id', 'X1', '-i', '{"by":2}']
  await site.a.run(words)
  const again = expectOk(await site.a.try(words))
  t.match(again.stderr, /task X1 at index \d+, one target; it exists already/)
  t.match(again.stdout, /state +done/)
  t.match(await site.a.try('task run idle rest --id X1'), { code: 6, stderr: /HIVE_TASK_TAKEN/ })
})

t.test('cron add of the same job changes nothing', async t => {
  const words = ['cron', 'add', 'nightly', '0 3 * * *', 'idle', 'rest', '--jitter', '5m']
  t.match(await site.a.run(words), /added job nightly, next run .* 03:00:00 .*\nindex/)
  t.match(await site.a.run(words), /nothing changed: job nightly already exists with these settings, at index \d+/)
  t.match(await site.a.try(words.with(3, '0 4 * * *')), { code: 6, stderr: /HIVE_CRON_TAKEN/ })
})

t.test('cp transfer to the leader changes nothing', async t => {
  t.match(await site.a.run('cp transfer a'), /a is the leader already; nothing changed/)
})

t.test('a task names the failed one that it waits for, and can be cancelled twice', async t => {
  t.equal((await site.a.try('task run idle fail --id F1 --queue q --hold')).code, 1)
  await site.a.run('task run idle rest --id G1 --queue q --detach')
  t.match(await site.a.run('task show G1'), /waits for +F1, which failed and blocks queue q/)
  await site.a.run('task cancel G1')
  t.match(await site.a.run('task cancel G1'), /nothing changed: G1 was cancelled before/)
})
