/** A provider that hangs delays only its own pools. */
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { FleetHolder } from '../../src/holder.ts'
import { fleetRole } from '../../src/index.ts'
import { ProviderDouble } from '../provider-double.ts'
import { rowOf, START } from '../web-fleet.ts'

const POOL = { region: 'fsn1', size: 'cx22', image: 'debian-12', minimum: 1, maximum: 1, freeLow: 1, price: 400 }
const ACCOUNT = { url: 'http://127.0.0.1:1' }

t.test('a pool grows while another provider hangs, whose pool grows once it answers', async t => {
  const quick = new ProviderDouble()
  const slow = new ProviderDouble()
  const answer = Promise.withResolvers<void>()
  let listings = 0
  const list = async (cluster: string) => {
    listings++
    await answer.promise
    return await slow.list(cluster)
  }
  const holder = new FleetHolder({
    now: () => START,
    openProvider: async name => (name === 'hetzner' ? quick : { ...slow, list }),
    notify: async () => false
  })
  const cluster = harness(fleetRole(holder), {
    config: { providers: { digitalocean: ACCOUNT, hetzner: ACCOUNT } },
    secrets: { 'fleet-user-data': '{{token}}' }
  })
  t.teardown(async () => {
    answer.resolve()
    await cluster.stop()
  })
  const pools = ['digitalocean', 'hetzner'].map(provider => rowOf('pool', provider, { ...POOL, provider }))
  cluster.apply({ resources: pools }).grant()
  await until('the order at the quick provider', async () => quick.created.length === 1)
  t.strictSame([slow.created, listings], [[], 1])
  answer.resolve()
  await until('the order at the slow provider', async () => slow.created.length === 1)
  t.equal(quick.created.length, 1)
})
