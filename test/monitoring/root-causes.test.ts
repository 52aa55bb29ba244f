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
import { json } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { enterOwnNetwork, freePort, runSystem, Site, unavailable, until } from '../rig/index.ts'
import { appSite, appsUnavailable } from '../rig/steps/applications.ts'

const skip = appsUnavailable() || unavailable('wg', 'wireguard-go') || imagesUnavailable('ext4')
if (skip === false) {
  enterOwnNetwork()
  runSystem('ip', 'link', 'set', 'lo', 'up')
}

const type = async (site: Site, line: string, node = 'a'): Promise<string> =>
  await site.node(node).run(line, '--timeout', '60s')

const listed = async (site: Site, object: string) =>
  await until(
    `a critical problem of ${object}`,
    async () => (await site.a.problems()).find(one => one.object === object && one.severity === 'critical'),
    90_000
  )

interface Alert {
  readonly subject: string
  readonly notices: ReadonlyArray<{ object: string; causedBy?: object }>
}

/** Enable the notifier, with a web hook at an address of this process. */
async function firstAlert(t: Test, site: Site, address: string): Promise<Alert> {
  const alerts: Alert[] = []
  const hook = createServer(async (request, response) => {
    alerts.push((await json(request)) as Alert)
    response.writeHead(204, { connection: 'close' }).end()
  }).listen(0, address)
  t.teardown(() => hook.close())
  await once(hook, 'listening')
  const input = `http://${address}:${(hook.address() as AddressInfo).port}/`
  await site.a.run('secret set hivemind-webhook --roles hivemind-notifier', { input })
  await type(site, 'role enable hivemind-notifier --on a --set afterSeconds=0')
  return await until('an alert', async () => alerts[0])
}

async function expectCauseFirst(t: Test, site: Site, cause: string, symptom: string, hook: string): Promise<void> {
  for (const object of [cause, symptom]) await listed(site, object)
  t.match(await type(site, 'problems'), new RegExp(`^critical +${cause} `), 'problems')
  t.match(await type(site, `why ${symptom}`), new RegExp(`^${symptom}\n +critical +${cause}: `), 'why')
  const { subject, notices } = await firstAlert(t, site, hook)
  t.match(subject, `first critical: ${cause}: `, 'the alert')
  t.match(
    notices.find(({ object }) => object === symptom),
    { causedBy: Object },
    'the symptom keeps its notice'
  )
}

t.test('a full disk comes before the route whose service is on its node', { skip }, async t => {
  const site = new Site({ t, each: name => (name === 'b' ? { diskMiB: 400 } : {}) })
  t.teardown(() => site.stopProcesses())
  await site.init('a')
  await site.join('b', 'a')
  const closed = await freePort()
  await type(site, 'role enable host')
  await type(site, `role enable nginx --on a --set port=${await freePort()}`)
  await type(site, `service register shop --port ${closed} --check tcp:${closed}`, 'b')
  await type(site, 'route add shop.test --to service:shop')
  await listed(site, 'route/shop.test')
  site.b.disk.fill(0)
  await expectCauseFirst(t, site, 'node/b', 'route/shop.test', '127.0.0.1')
})

t.test('a closed tunnel comes before the route whose replica is behind it', { skip }, async t => {
  const site = appSite({ t })
  const { network } = site
  await site.init('a')
  await site.join('b', 'a')
  const image = site.path('box.tar')
  const file = site.path('compose.yaml')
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
    await type(site, line)
  runSystem(
    ...network.prefix('b'),
    'nft',
    'add table inet other; ' +
      'add chain inet other c { type filter hook input priority 0; }; add rule inet other c udp dport 7457 drop'
  )
  await expectCauseFirst(t, site, 'tunnel/a/b', 'route/shop.test', network.ip('client'))
})
