/**
 * Goal: while a route has `hold` and no instance, its requests wait, within limits of time and number.
 * Method: the real nginx with one worker, and a real web server.
 */
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { InstanceSender } from '../../src/control/instance-sender.ts'
import { locationsOf } from '../../src/nginx/location.ts'
import { inheritGroups } from '../../src/routes/groups.ts'
import type { Route } from '../../src/routes/route.ts'
import { Nginx, route, skip } from '../nginx.ts'

if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const PLACES = 1_000
const OPTIONS = {
  impatient: { timeoutSeconds: 1 },
  cached: { cache: '1h' },
  closed: { allow: ['10.0.0.0/8'] },
  either: { allow: ['10.0.0.0/8'], directives: ['satisfy any'] }
}

/** The other routes to the service follow the first. */
const routesWith = (instances: readonly string[], hold: boolean): readonly Route[] =>
  inheritGroups([
    route('shop', '/', 'service:shop', { groups: [{ name: 'all', weight: 1, instances }], ...(hold && { hold }) }),
    ...Object.entries(OPTIONS).map(([host, options]) => route(host, '/', 'service:shop', options))
  ])

const nginx = new Nginx({}, config => config.replace('worker_processes auto', 'worker_processes 1'))
t.teardown(async () => await nginx.stop())
const web = await nginx.serve('web', async (asked, answer) => answer.end(`got ${await text(asked)}`))
await nginx.start(routesWith([], false))

const sender = new InstanceSender()
const change = async (instances: readonly string[], hold: boolean): Promise<void> =>
  await sender.send({ 'service:shop': [web] }, [], {}, routesWith(instances, hold))
const statusOf = async (host: string): Promise<number> => (await nginx.ask(host, '/')).status

t.test('a hold needs no reload', async t => {
  const textOf = (hold: boolean): readonly string[] => routesWith([], hold).map(one => locationsOf(one, false))
  t.same(textOf(true), textOf(false))
})

t.test('a request waits for the next instance, but not beyond the timeout of its route', async t => {
  await change([], true)
  const held = [nginx.ask('shop', '/', { method: 'POST', body: 'an order' }), nginx.ask('cached', '/new')]
  t.equal(await statusOf('impatient'), 503)
  await change(['web'], false)
  t.match(await Promise.all(held), [{ status: 200, text: 'got an order' }, { status: 200 }])
})

t.test('an upload that began before the hold waits, too', async t => {
  const headers = { host: 'shop', expect: '100-continue' }
  const upload = request({ socketPath: join(nginx.directory, 'web.sock'), method: 'POST', headers, agent: false })
  const answered = once(upload, 'response')
  const body = 'x'.repeat(100_000)
  await once(upload, 'continue')
  await change([], true)
  upload.end(body)
  t.equal(await statusOf('impatient'), 503)
  await change(['web'], true)
  const [answer] = (await answered) as [IncomingMessage]
  t.ok((await text(answer)) === `got ${body}`)
})

t.test('the cache answers during a hold, and clients without access are refused', async t => {
  await statusOf('cached')
  await change([], true)
  t.same(await Promise.all(['cached', 'closed', 'either'].map(statusOf)), [200, 403, 403])
})

t.test('requests fail when the hold ends without an instance', async t => {
  const held = statusOf('shop')
  t.equal(await statusOf('impatient'), 503)
  await change([], false)
  t.same([await held, await statusOf('shop')], [503, 503])
})

t.test('a request fails when the queue of a hold is full, and the others are answered', async t => {
  await change([], true)
  const all: Array<Promise<number>> = []
  while (all.length <= PLACES) {
    all.push(statusOf('shop'))
    if (all.length % 100 === 0) await statusOf('closed') // The listen queue of nginx is shorter.
  }
  t.equal(await Promise.race(all), 503)
  await change(['web'], false)
  t.equal((await Promise.all(all)).filter(status => status === 200).length, PLACES)
  t.notMatch(nginx.output, /lua/)
})
