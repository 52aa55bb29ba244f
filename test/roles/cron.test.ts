/**
 * Goal: a job that runs every second ticks once for each second and in order, although the leader is killed. Method:
 * three real agents and a role whose action does nothing.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { Fleet, expectOk as ok, until } from '../rig/fleet.ts'
import { writeIdleRole } from '../rig/fixtures/roles/idle-role.ts'

const room = mkdtempSync(join(tmpdir(), 'hm-cron-'))
const fleet = new Fleet()
t.teardown(async () => {
  await fleet.stop()
  rmSync(room, { recursive: true, force: true })
})

t.test('a job ticks once for each second although the leader is killed', async t => {
  await fleet.voters(3)
  const at = writeIdleRole(room)
  const { client } = fleet.agent('a')
  await client.call('role-enable', { body: { source: { type: 'path', at } } }, { deadlineMs: 60_000 })
  const named = ['cron', 'add', 'beat', '* * * * * *', 'idle', 'rest', '--any', '--overlap', '--catch-up', 'all']
  t.match(ok(await fleet.run('b', named)).stdout, /added job beat/)
  const shown = async (name: string) =>
    (await fleet.agent(name).client.call('cron-show', { params: { name: 'beat' } })).item
  const leader = await fleet.leader()
  await until('ticks', async () => (await shown(leader.name)).runs >= 2)
  t.equal((await shown(leader.name)).nextRuns?.length, 5)
  await fleet.kill(leader.name)
  const other = ['a', 'b', 'c'].find(name => name !== leader.name) ?? ''
  const { runs } = await shown(other)
  await until('ticks under another leader', async () => (await shown(other)).runs >= runs + 3)
  ok(await fleet.run(other, ['cron', 'pause', 'beat']))
  const { history, nextAt } = await shown(other)
  const seconds = history.map(({ scheduled }) => Date.parse(scheduled) / 1_000)
  t.same(
    seconds,
    seconds.map((_, place) => (seconds[0] ?? 0) + place),
    'each second once, in order'
  )
  t.equal(nextAt, null)
  const never = await fleet.run(other, ['cron', 'add', 'never', '0 0 31 2 *', 'idle', 'rest'])
  t.match(never.stderr, /HIVE_CRON_SCHEDULE/)
})
