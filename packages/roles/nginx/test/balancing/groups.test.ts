/**
 * Goal: only instances in groups with a weight get requests, each group its share, and the figures of a group show how
 * it answers. Method: the real nginx, and real web servers.
 */

import { once } from 'node:events'
import type { RequestListener, ServerResponse } from 'node:http'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import type { GroupFigures, RouteGroup } from '@hivemind/contracts'
import { countConnections } from '@hivemind/system/sockets'
import t from 'tap'
import { announceReload } from '../../src/control/config-loader.ts'
import { FILES } from '../../src/files.ts'
import { GroupReporter } from '../../src/monitoring/group-reporter.ts'
import { GroupWindows } from '../../src/monitoring/group-reports.ts'
import { tcpWeights, withGroups } from '../../src/routes/groups.ts'
import { endpointOf, type Instance } from '../../src/routes/instance.ts'
import { Nginx, route, skip } from '../nginx.ts'

if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const OPTIONS = { plain: {}, cookie: { sticky: 'cookie' }, address: { sticky: 'address' }, bad: {}, retry: {} } as const
type Host = keyof typeof OPTIONS
const routeOf = (host: Host, groups: readonly RouteGroup[] = []) =>
  route(host, '/', 'service:shop', { ...OPTIONS[host], groups })

/** No other test takes ports of this address. */
const ADDRESS = `127.49.${(process.pid >> 8) & 255}.${process.pid & 255}`
const nginx = new Nginx({ trustedProxies: ['127.0.0.0/8'], listen: ['unix:web.sock', `${ADDRESS}:7080`] })
t.teardown(async () => await nginx.stop())
const serve = async (name: string, handler: RequestListener = (_, answer) => answer.end(name)): Promise<Instance> =>
  await nginx.serve(name, handler)
const instances = await Promise.all(['old-1', 'old-2', 'old-3', 'new-1', 'other'].map(async name => await serve(name)))
await nginx.start(Object.keys(OPTIONS).map(host => routeOf(host as Host)))

const split = (old: number, next: number, names = ['new-1']): readonly RouteGroup[] => [
  { name: 'old', weight: old, instances: ['old-1', 'old-2', 'old-3'] },
  { name: 'new', weight: next, instances: names }
]
const admit = async (host: Host, groups: readonly RouteGroup[], more: readonly Instance[] = []): Promise<number> =>
  await nginx.putInstances(withGroups({ 'service:shop': [...instances, ...more] }, [routeOf(host, groups)]))

async function repeat<Result>(count: number, send: (at: number) => Promise<Result>): Promise<readonly Result[]> {
  const results: Result[] = []
  while (results.length < count) results.push(await send(results.length))
  return results
}
const answers = async (host: Host, count: number): Promise<readonly string[]> =>
  await repeat(
    count,
    async () => await nginx.ask(host, '/').then(({ status, text }) => (status === 200 ? text : `${status}`))
  )
const countOf = (texts: readonly string[], start: string): number => texts.filter(one => one.startsWith(start)).length

async function take(ids: readonly string[] = []) {
  const { text } = await nginx.ask('', '/groups', { socket: FILES.control, method: 'PUT', body: JSON.stringify(ids) })
  return JSON.parse(text) as { readonly counts: Record<string, number>; readonly open: Record<string, number> }
}

/** Workers write their counts a moment later when they are busy. */
async function figuresOf(host: Host, attempts: number): Promise<readonly [GroupFigures, GroupFigures]> {
  const windows = new GroupWindows()
  const { name } = routeOf(host)
  for (;;) {
    windows.add([`${name}|old`, `${name}|new`], (await take()).counts, 0)
    const old = windows.figuresOf(name, 'old')
    const next = windows.figuresOf(name, 'new')
    if (old.requests + next.requests >= attempts) return [old, next]
  }
}

await t.test('only instances of groups with a weight get requests', async t => {
  await admit('plain', [])
  t.same(await answers('plain', 1), ['503'])
  await admit('plain', split(1, 0))
  t.equal(countOf(await answers('plain', 30), 'old'), 30)
  await admit('plain', split(0, 1))
  t.equal(countOf(await answers('plain', 30), 'new'), 30)
})

await t.test('a group gets its share, however many instances it has', async t => {
  await admit('plain', split(90, 10))
  const count = countOf(await answers('plain', 600), 'new')
  t.ok(count > 20 && count < 105, `${count} of 600`)
})

await t.test('a group without instances leaves its share to the others', async t => {
  await admit('plain', split(1, 99, ['absent']))
  t.equal(countOf(await answers('plain', 20), 'old'), 20)
})

await t.test('a cookie keeps its instance whatever the weights, until that is withdrawn', async t => {
  await admit('cookie', split(1, 0))
  const first = await nginx.ask('cookie', '/')
  const headers = { cookie: first.headers['set-cookie']?.[0]?.split(';')[0] ?? '' }
  const again = async (): Promise<string> => (await nginx.ask('cookie', '/', { headers })).text
  await admit('cookie', split(1, 1_000))
  t.same(new Set(await repeat(20, again)), new Set([first.text]))
  t.ok(countOf(await answers('cookie', 20), 'new') > 15, 'new clients go by weight')
  await admit('cookie', split(0, 1))
  t.equal(await again(), 'new-1')
})

await t.test('addresses are divided by weight, and move only to a group that grows', async t => {
  const byClient = async (): Promise<readonly string[]> =>
    await repeat(200, async at => {
      const headers = { host: 'address', 'x-forwarded-for': `198.51.100.${at}` }
      const socket = connect(7_080, ADDRESS)
      socket.write(
        `GET / HTTP/1.0\r\n${Object.entries(headers)
          .map(one => `${one.join(': ')}\r\n`)
          .join('')}\r\n`
      )
      return (await text(socket)).slice(-5)
    })
  await admit('address', split(90, 10))
  const before = await byClient()
  await admit('address', split(50, 50))
  const after = await byClient()
  t.ok(countOf(before, 'new') > 8 && countOf(before, 'new') < 35, `${countOf(before, 'new')} of 200`)
  t.ok(countOf(after, 'new') > 75 && countOf(after, 'new') < 125, `${countOf(after, 'new')} of 200`)
  t.ok(after.every((name, at) => name === before[at] || name === 'new-1'))
})

await t.test('a group that fails a fifth of its requests is not ejected, and its figures show it', async t => {
  let asked = 0
  const bad = await serve('bad', (_, answer) => answer.writeHead(++asked % 5 === 0 ? 500 : 200).end('new'))
  await admit('bad', split(1, 1, ['bad']), [bad])
  await answers('bad', 400)
  const [old, next] = await figuresOf('bad', 400)
  t.ok(asked > 140, `${asked} of 400`)
  t.has(next, { requests: asked, errors: Math.floor(asked / 5) })
  t.has(old, { requests: 400 - asked, errors: 0 })
  t.type(old.medianMs, 'number')
})

await t.test('an error counts for its group also when another group has answered the retry', async t => {
  let asked = 0
  const busy = await serve('busy', (_, answer) => answer.writeHead(503).end(String(++asked)))
  await admit('retry', split(1, 1_000, ['busy']), [busy])
  t.equal(countOf(await answers('retry', 10), 'old'), 10)
  t.has((await figuresOf('retry', 10 + asked))[1], { requests: asked, errors: asked, medianMs: null })
})

await t.test('a withdrawn instance finishes its open request, and can then stop', async t => {
  const { promise: held, resolve: hold } = Promise.withResolvers<ServerResponse>()
  const slow = await serve('slow', (_, answer) => hold(answer))
  const server = nginx.lastServer
  await admit('plain', split(0, 1, ['slow']), [slow])
  const first = nginx.ask('plain', '/')
  const answer = await held
  await admit('plain', split(1, 0, ['slow']), [slow])
  t.same((await take([slow.id])).open, { [slow.id]: 1 })
  answer.end('late')
  t.equal((await first).text, 'late')
  while ((await take([slow.id])).open[slow.id] !== 0);
  server.close().closeAllConnections()
  t.same(
    new Set(await repeat(10, async () => (await nginx.ask('plain', '/', { method: 'POST' })).status)),
    new Set([200])
  )
})

await t.test('reports are skipped only for a while, if nginx is idle and their inputs stay the same', async t => {
  const reporter = new GroupReporter()
  const context = { publish() {} }
  let nowMs = performance.now()
  t.capture(performance, 'now', () => nowMs)
  t.notOk(reporter.maySkip(['view']))
  // Workers may still be writing the counts of earlier tests.
  while (!reporter.maySkip(['view'])) await reporter.report(context, [])
  t.notOk(reporter.maySkip(['next view']))
  t.ok(reporter.maySkip(['next view']))
  nowMs += 3_000
  t.notOk(reporter.maySkip(['next view']))
})

await t.test('clients are asked to close their connections before a reload, and not after it', async t => {
  const keepsConnection = async (): Promise<boolean> =>
    !/close/.test((await nginx.ask('plain', '/', { headers: { connection: 'keep-alive' } })).headers.connection ?? '')
  t.ok(await keepsConnection())
  await announceReload()
  t.notOk(await keepsConnection())
  await nginx.reload([routeOf('plain')])
  const endMs = Date.now() + 50_000 // The announcement itself ends after a minute.
  while (!(await keepsConnection()) && Date.now() < endMs);
  t.ok(Date.now() < endMs)
})

await t.test('connections over TCP are divided by weight, and counted while they are open', async t => {
  const tcp = route('tcp:7081', '/', 'service:shop', { groups: split(90, 10) })
  const own = instances.filter(({ node }) => node !== 'other')
  const other = new Nginx({
    tcp: [
      {
        route: tcp.name,
        listen: [`${ADDRESS}:7081`],
        closed: [],
        instances: own.map(({ id }) => id),
        weights: tcpWeights(tcp, own)
      }
    ]
  })
  t.teardown(async () => await other.stop())
  await other.start([tcp])
  const sockets = await repeat(40, async () => {
    const socket = connect(7_081, ADDRESS)
    socket.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n')
    return { socket, name: String(await once(socket, 'data')).slice(-5) }
  })
  t.equal(
    countOf(
      sockets.map(({ name }) => name),
      'new'
    ),
    4
  )
  const count = async (): Promise<number> => (await countConnections(own.slice(-1).map(endpointOf)))[0] ?? 0
  t.ok((await count()) >= 4)
  for (const { socket } of sockets) socket.destroy()
  while ((await count()) > 0);
})
