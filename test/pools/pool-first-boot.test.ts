/** What machines are ordered with at each provider, and what happens between the order and their first client. */
import t from 'tap'
import { withChecks } from '../../packages/roles/fleet/src/machines/first-boot.ts'
import { ATTACHED, FAKED, KEY_ONLY_IMAGE } from '../../packages/sdk/clouds/test/fake-provider.ts'
import { freePort } from '../rig/ports.ts'
import { CloudWorld } from './cloud-world.ts'

const ORDERED = {
  digitalocean: { ssh_keys: [71], vpc_uuid: '73', tags: { 2: 'hivemind-firewall:72' } },
  hetzner: { ssh_keys: [71], firewalls: [{ firewall: 72 }], networks: [73] },
  vultr: { sshkey_id: ['71'], firewall_group_id: '72', attach_vpc: ['73'] }
}

const machineIn = ({ cluster }: CloudWorld) => cluster.resources.find(({ kind }) => kind === 'machine')

for (const provider of FAKED) {
  t.test(`${provider}: a machine gets keys, firewall and network, and is ready with its public address`, async t => {
    await using world = await CloudWorld.start(provider)
    await t.rejects(world.addPool({ sshKeys: ['71', '9'] }), /has no ssh key with the ID "9"; available: 71 \(admin\)/)
    await t.rejects(
      world.addPool({ firewall: 'proxies' }),
      /has no firewall with the ID "proxies"; available: 72 \(proxies\)/
    )
    await t.rejects(world.addPool({ network: '9' }), /has no network with the ID "9"; available: 73 \(inner\)/)
    const ports = [String(await freePort())]
    t.match(await world.addPool({ ...ATTACHED, ports }), { notes: { length: 0 } })
    const [machine] = world.fake.machines.values()
    t.match(machine?.body, ORDERED[provider])
    t.same(world.fake.firewallTags, provider === 'digitalocean' ? ['hivemind-firewall:72'] : [])
    await world.pass(25)
    t.match(await world.machines(), [{ state: 'joined', reason: 'the provider lists no public address for it yet' }])
    Object.assign(machine ?? {}, { address: '127.0.0.1' })
    while (machineIn(world)?.definition['state'] === 'joined') await world.pass(5)
    t.match(machineIn(world)?.definition, {
      state: 'ready',
      reached: true,
      publicAddress: '127.0.0.1',
      publicPorts: ports
    })
  })
}

t.test('a pool without a key is warned, and gets its machine of an image that needs one when it has one', async t => {
  await using world = await CloudWorld.start('digitalocean')
  t.match(await world.addPool({ image: KEY_ONLY_IMAGE }), { notes: [/no --ssh-keys; .* it rejects images/] })
  t.match(await world.machines(), [{ state: 'wanted', reason: /please use an SSH key/ }])
  await world.cluster.ask('pool-change', { name: 'px', sshKeys: ATTACHED.sshKeys })
  await world.pass(20)
  t.equal(world.fake.machines.size, 1)
})

t.test('sizes that turn out to be sold out after the order are each tried once', async t => {
  await using world = await CloudWorld.start('hetzner')
  world.boots = false
  world.fake.soldOutLate.add('small in ams3').add('large in ams3')
  await world.addPool({ fallbackSizes: ['large'], fallbackRegions: ['fsn1'] })
  await world.pass(30)
  t.match(await world.machines(), [{ state: 'booting', reason: /small in fsn1/ }])
  t.equal(world.fake.requests.filter(line => line.startsWith('POST')).length, 3)
})

t.test('a machine that does not join is given up with the last that it has reported', async t => {
  await using world = await CloudWorld.start()
  world.boots = false
  await world.addPool({ bootSeconds: 60 })
  await world.pass(15)
  const facts = { [machineIn(world)?.name ?? '']: { text: 'install hivemind: E: No space left', at: 1 } }
  await world.cluster
    .apply({
      members: [{ id: 'M-b', name: 'b', addresses: [], reachable: true, publishes: ['hivemind-boot'] }],
      feeds: [{ topic: 'hivemind-boot', origin: 'M-b', boot: 1, seq: 1, at: 0, facts }]
    })
    .settled()
  t.match(await world.machines(), [{ state: 'booting', reason: 'first boot: install hivemind: E: No space left' }])
  await world.pass(70)
  t.equal(world.fake.machines.size, 0)
  t.match(JSON.stringify(world.cluster.written), 'did not join in time; first boot: install hivemind: E: No space left')
})

t.test('a machine that an earlier release has ordered is ready without a check', async t => {
  await using world = await CloudWorld.start()
  await world.addPool({ network: ATTACHED.network })
  world.cluster.apply({
    resources: world.cluster.resources.map(row => {
      const { reached: _reached, bootKey: _bootKey, ...definition } = row.definition
      return { ...row, definition }
    })
  })
  await world.pass(10)
  t.same(await world.states(), ['ready'])
})

t.test('pool add demands the check of ports, and can be repeated', async t => {
  await using world = await CloudWorld.start()
  t.match(await world.addPool(), { portCheck: 'on' })
  t.match(await world.addPool(), { portCheck: 'on' })
  await t.rejects(world.addPool({ portCheck: 'off' }), /already exists with different settings/)
})

t.test('machines are ordered without the new fields until the upgrade is finished', async t => {
  const written = await withChecks('key', async checks => {
    if ('reached' in checks) throw Object.assign(new Error('it is new'), { code: 'HIVE_UPGRADE_PENDING' })
    return checks
  })
  t.strictSame(written, {})
})
