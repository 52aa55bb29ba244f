/**
 * Goal: every target runs the tasks of a queue once and in order while the leader is killed and a target is offline,
 * and a user can see the results. Method: real agents with the recording role.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import {
  addTasks,
  enableRecordingRole,
  linesOf,
  numberedLines,
  taskErrors
} from '../rig/fixtures/roles/recording-role.ts'
import { expectOk as ok, Site, until } from '../rig/index.ts'

const room = mkdtempSync(join(tmpdir(), 'hm-tasks-'))
const site = new Site()
t.teardown(async () => {
  await site.stop()
  rmSync(room, { recursive: true, force: true })
})

const TARGETS = ['a', 'b', 'c', 'd']

t.test('a queue continues after the leader and a target are killed', async t => {
  await site.voters(3)
  await site.join('d', 'a')
  await enableRecordingRole(site, 'a', room)
  const direct = ok(await site.a.try('task run scribe write -i {"line":"first"}'))
  t.match(direct.stdout, /state +done: 4\/4 done/)
  t.same(
    TARGETS.map(name => linesOf(room, name)),
    TARGETS.map(() => ['first'])
  )
  const failed = await site.b.try('task run scribe refuse --on c')
  t.equal(failed.code, 1)
  t.match(failed.stdout, /c +failed +1 +c .*it will not/)

  await site.d.kill()
  const { client } = site.a
  await until('d to be marked as unreachable', async () =>
    (await client.members()).some(({ name, condition }) => name === 'd' && condition === 'unreachable')
  )
  const wanted = numberedLines(20)
  const through = ['a', 'b', 'c'].map(name => site.node(name))
  await addTasks(() => through.map(agent => agent.client), wanted)
  const leader = await site.leader()
  await site.node(leader.name).kill()
  const left = ['a', 'b', 'c'].filter(name => name !== leader.name)
  await until('the reachable targets to be done', async () => left.every(name => linesOf(room, name).length === 21))
  await site.node(leader.name).start()
  await site.d.start()
  const waited = ok(await site.node(left[0] ?? '').try('task wait T-line-19'))
  t.match(waited.stdout, /state +done: 4\/4 done/)
  const agents = [...site.nodes.values()]
  t.same(await taskErrors(agents, site.node(left[0] ?? ''), room, ['first', ...wanted]), [])
  for (const name of ['a', 'd']) {
    await until(
      `${name} to know the last result`,
      async () =>
        (await site.node(name).client.call('task-show', { params: { id: 'T-line-19' } })).item.state === 'done'
    )
  }
  t.match(ok(await site.d.try('task ledger')).stdout, /T-line-19 +done +\d+ +d/)
  const listed = ok(await site.a.try('task list --all --limit 1')).stdout
  t.match(listed, /T-line-19 +done +scribe write +lines +4\/4 done/)
})
