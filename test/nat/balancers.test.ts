/**
 * Goal: balancers reach the registered services that NAT lets them reach, and name NAT for the others. Method: a node
 * behind 1:1 NAT without hairpinning, and two nodes that share a router.
 *
 * Roles: dns, host, nginx.
 */
import { Resolver } from 'node:dns/promises'
import t from 'tap'
import { get } from '../rig/clients/steady-clients.ts'
import { enterOwnNetwork, expectOk, runSystem, until } from '../rig/index.ts'
import { appSite, appsUnavailable } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t, routers: [{ hosts: ['a'], kind: 'one-to-one' }, { hosts: ['b', 'c'] }] })
const { network } = site
const entrance = network.publicIp('a')

/** @returns all that the command prints */
async function type(node: string, line: string): Promise<string> {
  const { stdout, stderr } = expectOk(await site.node(node).try(line, { prefix: network.prefix(node) }))
  return stdout + stderr
}

async function enrol(node: string, line: string): Promise<void> {
  await site.add(node)
  await type(node, `${line} --name ${node}`)
  site.node(node).adoptAgent()
}

const visit = async (host: string, port = 80): Promise<string> =>
  await get({ host: entrance, port, headers: { host }, signal: AbortSignal.timeout(20_000) })

t.before(async () => {
  await enrol('a', `init --cluster test --listen ${network.address('a')} --advertise ${entrance}`)
  for (const node of ['b', 'c']) await enrol(node, `join ${entrance} --token ${await site.token()}`)
  for (const role of ['host', 'nginx', 'dns --set clients=0.0.0.0/0']) await type('a', `role enable ${role}`)
  site.write('index.html', 'hello')
  for (const node of ['a', 'b']) runSystem(...network.prefix(node), 'busybox', 'httpd', '-p8000', '-h', site.directory)
})

t.test('behind 1:1 NAT, a balancer serves the service of its own node over HTTP and TCP', async t => {
  t.notMatch(await type('a', 'service register blog --port 8000'), /NAT/)
  for (const match of ['blog.test', 'tcp:9000']) await type('a', `route add ${match} --to service:blog`)
  t.strictSame([await visit('blog.test'), await visit('blog.test', 9_000)], ['200 hello', '200 hello'])
})

t.test('a service behind NAT is served in its own network, and NAT is named for the other balancers', async t => {
  t.match(await type('b', 'service register wiki --port 8000'), /warning: b is behind NAT, .*balancers \(a\)/)
  t.match(await type('a', 'route add wiki.test --to service:wiki'), /b is behind NAT, so balancers .*\(a\)/)
  const fetch = ['busybox', 'wget', '-Y', 'off', '-qO-', '--header', 'Host: wiki.test', `http://${network.ip('c')}/`]
  t.equal(runSystem(...network.prefix('c'), ...fetch), 'hello')
  const {
    type: name,
    severity,
    nodes
  } = await until('a problem of the route', async () =>
    (await site.living.client.call('problem-list')).items.find(({ object }) => object === 'route/wiki.test')
  )
  t.strictSame([name, severity, nodes], ['instance-behind-nat', 'critical', ['a']])
})

t.test('DNS leads only to the balancer and the name server that everybody reaches', async t => {
  const resolver = new Resolver()
  resolver.setServers([`${entrance}:7453`])
  t.strictSame(await resolver.resolve4('web.service.hive.internal'), [entrance])
  t.strictSame(await resolver.resolveNs('hive.internal'), ['a.node.hive.internal'])
})
