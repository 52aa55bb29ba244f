/**
 * Goal: a pool that shrinks removes its nodes in order, also across a failover of `fleet`, so that a team's role sees
 * each node leave and none fail. Method: a real cluster on a fake provider whose machines are real agents, and the
 * provisioning example, which records the history of all nodes in PostgreSQL.
 *
 * Roles: fleet.
 */
import { join } from 'node:path'
import t from 'tap'
import { enterOwnNetwork, networkUnavailable, runSystem, type Site, until } from '../rig/index.ts'
import { Postgres, postgresUnavailable, query } from '../rig/programs/postgres.ts'
import { copyExample } from '../rig/repository.ts'
import { type Cloud, startPool } from './real-machines.ts'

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
async function failOver(site: Site, cloud: Cloud, steps: readonly string[], begin: () => Promise<unknown>) {
  const holder = await site.holder('fleet')
  const killed = Promise.withResolvers<void>()
  const kill = async (): Promise<void> => await holder.kill().then(killed.resolve, killed.reject)
  const left = [...steps]
  cloud.provider.interrupt = async step => {
    if (step !== left[0]) return
    left.shift()
    if (left.length === 0) await kill()
  }
  await begin()
  if (steps.length === 0) await kill()
  await killed.promise
  await until('another holder', async () => (await site.holder('fleet')) !== holder, 180_000)
  await holder.start()
}

t.test('20 shrinks with five failovers are recorded as 20 departures and no failure', { skip }, async t => {
  const postgres = new Postgres()
  t.teardown(() => postgres.stop())
  runSystem('ip', 'link', 'set', 'lo', 'up')
  await postgres.start([HOST])
  const { site, cloud } = await startPool(t, 'abc', { minimum: SHRINKS + 1, maximum: SHRINKS + 1 })
  const resize = async (size: number) => await site.a.run(`pool change px --minimum ${size} --maximum ${size}`)
  const inventory = join(copyExample('provisioning', site.directory), 'inventory')
  await site.a.run('secret set inventory-password --roles inventory', { input: 'unused' })
  await site.a.run(`role enable ${inventory} --on a,b,c --set host=${HOST} --set user=postgres --set database=postgres`)

  const equipped = new Set<string>()
  for (const steps of FAILOVERS) {
    await resize(SHRINKS + 1)
    const added = (await cloud.settled(SHRINKS + 1)).map(({ name }) => name).filter(name => !equipped.has(name))
    for (const name of added) {
      equipped.add(name)
      await site.a.run(`process add carrier --on ${name} --detach`)
    }
    for (let size = SHRINKS; size > 0; size--) {
      if (size === 1) await failOver(site, cloud, steps, async () => await resize(size))
      else await resize(size)
      await cloud.settled(size)
    }
  }

  const [last] = await cloud.settled(1)
  const gone = cloud.created.filter(name => name !== last?.name).sort()
  const namesWith = async (event: string): Promise<readonly string[]> => {
    const sql = `SELECT name FROM node_history JOIN nodes ON nodes.id = node WHERE event = '${event}' AND name LIKE 'px-%'`
    return (await query(HOST, 5_432, sql)).split('\n').filter(Boolean).sort()
  }
  await until('the inventory', async () => (await namesWith('node:left')).length >= gone.length)
  t.equal(gone.length, 20)
  t.strictSame(await namesWith('node:left'), gone)
  t.strictSame(await namesWith('node:failed'), [])
  t.strictSame([...cloud.provider.machines.keys()], [last?.instance], 'no machine is left over')
  const { items } = await site.a.client.call('process-list')
  t.strictSame(
    items.map(({ name }) => name),
    [`${last?.name}.helper-1`],
    'only the remaining machine has a process'
  )
})
