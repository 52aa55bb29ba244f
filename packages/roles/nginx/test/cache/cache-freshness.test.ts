/** How long the cache uses an answer, and what it does when that has become stale (RFC 9111 4). */
import { EventEmitter, once } from 'node:events'
import { connect } from 'node:net'
import { text as textOf } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { Nginx, route, skip } from '../nginx.ts'

const STRICT = [
  'cache-control=max-age=1,must-revalidate',
  'cache-control=max-age=1,Proxy-Revalidate',
  'cache-control=s-maxage=1',
  'cache-control=max-age=1&cache-control=must-revalidate',
  'cache-control=s-maxage=1,stale-if-error=60',
  'cache-control=s-maxage=1&cache-control=max-age=600',
  'cache-control=max-age=1,stale-if-error=0',
  'cache-control=max-age=1&cdn-cache-control=stale-if-error=0'
]
const LENIENT = 'cache-control=max-age=1'
const AGED = 'cache-control=max-age=600&age=599'

t.test('cached answers expire and are renewed', { skip }, async t => {
  const nginx = new Nginx()
  t.teardown(async () => await nginx.stop())
  /** Requests that the instance has got, by URL. Its answer is that number, with the query as headers. */
  const counts = new Map<string, number>()
  const events = new EventEmitter()
  const instance = await nginx.serve('one', async ({ url = '', headers, method }, answer) => {
    const count = (counts.get(url) ?? 0) + 1
    counts.set(url, count)
    const { pathname, searchParams } = new URL(url, 'http://x')
    if (count === 2 && pathname === '/failing') return void answer.writeHead(503).end()
    if (count === 1 || pathname !== '/now-private')
      for (const [name, value] of searchParams) answer.appendHeader(name, value)
    else answer.setHeader('cache-control', 'private')
    if (headers['if-none-match'] !== undefined) answer.statusCode = 304
    if (method === 'DELETE') answer.statusCode = 403
    if (count === 2 && pathname === '/slow') {
      answer.setHeader('cache-control', 's-maxage=600').removeHeader('age')
      answer.write(' ')
      events.emit('asked')
      await once(events, 'answer')
    }
    answer.end(`${count}`)
  })
  await nginx.start([
    route('x.test', '/', 'service:api', { cache: '10m', sticky: 'cookie' }),
    route('x.test', '/gone', 'service:gone', { cache: '10m' })
  ])
  await nginx.putInstances({ 'service:api': [instance], 'service:gone': [instance] })
  const ask = async (path: string): Promise<string> => {
    const { status, headers, text } = await nginx.ask('x.test', path)
    return status === 200 ? `${headers['x-cache']} ${text.trim()}` : `${status}`
  }
  const ageOf = async (path: string): Promise<number> => Number((await nginx.ask('x.test', path)).headers.age)

  const unchanged = '/unchanged?cache-control=s-maxage=2&etag="a"'
  const refused = '/gone?cache-control=s-maxage=1&etag="a"&x-old=1&content-type=text/old'
  const paths = [
    ...['/gone', '/failing', '/slow'].flatMap(path => [...STRICT, LENIENT].map(query => `${path}?${query}`)),
    '/young',
    '/young?age=100',
    `/aged?${AGED}`,
    `/slow?${AGED}`,
    unchanged,
    `/now-private?${LENIENT}`,
    refused
  ]
  await Promise.all(paths.map(ask))
  await nginx.putInstances({ 'service:api': [instance], 'service:gone': [] })
  await delay(3_100) // nginx has its own clock, and counts whole seconds.

  await t.test('Age is the time in the cache, added to that of the instance', async t => {
    const plain = await ageOf('/young')
    const aged = await ageOf('/young?age=100')
    t.ok(plain >= 3 && plain < 100, `${plain}`)
    t.ok(aged >= 103 && aged < 200, `${aged}`)
    t.equal((await nginx.ask('x.test', '/new')).headers.age, undefined)
  })

  await t.test('an Age of the instance shortens the time', async t => {
    t.equal(await ask(`/aged?${AGED}`), 'BYPASS 2')
    for (const path of ['/old?cache-control=max-age=600&age=600', '/old?age=600,0', '/old?age=99999999999999999999'])
      t.match([await ask(path), await ask(path)], [/ 1$/, / 2$/], path)
  })

  await t.test('without a working instance, a stale answer is used unless it forbids that', async t => {
    for (const path of ['/gone', '/failing']) {
      t.equal(await ask(`${path}?${LENIENT}`), 'STALE 1')
      for (const query of STRICT) t.match(await ask(`${path}?${query}`), /^50[34]$/, `${path}?${query}`)
    }
    t.ok((await ageOf(`/gone?${LENIENT}`)) >= 3)
    for (const query of STRICT) t.match(await ask(`/failing?${query}`), / 3$/, 'the instance is back')
  })

  await t.test('the error has nothing of the stale answer, and the connection goes on', async t => {
    const socket = connect(`${nginx.directory}/web.sock`)
    socket.write(`GET ${refused} HTTP/1.1\r\nHost: x.test\r\n\r\nGET /young HTTP/1.0\r\nHost: x.test\r\n\r\n`)
    const [error = '', next] = (await textOf(socket)).split('\r\n\r\n')
    t.match([error, error, next], [/^HTTP\/1.1 504 /, /^Content-Length: 0/m, /^HTTP\/1.1 200 /])
    t.notMatch(error, /old|etag|s-maxage|x-cache/i)
  })

  await t.test('an answer with no-cache is never used without the instance', async t => {
    const path = '/asked?cache-control=max-age=600&cache-control=no-cache'
    t.match([await ask(path), await ask(path)], [/ 1$/, / 2$/])
  })

  /** @returns the answers of the request that renews, and of those that come while its body is on the way */
  const renew = async (path: string, waitsForOthers: boolean): Promise<readonly string[]> => {
    const first = ask(path)
    await once(events, 'asked')
    const others = Promise.all(Array.from({ length: 5 }, async () => await ask(path)))
    await (waitsForOthers ? others : ask('/young'))
    events.emit('answer')
    return [await first, ...new Set(await others)]
  }

  await t.test('while an answer is renewed, others get the stale one', async t => {
    t.same(await renew(`/slow?${LENIENT}`, true), ['EXPIRED 2', 'UPDATING 1'])
  })

  await t.test('clients wait for the renewal if the answer forbids stale use', async t => {
    for (const query of [...STRICT.slice(1), AGED])
      t.match((await renew(`/slow?${query}`, false)).join(), /^\w+ 2,HIT 2$/, query)
  })

  await t.test('clients ask an instance themselves if the renewal takes too long', async t => {
    const [first, ...others] = await renew(`/slow?${STRICT[0]}`, true)
    t.equal(first, 'EXPIRED 2')
    t.match(others.join(), /^(\w+ [3-7],?)+$/)
  })

  await t.test('a 304 makes an answer fresh again', async t => {
    const { headers, text } = await nginx.ask('x.test', unchanged)
    t.same([headers['x-cache'], headers.age, text, await ask(unchanged)], ['REVALIDATED', '0', '1', 'HIT 1'])
  })

  await t.test('an uncacheable answer removes the cached answer before it', async t => {
    const path = `/now-private?${LENIENT}`
    t.same([await ask(path), await ask(path)], ['EXPIRED 2', 'BYPASS 3'])
  })

  await t.test('a request that changes a URL removes its answers, unless it fails', async t => {
    const after = async (method: string): Promise<string> =>
      await nginx.ask('x.test', '/edited', { method }).then(async () => await ask('/edited'))
    t.same(
      [await after('GET'), await after('OPTIONS'), await after('DELETE'), await after('POST')],
      ['HIT 1', 'HIT 1', 'HIT 1', 'MISS 5']
    )
  })

  await t.test('only the client that reaches an instance gets the cookie of a sticky route', async t => {
    const cookie = async (): Promise<unknown> => (await nginx.ask('x.test', '/sticky')).headers['set-cookie']?.[0]
    t.match(await cookie(), /^hive_/)
    t.equal(await cookie(), undefined)
  })

  await t.test('nginx has logged no errors', async t => {
    t.notMatch(nginx.output, /\[(alert|crit)]|lua/)
  })
})
