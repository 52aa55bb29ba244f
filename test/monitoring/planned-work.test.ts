/**
 * Goal: a patch day moves a database once, and names the drain in the errors of its pause. Planned work that fails no
 * request sends no alert, and what goes wrong meanwhile still does. Method: three real agents with nginx, and a web
 * hook that gets each notice without a delay.
 *
 * Roles: deployer, hypervisor, nginx, notifier.
 */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import type { ClusterProblem } from '@hivemind/api'
import t from 'tap'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { enterOwnNetwork, expectOk, runSystem, until } from '../rig/index.ts'
import { appSite, appStatus, appsUnavailable, HOSTS } from '../rig/steps/applications.ts'
import { askStatus } from '../rig/steps/balancers.ts'

const skip = appsUnavailable()
if (skip === false) {
  enterOwnNetwork()
  runSystem('ip', 'link', 'set', 'lo', 'up')
}

const PAGE = `#!/bin/sh
if timeout 2 wget -q -O /dev/null http://db:8000/index.html
then echo 'Status: 200 OK'; else echo 'Status: 500 Error'; fi
echo
`

/** The database recovers after a start for as long as the file `slow` is in its volume. */
const COMPOSE = `name: shop
services:
  web:
    image: box
    storage_opt: { size: 64M }
    stop_grace_period: 1s
    command: [/bin/sh, -c, 'echo "$$PAGE" > /cgi-bin/page; chmod +x /cgi-bin/page; exec httpd -f -p 8000 -h /']
    environment: { PAGE: ${JSON.stringify(PAGE)} }
    x-hivemind: { route: shop.test, port: 8000 }
  db:
    image: box
    storage_opt: { size: 64M }
    stop_grace_period: 1s
    command: [/bin/sh, -c, 'while [ -e /data/slow ]; do sleep 1; done; exec httpd -f -p 8000 -h /']
    healthcheck: { test: [CMD, /bin/sh, -c, 'wget -q -O /dev/null http://127.0.0.1:8000/index.html'], start_period: 5m }
    volumes: [data:/data]
volumes:
  data: { x-hivemind: { size: 64M } }
`

type Notice = Pick<ClusterProblem, 'type' | 'object' | 'severity' | 'cause'> & { readonly state: string }

await t.test('planned work', { skip }, async t => {
  const site = appSite({ t })
  const { network } = site
  const inDatabase = async (line: string) => expectOk(await site.a.try('app exec shop db -- /bin/sh -c', line))
  const problems = async () => await site.living.problems()
  const replicaOf = async (service: string) =>
    await until(service, async () => (await appStatus(site, 'shop')).replicas.find(one => one.service === service))
  const visit = async (node: string): Promise<number> =>
    await askStatus({ host: network.ip(node), port: 80 }, 'shop.test', '/cgi-bin/page')
  const isHealthy = async (): Promise<boolean> => /HEALTHY/.test(await site.run('status'))

  const notices: Notice[] = []
  const hook = createServer(async (request, response) => {
    notices.push(...((await json(request)) as { notices: Notice[] }).notices)
    response.writeHead(204, { connection: 'close' }).end()
  }).listen(0, network.ip('client'))
  t.teardown(() => hook.close())
  await once(hook, 'listening')
  const alertOf = async (type: string, object: string): Promise<Notice> =>
    await until(
      `an alert of ${object}`,
      async () => notices.find(one => one.state === 'began' && one.type === type && one.object === object),
      120_000
    )

  await site.init('a')
  for (const node of ['b', 'c']) await site.join(node, 'a', ['--voter'])
  const image = site.path('box.tar')
  const file = site.path('compose.yaml')
  writeFileSync(
    image,
    dockerArchive({ Cmd: ['/bin/sh', '-c', 'sleep 2; exit 3'] }, [
      [
        { type: 'file', name: 'bin/sh', text: readFileSync('/bin/busybox') },
        { type: 'file', name: 'index.html', text: 'open' },
        { type: 'file', name: 'cgi-bin/page', text: '' }
      ]
    ])
  )
  writeFileSync(file, COMPOSE)
  for (const line of [
    'role enable hypervisor',
    'role enable nginx',
    `image import box ${image}`,
    `apply -f ${file} --yes`
  ])
    await site.run(line)
  await until('a healthy cluster', isHealthy, 90_000)
  t.equal(await visit('a'), 200, 'the shop reaches its database')
  const url = `http://${network.ip('client')}:${(hook.address() as AddressInfo).port}/`
  await site.a.run('secret set hivemind-webhook --roles hivemind-notifier', { input: url })
  await site.run('role enable hivemind-notifier --set afterSeconds=0')

  const { node: first } = await replicaOf('db')
  const [, preferred = ''] =
    /warning: the service db of shop would move to (\w), which has not been drained/.exec(
      expectOk(await site.try(`node drain ${first} --dry-run`)).stderr
    ) ?? []
  const patched = HOSTS.find(node => node !== first && node !== preferred) ?? ''

  await t.test('a drain says first that the database would go to a node which has not had its turn', async t => {
    t.ok(HOSTS.some(node => node === preferred && node !== first))
  })

  await t.test('doctor --production names the service without a healthcheck, and passes', async t => {
    t.match(await site.run('doctor --production'), / warning +services +without a healthcheck: shop\/web$/m)
  })

  await t.test('a node without data is patched without an alert', async t => {
    await site.run(`node drain ${patched}`)
    t.notMatch(expectOk(await site.node(patched).try('agent stop')).stderr, /guests/)
    await site.node(patched).start()
    await site.run(`node drain ${patched} --undo`)
    await until('a healthy cluster', isHealthy, 90_000)
    t.strictSame(notices, [])
  })

  await t.test('an agent with guests says that its restart ends their sessions', async t => {
    t.match(expectOk(await site.node(first).try('agent stop')).stderr, `sessions with the guests of ${first}`)
    await site.node(first).start()
    await until('a healthy cluster', isHealthy, 90_000)
  })

  await t.test('a restore keeps its disk without an alert', async t => {
    await site.run('app restore shop --empty data --yes')
    const kept = await until(
      'the kept disk',
      async () => (await problems()).find(one => one.type === 'kept-disks'),
      60_000
    )
    t.equal(kept.severity, 'info')
    await until('a healthy cluster', isHealthy, 90_000)
  })

  await t.test('the database moves to the patched node, and the errors of its pause name the drain', async t => {
    await inDatabase('touch /data/slow')
    const visitor = setInterval(() => void visit(patched).catch(() => null), 200)
    t.teardown(() => clearInterval(visitor))
    t.notMatch(expectOk(await site.try(`node drain ${first} --detach`)).stderr, /would move to/)
    const cause = `the drain of ${first} has interrupted the service db of shop, and since then: `
    const alert = await alertOf('server-errors', 'route/shop.test')
    t.match(alert.cause, new RegExp(`^${cause}`))
    const errors = await until(
      'critical errors',
      async () => (await problems()).find(one => one.type === 'server-errors' && one.severity === 'critical'),
      60_000
    )
    const { stdout } = expectOk(await site.try('problems'))
    t.comment(stdout)
    t.match(stdout, new RegExp(`^critical .*\\n +${cause}`))
    for (const { command } of errors.steps ?? [])
      if (command !== undefined) t.equal((await site.try(command.slice(1))).code, 0, command.join(' '))
    t.equal((await replicaOf('db')).node, patched)
  })

  await t.test('an unrelated crash during the drain alerts, and names no drain', async t => {
    await site.run('vm define worker --driver container --image box --disk 64M --restart always')
    await site.try('vm start worker --detach')
    const { severity, cause } = await alertOf('guest-fails', 'vm/worker')
    t.equal(severity, 'critical')
    t.notMatch(cause, /drain/)
    await inDatabase('rm /data/slow')
  })

  await t.test('a move that is stuck alerts', async t => {
    for (const node of [preferred, patched]) await site.try(`node drain ${node} --detach`)
    const { name } = await replicaOf('db')
    t.match((await alertOf('not-as-ordered', `vm/${name}`)).cause, `it cannot leave ${patched}`)
    for (const node of HOSTS) await site.run(`node drain ${node} --undo --detach`)
  })

  await t.test('a node that does not return from the restart of an upgrade alerts', async t => {
    await site.node(preferred).run('agent stop')
    site.node(preferred).pid = 0
    t.equal((await alertOf('unreachable', `node/${preferred}`)).severity, 'critical')
  })

  await t.test('neither the kept disk nor a start has sent an alert in all that time', async t => {
    t.strictSame(
      notices.filter(one => ['kept-disks', 'unconfirmed', 'drain-pause'].includes(one.type)),
      []
    )
  })
})
