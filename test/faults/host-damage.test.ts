/**
 * Goal: what harms an application on its host is repaired, or is named with a remedy that works. Method: two real
 * agents in networks of their own; `worker` on a fetches a large file from `db` on b.
 *
 * Roles: deployer, hypervisor.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { commandLineOf, sendSignal } from '@hivemind/system'
import t from 'tap'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { topOf } from '../rig/clients/why.ts'
import { enterOwnNetwork, expectOk, run, runSystem, unavailable, until } from '../rig/index.ts'
import { appSite, appsUnavailable, containersOf } from '../rig/steps/applications.ts'

const skip = appsUnavailable() || unavailable('wg', 'wireguard-go')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const { network } = site

const on = (host: string, script: string): string => runSystem(...network.prefix(host), 'sh', '-c', script).trim()
const inside = async (service: string, script: string): Promise<string> =>
  expectOk(await run(['app', 'exec', 'shop', service, '--data-dir', site.a.dataDir, '--', '/bin/sh', '-c', script]))
    .stdout
const works = async (): Promise<unknown> =>
  await until(
    'the download',
    async () =>
      (await inside('worker', 'timeout 2 wget -qO /dev/null http://db:8000/bin/sh && echo done')) === 'done\n',
    60_000
  )
const problems = async () => (await site.living.client.call('problem-list')).items
const problem = async (type: string, cause: RegExp) =>
  await until(
    `${type} ${cause}`,
    async () => (await problems()).find(one => one.type === type && cause.test(one.cause)),
    60_000
  )
const firewall = (host: string, hook: string, rule: string): string =>
  on(
    host,
    'nft "add table inet other; ' +
      `add chain inet other c { type filter hook ${hook} priority 0; }; flush chain inet other c; add rule inet other c ${rule}"`
  )

function signal(host: string, program: string, name: NodeJS.Signals): void {
  for (const pid of network.processesOf(host))
    if (basename(commandLineOf(pid)[0] ?? '') === program) sendSignal(pid, name)
}

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  const image = site.path('box.tar')
  const file = site.path('compose.yaml')
  const service = (node: string): string =>
    'image: box, stop_grace_period: 1s, storage_opt: { size: 64M }, ' +
    `deploy: { placement: { constraints: [node.labels.host == ${node}] } }`
  writeFileSync(
    image,
    dockerArchive({ Cmd: ['/bin/sh', '-c', 'httpd -f -p 8000 -h /'] }, [
      [{ type: 'file', name: 'bin/sh', text: readFileSync('/bin/busybox') }]
    ])
  )
  writeFileSync(
    file,
    `name: shop
services:
  worker: { ${service('a')} }
  db: { ${service('b')}, volumes: ["data:/data"] }
volumes: { data: { x-hivemind: { size: 64M } } }
`
  )
  for (const host of ['a', 'b']) await site.run('node tag', host, `host=${host}`)
  await site.run('role enable hypervisor')
  await site.run('image import box', image)
  await site.run('apply -f', file, '--yes')
  await works()
})

t.test('what somebody removes comes back long before the slow check, and only that is reported', async t => {
  const [bridge, port] = [/hn\w{4}b\w+/, /hg\w{4}p\w+/].map(name => name.exec(on('b', 'ip link'))?.[0])
  const state = (): string =>
    on(
      'b',
      'nft list tables | sort; ip route; cat /proc/sys/net/ipv4/ip_forward; ' +
        `ip -oneline link show up master ${bridge} | wc -l`
    )
  const before = state()
  const log = join(site.b.dataDir, 'agent.log')
  for (const harm of [
    'nft flush ruleset',
    `ip address flush dev ${bridge}`,
    `ip route flush dev ${bridge}`,
    `ip link set ${port} down`,
    'echo 0 > /proc/sys/net/ipv4/ip_forward',
    `ip link delete ${bridge}`
  ]) {
    on('b', harm)
    const startMs = performance.now()
    await until(harm, () => state() === before, 10_000)
    t.comment(`${harm}: back after ${Math.round(performance.now() - startMs)} ms`)
    // A repair that is still under way would mend the second harm too, without ever seeing it.
    await until('the end of the first repair', () => readFileSync(log, 'utf8').includes('restored the nftables rules'))
  }
  await works()
  await problem('network-repaired', /nftables rules.*the address .* on the bridge/)
  t.same(
    (await problems()).map(({ type, object }) => `${type} ${object}`),
    ['network-repaired node/b']
  )
})

t.test('resolvers and tunnels that are frozen or killed work again', async t => {
  for (const name of ['SIGSTOP', 'SIGKILL'] as const) {
    for (const program of ['dnsmasq', 'wireguard-go']) signal('a', program, name)
    await t.resolves(works(), name)
  }
})

t.test('a closed port is named with both nodes, and explains the application', async t => {
  firewall('b', 'input', 'udp dport 7457 drop')
  await problem('tunnel-fails', /between a and b on UDP port 7457/)
  t.match(topOf((await site.try('why shop')).stdout), /no packet passes the tunnel between a and b/)
})

t.test('a small MTU, a dropping firewall and harmed containers are named, and the remedies work', async t => {
  firewall('b', 'input', 'meta l4proto udp meta length gt 1400 drop')
  await inside('db', 'echo orders > /data/marker')
  const mounts = readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .filter(line => line.includes(site.directory))
  const [device = '', point] = mounts.find(line => line.includes('volume-shop_data'))?.split(' ') ?? []
  on('b', `mount -o remount,ro ${point}`)
  firewall('a', 'forward', 'drop')
  await inside('worker', `while :; do timeout 1 nc ${network.ip('client')} 9; sleep 1; done > /dev/null 2>&1 &`)
  await problem('firewall-drops', /another firewall on a drops the packets that the node forwards/)
  await problem('guest-impaired', /its volume shop_data has become read-only/)
  const runc = `runc --root ${containersOf(site, 'a')[0]}/runc`
  on('a', `nft delete table inet other; ${runc} pause $(${runc} list --quiet)`)
  rmSync(readFileSync(`/sys/block/${basename(device)}/loop/backing_file`, 'utf8').trim())
  const commandOf = ({ remedy }: { readonly remedy: string }): string => /\((.*)\)/.exec(remedy)?.[1] ?? 'false'
  const lowerMtu = commandOf(await problem('tunnel-fails', /an MTU of 1388 works/)).replace('DEVICE', 'eth0')
  for (const host of ['a', 'b']) on(host, lowerMtu)
  await problem('guest-impaired', /worker.* it is frozen/)
  await problem('guest-impaired', /db.* has the MTU 1370, but the network now has 1258/)
  on('b', commandOf(await problem('disk-deleted', /the file of its volume shop_data was deleted/)))
  await site.run('app restart shop')
  await works()
  t.equal(await inside('db', 'touch /data/new && cat /data/marker'), 'orders\n')
  await until('no problems', async () => (await problems()).length === 0, 90_000)
  t.match(await site.run('problems --since 1h'), /b has restored/)
})

t.test('a foreign route, lost routes, an emptied image and an emptied volume are named, and can be cured', async t => {
  const [bundle = '', other = ''] = ['a', 'b'].map(host => containersOf(site, host)[0])
  const { pid } = JSON.parse(readFileSync(join(bundle, 'run.json'), 'utf8')) as { pid: number }
  const subnet = /^(\d+\.\d+)\.(\d+)\.0\/22 dev hn/m.exec(on('a', 'ip route')) ?? []
  const routes = [0, 2].map(half => `${subnet[1]}.${Number(subnet[2]) + half}.0/23 via ${network.ip('client')}`)
  for (const route of routes) on('a', `ip r add ${route}`)
  on('a', `nsenter -t ${pid} -n ip r flush table main`)
  on('b', `rm -r ${other}/mounts/volume-shop_data/data`)
  await problem('network-fails', new RegExp(`on a: .*${routes[0]}`))
  await problem('guest-impaired', /worker.* has lost its route 0\.0\.0\.0\/0 via/)
  const layers = JSON.parse(readFileSync(join(bundle, 'lower.json'), 'utf8')) as ReadonlyArray<{ path: string }>
  for (const { path } of layers) on('a', `find ${dirname(path)} -type f -delete`)
  const { remedy } = await problem('disk-deleted', /shop_data has lost its data directory/)
  await problem('guest-impaired', /worker.* the files of its image were deleted/)
  t.strictSame(
    (await problems()).filter(({ type }) => type === 'tunnel-fails'),
    []
  )
  for (const route of routes) on('a', `ip r delete ${route}`)
  await site.run(remedy.replace(/.*: hivemind /, ''), '--yes')
  await site.run('app restart shop worker')
  await works()
  await until(
    'only the replaced volume to be left',
    async () => (await problems()).map(({ type }) => type).join() === 'kept-disks',
    90_000
  )
})
