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
import { Cleanup, runSystem } from '../rig/cleanup.ts'
import { until } from '../rig/fleet.ts'
import { guestsUnavailable, HOSTS, VmHosts } from '../rig/steps/guests.ts'

const skip = guestsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const cleanup = new Cleanup()
const cluster = new VmHosts(cleanup)
const { fleet, network } = cluster
t.teardown(async () => {
  for (const name of ['web', 'twin', 'db', 'copy', 'box']) await fleet.run('a', ['vm', 'stop', name])
  await fleet.stop()
  cleanup.run()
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

t.test('three hypervisors', () => cluster.start())

t.test('a virtual machine starts, answers, restarts, moves while it runs, and ends', async t => {
  const define = ['vm', 'define', 'web', '--image', 'demo', '--memory', '96M', '--disk', '64M', '--network', 'lan']
  await cluster.hivemind(...define)
  await cluster.hivemind('vm', 'start', 'web')
  const { state, node, address } = await cluster.guest('web')
  t.equal(state, 'running')
  for (const host of HOSTS) t.match(await cluster.answer(host, address, /web/), /"boots":1,"writes":0/)
  await cluster.ask('a', address, 'x')
  await cluster.hivemind('vm', 'reboot', 'web')
  t.match(await cluster.answer('b', address, /"boots":2/), /"writes":1/)

  const next = HOSTS.find(host => host !== node) ?? ''
  const count = ping(HOSTS.find(host => host !== node && host !== next) ?? '', address)
  await cluster.hivemind('vm', 'migrate', 'web', '--to', next)
  await delay(1_000)
  const { sent, lost } = await count()
  t.comment(`${lost} of ${sent} pings were lost`)
  t.ok(sent - lost > 3)
  t.equal((await cluster.guest('web')).node, next)
  t.match(await cluster.answer('a', address, /web/), /"boots":2,"writes":1/, 'it has not restarted, and has its disk')

  t.match(await cluster.hivemind('vm', 'stop', 'web', '--dry-run'), /web: would stop/)
  t.match(await cluster.hivemind('vm', 'snapshot', 'web', 'one', '--dry-run'), /would create the snapshot one/)
  t.match(await fleet.run('a', ['vm', 'snapshot-remove', 'web', 'one']), { code: 5, stderr: /no snapshot "one"/ })
  t.match(await cluster.answer('a', address, /web/), /"boots":2/, 'dry runs have changed nothing')

  const vm = await fleet.agent('b').client.vms.get('web')
  await vm.snapshot('two')
  t.match(await vm.snapshots(), [{ name: 'two' }])
  t.match(await fleet.run('a', ['vm', 'exec', 'web', 'true']), { stderr: /the driver qemu runs no programs/ })

  const archive = join(fleet.directory, 'web.tar.gz')
  const prefix = ['sh', '-c', `"$@" > ${archive}`, 'sh']
  t.match(await fleet.run('a', ['vm', 'export', 'web', '-'], { prefix }), { code: 0, stderr: /exported web to stdout/ })
  await cluster.hivemind('vm', 'import', archive, 'twin')
  await cluster.hivemind('vm', 'start', 'twin')
  t.match(await cluster.answer('a', (await cluster.guest('twin')).address, /twin/), /"boots":3,"writes":1/, 'a clone')
  await cluster.hivemind('vm', 'stop', 'twin')

  await cluster.hivemind('vm', 'shutdown', 'web')
  t.equal((await cluster.guest('web')).state, 'stopped')
  t.match(await cluster.hivemind('vm', 'logs', 'web'), /Power down/)
  await vm.restore('two')
  await vm.removeSnapshot('two')
  t.same(await vm.snapshots(), [])
  await cluster.hivemind('vm', 'undefine', 'web')
  await t.rejects(cluster.guest('web'))
  t.equal((await fleet.run('a', ['vm', 'show', 'web'])).code, 5)
})

t.test('a container starts, answers, moves and ends', async t => {
  const define = ['vm', 'define', 'box', '--driver', 'container', '--image', 'box', '--memory', '64M']
  const variables = ['--environment', 'OPTS=a=1,b=2', '--environment', 'LIST=one,two']
  await cluster.hivemind(...define, '--network', 'lan', ...variables)
  t.match(await cluster.hivemind('vm', 'show', 'box'), /OPTS +a=1,b=2\n +LIST +one,two|LIST +one,two\n +OPTS +a=1,b=2/)
  t.match(await cluster.hivemind(...define, '--environment', 'LIST=one'), /removed the environment variable OPTS/)
  await cluster.hivemind('vm', 'start', 'box')
  const { node, address } = await cluster.guest('box')
  for (const host of HOSTS) await cluster.answer(host, address, /hello from a container/)
  await cluster.hivemind('vm', 'migrate', 'box')
  t.not((await cluster.guest('box')).node, node)
  await cluster.answer('a', address, /hello from a container/)
  await cluster.hivemind('vm', 'stop', 'box')
  t.equal((await cluster.guest('box')).state, 'stopped')
  await cluster.hivemind('vm', 'undefine', 'box')
  t.same(cluster.processes(), [])
})

t.test('containers of an encrypted network find each other, and a route and a port follow them', async t => {
  const hivemind = cluster.hivemind.bind(cluster)
  await hivemind('network', 'add', 'shop', '10.21.0.0/24', '--encrypted', '--dns', '198.18.0.53')
  await hivemind('role', 'enable', 'nginx', '--on', 'c', '--set', 'port=8088')
  await hivemind('role', 'enable', 'dns', '--on', 'c', '--set', 'listen=0.0.0.0:53')
  await hivemind('route', 'add', '*', '--to', 'service:shop', '--https', 'off')
  const box = ['--driver', 'container', '--image', 'box', '--memory', '64M', '--network', 'shop']
  for (const name of ['shop-1', 'shop-2'])
    await hivemind('vm', 'define', name, ...box, '--hint', 'a', '--alias', 'pool', '--service', 'shop:80')
  const relay =
    'until /bin/busybox wget -O /srv/index.html http://pool/; do /bin/busybox sleep 0.2; done; ' +
    'exec /bin/busybox httpd -f -h /srv'
  const command = JSON.stringify(['/bin/busybox', 'sh', '-c', relay])
  await hivemind('vm', 'define', 'shop-relay', ...box, '--hint', 'c', '--publish', '8080:80', '--command', command)
  await hivemind('vm', 'start', 'shop-*')
  t.match(await cluster.answer('b', `${network.ip('c')}:8080`, /hello/), /hello from a container/)

  const balancer = `${network.ip('c')}:8088`
  const instances = async (...nodes: readonly string[]) =>
    await until(`instances on ${nodes}`, async () => {
      const { item } = JSON.parse((await fleet.run('c', ['route', 'test', 'http://shop.test/', '-o', 'json'])).stdout)
      return (
        (item.instances ?? [])
          .map(({ node }: { node: string }) => node)
          .sort()
          .join() === nodes.join()
      )
    })
  await instances('a', 'a')
  await cluster.answer('b', balancer, /hello/)
  await hivemind('vm', 'stop', 'shop-1')
  await hivemind('vm', 'migrate', 'shop-2', '--to', 'b')
  await instances('b')
  await cluster.answer('a', balancer, /hello/)
  const { address } = await cluster.guest('shop-2')
  await until(
    'the role dns to name only the guest that runs',
    async () =>
      runSystem(...network.prefix('b'), 'kdig', `@${network.ip('c')}`, '+short', 'pool.guest.hive.internal').trim() ===
      address
  )

  await hivemind('vm', 'stop', 'shop-*')
  await hivemind('vm', 'undefine', 'shop-*')
  await hivemind('network', 'remove', 'shop')
})

t.test('a volume keeps its files through a new installation, a move, an export and an import', async t => {
  // Each start leaves a mark in the volume, and one in the files of the container.
  const script =
    'echo -n " v" >> /srv/index.html; echo -n r >> /root; cat /root >> /srv/index.html; ' +
    'exec /bin/busybox httpd -f -h /srv'
  const marks = async (name: string): Promise<string> =>
    (await cluster.answer('a', (await cluster.guest(name)).address, /hello/)).replace('hello from a container ', '')
  await cluster.hivemind('volume', 'define', 'site', '--size', '16M')
  await cluster.hivemind(
    'vm',
    'define',
    'db',
    '--driver',
    'container',
    '--image',
    'box',
    '--memory',
    '64M',
    '--disk',
    '16M',
    '--network',
    'lan',
    '--volume',
    'site:/srv',
    '--command',
    JSON.stringify(['/bin/busybox', 'sh', '-c', script])
  )
  await cluster.hivemind('vm', 'start', 'db')
  await cluster.hivemind('vm', 'provision', 'db', '--name', 'db')
  await cluster.hivemind('vm', 'migrate', 'db')
  t.equal(await marks('db'), 'vr vr vrr')
  const { node } = await cluster.guest('db')
  t.match(await cluster.hivemind('volume', 'list'), new RegExp(`site +ready +${node} +16.* db`))

  const directory = join(fleet.directory, 'exports')
  mkdirSync(directory)
  await cluster.hivemind('role', 'update', 'hypervisor', '--set', `exports.directory=${directory}`)
  await cluster.hivemind('task', 'run', 'hypervisor', 'export', '-i', '{"name":"db"}')
  t.equal(await marks('db'), 'vr vr vrr', 'it goes on')
  const archive = join(directory, readdirSync(directory).join())
  t.match(await fleet.run('a', ['vm', 'import', archive]), { code: 6, stderr: /there is a guest db already/ })
  await cluster.hivemind('vm', 'import', archive, 'copy', '--on', HOSTS.find(host => host !== node) ?? '')
  await cluster.hivemind('vm', 'start', 'copy')
  t.equal(await marks('copy'), 'vr vr vrr vrrr')
  t.equal(await marks('db'), 'vr vr vrr', 'the clone has an address and a volume of its own')
  await cluster.hivemind('vm', 'stop', 'db', 'copy')
})

t.test('settings of both roles change one at a time, as the manual shows', async t => {
  const settingsOf = async (role: string): Promise<unknown> =>
    JSON.parse(await cluster.hivemind('role', 'show', role, '-o', 'json')).item.config
  await cluster.hivemind('role', 'update', 'hypervisor', '--set', 'keepRemovedDays=30')
  await cluster.hivemind('role', 'update', 'placement', '--set', 'fence.command=["true","{name}"]')
  t.match(await settingsOf('hypervisor'), { keepRemovedDays: 30, reservedMiB: 0 })
  t.match(await settingsOf('placement'), { fence: { command: ['true', '{name}'] } })
})

t.test('a disk that has its data in a file of the next node does not arrive there', async t => {
  const {
    id,
    metadata: { node }
  } = await fleet.agent('a').client.vms.get('twin')
  const next = HOSTS.find(host => host !== node) ?? ''
  const marker = join(fleet.agent(next).dataDir, 'marker')
  const disk = join(fleet.agent(node).dataDir, 'roles/hypervisor/disks', id, 'root.qcow2')
  runSystem('qemu-img', 'create', '-f', 'qcow2', '-o', `data_file=${marker},data_file_raw=on`, disk, '1M')
  writeFileSync(marker, 'untouched')
  const moved = await fleet.run('a', ['vm', 'migrate', 'twin', '--to', next, '--timeout', '60s'])
  t.match(moved.stderr, /root.qcow2 has its data in another file/)
  t.equal((await cluster.guest('twin')).node, node)
  // A start enlarges the disk to the size of its definition.
  t.match(await fleet.run('a', ['vm', 'start', 'twin', '--timeout', '60s']), { stderr: /has its data in another file/ })
  t.ok(readFileSync(marker).equals(Buffer.from('untouched')), 'the file of the node is as it was')
})
