/**
 * Goal: a pull, a certificate, an alert and a pool's machine come about although servers fail, are far away, or lie
 * behind a proxy. Method: two clusters of one real agent each, in network namespaces. This process has a
 * registry, pebble, a webhook and a provider. Node a meets faults; node b has no route to them, but Debian's tinyproxy.
 *
 * Roles: certificates, deployer, fleet, hypervisor, nginx, notifier.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect, createServer as createTcpServer, type Server } from 'node:net'
import { pipeline } from 'node:stream'
import { text } from 'node:stream/consumers'
import { connect as connectToAgent } from '@hivemind/api'
import { runProbe } from '@hivemind/system'
import t from 'tap'
import { OciLayout, randomLayer } from '../../packages/roles/hypervisor/test/support/oci-layout.ts'
import { lacksForRegistry, push, startRegistry } from '../../packages/roles/hypervisor/test/support/registry.ts'
import { tarArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { FakeProvider, TOKEN } from '../../packages/sdk/clouds/test/fake-provider.ts'
import { get } from '../rig/clients/steady-clients.ts'
import { type CommandResult, enterOwnNetwork, expectOk, run, runSystem, unavailable, until } from '../rig/index.ts'
import { Pebble } from '../rig/programs/pebble.ts'
import { applyFile, appSite, appsUnavailable, containersOf } from '../rig/steps/applications.ts'
import { Front } from './front.ts'

const skip = appsUnavailable() || lacksForRegistry() || unavailable('pebble', 'tinyproxy')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork({ hidesMounts: true })

const site = appSite({ t })
const { network, directory } = site

/** Two addresses of this process. No node has a route to the second. */
const NEAR = network.ip('client')
const HIDDEN = '198.19.0.1'
const PROXY = `http://ann:secret@${NEAR}:3128`
const DEAD = 'http://127.0.0.1:1'
const WAIT_MS = 240_000
network.configure('client', `address add ${HIDDEN}/32 dev lo`)

const keyFile = `${directory}/front.key`
const caFile = `${directory}/front.crt`
runSystem(
  'openssl',
  'req',
  '-x509',
  '-newkey',
  'ec',
  '-pkeyopt',
  'ec_paramgen_curve:P-256',
  '-noenc',
  '-keyout',
  keyFile,
  '-out',
  caFile,
  '-subj',
  '/CN=front',
  '-addext',
  `subjectAltName=IP:${NEAR},IP:${HIDDEN},DNS:far.test`
)

const registry = await startRegistry(directory)
const layout = new OciLayout(`${directory}/layout`)
const files = tarArchive(['sleep', 'echo'].map(name => ({ type: 'file', name, text: readFileSync('/bin/busybox') })))
const layers = [randomLayer('one', 1_000), randomLayer('two', 1_000), files]
layout.tag('web', layout.image(layers, { Cmd: ['/sleep', '3600'] }))
await push(`oci:${layout.path}:web`, registry, 'web:1')

writeFileSync(`${directory}/tinyproxy.conf`, `Listen ${NEAR}\nPort 3128\nTimeout 600\nBasicAuth ann secret\n`)
spawn('tinyproxy', ['-d', '-c', `${directory}/tinyproxy.conf`], { stdio: 'ignore' })
await until('tinyproxy', async () => (await runProbe({ type: 'tcp', host: NEAR, port: 3128 }, { timeoutMs: 1_000 })).ok)

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return (server.address() as AddressInfo).port
}

async function openFront(target: string, address: string, fails: boolean): Promise<Front> {
  const front = new Front(target, { key: readFileSync(keyFile), cert: readFileSync(caFile) }, fails)
  await front.listen(address)
  site.cleanup.add(() => front.close())
  return front
}

const SITES = [
  { node: 'a', how: 'although every third request fails', address: NEAR, fails: true, env: { HTTPS_PROXY: DEAD } },
  { node: 'b', how: 'with a proxy as the only way out', address: HIDDEN, fails: false, env: { HIVEMIND_PROXY: PROXY } }
]

t.before(async () => {
  for (const { node, env } of SITES) {
    const { address, prefix } = await site.add(node)
    const words = ['init', '--name', node, '--listen', address]
    await site.node(node).run(words, { prefix, env: { ...env, NODE_EXTRA_CA_CERTS: caFile } })
    site.node(node).adoptAgent()
    for (const role of ['hypervisor', 'nginx', 'hivemind-notifier --set afterSeconds=0'])
      await site.node(node).run(`role enable ${role}`)
  }
})

for (const { node, how, address, fails } of SITES) {
  t.test(`apply pulls an image ${how}`, async t => {
    const front = await openFront(`http://127.0.0.1:${registry.port}`, address, fails)
    const web = { image: `${front.host}/web:1`, mem_limit: '32M', stop_signal: 'SIGKILL' }
    writeFileSync(`${directory}/compose.yaml`, JSON.stringify({ name: 'shop', services: { web } }))
    expectOk(await applyFile(site, `${directory}/compose.yaml`, ['--yes'], node))
    t.equal(containersOf(site, node).length, 1)
    t.strictSame(front.faults, fails ? [429, 503, 'cut'] : [])
  })

  t.test(`a route gets its certificate ${how}`, async t => {
    const host = network.ip(node)
    const pebble = new Pebble(mkdtempSync(`${directory}/pebble-`))
    t.teardown(async () => await pebble.stop())
    await pebble.start(await listen(createTcpServer(socket => pipeline(socket, connect(80, host), socket, () => {}))))
    const front = await openFront(pebble.url, address, fails)
    await site.node(node).run(`role enable certificates --set agreed=true --set directory=https://${front.host}/dir`)
    const shop = createServer((_, answer) => answer.end('hi'))
      .listen(0, NEAR)
      .unref()
    await once(shop, 'listening')
    await site.node(node).run(`route add shop.test --to http://${NEAR}:${(shop.address() as AddressInfo).port}`)
    const visit = { host, port: 443, headers: { host: 'shop.test' }, servername: 'shop.test', ca: await pebble.root() }
    t.equal(await until('the certificate', async () => await get(visit), WAIT_MS), '200 hi')
    t.equal(new Set(front.faults).size, fails ? 3 : 0)
  })

  t.test(`an alert arrives ${how}`, async t => {
    const notices: string[] = []
    const port = await listen(
      createServer((asked, answer) => {
        void text(asked).then(notice => answer.end(String(notices.push(notice))))
      })
    )
    const front = await openFront(`http://127.0.0.1:${port}`, address, fails)
    await site
      .node(node)
      .run('secret set hivemind-webhook --roles hivemind-notifier', { input: `https://${front.host}/hook` })
    await site.node(node).run(`route add dead.test --to http://${NEAR}:9`) // The CA is gone, so its order fails.
    await until('the alert', async () => notices.some(notice => notice.includes('dead.test')), WAIT_MS)
    t.equal(front.faults.length > 0, fails)
  })

  t.test(`a pool orders its machine once ${how}`, async t => {
    await using provider = await new FakeProvider('hetzner').listen()
    const front = await openFront(provider.url, address, fails)
    front.cutsNextPost = fails // The worst case: the machine exists, and the role has not heard of it.
    await site.node(node).run('secret set hetzner-token --roles fleet', { input: TOKEN })
    await site.node(node).run('secret set fleet-user-data --roles fleet', { input: '{{token}}' })
    await site.node(node).run(`role enable fleet --set providers.hetzner.url=https://${front.host}/v1`)
    await site
      .node(node)
      .run('pool add px --provider hetzner --region ams3 --size small --image 2136 --minimum 1 --maximum 2')
    await until('the machine', async () => /booting/.test(await site.node(node).run('fleet list')), WAIT_MS)
    t.strictSame(
      provider.requests.filter(line => !line.startsWith('GET')),
      ['POST /v1/servers']
    )
    t.equal(provider.machines.size, 1)
  })
}

t.test('a role reaches a server with several addresses whose handshake takes a second', async t => {
  const port = await listen(createServer((_, answer) => answer.end()))
  const front = await openFront(`http://127.0.0.1:${port}`, NEAR, false)
  const hosts = [NEAR, HIDDEN, '2001:db8::1'].map(address => `${address} far.test\n`).join('')
  writeFileSync(`${directory}/hosts`, `127.0.0.1 localhost\n${hosts}`)
  runSystem('mount', '--bind', `${directory}/hosts`, '/etc/hosts') // Only in the mount namespace of this test.
  // Each connection loses its first SYN, which is sent again after a second.
  runSystem(
    'nft',
    [
      'add table inet far',
      'add set inet far seen { type inet_service; flags dynamic; }',
      'add chain inet far arriving { type filter hook input priority 0; }',
      `add rule inet far arriving tcp dport ${front.port} tcp sport != @seen add @seen { tcp sport } drop`
    ].join('; ')
  )
  await site.a.run('secret set hivemind-webhook --roles hivemind-notifier', {
    input: `https://far.test:${front.port}/`
  })
  t.match(await site.a.try('notice test'), { code: 0 })
})

/** Type a command on host c, which has no agent. */
const onLaptop = async (line: string, env: NodeJS.ProcessEnv = {}): Promise<CommandResult> =>
  await run(line.split(' '), site.b.hivemind, {
    prefix: network.prefix('c'),
    env: { HOME: directory, XDG_CONFIG_HOME: directory, NO_PROXY: 'none', ...env }
  })

async function linkFor(person: string): Promise<string> {
  const printed = await site.b.run(`person add ${person} --permission admin -o json`)
  return (JSON.parse(printed) as { readonly item: { readonly link: string } }).item.link
}

t.test('a context that was not added through the proxy stays direct', async t => {
  await site.b.run(`agent https on --listen ${network.ip('b')}:7443`)
  expectOk(await onLaptop(`context add direct ${await linkFor('ann')}`, { HTTPS_PROXY: DEAD }))
  t.match(await onLaptop('auth whoami --context direct', { HTTPS_PROXY: DEAD }), { code: 0, stdout: /ann/ })
})

t.test('the command line works with a proxy as the only way out', async t => {
  network.configure('c', `route add unreachable ${network.ip('b')}`)
  const env = { HTTPS_PROXY: PROXY }
  const wrong = { HTTPS_PROXY: PROXY.replace('secret', 'hunter2') }
  const add = `context add far ${await linkFor('bob')}`
  const refused = { stderr: /^(?!.*hunter2).*through\s+the\s+proxy.*\s40[17]\s/s }
  t.match(await onLaptop(add, wrong), refused)
  expectOk(await onLaptop(add, env))
  expectOk(await onLaptop(`apply -f ${directory}/compose.yaml --pull --yes --context far --timeout 60s`, env))
  t.match(await onLaptop('app exec shop web --context far -- /echo hello', env), { code: 0, stdout: /^hello/ })
  t.match(await onLaptop('auth whoami --context far', wrong), refused)
  t.match(await onLaptop('auth whoami --context far', { ...env, NO_PROXY: `${NEAR}/24` }), { stderr: /EHOSTUNREACH/ })
  t.match(await onLaptop('auth whoami --context direct', env), { stderr: /EHOSTUNREACH/ })
  t.match(await onLaptop('auth whoami --context direct', { HIVEMIND_PROXY: PROXY }), { code: 0, stdout: /ann/ })
})

t.test('through a proxy, a client accepts only the pinned certificate, and keeps its deadline', async t => {
  const options = { addr: `https://${network.ip('b')}:7443`, certificate: readFileSync(caFile, 'utf8') }
  await t.rejects(connectToAgent({ ...options, proxy: PROXY }).call('livez'), { code: 'HIVE_API_UNTRUSTED' })
  const silent = await listen(createTcpServer(socket => t.teardown(() => socket.destroy())))
  const client = connectToAgent({ ...options, proxy: `http://127.0.0.1:${silent}`, deadlineMs: 200 })
  await t.rejects(client.call('livez'), { code: 'HIVE_TIMEOUT' })
})
