/** A pool whose machines do not start keeps its problem and its backoff when the role moves. */
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { makeFleet, pool, rowOf } from '../web-fleet.ts'

type WebFleet = ReturnType<typeof makeFleet>

const MINUTE_MS = 60_000

/** Let time pass in which no machine joins. */
async function wait({ cluster, world }: WebFleet, minutes: number): Promise<void> {
  for (const end = world.now + minutes * MINUTE_MS; world.now < end;) {
    world.now += MINUTE_MS / 4
    await cluster.setSecret('fleet-user-data', '{{token}}').settled() // It reconciles, as with its timer.
  }
}

const causesOf = async ({ cluster }: WebFleet): Promise<string[]> =>
  (await cluster.problems()).filter(({ type }) => type === 'machine-not-joined').map(({ cause }) => cause)

/** Two machines have failed in turn, so the pool has just begun to wait for ten minutes. */
async function afterTwoFailures(): Promise<WebFleet> {
  const fleet = makeFleet({ budget: 0 })
  for (let minutes = 0; minutes < 120 && fleet.provider.deleted.length < 2; minutes += 0.25) await wait(fleet, 0.25)
  await wait(fleet, 1)
  return fleet
}

async function move({ cluster }: WebFleet, revise = (rows: readonly ResourceRow[]) => rows): Promise<void> {
  await cluster.revoke()
  await cluster
    .apply({ resources: revise(cluster.resources) })
    .grant()
    .settled()
}

t.test('the next holder reports the failed start, and orders only when the backoff has passed', async t => {
  const fleet = await afterTwoFailures()
  const [, last] = fleet.provider.created
  await move(fleet)
  t.strictSame(await causesOf(fleet), [
    `machine ${last} did not start: hivemind log search --object ${last} --since 7d says why`
  ])
  await wait(fleet, 7)
  t.equal(fleet.provider.created.length, 2)
  await wait(fleet, 3)
  t.equal(fleet.provider.created.length, 3)
})

t.test('the lists of pools count neither a failed machine nor one that waits for the backoff', async t => {
  const fleet = await afterTwoFailures()
  const failed = { pool: 'web', provider: 'hetzner', state: 'failed', since: fleet.world.now, instance: '' }
  await move(fleet, rows => [...rows, rowOf('machine', 'web-1', failed)])
  const column = async (ask: string, name: string): Promise<unknown[]> =>
    ((await fleet.cluster.ask(ask)) as Array<Record<string, unknown>>).map(row => row[name]).sort()
  t.strictSame(await column('list', 'state'), ['failed', 'wanted'])
  t.strictSame([await column('pool-list', 'machines'), await column('pool', 'machines')], [[0], [0]])
})

t.test('a pool that waits writes nothing about its machines', async t => {
  const fleet = await afterTwoFailures()
  const machines = (): readonly ResourceRow[] => fleet.cluster.resources.filter(({ kind }) => kind === 'machine')
  const before = machines()
  await wait(fleet, 3)
  await move(fleet)
  await wait(fleet, 3)
  t.strictSame(machines(), before)
})

t.test('a change of the pool ends the failure for the next holder', async t => {
  const fleet = await afterTwoFailures()
  await move(fleet, rows => rows.map(row => (row.id === pool.id ? { ...row, version: 9, changedIndex: 9_000 } : row)))
  await wait(fleet, 1)
  t.strictSame([await causesOf(fleet), fleet.provider.created.length], [[], 3])
})

t.test('a machine that has got ready since ends the failure for the next holder', async t => {
  const fleet = await afterTwoFailures()
  const ready = { pool: 'web', provider: 'hetzner', state: 'ready', since: fleet.world.now, instance: '7' }
  await move(fleet, rows => [...rows, rowOf('machine', 'web-1', ready)])
  t.strictSame(await causesOf(fleet), [])
})
