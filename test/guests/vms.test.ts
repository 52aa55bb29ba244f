/**
 * Goal: a virtual machine and a container do everything that a user can order, on three nodes, and answer on the
 * network. Method: real agents with a network of their own each, the commands of users, QEMU and runc.
 *
 * Roles: dns, hypervisor, nginx.
 */
import { spawn } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { runSystem, until } from '../rig/index.ts'
import {
  askGuest,
  awaitAnswer,
  guestOf,
  guestProcesses,
  guestSite,
  guestsUnavailable,
  HOSTS,
  startGuestHosts
} from '../rig/steps/guests.ts'

const skip = guestsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const site = guestSite({ t })
const { network } = site
t.teardown(async () => {
  for (const name of ['web', 'twin', 'db', 'copy', 'box']) await site.a.try('vm stop', name)
})

/** Ping a guest five times a second until the returned function is called. @returns how many pings were lost */
function ping(host: string, address: string): () => Promise<{ readonly sent: number; readonly lost: number }> {
  const [command = '', ...rest] = [...network.prefix(host), 'ping', '-i', '0.2', address]
  const child = spawn(command, rest, { stdio: ['ignore', 'pipe', 'ignore'] })
  let out = ''
  child.stdout.on('data', chunk => {
    out += String(chunk)
  })
  return async () => {
    child.kill('SIGINT')
    await new Promise(resolve => child.once('close', resolve))
    const [, sent = '0', received = '0'] = /(\d+) packets transmitted, (\d+) received/.exec(out) ?? []
    return { sent: Number(sent), lost: Number(sent) - Number(received) }
  }
}

t.test('three hypervisors', () => startGuestHosts(site))

t.test('a virtual machine starts, answers, restarts, moves while it runs, and ends', async t => {
  const define = ['vm', 'define', 'web', '--image', 'demo', '--memory', '96M', '--disk', '64M', '--network', 'lan']
  await site.run(define)
  await site.run('vm start web')
  const { state, node, address } = await guestOf(site, 'web')
  t.equal(state, 'running')
  for (const host of HOSTS) t.match(await awaitAnswer(site, host, address, /web/), /"boots":1,"writes":0/)
  await askGuest(site, 'a', address, 'x')
  await site.run('vm reboot web')
  t.match(await awaitAnswer(site, 'b', address, /"boots":2/), /"writes":1/)

  const next = HOSTS.find(host => host !== node) ?? ''
  const count = ping(HOSTS.find(host => host !== node && host !== next) ?? '', address)
  await site.run('vm migrate web --to', next)
  await delay(1_000)
  const { sent, lost } = await count()
  t.comment(`${lost} of ${sent} pings were lost`)
  t.ok(sent - lost > 3)
  t.equal((await guestOf(site, 'web')).node, next)
  t.match(
    await awaitAnswer(site, 'a', address, /web/),
    /"boots":2,"writes":1/,
    'it has not restarted, and has its disk'
  )

  t.match(await site.run('vm stop web --dry-run'), /web: would stop/)
  t.match(await site.run('vm snapshot web one --dry-run'), /would create the snapshot one/)
  t.match(await site.a.try('vm snapshot-remove web one'), { code: 5, stderr: /no snapshot "one"/ })
  t.match(await awaitAnswer(site, 'a', address, /web/), /"boots":2/, 'dry runs have changed nothing')

  const vm = await site.b.client.vms.get('web')
  await vm.snapshot('two')
  t.match(await vm.snapshots(), [{ name: 'two' }])
  t.match(await site.a.try('vm exec web true'), { stderr: /the qemu driver cannot run programs/ })

  const archive = site.path('web.tar.gz')
  const prefix = ['sh', '-c', `"$@" > ${archive}`, 'sh']
  t.match(await site.a.try('vm export web -', { prefix }), { code: 0, stderr: /exported web to stdout/ })
  await site.run('vm import', archive, 'twin')
  await site.run('vm start twin')
  t.match(
    await awaitAnswer(site, 'a', (await guestOf(site, 'twin')).address, /twin/),
    /"boots":3,"writes":1/,
    'a clone'
  )
  await site.run('vm stop twin')

  await site.run('vm shutdown web')
  t.equal((await guestOf(site, 'web')).state, 'stopped')
  t.match(await site.run('vm logs web'), /Power down/)
  await vm.restore('two')
  await vm.removeSnapshot('two')
  t.same(await vm.snapshots(), [])
  await site.run('vm undefine web')
  await t.rejects(guestOf(site, 'web'))
  t.equal((await site.a.try('vm show web')).code, 5)
})

t.test('a container starts, answers, moves and ends', async t => {
  const define = ['vm', 'define', 'box', '--driver', 'container', '--image', 'box', '--memory', '64M']
  const variables = ['--environment', 'OPTS=a=1,b=2', '--environment', 'LIST=one,two']
  await site.run(define, '--network', 'lan', ...variables)
  t.match(await site.run('vm show box'), /OPTS +a=1,b=2\n +LIST +one,two|LIST +one,two\n +OPTS +a=1,b=2/)
  t.match(await site.run(define, '--environment', 'LIST=one'), /removed the environment variable OPTS/)
  await site.run('vm start box')
  const { node, address } = await guestOf(site, 'box')
  for (const host of HOSTS) await awaitAnswer(site, host, address, /hello from a container/)
  await site.run('vm migrate box')
  t.not((await guestOf(site, 'box')).node, node)
  await awaitAnswer(site, 'a', address, /hello from a container/)
  await site.run('vm stop box')
  t.equal((await guestOf(site, 'box')).state, 'stopped')
  await site.run('vm undefine box')
  t.same(guestProcesses(site), [])
})

t.test('containers of an encrypted network find each other, and a route and a port follow them', async t => {
  await site.run('network add shop 10.21.0.0/24 --encrypted --dns 198.18.0.53')
  await site.run('role enable nginx --on c --set port=8088')
  await site.run('role enable dns --on c --set listen=0.0.0.0:53')
  await site.run('route add * --to service:shop --https off')
  const box = ['--driver', 'container', '--image', 'box', '--memory', '64M', '--network', 'shop']
  for (const name of ['shop-1', 'shop-2'])
    await site.run('vm define', name, ...box, '--hint', 'a', '--alias', 'pool', '--service', 'shop:80')
  const relay =
    'until /bin/busybox wget -O /srv/index.html http://pool/; do /bin/busybox sleep 0.2; done; ' +
    'exec /bin/busybox httpd -f -h /srv'
  const command = JSON.stringify(['/bin/busybox', 'sh', '-c', relay])
  await site.run('vm define shop-relay', ...box, '--hint', 'c', '--publish', '8080:80', '--command', command)
  await site.run('vm start shop-*')
  t.match(await awaitAnswer(site, 'b', `${network.ip('c')}:8080`, /hello/), /hello from a container/)

  const balancer = `${network.ip('c')}:8088`
  const instances = async (...nodes: readonly string[]) =>
    await until(`instances on ${nodes}`, async () => {
      const { item } = JSON.parse((await site.c.try('route test http://shop.test/ -o json')).stdout)
      return (
        (item.instances ?? [])
          .map(({ node }: { node: string }) => node)
          .sort()
          .join() === nodes.join()
      )
    })
  await instances('a', 'a')
  await awaitAnswer(site, 'b', balancer, /hello/)
  await site.run('vm stop shop-1')
  await site.run('vm migrate shop-2 --to b')
  await instances('b')
  await awaitAnswer(site, 'a', balancer, /hello/)
  const { address } = await guestOf(site, 'shop-2')
  await until(
    'the role dns to name only the guest that runs',
    async () =>
      runSystem(...network.prefix('b'), 'kdig', `@${network.ip('c')}`, '+short', 'pool.guest.hive.internal').trim() ===
      address
  )

  await site.run('vm stop shop-*')
  await site.run('vm undefine shop-*')
  await site.run('network remove shop')
})

t.test('a volume keeps its files through a new installation, a move, an export and an import', async t => {
  // Each start leaves a mark in the volume, and one in the files of the container.
  const script =
    'echo -n " v" >> /srv/index.html; echo -n r >> /root; cat /root >> /srv/index.html; ' +
    'exec /bin/busybox httpd -f -h /srv'
  const marks = async (name: string): Promise<string> =>
    (await awaitAnswer(site, 'a', (await guestOf(site, name)).address, /hello/)).replace('hello from a container ', '')
  await site.run('volume define site --size 16M')
  await site.run(
    'vm define db --driver container --image box --memory 64M --disk 16M --network lan --volume',
    'site:/srv',
    '--command',
    JSON.stringify(['/bin/busybox', 'sh', '-c', script])
  )
  await site.run('vm start db')
  await site.run('vm provision db --name db')
  await site.run('vm migrate db')
  t.equal(await marks('db'), 'vr vr vrr')
  const { node } = await guestOf(site, 'db')
  t.match(await site.run('volume list'), new RegExp(`site +ready +${node} +16.* db`))

  const directory = site.path('exports')
  mkdirSync(directory)
  await site.run('role update hypervisor --set', `exports.directory=${directory}`)
  await site.run('task run hypervisor export -i {"name":"db"}')
  t.equal(await marks('db'), 'vr vr vrr', 'it goes on')
  const archive = join(directory, readdirSync(directory).join())
  t.match(await site.a.try('vm import', archive), { code: 6, stderr: /there is a guest db already/ })
  await site.run('vm import', archive, 'copy', '--on', HOSTS.find(host => host !== node) ?? '')
  await site.run('vm start copy')
  t.equal(await marks('copy'), 'vr vr vrr vrrr')
  t.equal(await marks('db'), 'vr vr vrr', 'the clone has an address and a volume of its own')
  await site.run('vm stop db copy')
})

t.test('settings of both roles change one at a time, as the manual shows', async t => {
  const settingsOf = async (role: string): Promise<unknown> => (await site.json('role show', role)).item.config
  await site.run('role update hypervisor --set keepRemovedDays=30')
  await site.run('role update placement --set fence.command=["true","{name}"]')
  t.match(await settingsOf('hypervisor'), { keepRemovedDays: 30, reservedMiB: 0 })
  t.match(await settingsOf('placement'), { fence: { command: ['true', '{name}'] } })
})

t.test('a disk that has its data in a file of the next node does not arrive there', async t => {
  const {
    id,
    metadata: { node }
  } = await site.a.client.vms.get('twin')
  const next = HOSTS.find(host => host !== node) ?? ''
  const marker = join(site.node(next).dataDir, 'marker')
  const disk = join(site.node(node).dataDir, 'roles/hypervisor/disks', id, 'root.qcow2')
  runSystem('qemu-img', 'create', '-f', 'qcow2', '-o', `data_file=${marker},data_file_raw=on`, disk, '1M')
  writeFileSync(marker, 'untouched')
  const moved = await site.a.try('vm migrate twin --to', next, '--timeout', '60s')
  t.match(moved.stderr, /root.qcow2 stores its data in another file/)
  t.equal((await guestOf(site, 'twin')).node, node)
  // A start enlarges the disk to the size of its definition.
  t.match(await site.a.try('vm start twin --timeout 60s'), { stderr: /stores its data in another file/ })
  t.ok(readFileSync(marker).equals(Buffer.from('untouched')), 'the file of the node is as it was')
})
