/**
 * Goal: a pool that shrinks removes its nodes in order, also across a failover of `fleet`, so that a team's role sees
 * each node leave and none fail. Method: a real cluster on a fake provider whose machines are real agents, and the
 * provisioning example, which records the history of all nodes in PostgreSQL.
 *
 * Roles: fleet.
 */
import { join } from 'node:path'
import t from 'tap'
import { enterOwnNetwork, expectOk, networkUnavailable, runSystem, until } from '../rig/index.ts'
import { Postgres, postgresUnavailable, query } from '../rig/programs/postgres.ts'
import { copyExample } from '../rig/repository.ts'
import { MachineCluster } from './machine-cluster.ts'

const skip = networkUnavailable() || postgresUnavailable()
if (skip === false) enterOwnNetwork()

const HOST = '127.0.0.1'
/** The holder dies when the provider has seen these steps of its requests, in this order. */
const FAILOVERS = [
  [],
  ['before DELETE'],
  ['after DELETE'],
  ['after DELETE', 'before GET'],
  ['after DELETE', 'after GET']
] as const
/** The shrinks for each failover. They leave one machine, and then the pool grows again. */
const SHRINKS = 4

/** Kill the holder of `fleet`, and start its agent again once another voter has the role. */
async function failOver(cluster: MachineCluster, steps: readonly string[], begin: () => Promise<unknown>) {
  const holder = await until('a holder', async () => await cluster.holder())
  const killed = Promise.withResolvers<void>()
  const kill = async (): Promise<void> => await cluster.site.node(holder).kill().then(killed.resolve, killed.reject)
  const left = [...steps]
  cluster.provider.interrupt = async step => {
    if (step !== left[0]) return
    left.shift()
    if (left.length === 0) await kill()
  }
  await begin()
  if (steps.length === 0) await kill()
  await killed.promise
  await until('another holder', async () => ![null, holder].includes(await cluster.holder()), 180_000)
  await cluster.site.node(holder).start()
}

t.test('20 shrinks with five failovers are recorded as 20 departures and no failure', { skip }, async t => {
  const postgres = new Postgres()
  const cluster = new MachineCluster()
  t.teardown(async () => await cluster.stop().finally(() => postgres.stop()))
  runSystem('ip', 'link', 'set', 'lo', 'up')
  await Promise.all([postgres.start([HOST]), cluster.start(3, { minimum: SHRINKS + 1, maximum: SHRINKS + 1 })])
  const type = async (line: string, input = '') => expectOk(await cluster.site.a.try(line, { input }))
  const resize = async (size: number) => await type(`pool change px --minimum ${size} --maximum ${size}`)
  const inventory = join(copyExample('provisioning', cluster.site.directory), 'inventory')
  await type('secret set inventory-password --roles inventory', 'unused')
  await type(`role enable ${inventory} --on a,b,c --set host=${HOST} --set user=postgres --set database=postgres`)

  const equipped = new Set<string>()
  for (const steps of FAILOVERS) {
    await resize(SHRINKS + 1)
    const added = (await cluster.settled(SHRINKS + 1)).map(({ name }) => name).filter(name => !equipped.has(name))
    for (const name of added) {
      equipped.add(name)
      await type(`process add carrier --on ${name} --detach`)
    }
    for (let size = SHRINKS; size > 0; size--) {
      if (size === 1) await failOver(cluster, steps, async () => await resize(size))
      else await resize(size)
      await cluster.settled(size)
    }
  }

  const [last] = await cluster.settled(1)
  const gone = cluster.created.filter(name => name !== last?.name).sort()
  const namesWith = async (event: string): Promise<readonly string[]> => {
    const sql = `SELECT name FROM node_history JOIN nodes ON nodes.id = node WHERE event = '${event}' AND name LIKE 'px-%'`
    return (await query(HOST, 5_432, sql)).split('\n').filter(Boolean).sort()
  }
  await until('the inventory', async () => (await namesWith('node:left')).length >= gone.length)
  t.equal(gone.length, 20)
  t.strictSame(await namesWith('node:left'), gone)
  t.strictSame(await namesWith('node:failed'), [])
  t.strictSame([...cluster.provider.machines.keys()], [last?.instance], 'no machine is left over')
  const { items } = await cluster.site.a.client.call('process-list')
  t.strictSame(
    items.map(({ name }) => name),
    [`${last?.name}.helper-1`],
    'only the remaining machine has a process'
  )
})
