/**
 * Goal: names, balancers, problems and lists follow each instance of a registered service, also through a power cut.
 * Method: two gunicorn servers on node `b`, with name servers and balancers there and on `a`.
 *
 * Roles: dns, host, nginx.
 */
import type { ChildProcess } from 'node:child_process'
import { rmSync } from 'node:fs'
import t from 'tap'
import { enterOwnNetwork, expectOk, lite, type Node, type Site, until } from '../rig/index.ts'
import {
  instancesAt,
  outageSite,
  powerOffB,
  problemsOf,
  registration,
  request,
  resultsDuring,
  siteUnavailable,
  startGunicorn
} from './site.ts'

const skip = siteUnavailable()
if (!skip) enterOwnNetwork({ hidesMounts: true })

const PORTS = { one: 8001, two: 8002 } as const
const BOTH = 'one.b:8001 two.b:8002'
const servers = new Map<string, ChildProcess>()
let site: Site

const visit = async (balancer = 'a'): Promise<string> => await request(site.network.ip(balancer))
const untilInDns = async (expected: string): Promise<unknown> =>
  await until(`${expected} in DNS`, async () => (await instancesAt(site, 'a', 'shop')) === expected)
const untilProblem = async (problem: string): Promise<unknown> =>
  await until(problem, async () => (await problemsOf(site.a)).includes(problem))

/** Warnings are on stderr. @throws when the command fails */
async function outputOf(node: Node, line: string): Promise<string> {
  const { stdout, stderr } = expectOk(await node.try(line))
  return stdout + stderr
}

async function answersOfMany(): Promise<readonly string[]> {
  return [...new Set(await Promise.all(Array.from({ length: 40 }, async () => await visit())))].sort()
}

t.before(async () => {
  if (skip) return
  site = outageSite(t)
  await site.voters(3)
  for (const role of ['host', 'dns', 'nginx']) await site.a.run(`role enable ${role} --on a,b`)
})

t.test('two instances on one node are both in DNS, and both get requests', { skip }, async t => {
  for (const [id, port] of Object.entries(PORTS)) {
    servers.set(id, await startGunicorn(site, 'b', port))
    t.equal(await outputOf(site.b, `${registration(port)} --id ${id}`), `registered shop/${id}, port ${port}\n`)
  }
  await untilInDns(BOTH)
  t.notMatch(await outputOf(site.a, 'route add shop.test --to service:shop'), /no node currently offers/)
  t.strictSame(await answersOfMany(), ['200 8001', '200 8002'])
  t.strictSame((await outputOf(site.b, 'service list')).match(/shop\S*/g), ['shop/one', 'shop/two'])
  t.match(await site.b.client.call('metrics', {}), /service_passing\{.*service="shop",id="two".*\} 1/)
})

t.test('weights select an instance by its ID', { skip }, async t => {
  await site.a.run('route change shop.test --weights two=1')
  t.strictSame(await answersOfMany(), ['200 8002'])
  await site.a.run('route change shop.test --weights', '')
})

t.test('a replaced instance and an unknown service cause warnings', { skip }, async t => {
  await site.b.run('service register wiki --port 81')
  t.match(await outputOf(site.b, 'service register wiki --port 82'), /replaced the instance at port 81.*--id/)
  t.match(
    await outputOf(site.a, 'route add typo.test --to service:shpo --dry-run'),
    /no node currently offers .*"shpo".*shop/
  )
})

for (const [stopped, other] of [
  ['one', 'two'],
  ['two', 'one']
] as const) {
  t.test(`no request fails after the check has noticed that instance ${stopped} has stopped`, { skip }, async t => {
    servers.get(stopped)?.kill()
    await untilInDns(`${other}.b:${PORTS[other]}`)
    const answers = await resultsDuring(
      [visit],
      20,
      async () => await untilProblem(`check-fails service/shop/${stopped}`)
    )
    t.strictSame(answers, [`200 ${PORTS[other]}`])
    t.notOk((await problemsOf(site.a)).includes('service-down service/shop'))
    t.match(await outputOf(site.a, 'why service/shop'), `service deregister shop --id ${stopped}`)
    t.match(await outputOf(site.a, `why service/shop/${other}`), `:${PORTS[other]}) is passing.`)
    servers.set(stopped, await startGunicorn(site, 'b', PORTS[stopped]))
    await untilInDns(BOTH)
    await until('its return to the balancer', async () => (await answersOfMany()).length === 2)
  })
}

t.test('a flapping check is reported, and hivemind-lite shows its state but not its output', { skip }, async t => {
  for (let round = 0; round < 2; round++) {
    site.write('sick-8001', '')
    await untilInDns('two.b:8002')
    const { stdout } = await lite(['services', '--json', '--data-dir', site.a.dataDir])
    t.strictSame(JSON.parse(stdout).items[0], {
      service: 'shop',
      instance: 'one',
      node: 'b',
      address: site.network.ip('b'),
      port: 8001,
      protocol: 'tcp',
      health: 'failing'
    })
    rmSync(site.path('sick-8001'))
    await untilInDns(BOTH)
  }
  await untilProblem('check-flaps service/shop/one')
})

t.test('an account without rights sees the instances, also on a node that stores none', { skip }, async t => {
  await site.join('d', 'a')
  const env = { HIVEMIND_LITE_SOCKET: site.path('d.sock'), HIVEMIND_DATA_DIR: site.path('none') }
  await until('a complete list', async () => (await lite(['services'], { env })).code === 0)
  t.match(await lite(['services'], { env }), { code: 0, stdout: /^shop\/two +b +\S+:8002\/tcp +passing$/m })
})

t.test('the services of a dead node are listed, and are a problem until it is drained', { skip }, async t => {
  await powerOffB(site)
  await untilProblem('service-down service/wiki')
  t.match((await site.a.try('service list --on all --timeout 10s')).stdout, /b +wiki .*its node is unreachable/)
  const drain = async (draining: boolean): Promise<unknown> =>
    await site.a.client.call('member-drain', { params: { name: 'b' }, body: { draining } })
  await drain(true)
  t.notMatch((await problemsOf(site.a)).join(), /service-down/)
  await drain(false)
})

t.test('after a power cut, no name server or balancer uses an instance before its check passes', { skip }, async t => {
  // The server takes requests, so that a balancer which used it would be found out.
  site.write('sick-8001', '')
  await startGunicorn(site, 'b', 8001)
  const clients = ['a', 'b'].flatMap(node => [() => visit(node), () => instancesAt(site, node, 'shop')])
  const results = await resultsDuring(clients, 10, async () => {
    await site.b.start()
    await until(
      'the roles of b',
      async () =>
        (await instancesAt(site, 'b', 'none')) === 'ENOTFOUND' &&
        (await instancesAt(site, 'a', 'wiki')) === 'b:82' &&
        (await visit('b')) !== 'no answer'
    )
  })
  t.strictSame(
    results.filter(result => result.includes('800')),
    []
  )
  rmSync(site.path('sick-8001'))
  await untilInDns('one.b:8001')
  await until('an answer', async () => (await visit('b')) === '200 8001')
})

t.test('a file without "clients" opens nothing, and a typo in it is announced and reported', { skip }, async t => {
  t.notMatch(await outputOf(site.a, 'role update dns --config {} --dry-run'), /any client/)
  t.match(await outputOf(site.a, 'role update dns --set clients=198.81.0.0/24'), /refuses queries from every node/)
  const answers = await resultsDuring(
    [() => instancesAt(site, 'a', 'shop')],
    200,
    async () => await untilProblem('clients-refused role/dns')
  )
  t.strictSame(answers, ['EREFUSED'])
})

t.test('the problem of a lost service ends when its node is removed', { skip }, async t => {
  await site.a.run('role update host --on a,b,d')
  await site.d.run('service register queue --port 5672')
  await site.d.kill()
  await untilProblem('service-down service/queue')
  await site.a.run('node remove d --yes')
  t.notOk((await problemsOf(site.a)).includes('service-down service/queue'))
})
