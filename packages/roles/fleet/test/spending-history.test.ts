/** Goal: what the pools have cost can be read for 24 months, without a budget, and after their machines are gone. */
import { harness } from '@hivemind/role/harness'
import t, { type Test } from 'tap'
import { FleetHolder } from '../src/holder.ts'
import { fleetRole } from '../src/index.ts'
import { ProviderDouble } from './provider-double.ts'
import { rowOf } from './web-fleet.ts'

/** A machine that costs a cent an hour, and that the role finds deleted. */
const deleted = (name: string, day: string) =>
  rowOf('machine', name, {
    pool: 'px',
    provider: 'hetzner',
    state: 'deleting',
    since: Date.parse(day),
    instance: name,
    price: 672
  })

function startFleet(t: Test, now: () => number) {
  const provider = new ProviderDouble()
  const holder = new FleetHolder({ now, openProvider: async () => provider, notify: async () => false })
  const cluster = harness(fleetRole(holder), { config: { providers: { hetzner: { url: 'http://127.0.0.1:1' } } } })
  t.teardown(() => cluster.stop())
  const spent = async (month?: string): Promise<string> =>
    ((await cluster.ask('scale-budget', month ? { month } : {})) as Array<{ pool: string; spent: string }>)
      .map(row => `${row.pool} ${row.spent}`)
      .join(', ')
  return { cluster, spent }
}

t.test('the months of a ledger of release 0.1.4 and of its machines are kept for 24 months', async t => {
  let now = Date.parse('2030-03-02')
  const { cluster, spent } = startFleet(t, () => now)
  const names = (): readonly string[] => cluster.resources.map(({ name }) => name).sort()

  const ledger = rowOf('spending', 'fleet', { month: '2030-01', cents: { old: 100 }, counted: [], notified: {} })
  await cluster
    .apply({ resources: [ledger, deleted('a', '2030-01-31'), deleted('b', '2030-02-28')] })
    .grant()
    .settled()
  t.same(names(), ['2030-01', '2030-02', 'fleet'])
  t.equal(await spent(), 'px 0.48, all 0.48')
  now = Date.parse('2032-01-31')
  t.same(await Promise.all(['2030-01', '2030-02', '2030-03', '2030-04'].map(spent)), [
    'old 1.00, px 0.24, all 1.24',
    'px 6.96, all 6.96',
    'px 0.48, all 0.48',
    'all 0.00'
  ])

  for (const day of ['2032-02-01', '2032-03-01']) {
    now = Date.parse(`${day}T01:00Z`)
    await cluster.apply({ resources: [...cluster.resources, deleted(`m${day}`, day)] }).settled()
  }
  t.same([names().length, await spent('2030-03')], [24 + 1, 'px 0.48, all 0.48'])
  await t.rejects(spent('2030-02'), /recorded from 2030-03 to 2032-03/)
})

for (const wrong of ['2029-06-01', '2030-02-01', '2030-04-01', '2035-01-01']) {
  t.test(`the costs of February and March stay if a machine leaves in March with the clock at ${wrong}`, async t => {
    let now = Date.parse('2030-03-02')
    const { cluster, spent } = startFleet(t, () => now)
    await cluster
      .apply({ resources: [deleted('a', '2030-02-28')] })
      .grant()
      .settled()
    for (const day of [wrong, '2030-03-03']) {
      now = Date.parse(day)
      await cluster.apply({ resources: [...cluster.resources, deleted(`m${day}`, day)] }).settled()
    }
    t.same([await spent('2030-02'), await spent()], ['px 0.24, all 0.24', 'px 0.24, all 0.24'])
  })
}
