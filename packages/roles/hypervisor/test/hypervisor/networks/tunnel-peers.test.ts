/**
 * Goal: a peer can neither break the tunnels of others, nor reach more than hivemind's ports. Method: real WireGuard
 * and nftables between two network namespaces. The nodes have no network of guests, as is possible beside NAT.
 */
import { GUEST_NETWORKS } from '@hivemind/contracts'
import t from 'tap'
import { PROBE_PORT } from '../../../src/hypervisor/networks/resolver/scopes.ts'
import { Host } from './hosts.ts'
import { A, B, siteUnavailable } from './network-site.ts'

const skip = siteUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const TRANSFERS = 7_456
const MIGRATION = 49_215
const DATABASE = 5_432
const VALID_KEY = Buffer.alloc(32, 1).toString('base64')
const ANSWER_MS = 30_000
const SILENCE_MS = 500
const [a, b] = await Promise.all([new Host().ready(), new Host().ready()])
t.teardown(async () => await Promise.all([a.stop(), b.stop()]))

/** Tell both nodes about each other, and about a third one with the key that it has reported. */
async function update({ reportedKey = VALID_KEY, transferPort = TRANSFERS } = {}): Promise<void> {
  const besideNat = [
    { node: 'a', hosts: [A], publicKey: await a.call('publicKey') },
    { node: 'b', hosts: [B], publicKey: await b.call('publicKey') },
    { node: 'c', hosts: [], publicKey: GUEST_NETWORKS.schema.parse({ node: { publicKey: reportedKey } }).publicKey }
  ]
  for (const [self, host] of Object.entries({ a, b }))
    await host.call('update', { cluster: 'C', self, networks: [], networkNodes: [], besideNat, transferPort })
}

const connect = async (port: number, timeoutMs: number): Promise<string | undefined> =>
  await a.call('connect', (await a.call('tunnelAddressOf', 'b')) ?? B, port, timeoutMs)

t.before(async () => {
  await a.call('ip', `link add eth0 type veth peer name eth0 netns ${b.pid}`)
  for (const [host, address] of [
    [a, A],
    [b, B]
  ] as const)
    await host.call('ip', `address add ${address}/24 dev eth0\nlink set eth0 up`)
  for (const port of [TRANSFERS, MIGRATION, DATABASE]) await b.call('listen', port)
  await update() // This makes the keys.
  await update()
})

t.test('no reported key keeps a node from updating its peers', async t => {
  for (const reportedKey of [`${'B'.repeat(43)}=`, `${'A'.repeat(43)}=`, (await a.call('publicKey')) ?? '']) {
    await update({ reportedKey })
    t.equal(await a.call('tunnelFailure'), null, reportedKey)
  }
})

t.test('every valid key is taken', async t => {
  const keys = Array.from({ length: 16 }, (_, byte) => Buffer.alloc(32, byte).toString('base64'))
  t.strictSame(
    keys.map(publicKey => GUEST_NETWORKS.schema.parse({ node: { publicKey } }).publicKey),
    keys
  )
})

t.test('transfers, migrations and probes pass the tunnel', async t => {
  for (const port of [TRANSFERS, MIGRATION]) t.equal(await connect(port, ANSWER_MS), 'open')
  t.equal(await connect(PROBE_PORT, ANSWER_MS), 'ECONNREFUSED')
})

t.test('another program on [::] is closed to the tunnel, and only to that', async t => {
  t.equal(await connect(DATABASE, SILENCE_MS), 'silent')
  t.equal(await b.call('connect', '::1', DATABASE, ANSWER_MS), 'open')
})

t.test('of UDP only VXLAN arrives, also in fragments', async t => {
  const address = await a.call('tunnelAddressOf', 'b')
  for (const port of [53, 4_789])
    await a.call('shell', `bash -c 'head -c 3000 /dev/zero > /dev/udp/${address}/${port}'`)
  await connect(TRANSFERS, ANSWER_MS) // The datagrams are ahead of this connection.
  t.match(await b.call('shell', 'grep Udp6NoPorts /proc/net/snmp6'), /\s1\n/)
})

t.test('the filter follows the port of transfers', async t => {
  await update()
  await update({ transferPort: 0 })
  await b.call('admitTransfers')
  t.equal(await connect(TRANSFERS, SILENCE_MS), 'silent')
})

/** Let node b find all its programs but one. */
async function hide(program: 'wg' | 'nft'): Promise<void> {
  await b.call('setPath', process.env['PATH'] ?? '')
  const directory = `/run/without-${program}`
  const names = 'ip nft wg wireguard-go setsid sh'.replace(program, '')
  await b.call('shell', `mkdir ${directory}; for name in ${names}; do ln -s $(command -v $name) ${directory}; done`)
  await b.call('setPath', directory)
}

t.test('the filter returns after a firewall has removed all rules, even if wg fails', async t => {
  await hide('wg')
  await b.call('repair')
  t.equal(await connect(DATABASE, SILENCE_MS), 'silent')
})

t.test('the filter goes with the tunnel', async t => {
  await b.call('leave')
  t.equal(await b.call('nft'), '')
})

t.test('a tunnel that cannot be filtered gets no peers', async t => {
  await hide('nft')
  await update()
  t.match(await b.call('tunnelFailure'), /nft/)
  t.equal(await b.call('shell', 'wg show all peers'), '')
})
