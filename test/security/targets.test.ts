/**
 * Goal: an operator reaches neither the loopback of a balancer nor the network of an admin-only application, and a
 * hypervisor routes for no stranger. Method: one real agent with runc and nginx, in the network namespace of this
 * process, and two hosts beside it.
 *
 * Roles: certificates, deployer, host, hypervisor, nginx.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type Client, connect } from '@hivemind/api'
import t from 'tap'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { enterOwnNetwork, runSystem, unavailable, until } from '../rig/index.ts'
import { applyFile, appSite, appsUnavailable } from '../rig/steps/applications.ts'
import { askStatus } from '../rig/steps/balancers.ts'

const skip = appsUnavailable() || unavailable('ping')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t, own: 'a' })
const { network } = site
const LOCAL = 'http://127.0.0.1:9000'
const BY_NAME = 'http://localhost:9000'
const local = createServer((_, answer) => answer.end('local')).listen(9_000, '127.0.0.1')
let operator: Client | undefined
/** The address of the container of the admin-only application. */
let inside = ''
t.teardown(() => {
  operator?.close()
  local.close().closeAllConnections()
})

const askAsOperator = async (ask: string, input: object, name = 'nginx', accept?: string[]): Promise<unknown> =>
  await operator?.call(
    'role-ask',
    { params: { name, ask }, body: { input: input as never, accept } },
    { deadlineMs: 60_000 }
  )
const createAsOperator = async (kind: string, name: string, definition: object): Promise<unknown> =>
  await operator?.call('resource-create', { body: { kind, name, definition: definition as never } })
const answers = async (host: string, status: number): Promise<boolean> =>
  await until(
    `${status} from ${host}`,
    async () => (await askStatus({ host: network.ip('a'), port: 80 }, host)) === status
  )
const hasProblem = async (text: RegExp): Promise<boolean> =>
  await until(`the problem ${text}`, async () => text.test((await site.try('problems -o json')).stdout))

t.test('a node with an admin-only application, a balancer and an operator', async () => {
  writeFileSync('/proc/sys/net/ipv4/ip_forward', '0')
  await site.init('a')
  await Promise.all(['hypervisor --set reservedMiB=0', 'host'].map(role => site.run(`role enable ${role}`)))
  const image = site.write(
    'box.tar',
    dockerArchive({ Cmd: ['/bin/busybox', 'httpd', '-f', '-h', '/srv'] }, [
      [
        { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') },
        { type: 'file', name: 'srv/index.html', text: 'inside' }
      ]
    ])
  )
  await site.run(`image import box ${image}`)
  const {
    items: [box]
  } = await site.living.client.call('resource-list', { query: { kind: 'image' } })
  await applyFile(
    site,
    site.write(
      'compose.yaml',
      `name: ci
services:
  runner:
    image: box@sha256:${box?.definition['sha256']}
    cap_add: [NET_ADMIN]
    mem_limit: 32M
    storage_opt: { size: 64M }
`
    ),
    ['--yes']
  )
  inside = (await site.json('vm list')).item[0].address
  await site.run('role enable nginx')
  const {
    item: { url: addr, certificate }
  } = await site.living.client.call('https-set', { body: { on: true, listen: '127.0.0.1:7443' } })
  operator = connect({
    addr,
    certificate,
    token: (await site.run('access-token create o --permission operator')).trim()
  })
})

t.test('the HTTP routes of an admin need no permit, by a command or from a file', async t => {
  await site.run(`route add admin.test --to ${BY_NAME} --https off`)
  const file = `hivemind: 1\nroutes:\n  file.test: { to: ["http://${inside}"], https: "off" }\n`
  await site.run(`apply --yes -f ${site.write('routes.yaml', file)}`)
  for (const host of ['admin.test', 'file.test']) t.ok(await answers(host, 200))
  await t.rejects(site.run(`route add tcp:9001 --to tcp://${inside}:80`), /"tcpPermitted"/)
})

t.test('a route or shadow that an admin writes as a resource needs no permit either', async t => {
  const definition = { host: 'raw.test', to: [LOCAL], https: 'off' }
  await site.run(`resource create route raw -d ${JSON.stringify(definition)}`)
  t.ok(await answers('raw.test', 200))
  const changed = { ...definition, host: 'changed.test', to: [BY_NAME] }
  await site.run(`resource change route/raw -d ${JSON.stringify(changed)}`)
  t.ok(await answers('changed.test', 200))
  const changeAsOperator = async (fields: object): Promise<unknown> =>
    await operator?.call('resource-change', {
      params: { name: 'route/raw' },
      body: { definition: { ...changed, ...fields } }
    })
  await t.rejects(changeAsOperator({ to: [LOCAL] }), /loopback/)
  await t.rejects(changeAsOperator({ host: 'other.test' }), /only an admin may change host/)
  await changeAsOperator({ timeoutSeconds: 5 })
  t.match(await site.run('route show raw -o json'), /adminTargets/)
  t.ok(await answers('changed.test', 200), 'the choice stays when an operator leaves the list out')

  const { client } = site.living
  const shadow = { route: 'raw', to: [LOCAL], until: new Date(Date.now() + 3_600_000).toISOString() }
  await t.rejects(createAsOperator('hivemind-shadow', 'raw', shadow), /loopback/)
  const batch = async (definition: object): Promise<string | undefined> =>
    (
      await client.call('resource-batch', {
        body: { resources: [{ kind: 'hivemind-shadow', name: 'raw', definition: definition as never }] }
      })
    ).items[0]?.outcome
  t.equal(await batch(shadow), 'created')
  const { item } = await client.call('resource-show', { params: { name: 'hivemind-shadow/raw' } })
  const { adminTargets, ...rest } = item.definition
  t.same([adminTargets, await batch(rest)], [[LOCAL], 'unchanged'])
})

t.test('no command of an operator leads to loopback, or into the application', async t => {
  for (const [ask, input] of [
    ['route-add', { match: 'x.test', to: [LOCAL] }],
    ['route-add', { match: 'x.test', to: [`bucket:${BY_NAME}/x`] }],
    ['route-add', { match: 'x.test', to: [`http://${inside}`] }],
    ['route-add', { match: 'tcp:9001', to: [`tcp://${inside}:80`] }],
    ['route-add', { match: 'x.test', to: ['service:x'], clusters: [LOCAL] }],
    ['route-change', { route: 'admin.test', to: ['http://localhost:9002'] }],
    ['shadow-start', { route: 'file.test', to: [BY_NAME] }]
  ] as const)
    await t.rejects(askAsOperator(ask, input), /is closed, since/, JSON.stringify(input))
  await t.rejects(askAsOperator('register', { name: 'x', port: 9_000, address: '127.0.0.1' }, 'host'), /needs an admin/)
  await t.rejects(createAsOperator('route', 'x', { host: 'x.test', to: [LOCAL] }), /loopback/)
  await t.rejects(createAsOperator('route', 'x', { host: 'x.test', to: [LOCAL], adminTargets: [LOCAL] }), /admin/)
  await site.run('route add private.test --to http://localhost:9003 --https off --allow 127.0.0.1')
  await t.rejects(askAsOperator('route-change', { route: 'private.test', allow: [] }), /only an admin may change allow/)
  await askAsOperator('route-change', { route: 'admin.test', timeoutSeconds: 5 })
  t.match(
    await site.run('route show admin.test -o json'),
    /adminTargets/,
    'other changes leave the choice of the admin'
  )
})

t.test('an operator takes back its own rules for a path of a closed target, but not those of an admin', async t => {
  const rules = { to: ['service:x'], https: 'off', allow: ['192.0.2.0/24'] }
  await site.run('route add site.test/command --to service:x --https off --allow 192.0.2.0/24')
  const file = `hivemind: 1\nroutes:\n  site.test/file: ${JSON.stringify(rules)}\n`
  await site.run(`apply --yes -f ${site.write('shield.yaml', file)}`)
  await site.run(`route add site.test --to ${LOCAL} --https off`)
  for (const path of ['own', 'confirmed']) await askAsOperator('route-add', { match: `site.test/${path}`, ...rules })
  await createAsOperator('route', 'direct', { host: 'site.test', path: '/direct', ...rules })
  await site.run('route change site.test/confirmed --allow 192.0.2.0/24')

  const removeResource = async (name: string, query = {}): Promise<unknown> =>
    await operator?.call('resource-remove', { params: { name: `route/${name}` }, query })
  for (const path of ['command', 'file', 'confirmed']) {
    await t.rejects(askAsOperator('route-remove', { route: `site.test/${path}` }), /protects a path of site.test/)
    await t.rejects(removeResource(`site.test_${path}`), /protects a path of site.test/)
  }
  await askAsOperator('route-change', { route: 'site.test/own', allow: ['192.0.2.0/25'] })
  await t.resolves(askAsOperator('route-remove', { route: 'site.test/own' }, 'nginx', ['opens:site.test/own']))
  await t.resolves(removeResource('direct', { accept: 'opens:site.test/direct' }))
})

t.test('a balancer does not connect to what a name or a service hides, until an admin permits it', async t => {
  const end = new Date(Date.now() + 3_600_000).toISOString()
  await createAsOperator('route', 'named', { host: 'named.test', to: [BY_NAME], https: 'off' })
  await site.run('resource change route/named --tags seen=yes') // An admin's other change confirms no target.
  await createAsOperator('hivemind-shadow', 'copy', { route: 'file.test', to: [BY_NAME], until: end })
  await askAsOperator('register', { name: 'hidden', port: 80, address: inside }, 'host')
  await askAsOperator('route-add', { match: 'hidden.test', to: ['service:hidden'], https: 'off' })
  await hasProblem(/localhost:9000 is closed, since 127.0.0.1 is a loopback address/)
  await hasProblem(/gets no requests, since [\d.]+ is in a network of the admin-only application ci/)
  await until('the shadow', async () =>
    /is not ready: 127.0.0.1 is a loopback/.test(await site.run('shadow report copy -o json').catch(String))
  )
  for (const host of ['named.test', 'hidden.test']) t.ok(await answers(host, 503))
  t.ok(await answers('admin.test', 200), 'the same name serves the route of the admin')
  await site.run(`role update nginx --set tcpPermitted=tcp://127.0.0.1:9000,tcp://${inside}:80`)
  for (const host of ['named.test', 'hidden.test']) t.ok(await answers(host, 200))
  await askAsOperator('route-add', { match: 'tcp:9001', to: [`tcp://${inside}:80`] })
})

t.test('only an admin adds or opens a route to a service of the application', async t => {
  const to = ['service:ci-runner']
  await askAsOperator('route-add', { match: 'early.test', to, https: 'off' })
  const file = readFileSync(site.path('compose.yaml'), 'utf8')
  const routed = `${file}    x-hivemind: { route: ci.test, port: 80 }\n`
  t.equal((await applyFile(site, site.write('compose.yaml', routed), ['--yes'])).code, 0)
  t.ok(await answers('early.test', 200), 'a route from before keeps serving')
  await hasProblem(/no admin has confirmed service:ci-runner/)
  await site.run('route change early.test --to service:ci-runner --allow 192.0.2.0/24')
  await until(
    'the end of the problem',
    async () => !/confirmed service:ci-runner/.test((await site.try('problems -o json')).stdout),
    120_000
  )

  for (const [ask, input] of [
    ['route-add', { match: 'x.test', to }],
    ['route-add', { match: 'tcp:9002', to }],
    ['route-change', { route: 'hidden.test', to }],
    ['route-change', { route: 'early.test', allow: [] }],
    ['route-change', { route: 'ci.test', to: ['service:x'] }],
    ['shadow-start', { route: 'hidden.test', to }]
  ] as const)
    await t.rejects(askAsOperator(ask, input), /a service of the admin-only application ci/, JSON.stringify(input))
  await t.rejects(createAsOperator('route', 'x', { host: 'x.test', to }), /admin-only application ci/)
  await t.resolves(askAsOperator('route-change', { route: 'early.test', timeoutSeconds: 5 }))
  t.match(await site.run('route show early.test -o json'), /adminTargets/)
  await site.run('app stop ci --yes')
  await t.rejects(
    askAsOperator('route-add', { match: 'x.test', to }),
    /admin-only application ci/,
    'while it is stopped'
  )
})

t.test('the bridge of the application cannot be that of another network', async t => {
  const [bridge] = /hn\w{4}b\w{7}/.exec(runSystem('ip', 'link')) ?? []
  await t.rejects(site.run(`network add mine 10.99.0.0/24 --bridge ${bridge}`), /belongs to another hivemind network/)
})

t.test('a host on one interface does not reach a host behind another', async t => {
  network.configure('c', `link add behind type veth peer name second netns ${process.pid}`)
  for (const [host, line] of [
    ['a', 'address add 198.19.0.1/24 dev second'],
    ['a', 'link set second up'],
    ['c', 'address add 198.19.0.2/24 dev behind'],
    ['c', 'link set behind up'],
    ['c', `route add ${network.ip('b')} via 198.19.0.1`],
    ['b', `route add 198.19.0.0/24 via ${network.ip('a')}`]
  ] as const)
    network.configure(host, line)
  const reaches = (): boolean =>
    spawnSync('env', [...network.prefix('b'), 'ping', '-c', '1', '-W', '1', '198.19.0.2']).status === 0
  t.notOk(reaches())
  runSystem('nft', 'delete', 'table', 'ip', 'hivemind-forwarding')
  t.ok(await until('the way without the filter', async () => reaches()))
})
