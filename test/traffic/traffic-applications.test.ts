/**
 * Goal: the options of routes work as the manual types them, and applications stay reachable whatever their name, and
 * while their agent is away. Method: the real nginx on node a, and applications on a and b.
 *
 * Roles: host, nginx.
 */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { Agent, createServer, type IncomingMessage, type RequestListener, request, type Server } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { ROUTE_GROUPS, type RouteStatus, routeStatusOf } from '@hivemind/contracts'
import t from 'tap'
import { skip } from '../../packages/roles/nginx/test/nginx.ts'
import { freePort, Site, until } from '../rig/index.ts'
import { endPrograms, stopBalancers } from '../rig/steps/balancers.ts'
import { endOfReload } from './reload.ts'

const site = new Site()
const sockets = mkdtempSync(join(tmpdir(), 'hm-sockets-'))
const servers: Server[] = []
const port = await freePort()
t.teardown(async () => {
  for (const server of servers) server.close().closeAllConnections()
  rmSync(sockets, { recursive: true })
  endPrograms(site)
  await stopBalancers(site)
})

const shown = async (route: string) => (await site.a.json(`route show ${route}`)).item

async function serve(handler: RequestListener): Promise<{ readonly server: Server; readonly port: number }> {
  const server = createServer(handler).listen(0, '127.0.0.1')
  servers.push(server)
  await once(server, 'listening')
  return { server, port: (server.address() as AddressInfo).port }
}

async function ask(host: string, headers: Readonly<Record<string, string>> = {}, path = '/') {
  const asked = request({ host: '127.0.0.1', port, path, headers: { host, ...headers }, agent: false }).end()
  const [answer] = (await once(asked, 'response')) as [IncomingMessage]
  return { status: answer.statusCode, headers: answer.headers, text: await text(answer) }
}
const answer = async (status: number, ...words: Parameters<typeof ask>) =>
  await until(`status ${status} from ${words[0]}`, async () => {
    const found = await ask(...words)
    return found.status === status && found
  })

const hasProblem = async (type: string, meanwhile: () => Promise<unknown> = async () => {}) =>
  await until(`the problem ${type}`, async () => {
    await meanwhile()
    const { items } = JSON.parse((await site.a.try('problems -o json')).stdout)
    return (items as ReadonlyArray<{ readonly type: string }>).find(one => one.type === type)
  })

/** What the balancer on node a says about a route, as a role would read it. */
async function readRouteStatus(name: string): Promise<RouteStatus> {
  const [row, { items }] = await Promise.all(
    [`resource show route/${name}`, `role facts ${ROUTE_GROUPS.name}`].map(async line =>
      JSON.parse(await site.a.run(`${line} -o json`))
    )
  )
  const members = [{ id: 'a', name: 'a', reachable: true, publishes: [ROUTE_GROUPS.name] }]
  return routeStatusOf(row.item, {
    members,
    feeds: items.map((one: { node: string }) => ({ ...one, origin: one.node }))
  })
}

/** Clients that keep their connections, and send what nginx may not repeat. @returns a function that ends them */
function startClients(host: string): () => Promise<ReadonlySet<string>> {
  const agent = new Agent({ keepAlive: true })
  const answers = new Set<string>()
  let isRunning = true
  const clients = Array.from({ length: 4 }, async () => {
    while (isRunning) {
      const asked = request({ host: '127.0.0.1', port, method: 'POST', headers: { host }, agent }).end()
      answers.add(
        await once(asked, 'response')
          .then(async ([answer]) => await text(answer))
          .catch(String)
      )
    }
  })
  return async () => {
    isRunning = false
    await Promise.all(clients)
    agent.destroy()
    return answers
  }
}

t.test('applications behind routes', { skip }, async t => {
  await site.init()
  await site.join('b', 'a')
  await site.a.run('role enable host')
  await site.a.run(`role enable nginx --on a --set port=${port} --set address=127.0.0.1`)
  const echo = await serve(({ headers }, answer) => answer.setHeader('x-powered-by', 'x').end(JSON.stringify(headers)))
  const to = `http://127.0.0.1:${echo.port}`

  await t.test('an application may have the name of the balancers, also on their node', async t => {
    await site.a.run('route add web.test --to service:web')
    await answer(503, 'web.test')
    await until('the offer', async () => (await site.a.run('role facts nginx -o json')).includes('hivemind-balancer'))
    t.same((await shown('web.test')).instances, [])
    await site.a.run(`service register web --port ${echo.port} --address 127.0.0.1`)
    await answer(200, 'web.test')
    await site.a.run(
      'role update nginx --set trustedProxies=192.0.2.0/24,127.0.0.0/8,2001:db8::/32',
      '--set',
      `sockets=${sockets}`
    )
    t.match((await shown('web.test')).instances, [{ port: echo.port }], 'the role has started beside it')
    await site.a.run('service deregister web')
    await answer(503, 'web.test')
    t.match(await site.a.run('role facts nginx -o json'), 'hivemind-balancer', 'it is in DNS again')
  })

  await t.test('headers are set, listed with commas, and cleared', async t => {
    await site.a.run(
      `route add shop.test --to ${to}`,
      '--request-header',
      'X-List: a, b',
      '--request-header',
      'X-Two: 2',
      '--response-header',
      'Cache-Control: no-store, private',
      '--response-header',
      'X-Powered-By:',
      '--hsts',
      '365d includeSubDomains'
    )
    const proxied = { 'x-forwarded-for': '198.51.100.7, 192.0.2.1', 'x-forwarded-proto': 'https' }
    const { headers, text } = await answer(200, 'shop.test', proxied)
    t.has(JSON.parse(text), {
      'x-list': 'a, b',
      'x-two': '2',
      'x-real-ip': '198.51.100.7',
      'x-forwarded-proto': 'https'
    })
    t.same(
      [headers['cache-control'], headers['x-powered-by'], headers['strict-transport-security']],
      ['no-store, private', undefined, 'max-age=31536000; includeSubDomains']
    )
    const removed = await site.a.run(
      'route change shop.test',
      '--request-header',
      '',
      '--response-header',
      '',
      '--hsts',
      ''
    )
    t.match(removed, /removes the request header: X-List: a, b/)
    const plain = await until('the change', async () => {
      const found = await ask('shop.test', proxied)
      return found.headers['x-powered-by'] === 'x' && found
    })
    t.same([JSON.parse(plain.text)['x-list'], plain.headers['strict-transport-security']], [undefined, undefined])
  })

  await t.test('routes lead to a redirect, and to a unix socket', async t => {
    const path = join(sockets, 'web.sock')
    servers.push(createServer((_, answer) => answer.end('socket')).listen({ path, writableAll: true }))
    chmodSync(sockets, 0o711)
    await site.a.run('route add www.shop.test --to redirect:https://shop.test')
    await site.a.run(`route add socket.test --to unix:${path}`)
    t.equal((await answer(308, 'www.shop.test', {}, '/a?b=c')).headers.location, 'https://shop.test/a?b=c')
    t.equal((await answer(200, 'socket.test')).text, 'socket')
  })

  await t.test('a route admits some networks, and users of a secret', async t => {
    const file = site.path('users.txt')
    writeFileSync(file, `ann:${execFileSync('openssl', ['passwd', '-6', 'open'])}`)
    await site.a.run(`secret set nginx.staff --roles nginx --file ${file}`)
    await site.a.run(`route add admin.test --to ${to} --auth nginx.staff --allow 10.0.0.0/8,2001:db8::/32`)
    const office = { 'x-forwarded-for': '10.1.2.3' }
    const ann = { authorization: `Basic ${btoa('ann:open')}` }
    await answer(200, 'admin.test', { ...office, ...ann })
    await endOfReload(site.a)
    t.same([(await ask('admin.test', office)).status, (await ask('admin.test', ann)).status], [401, 403])
    await site.a.run('route change admin.test --accept opens:admin.test --allow', '')
    await answer(200, 'admin.test', ann)
    await site.a.run('secret remove nginx.staff --yes')
    await answer(403, 'admin.test', ann)
  })

  await t.test('a costly hash is refused for a new password, and is a problem in a secret that is in use', async t => {
    const file = site.path('team.txt')
    const setRounds = async (rounds: number): Promise<void> => {
      writeFileSync(file, `ann:${execFileSync('openssl', ['passwd', '-6', '-salt', `rounds=${rounds}$salt`, 'open'])}`)
      await site.a.run(`secret set nginx.team --roles nginx --file ${file}`)
    }
    const add = `route add team.test --to ${to} --auth nginx.team`
    await setRounds(50_001)
    t.match((await site.a.try(add)).stderr, /user number 1 is so costly/)
    await setRounds(50_000)
    await site.a.run(add)
    await setRounds(50_001)
    t.match(await hasProblem('costly-hash'), { object: 'route/team.test', cause: /1 can log in only slowly/ })
    await site.a.run('route change team.test --compress on')
    await answer(200, 'team.test', { authorization: `Basic ${btoa('ann:open')}` })
  })

  await t.test('a removed secret and an ejected instance are problems', async t => {
    const broken = await serve((_, answer) => answer.writeHead(500).end())
    await site.a.run(`route add flaky.test --accept opens:flaky.test --to ${to},http://127.0.0.1:${broken.port}`)
    const requests = async () => await Promise.all(Array.from({ length: 50 }, async () => await ask('flaky.test')))
    t.match(await hasProblem('instance-ejected', requests), { object: 'route/flaky.test', cause: String(broken.port) })
    t.match(await hasProblem('auth-secret'), { object: 'secret/nginx.staff', cause: /admit nobody/ })
  })

  await t.test('traffic moves to an admitted instance, and no request fails', async t => {
    let status = 500
    const old = await serve((_, answer) => setTimeout(() => answer.end('old'), 20))
    const next = await serve(({ url }, answer) => answer.writeHead(url === '/up' ? status : 200).end('new'))
    await site.a.run(`service register store --port ${old.port} --address 127.0.0.1`)
    await site.b.run(`service register store --port ${next.port} --address 127.0.0.1 --tags canary`)
    const tcpPort = await freePort()
    const routes = { store: { host: 'store.test', test: 'GET /up' }, plain: { host: `tcp:${tcpPort}` } }
    const admit = async (verb: string, node: string): Promise<void> => {
      const groups = ['a', 'b'].map(name => ({ name, weight: name === node ? 1 : 0, instances: [name] }))
      for (const [name, fields] of Object.entries(routes))
        await site.a.run(`resource ${verb}${name} -d`, JSON.stringify({ ...fields, to: ['service:store'], groups }))
    }
    const reaches = async (route: string, name: string, state: string, open = 0) =>
      await until(`${name} is ${state} at ${route}`, async () => {
        const status = await readRouteStatus(route)
        const instance = status.instance(name)
        return status.behind.length === 0 && instance.state === state && instance.open === open && status
      })
    await admit('create route ', 'a')
    for (const route of Object.keys(routes)) await reaches(route, 'a', 'serving')
    await endOfReload(site.a)
    const session = connect(tcpPort, '127.0.0.1')
    t.teardown(() => void session.destroy())
    session.write('GET / HTTP/1.1\r\nHost: x\r\n')
    const stopBefore = startClients('store.test')
    t.match((await reaches('store', 'b', 'failed')).instance('b').problem, /GET \/up: status 500/)
    status = 200
    await reaches('store', 'b', 'ready')
    t.same(await stopBefore(), new Set(['old']))
    const stop = startClients('store.test')
    await admit('change route/', 'b')
    await reaches('plain', 'a', 'ready', 1)
    session.destroy()
    await reaches('plain', 'a', 'ready')
    await reaches('store', 'a', 'ready')
    old.server.close().closeAllConnections()
    const { group } = await reaches('store', 'b', 'serving')
    t.same(await stop(), new Set(['old', 'new']))
    t.ok(group('a').requests > 0 && group('b').requests > 0 && group('a').errors + group('b').errors === 0)
    await site.a.run('route remove plain')
    await site.a.run('route change store --weights canary=1,*=0')
    t.match((await shown('store')).instances, [{ node: 'b', group: 'canary' }])
    await until('the group', async () =>
      /chosen at random by weight.*"group": ?"canary"/s.test(await site.a.run('route test store.test -o json'))
    )
    await site.a.run('route change store --weights', '')
    t.equal((await shown('store')).groups, undefined)
    await site.a.run('route remove store')
  })

  await t.test('an instance stays while only its agent is away, and goes with its application', async t => {
    const application = await serve((_, answer) => answer.end('far'))
    await site.b.run(
      `service register far --port ${application.port} --address 127.0.0.1 --check tcp:${application.port}`
    )
    await site.a.run('route add far.test --to service:far')
    await answer(200, 'far.test')
    await endOfReload(site.a)
    const statuses = new Set<number | undefined>()
    const watching = async (what: string, look: () => Promise<boolean>): Promise<void> =>
      void (await until(what, async () => statuses.add((await ask('far.test')).status).size > 0 && (await look())))
    const hasLogged = (type: string) => async (): Promise<boolean> =>
      (await site.a.run('log tail -o json')).includes(type)
    await site.b.run('agent stop')
    await watching('the verdict', hasLogged('member-failed'))
    const started = site.b.start()
    await watching('its return', hasLogged('member-returned'))
    await watching('the check', async () => (await site.b.run('service list')).includes('passing'))
    await started
    await site.b.kill()
    t.same(statuses, new Set([200]))
    application.server.close().closeAllConnections()
    await until('no instance', async () => (await shown('far.test')).instances.length === 0)
  })
})
