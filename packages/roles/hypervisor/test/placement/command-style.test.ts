import t, { type Test } from 'tap'
import { role as hypervisor } from '../../src/hypervisor/index.ts'
import { Cluster } from './placement-cluster.ts'

const DRY = { dryRun: true }
const STANDBY = { standby: true }

/** `web` runs in the network `lan`, and `db` is only defined. */
async function clusterWithGuests(t: Test): Promise<Cluster> {
  const cluster = new Cluster()
  t.teardown(async () => await cluster.role.stop())
  await cluster.role.ask('network-add', { name: 'lan', subnet: '10.20.0.0/24' })
  await cluster.run('define', { name: 'web', network: ['lan'], hint: 'a' })
  await cluster.run('define', { name: 'db' })
  await cluster.run('start', { names: ['web'] })
  await cluster.role.settled()
  return cluster
}

t.test('an unknown object gives exit code 5, and the error code of 0.1.1', async t => {
  const { role } = await clusterWithGuests(t)
  for (const [ask, input] of [
    ['vm-show', { name: 'none' }],
    ['vm-undefine', { names: ['none*'] }],
    ['vm-locate', { name: 'none' }],
    ['vm-snapshots', { guest: 'none' }],
    ['vm-fence', { node: 'none', reason: 'off' }],
    ['image-show', { name: 'none' }],
    ['image-remove', { name: 'none' }],
    ['network-show', { name: 'none' }],
    ['network-remove', { name: 'none' }]
  ] as const)
    t.match(await role.ask(ask, input).catch(error => error), { details: { code: 'HIVE_ROLE_DECLINED', exit: 5 } }, ask)
})

t.test('a dry run says what would happen, and writes nothing', async t => {
  const cluster = await clusterWithGuests(t)
  const { role } = cluster
  const { length } = role.written
  for (const [command, input, message] of [
    ['start', { names: ['db'] }, 'db: would be installed and start'],
    ['start', { names: ['web'] }, 'web: nothing to do'],
    ['stop', { names: ['web'] }, 'web: would stop'],
    ['shutdown', { names: ['web'] }, 'web: would shut down'],
    ['reboot', { names: ['web'] }, 'web: would restart'],
    ['migrate', { names: ['web'], to: 'c' }, 'web: would move to c'],
    ['provision', { names: ['web'], name: ['web'] }, 'web: would be installed afresh and restart']
  ] as const)
    t.same(await cluster.run(command, input, DRY), [message])
  await t.rejects(cluster.run('reboot', { names: ['db'] }, DRY), /db is stopped/)
  t.match(await cluster.run('define', { name: 'new' }, DRY), { state: 'defined' })
  t.match(await cluster.run('define', { name: 'web', cpus: 2 }, DRY), { state: /^changed$/ })
  t.match(await cluster.run('undefine', { names: ['db'] }, DRY), [{ state: 'undefined' }])
  t.match(await role.ask('network-add', { name: 'inner', subnet: '10.21.0.0/24', gateway: 'none' }, DRY), {
    vxlan: 2,
    free: 254
  })
  t.equal(role.written.length, length)
})

t.test('a change names what it removes', async t => {
  const cluster = await clusterWithGuests(t)
  await cluster.run('define', { name: 'db', environment: ['OPTS=a=1,b=2', 'TZ=UTC'], tags: ['a=1'], network: ['lan'] })
  t.same(cluster.vm('db').environment, { OPTS: 'a=1,b=2', TZ: 'UTC' })
  const { removed } = (await cluster.run('define', { name: 'db', environment: ['TZ=CET'], tags: [], network: [] })) as {
    readonly removed: readonly string[]
  }
  t.same(removed, ['removed the environment variable OPTS', 'removed the tag a', 'removed the network lan'])
})

t.test('lists work without a holder, and claim no state that no node has reported', async t => {
  const { role } = await clusterWithGuests(t)
  t.match(await role.ask('vm-list', {}, STANDBY), [
    { name: 'db', state: 'stopped' },
    { state: 'running', node: 'a' }
  ])
  role.apply({ feeds: [] })
  t.match(await role.ask('vm-show', { name: 'web' }, STANDBY), { state: 'unknown', problem: /should be running/ })
  t.match(await role.ask('vm-list', { node: 'a' }, STANDBY), [{ name: 'web', address: /^10\.20\.0\./ }])
  t.match(await role.ask('network-list', {}, STANDBY), [{ name: 'lan', guests: 1 }])
  t.same(await role.ask('image-list', {}, STANDBY), [])
})

t.test('only root on a node imports its files', async t => {
  const { needs, stricter } = hypervisor.asks['image-import'] ?? {}
  const rightFor = (input: object): unknown => (stricter?.when(input as never) === true ? stricter.needs : needs)
  t.equal(rightFor({ file: '/srv/disk.qcow2' }), 'root')
  t.equal(rightFor({ file: 'https://example.org/kernel', initrd: '/srv/initrd' }), 'root')
  t.equal(rightFor({ file: 'https://example.org/disk.qcow2' }), 'admin')
  t.equal(rightFor({ demo: true }), 'admin')
})
