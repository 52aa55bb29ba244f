/**
 * Goal: a role written outside of this repository runs on the assigned members, reacts to entries without a restart,
 * and moves to another member. Method: a voter and three plain members; roles from `role scaffold` and hand-written
 * ones, in a directory without packages.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Role } from '@hivemind/api'
import t from 'tap'
import { type CommandResult, isAlive, run, Site, until } from '../rig/index.ts'

const site = new Site()
const room = mkdtempSync(join(tmpdir(), 'hm-roles-'))
t.teardown(async () => {
  await site.stop()
  rmSync(room, { recursive: true, force: true })
})

t.before(async () => {
  await site.init('a')
  for (const name of ['b', 'c', 'd']) await site.join(name, 'a')
})

const ok = (result: CommandResult): CommandResult => {
  if (result.code !== 0) throw new Error(`${result.stdout}${result.stderr}`)
  return result
}
const shown = async (agent: string, name: string): Promise<Role> =>
  (await site.node(agent).client.call('role-show', { params: { name } })).item
const listed = (path: string): string => {
  try {
    return readdirSync(path).sort().join()
  } catch {
    return ''
  }
}

t.test('a scaffolded role reacts to entries without a restart of its member', async t => {
  const path = join(room, 'pages')
  ok(await run(['role', 'scaffold', 'pages', '--dir', path]))
  t.ok(readFileSync(join(path, 'index.ts'), 'utf8').split('\n').length < 50)
  const { pid } = site.d
  const files = join(room, 'files')
  const { client } = site.a
  t.match(
    ok(await site.a.try('role enable', path, '--on', 'd', '--config', JSON.stringify({ directory: files }))).stdout,
    /enabled pages 1\.0\.0, revision 1/
  )
  await client.call('resource-create', { body: { kind: 'pages', name: 'first', definition: { port: 80 } } })
  await until('the file of the first resource', async () => listed(files) === 'first.json')
  await client.call('resource-create', { body: { kind: 'other', name: 'second' } })
  await client.call('resource-change', { params: { name: 'first' }, body: { definition: { port: 81 } } })
  await until('the changed file', async () => readFileSync(join(files, 'first.json'), 'utf8') === '{"port":81}')
  await until('ready', async () => (await shown('d', 'pages')).here?.state === 'ready')
  t.match(ok(await site.d.try('role list')).stdout, /pages +1\.0\.0 +every +1 +d +- +ready +1 files/)
  t.equal((await shown('a', 'pages')).here, null, 'it does not run on other members')
  t.ok(isAlive(pid), 'the agent was not restarted')
  await client.call('role-disable', { params: { name: 'pages' } })
  await until('the role to stop', async () => (await client.call('role-list')).items.length === 0)
})

t.test('one member holds the role, another one takes over when it fails, and the holder can write events', async t => {
  const at = join(room, 'lead.ts')
  writeFileSync(
    at,
    `import { defineRole } from '@hivemind/role'
  import { z } from 'zod'
  export const role = defineRole({
    name: 'lead', version: '1.0.0', holders: 'one', proposes: { events: ['led'] }, config: z.object({}),
    select: () => 0,
    schedules: { bill: { cron: '@yearly', run () { throw new Error('no database') } } },
    async reconcile (_view, { propose, self, fence }) {
      await propose({ type: 'event-appended', body: { event: 'led', payload: { by: self.name, fence } } })
    }
  })`
  )
  const { client } = site.a
  const lastRun = { kind: 'role-schedule', name: 'lead.bill', definition: { lastRun: '2019-06-01T00:00:00.000Z' } }
  await client.call('resource-create', { body: lastRun })
  await client.call('role-enable', { body: { source: { type: 'path', at }, members: ['c', 'd'] } })
  const led = async (): Promise<{ by: string; fence: number }[]> =>
    (await client.log.read({ type: 'led' })).items.map(({ payload }) => payload as never)
  await until('the first holder', async () => (await led()).length === 1)
  const [first] = await led()
  if (first === undefined) throw new Error('the role has no holder')
  await until('the failed run to count as past', async () => {
    const { item } = await client.call('resource-show', { params: { name: 'role-schedule/lead.bill' } })
    return item.version > 1
  })
  await site.node(first.by).kill()
  await until('the second holder', async () => (await led()).length === 2)
  const [, second] = await led()
  t.not(second?.by, first.by)
  t.ok((second?.fence ?? 0) > first.fence)
  const { items } = await client.log.read({ from: first.fence })
  const time = (type: string): number => Date.parse(items.findLast(row => row.type === type)?.at ?? '')
  t.ok(
    time('role-granted') - time('member-failed') < 1_000,
    'the role moved within a second after the failure was known'
  )
  await site.node(first.by).start()
  await until('the old holder to return', async () => (await site.node(first.by).client.status()).health === 'healthy')
  t.match((await shown('a', 'lead')).holding, [{ name: second?.by }], 'the new holder keeps the role')
})

t.test('the next holder reports the scheduled run that failed on the first, until the remedy is followed', async t => {
  const { client } = site.a
  const holder = (await shown('a', 'lead')).holding[0]?.name
  const problems = async () => (await client.call('problem-list')).items.filter(({ object }) => object === 'role/lead')
  const problem = await until('the problem on the new holder', async () =>
    (await problems()).find(({ type, nodes }) => type === 'schedule-failed' && nodes.join() === holder)
  )
  t.match(problem.cause, /schedules\.bill failed \d+ times from 2020-01-01T00:00:00Z/)
  let output = ''
  for (const { command } of problem.steps ?? [])
    if (command !== undefined) output += ok(await site.a.try(command.slice(1))).stdout
  t.match(output, 'no database (scheduled for 2020-01-01T00:00:00.000Z)')
  await until('the end of the problem', async () => (await problems()).length === 0)
})

t.test('a new member waits for the capabilities that its roles need, and reports what is missing', async t => {
  const needy = join(room, 'needy.ts')
  const code = (name: string, more: string): string => `import { defineRole } from '@hivemind/role'
  import { z } from 'zod'
  export const role = defineRole({
    name: '${name}', version: '1.0.0', holders: 'every', ${more}, config: z.object({}), select: () => 0, reconcile () {}
  })`
  writeFileSync(needy, code('needy', `bootstrapRequires: ['records/1']`))
  const giver = join(room, 'giver.ts')
  writeFileSync(giver, code('giver', `performs: ['records/1']`))
  ok(await site.a.try('role enable', needy))
  const waits = async (name: string, time: string): Promise<CommandResult> => {
    const { node: agent, result } = await site.tryJoin(name, 'a', ['--token', await site.token(), '--wait', time])
    site.nodes.set(name, agent) // The agent is running, even if the command timed out.
    return result
  }
  const late = await waits('e', '12s') // Long enough for a busy machine.
  t.equal(late.code, 8)
  t.match(late.stderr, /caught up[\s\S]*HIVE_CLI_LACKS: .*provides records\/1, which role needy needs to start/)
  const e = site.node('e').adoptAgent()
  t.match(await e.client.status(), { phase: 'member', health: 'joining', joining: { step: 'requires' } })
  t.match(
    (await site.node('e').try('status')).stdout,
    /joining +waiting for records\/1, which role needy needs to start/
  )
  t.equal((await shown('e', 'needy')).here, null, 'the role has not started')
  const result = waits('f', '2m')
  await until('f to wait', async () => (await shown('a', 'needy')).holdingCount === 6)
  ok(await site.a.try('role enable', giver, '--on', 'd'))
  t.match(ok(await result).stderr, /records\/1 available[\s\S]*ready in/)
  await until('the role to start', async () => (await shown('e', 'needy')).here?.state === 'ready')
})
