/**
 * Goal: with a full disk, writes are refused with a clear error and nothing is lost; the log continues by itself when
 * there is space. Method: a voter on a file system of 20 MB that another file fills.
 */
import t from 'tap'
import { appendNumbers } from '../rig/clients/writers.ts'
import { imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { Cleanup, until } from '../rig/index.ts'
import { appendError, fillDisk, isFull, smallDiskCluster } from '../torture/core/full-disk.ts'
import { clusterErrors } from '../torture/core/power-cut.ts'

const cleanup = new Cleanup()
t.teardown(() => cleanup.run())

const skip = imagesUnavailable('ext4')

t.test('a single voter refuses writes while its disk is full, also after a restart', { skip }, async t => {
  const cluster = await smallDiskCluster(cleanup, 1)
  const {
    site,
    agents: [agent],
    image,
    ledger,
    makeRoom
  } = cluster
  t.teardown(() => site.stop())
  if (agent === undefined) throw new Error('the cluster has no agent')
  await fillDisk(cluster, agent, 0)
  const { pid } = agent
  t.same(await appendError(agent), ['HIVE_WAL_FULL', 'no'])
  const giveBack = image.fill(0)
  t.same(await appendError(agent), ['HIVE_WAL_FULL', 'no'], 'not one byte is free')
  const { reply } = await agent.client.call('healthz', { query: { level: 'data', verbose: '1' } }).then(
    reply => ({ reply: JSON.stringify(reply) }),
    (error: Error) => ({ reply: String(error.message) })
  )
  t.match(reply, /disk|503/)
  giveBack()
  await site.a.kill()
  await site.a.start()
  t.not(agent.pid, pid)
  const acknowledged = ledger.acknowledged.size
  makeRoom()
  await until('the log to continue', async () => !(await isFull(agent)) && (await appendError(agent)) === null)
  t.ok(acknowledged > 0)
  t.same(await clusterErrors([agent], ledger), [])
  t.match((await agent.client.status()).agent.diskNotes.join(), /^(?!.*damaged)/)
})

t.test('a leader with a full disk makes way, and catches up when there is space', { skip }, async t => {
  const cluster = await smallDiskCluster(cleanup, 3)
  const { site, agents, image, ledger, makeRoom } = cluster
  t.teardown(() => site.stop())
  const [agent, other] = agents
  if (agent === undefined || other === undefined) throw new Error('the cluster has too few agents')
  const first = await fillDisk(cluster, agent, 0)
  const { pid } = agent
  const giveBack = image.fill(0)
  await until('another voter to lead', async () => (await other.client.status()).leader?.name !== agent.name)
  await appendNumbers([other.client], ledger, { first, count: 40, inFlight: 8, deadlineMs: 10_000 })
  await until('the others to take writes', async () => (await appendError(other)) === null)
  t.equal((await agent.client.call('role-list')).meta.stale, true, 'the full voter says that it is behind')
  await t.rejects(agent.client.log.read({ tail: 1 }), { code: 'HIVE_WAL_FULL' }, 'a fresh read names the disk')
  giveBack()
  makeRoom()
  await until('the log to continue', async () => !(await isFull(agent)))
  t.same(await clusterErrors(agents, ledger), [])
  t.equal(agent.pid, pid, 'the agent was not restarted')
})

t.test('a plain member with a full disk is behind, and does not take the quorum for lost', { skip }, async t => {
  const { site } = await smallDiskCluster(cleanup, 2)
  t.teardown(() => site.stop())
  await site.b.run('cp remove a --yes')
  const { log } = site.b.client
  for (let count = 0; count < 100; count++) await log.append({ type: 'test.filler', payload: 'x'.repeat(200_000) })
  await until('the problem', async () =>
    (await site.b.try('problems')).stdout.includes('node a is behind the leader, because its disk is full')
  )
  const metaOfA = async () => (await site.a.client.call('status')).meta
  t.match(await metaOfA(), { stale: true, behind: true, degraded: false, leader: 'b' })
})
