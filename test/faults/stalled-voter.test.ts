/**
 * Goal: a voter that stores no entries does not count, and a slow one does. Method: strace delays the syncs of nodes,
 * in a cluster of three voters and a plain member.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@hivemind/api'
import t from 'tap'
import { obstacleOf, readHealth } from '../../packages/sdk/installer/src/upgrade/health.ts'
import { HANGS, spoilSyncs, takes } from '../rig/hosts/spoiled-syncs.ts'
import { Site, unavailable, until } from '../rig/index.ts'

const LEASED_ROLE = `import { defineRole } from '@hivemind/role'
export const role = defineRole({ name: 'leased', version: '1.0.0', holders: 'one', reconcile() {} })
`

const skip = unavailable('strace')
const site = new Site({ t })

const append = async (): Promise<unknown> => await site.a.client.log.append({ type: 'test.event', payload: 1 })
const problemsOf = async (node: string): Promise<readonly string[]> =>
  (await site.node(node).client.call('problem-list')).items.map(({ type }) => type)

/** What `upgrade run` finds on a node before it restarts the agent there. */
async function upgradeObstacle(node: string): Promise<string | null> {
  const ask = async (words: string[], schema: { parse(value: unknown): unknown }) =>
    schema.parse(JSON.parse((await site.node(node).try(words, '-o', 'json')).stdout))
  return obstacleOf(await readHealth({ ask } as never), '0.1.0', [])
}

t.test('syncs that take a second, and changes of the leader, raise no alarm but the slow disk', { skip }, async t => {
  await site.voters(3)
  await site.join('m', 'a')
  await site.a.run('cp transfer a')
  const end = await spoilSyncs(t, site.b.pid, takes(1_000))
  const alarms = new Set<string>()
  for (let second = 0; second < 45; second++) {
    if (second % 15 === 7) await site.a.run(`cp transfer ${second === 22 ? 'a' : 'c'}`)
    for (let count = 0; count < 10; count++) await Promise.all([append(), delay(100)])
    for (const node of 'abcm') {
      const { item, meta } = await site.node(node).client.call('status')
      if (meta.behind === true || item.quorum.stalled !== undefined) alarms.add(`${node} after ${second} s`)
    }
    for (const problem of await problemsOf('a')) alarms.add(problem)
  }
  t.strictSame([...alarms], ['disk-slow'])
  end()
  await until('the end of the problem', async () => (await problemsOf('a')).length === 0)
  await site.a.run('cp transfer a')
})

t.test('the verdict is critical while no majority stores entries', { skip }, async t => {
  const ends = await Promise.all([...'bc'].map(async node => await spoilSyncs(t, site.node(node).pid, HANGS)))
  const appended = site.a.client.log.append({ type: 'test.event', payload: 1 }, { deadlineMs: 120_000 })
  for (const node of 'abcm')
    await until(`the verdict of ${node}`, async () =>
      /CRITICAL.*b, c store no entries/s.test((await site.node(node).try('status')).stdout)
    )
  t.match(await problemsOf('a'), ['log-stalled'])
  for (const end of ends) end()
  await appended
  await until('the end of the problem', async () => (await site.a.try('status')).stdout.includes('HEALTHY'))
})

t.test('a plain member whose disk hangs is behind, refuses a revoked token, and catches up', { skip }, async t => {
  const itemOf = async (node: string, line: string) => (await site.node(node).json(line)).item
  const { token } = await itemOf('a', 'access-token create gone --permission viewer')
  const { url, certificate } = await itemOf('m', 'agent https on --listen 127.0.0.1:0')
  const remote = connect({ addr: url, certificate, token })
  t.teardown(() => remote.close())
  await until('the token', async () => await remote.call('member-list'))
  const end = await spoilSyncs(t, site.node('m').pid, HANGS)
  const { log } = site.a.client
  const readOnM = async () => await site.node('m').client.log.read({ tail: 1, consistency: 'stale' })
  const hasOrIsStale = async (index: number): Promise<boolean> =>
    await readOnM().then(({ items, meta }) => meta.stale || items[0]!.index >= index)
  const small = await log.append({ type: 'test.event', payload: 1 })
  await delay(10_000)
  t.ok(await hasOrIsStale(small.index))
  for (let count = 0; count < 20; count++) await log.append({ type: 'test.event', payload: 'x'.repeat(200_000) })
  await site.a.run('access-token revoke gone')
  await until('the problem', async () =>
    (await site.a.try('problems')).stdout.includes('node m is behind the leader, because its disk hangs')
  )
  t.match((await readOnM()).meta, { stale: true, behind: true, degraded: false })
  await t.rejects(remote.call('member-list'), { code: 'HIVE_API_UNAUTHENTICATED' })
  end()
  const last = await log.append({ type: 'test.event', payload: 2 })
  await until('m to catch up', async () => (await readOnM()).items[0]!.index >= last.index)
  await until('the end of the problem', async () => (await site.a.try('status')).stdout.includes('HEALTHY'))
})

t.test('a voter that stores nothing does not count, and can be removed', { skip }, async t => {
  const file = join(t.testdir(), 'leased.ts')
  writeFileSync(file, LEASED_ROLE)
  for (const line of [`role enable ${file} --on b,m`, 'role move leased b']) await site.a.run(line)
  t.equal(await upgradeObstacle('c'), null)
  await spoilSyncs(t, site.b.pid, HANGS)
  await append()
  await delay(15_000)
  for (const node of 'acm')
    t.match((await site.node(node).try('status')).stdout, /tolerates 0 failures.*b stores no entries/s, node)
  for (const [node, line] of [
    ['a', 'cp remove c --yes'],
    ['c', 'leave --yes']
  ] as const)
    t.match((await site.node(node).try(line)).stderr, /HIVE_VOTER_LAST.*store entries.*cp remove b/s, line)
  t.match((await site.node('m').try('cp peers')).stdout, /^b .* stores no entries/m)
  t.equal(await upgradeObstacle('c'), 'the log cannot be written on voter b')
  await until('the role to leave b, which cannot renew its lease', async () => {
    const { items } = await site.node('m').client.call('role-list')
    return items.find(({ name }) => name === 'leased')?.here?.state === 'ready'
  })
  await site.a.run('cp remove b --yes')
  t.equal((await site.a.client.status()).quorum.voters, 2)
  await t.resolves(append())
  await until('b to stay behind as a plain member', async () =>
    (await site.a.try('problems')).stdout.includes('node b is behind the leader, because its disk hangs')
  )
  await delay(5_000)
  t.match((await site.b.client.call('status')).meta, { behind: true, degraded: false })
})
