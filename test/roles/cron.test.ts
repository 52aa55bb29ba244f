/**
 * Goal: a job that runs every second ticks once for each second and in order, although the leader is killed. Method:
 * three real agents and a role whose action does nothing.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { writeIdleRole } from '../rig/fixtures/roles/idle-role.ts'
import { expectOk as ok, Site, until } from '../rig/index.ts'

const room = mkdtempSync(join(tmpdir(), 'hm-cron-'))
const site = new Site()
t.teardown(async () => {
  await site.stop()
  rmSync(room, { recursive: true, force: true })
})

t.test('a job ticks once for each second although the leader is killed', async t => {
  await site.voters(3)
  const at = writeIdleRole(room)
  const { client } = site.a
  await client.call('role-enable', { body: { source: { type: 'path', at } } }, { deadlineMs: 60_000 })
  const named = ['cron', 'add', 'beat', '* * * * * *', 'idle', 'rest', '--any', '--overlap', '--catch-up', 'all']
  t.match(ok(await site.b.try(named)).stdout, /added job beat/)
  const shown = async (name: string) =>
    (await site.node(name).client.call('cron-show', { params: { name: 'beat' } })).item
  const leader = await site.leader()
  await until('ticks', async () => (await shown(leader.name)).runs >= 2)
  t.equal((await shown(leader.name)).nextRuns?.length, 5)
  await site.node(leader.name).kill()
  const other = ['a', 'b', 'c'].find(name => name !== leader.name) ?? ''
  const { runs } = await shown(other)
  await until('ticks under another leader', async () => (await shown(other)).runs >= runs + 3)
  ok(await site.node(other).try('cron pause beat'))
  const { history, nextAt } = await shown(other)
  const seconds = history.map(({ scheduled }) => Date.parse(scheduled) / 1_000)
  t.same(
    seconds,
    seconds.map((_, place) => (seconds[0] ?? 0) + place),
    'each second once, in order'
  )
  t.equal(nextAt, null)
  const never = await site.node(other).try('cron add never', '0 0 31 2 *', 'idle', 'rest')
  t.match(never.stderr, /HIVE_CRON_SCHEDULE/)
})
