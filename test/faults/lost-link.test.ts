/**
 * Goal: a site returns by itself after its nodes have lost their links, and a real change of address is still followed.
 * Method: the voter `a` and the member `b` have no `--listen`, and run an application in network namespaces. The test
 * switches their ports of the switch off.
 *
 * Roles: certificates, deployer, hypervisor, nginx.
 */
import { writeFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { get } from '../rig/clients/load.ts'
import { APP, Shop, WEB } from '../rig/fixtures/shop.ts'
import { enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import { applyFile, appSite, appsUnavailable, containersOf, powerOff } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const NODES = ['a', 'b'] as const
type Node = (typeof NODES)[number]
const SHORT_MS = 8_000
const LONG_MS = 120_000

const site = appSite({ t })
const { network } = site
const { file } = new Shop(site.directory)
const ips = { a: network.ip('a'), b: network.ip('b') }

writeFileSync(
  file,
  `name: ${APP}
services:
  web:
    build: image
    mem_limit: 32M
    storage_opt: { size: 64M }
    stop_grace_period: 1s
    command: ["sh", "-c", "echo up > index.html; exec httpd -f -p 8000"]
    deploy: { replicas: 2 }
    x-hivemind: { route: ${WEB}, port: 8000 }
`
)

async function create(name: Node, words: readonly string[]): Promise<void> {
  const { prefix } = await site.add(name)
  await site.node(name).run(words, '--name', name, { prefix })
  site.node(name).adoptAgent()
}

/** Like Docker's bridge, this device is there before the agent starts, and leads to no other node. */
function addForeignDevice(name: Node): void {
  network.configure(name, 'link add docker0 up type veth peer name docker1')
  network.configure(name, 'link set docker1 up')
  network.configure(name, 'address add 172.17.0.1/16 dev docker0')
}

async function expectAddress(t: Test, name: Node): Promise<void> {
  const { agent } = await site.node(name).client.status()
  t.same(agent.advertise, [`${ips[name]}:7400`], `${name} advertises the address of its card`)
}

async function expectSite(t: Test): Promise<void> {
  const { index } = await site.a.client.log.append({ type: 'here', payload: t.name })
  await until('b to follow the log', async () => (await site.b.client.status()).appliedIndex >= index)
  await until('a healthy cluster', async () => /\bHEALTHY/.test(await site.run('status')))
  for (const name of NODES) {
    await until(`the site on ${name}`, async () => (await get(ips[name], WEB)).body === 'up\n')
    await expectAddress(t, name)
  }
}

async function loseLinks(t: Test, names: readonly Node[], outageMs: number): Promise<void> {
  for (const name of names) network.setLink(name, 'down')
  await delay(outageMs)
  for (const name of names) {
    await expectAddress(t, name)
    network.setLink(name, 'up')
  }
}

t.test('both nodes run the application', async t => {
  await create('a', ['init'])
  await create('b', ['join', network.address('a'), '--token', await site.token()])
  for (const role of ['hypervisor', 'nginx']) await site.run('role enable', role, '--on', NODES.join())
  expectOk(await applyFile(site, file, ['--yes']))
  t.same(
    NODES.map(name => containersOf(site, name).length),
    [1, 1]
  )
  await expectSite(t)
})

for (const name of NODES) {
  t.test(`the site returns after ${name} has had no link for eight seconds`, async t => {
    await loseLinks(t, [name], SHORT_MS)
    await expectSite(t)
  })
}

// Either lost link separates the two nodes, so they can share the long outage.
t.test('the site returns after both have had no link for two minutes', async t => {
  await loseLinks(t, NODES, LONG_MS)
  await expectSite(t)
})

for (const name of NODES) {
  t.test(`the site returns after ${name} has booted without a link, and so without a DHCP lease`, async t => {
    await powerOff(site, name, site.path(name))
    network.setLink(name, 'down')
    network.configure(name, 'address flush dev eth0')
    addForeignDevice(name)
    site.node(name).launch()
    await delay(SHORT_MS)
    network.setLink(name, 'up')
    network.configure(name, `address add ${ips[name]}/24 dev eth0`)
    await until(`${name} to lead or follow`, async () => (await site.node(name).client.status()).leader !== null)
    await expectSite(t)
  })
}

for (const [name, ip] of [
  ['a', '198.18.0.31'],
  ['b', '198.18.0.32']
] as const) {
  t.test(`the cluster follows ${name} to a new address`, async t => {
    ips[name] = ip
    network.configure(name, 'address flush dev eth0')
    network.configure(name, `address add ${ip}/24 dev eth0`)
    await until('the log to have the address', async () =>
      (await site.b.client.members()).some(({ addresses }) => addresses.join() === `${ip}:7400`)
    )
    await expectSite(t)
  })
}
