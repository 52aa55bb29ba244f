/** Aliases, services, published ports and encrypted networks: what `placement` accepts, and where such guests go. */
import t from 'tap'
import { parseSockets } from '../../../src/hypervisor/networks/node-ports.ts'
import { closedPorts, planForwards } from '../../../src/hypervisor/networks/published-ports.ts'
import { parsePort } from '../../../src/placement/commands/definition-options.ts'
import { clearNetworkProblems } from '../../../src/placement/security-warnings.ts'
import { portText } from '../../../src/shared/exposure.ts'
import { type Network, readNetwork } from '../../../src/shared/network.ts'
import { restoreVm } from '../../../src/shared/vm.ts'
import { randomFrom } from '../../model/random.ts'
import { Cluster } from '../placement-cluster.ts'

const PORTS = { taken: [{ port: 5_432, protocol: 'tcp' }], permitted: [80], addresses: [] }
const NEW = { features: ['guest-networks', 'wireguard'], ports: PORTS }

async function start(t: { teardown: (end: () => unknown) => void }, offers: Cluster['offers']) {
  const cluster = new Cluster()
  t.teardown(async () => await cluster.role.stop())
  Object.assign(cluster.offers, offers)
  cluster.update()
  await cluster.role.settled()
  await cluster.role.ask('network-add', { name: 'lan', subnet: '10.20.0.0/24' })
  const define = async (name: string, options: object) =>
    await cluster.run('define', { name, network: ['lan'], ...options })
  const run = async (name: string, options: object): Promise<string> => {
    await define(name, options)
    await cluster.run('start', { names: [name] })
    return cluster.vm(name).parent
  }
  return { cluster, define, run }
}

t.test('a definition that cannot work is refused, and nothing is written', async t => {
  const { cluster, define } = await start(t, { a: NEW })
  await cluster.role.ask('network-add', { name: 'closed', subnet: '10.21.0.0/24', gateway: 'none' })
  for (const [options, error] of [
    [{ publish: ['22:22'] }, /port 22 is below 1024: an admin must add it to the hypervisor role's "lowPorts"/],
    [{ publish: ['7400:80'] }, /port 7400 is reserved/],
    [{ publish: ['4789:80/udp'] }, /port 4789 is reserved/],
    [{ publish: ['8080:80', '10.0.0.1:8080:81'] }, /10\.0\.0\.1:8080\/tcp is given twice/],
    [{ publish: ['8080'] }, /expected \[ADDRESS:\]PORT:PORT/],
    [{ publish: ['70000:80'] }, /ports\.0\.port/],
    [{ publish: ['127.0.0.1:8080:80'] }, /an address that other machines can reach/],
    [{ publish: ['8080:80'], network: ['closed'] }, /needs a network whose gateway is on its node/],
    [{ alias: ['db'], network: [] }, /aliases: it needs a network/],
    [{ alias: ['a b'] }, /expected a DNS label/],
    [{ service: ['shop'] }, /expected NAME:PORT/],
    [{ service: ['a:80', 'a:81'] }, /a is given twice/]
  ] as const)
    await t.rejects(define('web', options), error)
  t.same(cluster.rows, [])
})

t.test('an option replaces its list, and the command says what that removes', async t => {
  const { define } = await start(t, { a: NEW })
  await define('web', { publish: ['80:80', '8053:53/udp'], alias: ['www'] })
  t.match(await define('web', { publish: ['80:80'], alias: [''] }), {
    removed: ['removed the alias www', 'removed the published port 8053/udp']
  })
})

t.test('guests with the same port get different nodes, and none where a program has it', async t => {
  const free = { ...NEW, ports: { ...PORTS, taken: [], addresses: ['192.0.2.3'] } }
  const { cluster, define, run } = await start(t, { a: NEW, b: NEW, c: free })
  t.equal(await run('one', { publish: ['8080:80'], hint: 'a' }), 'a')
  t.not(await run('two', { publish: ['8080:80'], hint: 'a' }), 'a')
  t.equal(await run('udp', { publish: ['8080:80/udp'], hint: 'a' }), 'a')
  t.equal(await run('db', { publish: ['5432:5432'], hint: 'a' }), 'c')
  t.equal(await run('at', { publish: ['192.0.2.3:9000:80'], hint: 'a' }), 'c')
  await t.rejects(define('udp', { publish: ['8080:80'] }), /on its node a, one has the port 8080\/tcp/)
  await t.rejects(cluster.run('migrate', { names: ['two'], to: 'a' }), /one has the port 8080\/tcp/)
})

t.test('network options of a newer release are refused until the upgrade is finished', async t => {
  const { cluster, define } = await start(t, {})
  await t.rejects(define('web', { service: ['shop:80'] }), /hivemind upgrade finish/)
  const encrypted = { name: 'x', subnet: '10.21.0.0/24', encrypted: true }
  await t.rejects(cluster.role.ask('network-add', encrypted), /hivemind upgrade finish/)
})

t.test('a node that cannot encrypt gets no guest of an encrypted network, and an old one no address', async t => {
  const { cluster, run } = await start(t, { b: { ...NEW, features: ['guest-networks'] }, c: NEW })
  await cluster.role.ask('network-add', { name: 'x', subnet: '10.21.0.0/24', encrypted: true })
  t.equal(await run('web', { network: ['x'], hint: 'b' }), 'c')
  t.match(await cluster.role.ask('network-show', { name: 'x' }), [{ name: 'b' }, { name: 'c' }, { name: 'web' }])
  const bridged = { name: 'y', subnet: '10.22.0.0/24', bridge: 'br0', encrypted: true }
  await t.rejects(cluster.role.ask('network-add', bridged), /only a VXLAN can be/)
})

const lan = (more: object = {}): Network =>
  readNetwork({
    id: 'N',
    name: 'lan',
    definition: { subnet: '10.20.0.0/24', gateway: '10.20.0.1', ...more }
  }) as Network

t.test('a node keeps its own ports, whatever the log says', async t => {
  const guest = (name: string, port: string) =>
    restoreVm(name, name, { networks: [{ network: 'lan', address: '10.20.0.9' }], ports: [parsePort(port)] })
  const guests = [guest('a', '8080:80'), guest('b', '8080:80'), guest('c', '22:22'), guest('d', '9000:80')]
  const { forwards, refused } = planForwards(guests, [lan()], {
    taken: [{ port: 9_000, protocol: 'tcp' }],
    permitted: [],
    addresses: []
  })
  t.same(forwards, [{ port: 8_080, target: 80, protocol: 'tcp', to: '10.20.0.9' }])
  t.match(Object.fromEntries(refused), { b: /another guest/, c: /below 1024/, d: /a program of the node/ })
})

t.test('only the UDP ports of a stopped guest are closed, and none that somebody else uses', async t => {
  const ports = ['8000:53', '8001:53/udp', '8002:53/udp', '8003:53/udp'].map(text => parsePort(text))
  const idle = restoreVm('a', 'a', { networks: [{ network: 'lan', address: '10.20.0.9' }], ports })
  const node = { taken: [{ port: 8_002, protocol: 'udp' as const }], permitted: [], addresses: [] }
  const open = { port: 8_003, target: 53, protocol: 'udp', to: '10.20.0.8' } as const
  t.same(closedPorts([idle], [lan()], node, [open]), [{ ...open, port: 8_001, to: '10.20.0.9', isClosed: true }])
})

t.test('ports that listen at loopback or only for IPv6 are not taken', async t => {
  const table = [
    '00000000:0016 00000000:0000 0A',
    '0100007F:1538 00000000:0000 0A',
    '0500000A:1F90 00000000:0000 0A',
    '0500000A:1F91 0600000A:0050 01',
    `${'0'.repeat(32)}:0050 ${'0'.repeat(32)}:0000 0A`,
    `${'0'.repeat(24)}01000000:0051 ${'0'.repeat(32)}:0000 0A`
  ]
    .map((line, at) => `   ${at}: ${line} 00000000:00000000`)
    .join('\n')
  t.same(parseSockets(table, 'tcp').map(portText), ['22/tcp', '10.0.0.5:8080/tcp', '80/tcp'])
})

t.test('a published port is read as it was written, and other text is refused', async t => {
  const next = randomFrom(1)
  const below = (limit: number): number => Math.floor(next() * limit)
  const wrong = Array.from(
    { length: 500 },
    () =>
      ({
        ...(below(2) === 0 ? {} : { address: `10.0.${below(256)}.${below(256)}` }),
        port: 1 + below(65_535),
        target: 1 + below(65_535),
        protocol: below(2) === 0 ? 'tcp' : 'udp'
      }) as const
  ).filter(port => {
    const text = portText(port).replace('/', `:${port.target}/`)
    const at = below(text.length)
    try {
      return parsePort(`${text.slice(0, at)}${' \n;"-x'[below(6)]}${text.slice(at)}`)
    } catch {}
    return JSON.stringify(parsePort(text)) !== JSON.stringify(port)
  })
  t.same(wrong, [])
})

t.test('an unencrypted network is a problem between public addresses, or if it is of an application', async t => {
  const problems = (network: Network, ...hosts: string[]) =>
    clearNetworkProblems({
      networks: [network],
      nodeAddresses: hosts.map(node => ({ id: node, network: 'N', node, address: '' })),
      members: new Map(hosts.map(id => [id, { id, name: id, addresses: [`${id}:7400`], reachable: true }]))
    })
  t.match(problems(lan(), '10.0.0.1', '203.0.113.5'), [{ type: 'network-unencrypted', cause: /of 203\.0\.113\.5:/ }])
  t.same(problems(lan({ encrypted: true }), '10.0.0.1', '203.0.113.5'), [])
  t.same(problems(lan(), '10.0.0.1', '172.31.0.1', '100.64.0.1'), [])
  t.match(problems(lan({ isolated: true }), '10.0.0.1', '10.0.0.2'), [{ cause: /spans the nodes 10.0.0.1, 10.0.0.2:/ }])
  t.same(problems(lan({ isolated: true }), '10.0.0.1'), [])
  t.same(problems(lan(), '203.0.113.5'), [], 'nothing leaves a single node')
})
