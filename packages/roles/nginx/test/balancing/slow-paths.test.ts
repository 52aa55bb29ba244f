/** Slow paths through the real nginx: what `route stats` names, and which instances get them. */
import { once } from 'node:events'
import { type RequestListener, request } from 'node:http'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import t from 'tap'
import { explainRequest } from '../../src/commands/route-test.ts'
import { readStatistics } from '../../src/control/statistics.ts'
import { balancedPool, withGroups } from '../../src/routes/groups.ts'
import type { Instance } from '../../src/routes/instance.ts'
import type { Route } from '../../src/routes/route.ts'
import type { ProxyContext } from '../../src/view.ts'
import { Nginx, route, skip } from '../nginx.ts'

const SLOW_MS = 400
/** Instances report their times, which a busy machine then does not change. */
const timing = (url = ''): string => `total;dur=${url.startsWith('/reports') ? SLOW_MS : 2}`

const nginx = new Nginx()
t.teardown(async () => await nginx.stop())

const routes = {
  queue: route('queue.test', '/', 'service:queue'),
  canary: route('canary.test', '/', 'service:canary', {
    groups: [
      { name: 'new', weight: 1 },
      { name: '*', weight: 3 }
    ]
  }),
  sticky: route('sticky.test', '/', 'service:sticky', { sticky: 'cookie' }),
  parallel: route('parallel.test', '/', 'service:parallel'),
  off: route('off.test', '/', 'service:off', { slowPaths: 'off' })
}
const all = Object.values(routes)
const broken = new Set<string>()
/** The instance that has cut the connection of the first request for `/reports/cut-1`. */
const cuts: string[] = []

/** Downloads begin at once, and take long. */
function handler(name: string, hasQueue: boolean): RequestListener {
  let queue = Promise.resolve()
  return ({ url = '', headers, socket }, answer) => {
    if (headers.upgrade !== undefined) return void answer.writeHead(101, { connection: 'upgrade', upgrade: name }).end()
    if (url === '/reports/cut-1' && cuts.length === 0) {
      cuts.push(name)
      return void socket.destroy()
    }
    const respond = async (): Promise<void> => {
      if (broken.has(name)) return void answer.writeHead(500).end(name)
      if (url.startsWith('/reports')) await delay(SLOW_MS)
      answer.writeHead(200, { 'Server-Timing': timing(url) }).write(name)
      setTimeout(() => answer.end(), url.startsWith('/download') ? SLOW_MS : 0)
    }
    queue = hasQueue ? queue.then(respond) : respond()
  }
}

const statsOf = async ({ name }: Route) => (await readStatistics(all)).find(row => row.route === name)
const ask = async ({ host }: Route, path: string, client = 0): Promise<string> =>
  (await nginx.ask(host, path, { headers: { 'x-forwarded-for': `192.0.2.${client % 256}` } })).text

async function askMany(one: Route, path: string, count: number): Promise<readonly string[]> {
  const names: string[] = []
  while (names.length < count) names.push(await ask(one, path))
  return names
}

interface Websocket {
  readonly socket: Socket
  readonly name: string
}

async function openWebsocket({ host }: Route, path: string): Promise<Websocket> {
  const headers = { host, connection: 'upgrade', upgrade: 'websocket' }
  const asked = request({ socketPath: join(nginx.directory, 'web.sock'), path, headers, agent: false }).end()
  const [answer, socket] = await once(asked, 'upgrade')
  return { socket: socket.on('error', () => {}), name: answer.headers.upgrade }
}

/** Workers of nginx learn of a decision one after the other. @returns the expected result, or the last one */
async function settled(expected: unknown, attempt: () => Promise<unknown>): Promise<unknown> {
  for (let left = 20; ; left--) {
    const result = await attempt()
    if (left === 0 || isDeepStrictEqual(result, expected)) return result
    await delay(200)
  }
}

/** Sends more fast requests than there are instances while slow ones are open, until `route stats` says so. */
async function loadUntil(one: Route, decision: RegExp): Promise<void> {
  for (let id = 0; ; id++) {
    const stats = await statsOf(one)
    if (decision.test(stats?.['kept-apart'] ?? '') && !stats?.['slow-paths'].includes('[rare path]')) return
    const slow = [`/reports/${id}?key=secret`, `/reports/${id}/`, '/download'].map(
      async path => await ask(one, path, id)
    )
    await delay(SLOW_MS / 8)
    await Promise.all([...slow, ...Array.from({ length: 16 }, async () => await ask(one, `/items/${id}`))])
  }
}

t.test('slow paths are found and kept apart', { skip }, async t => {
  await nginx.start(all, 'set_real_ip_from unix:; real_ip_header X-Forwarded-For;')
  const served = async (pool: string): Promise<[string, Instance[]]> => [
    `service:${pool}`,
    await Promise.all(
      ['a', 'b', 'c', 'd'].map(async letter => {
        const name = `${pool}-${letter}`
        return {
          ...(await nginx.serve(name, handler(name, pool !== 'parallel'))),
          name,
          tags: letter === 'd' ? ['new'] : []
        }
      })
    )
  ]
  const pools = withGroups(Object.fromEntries(await Promise.all(Object.keys(routes).map(served))), all)
  await nginx.putInstances(pools)
  const slowSideOf = async (one: Route): Promise<readonly string[]> => {
    const ids = (await statsOf(one))?.['slow-instances'] ?? []
    return (pools[balancedPool(one)] ?? []).filter(({ id }) => ids.includes(id)).map(({ node }) => node)
  }
  await Promise.all([
    loadUntil(routes.queue, /^on 3 of 4 instances, for \d+ % of the work$/),
    loadUntil(routes.canary, /^on 2 of 4/),
    loadUntil(routes.sticky, /^no: clients are pinned/),
    loadUntil(routes.parallel, /^no: instances answer requests concurrently/),
    ...Array.from({ length: 8 }, async (_, id) => await ask(routes.off, `/reports/${id}`))
  ])

  await t.test('the slow path is reported without IDs, and queued requests and downloads are not', async t => {
    for (const one of [routes.queue, routes.canary, routes.sticky, routes.parallel])
      t.equal((await statsOf(one))?.['slow-paths'], `GET /reports/* (${SLOW_MS} ms)`, one.name)
    t.match(await statsOf(routes.off), { 'slow-paths': /^$/, 'kept-apart': /^$/ })
  })

  await t.test('slow requests and others go to different instances, as `route test` says', async t => {
    const side = await slowSideOf(routes.queue)
    const context = { view: { routes: all }, self: { name: 'a' } } as unknown as ProxyContext
    const expected = { slow: 3, others: 0, reasons: ['for slow paths', 'that get no slow paths'] }
    t.same(
      await settled(expected, async () => ({
        slow: (await askMany(routes.queue, '/reports/1', 3)).filter(name => side.includes(name)).length,
        others: (await askMany(routes.queue, '/items/1', 10)).filter(name => side.includes(name)).length,
        reasons: await Promise.all(
          ['reports', 'items'].map(
            async path => (await explainRequest(`queue.test/${path}/1`, context)).reason.split('of the instances ')[1]
          )
        )
      })),
      expected
    )
  })

  await t.test('each group is divided by itself, and a small one gets all kinds of requests', async t => {
    const side = await slowSideOf(routes.canary)
    const expected = ['canary-a', 'canary-b', 'canary-c', 'canary-d'].filter(name => !side.includes(name))
    t.match(expected, [/[abc]$/, 'canary-d'])
    t.same(
      await settled(expected, async () => [...new Set(await askMany(routes.canary, '/items/1', 20))].sort()),
      expected
    )
  })

  await t.test('websockets also go to the instances for slow paths', async t => {
    const side = await slowSideOf(routes.queue)
    const opened = [] as Websocket[]
    while (opened.length < 10) opened.push(await openWebsocket(routes.queue, '/items/1'))
    for (const { socket } of opened) socket.destroy()
    t.ok(opened.some(({ name }) => side.includes(name)))
  })

  await t.test('a slow request that loses its connection is answered by another instance', async t => {
    const name = await ask(routes.canary, '/reports/cut-1')
    t.match([cuts, name], [[/^canary-/], /^canary-/])
    t.not(name, cuts[0])
  })

  await t.test('requests ignore the separation when the only instance for their kind fails', async t => {
    const side = await slowSideOf(routes.queue)
    for (const { node } of pools['service:queue'] ?? []) if (!side.includes(node)) broken.add(node)
    const isAvoided = async (): Promise<boolean> =>
      (await askMany(routes.queue, '/items/1', 5)).every(name => side.includes(name))
    t.ok(await settled(true, isAvoided))
  })
})
