/**
 * Goal: disks cross a router in both directions, and a guest whose disks cannot be fetched is not stopped.
 * Method: a public node and one behind NAT, with a container, a volume and a virtual machine.
 *
 * Roles: hypervisor.
 */
import t from 'tap'
import { enterOwnNetwork, runSystem, unavailable, until } from '../rig/index.ts'
import { appSite, appsUnavailable, containersOf } from '../rig/steps/applications.ts'
import { imageArchive } from '../torture/mixed/workload.ts'

const skip = appsUnavailable() || unavailable('wg', 'qemu-system-x86_64')
if (skip === false) enterOwnNetwork()

t.test('guests move between a public node and one behind NAT', { skip }, async t => {
  const site = appSite({ t, routers: [{ hosts: ['b'] }] })
  const { network } = site
  const importImage = async (name: string, content: Uint8Array): Promise<void> => {
    site.write(name, content)
    await site.run(`image import ${name}`, site.path(name))
  }
  const starts = async (): Promise<string> => (await site.a.try('vm exec db -- busybox cat /data/starts')).stdout
  const filterOnB = (rules: string): unknown => runSystem(...network.prefix('b'), 'nft', rules)

  const { client } = await site.init('a')
  await site.join('b', 'a')
  await until('NAT to be found', async () => (await client.call('member-list', {})).items.some(one => one.behindNat))
  await site.run('role enable hypervisor --config {"reservedMiB":0}')
  await importImage('box', imageArchive())
  await site.run('volume define data --size 16M')
  await site.run(
    'vm define db --driver container --image box --memory 32M --volume data:/data --hint b --stop-timeout 1s --command',
    JSON.stringify(['sh', '-c', 'echo -n x >> /data/starts; exec busybox sleep 9999'])
  )
  t.match(await site.run('vm start db'), /running on b/)

  await t.test('a move whose packets vanish is given up before the container stops', async t => {
    filterOnB('table inet test { chain in { type filter hook input priority 0; tcp dport 7456 drop; }; }')
    const { stderr } = await site.try('vm migrate db --to a --yes')
    filterOnB('delete table inet test')
    t.match(stderr, /cannot fetch from b, which is behind NAT/)
    t.equal(await starts(), 'x')
  })

  await t.test('a drain takes the volume through the tunnel', async t => {
    await site.run('node drain b --yes --wait-guests 2m')
    await until('the second start', async () => (await starts()) === 'xx')
    t.strictSame(containersOf(site, 'b'), [])
    await site.run('node drain b --undo')
  })

  await t.test('a running machine moves in both directions', async t => {
    const disk = Buffer.alloc(1_048_576)
    disk.write('f4ebfd', 'hex') // A boot sector that halts for ever.
    disk.write('55aa', 510, 'hex')
    await importImage('idle', disk)
    await site.run('vm define machine --image idle --memory 64M --hint a')
    t.match(await site.run('vm start machine'), /running on a/)
    for (const node of ['b', 'a']) t.match(await site.run(`vm migrate machine --to ${node}`), `running on ${node}`)
  })
})
