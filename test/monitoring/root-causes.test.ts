/**
 * Goal: a closed tunnel and a full disk each head `problems`, `why` and the alert, above the symptom that they cause.
 * Method: for each, two real agents and a web hook, in networks of this test.
 *
 * Roles: deployer, host, hypervisor, nginx, notifier.
 */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { fleetWithSmallDisk } from '../rig/steps/small-disk.ts'
import { AppHosts, appsUnavailable } from '../rig/steps/applications.ts'
import { Cleanup, runSystem, unavailable } from '../rig/cleanup.ts'
import { expectOk, type Fleet, until } from '../rig/fleet.ts'
import { enterOwnNetwork } from '../rig/hosts/network.ts'
import { freePort } from '../rig/ports.ts'

const skip = appsUnavailable() || unavailable('wg', 'wireguard-go') || imagesUnavailable('ext4')
if (skip === false) {
  enterOwnNetwork()
  runSystem('ip', 'link', 'set', 'lo', 'up')
}

const type = async (fleet: Fleet, line: string, node = 'a'): Promise<string> =>
  expectOk(await fleet.run(node, [...line.split(' '), '--timeout', '60s'])).stdout

const listed = async (fleet: Fleet, object: string) =>
  await until(
    `a critical problem of ${object}`,
    async () =>
      (await fleet.agent('a').client.call('problem-list')).items.find(
        one => one.object === object && one.severity === 'critical'
      ),
    90_000
  )

interface Alert {
  readonly subject: string
  readonly notices: ReadonlyArray<{ object: string; causedBy?: object }>
}

/** Enable the notifier, with a web hook at an address of this process. */
async function firstAlert(t: Test, fleet: Fleet, address: string): Promise<Alert> {
  const alerts: Alert[] = []
  const hook = createServer(async (request, response) => {
    alerts.push((await json(request)) as Alert)
    response.writeHead(204, { connection: 'close' }).end()
  }).listen(0, address)
  t.teardown(() => hook.close())
  await once(hook, 'listening')
  const input = `http://${address}:${(hook.address() as AddressInfo).port}/`
  expectOk(await fleet.run('a', ['secret', 'set', 'hivemind-webhook', '--roles', 'hivemind-notifier'], { input }))
  await type(fleet, 'role enable hivemind-notifier --on a --set afterSeconds=0')
  return await until('an alert', async () => alerts[0])
}

async function expectCauseFirst(t: Test, fleet: Fleet, cause: string, symptom: string, hook: string): Promise<void> {
  for (const object of [cause, symptom]) await listed(fleet, object)
  t.match(await type(fleet, 'problems'), new RegExp(`^critical +${cause} `), 'problems')
  t.match(await type(fleet, `why ${symptom}`), new RegExp(`^${symptom}\n +critical +${cause}: `), 'why')
  const { subject, notices } = await firstAlert(t, fleet, hook)
  t.match(subject, `first critical: ${cause}: `, 'the alert')
  t.match(
    notices.find(({ object }) => object === symptom),
    { causedBy: Object },
    'the symptom keeps its notice'
  )
}

t.test('a full disk comes before the route whose service is on its node', { skip }, async t => {
  const { fleet, image } = fleetWithSmallDisk(t)
  await fleet.init('a')
  await fleet.join('b', 'a')
  const closed = await freePort()
  await type(fleet, 'role enable host')
  await type(fleet, `role enable nginx --on a --set port=${await freePort()}`)
  await type(fleet, `service register shop --port ${closed} --check tcp:${closed}`, 'b')
  await type(fleet, 'route add shop.test --to service:shop')
  await listed(fleet, 'route/shop.test')
  image.fill(0)
  await expectCauseFirst(t, fleet, 'node/b', 'route/shop.test', '127.0.0.1')
})

t.test('a closed tunnel comes before the route whose replica is behind it', { skip }, async t => {
  const cleanup = new Cleanup()
  const { fleet, network } = new AppHosts(cleanup)
  t.teardown(() => cleanup.run())
  await fleet.init('a')
  await fleet.join('b', 'a')
  const image = join(fleet.directory, 'box.tar')
  const file = join(fleet.directory, 'compose.yaml')
  writeFileSync(
    image,
    dockerArchive({ Cmd: ['/bin/sh', '-c', 'httpd -f -p 8000 -h /'] }, [
      [
        { type: 'file', name: 'bin/sh', text: readFileSync('/bin/busybox') },
        { type: 'file', name: 'index.html', text: 'open' }
      ]
    ])
  )
  writeFileSync(
    file,
    `name: shop
services:
  web:
    image: box
    storage_opt: { size: 64M }
    deploy: { placement: { constraints: [node.labels.host == b] } }
    x-hivemind: { route: shop.test, port: 8000 }
`
  )
  for (const line of [
    'node tag b host=b',
    'role enable hypervisor',
    'role enable nginx --on a',
    `image import box ${image}`,
    `apply -f ${file} --yes`
  ])
    await type(fleet, line)
  runSystem(
    ...network.prefix('b'),
    'nft',
    'add table inet other; ' +
      'add chain inet other c { type filter hook input priority 0; }; add rule inet other c udp dport 7457 drop'
  )
  await expectCauseFirst(t, fleet, 'tunnel/a/b', 'route/shop.test', network.ip('client'))
})
