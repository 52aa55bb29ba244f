/** The cache gives nobody an answer that was made for another client. */
import { createHash } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { type IncomingMessage, request, type ServerResponse } from 'node:http'
import { type AddressInfo, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import type { Route } from '../../src/routes/route.ts'
import { writeUserFiles } from '../../src/secrets/user-files.ts'
import { Nginx, route, skip } from '../nginx.ts'

/** No other test takes ports of this address. */
const ADDRESS = `127.48.${(process.pid >> 8) & 255}.${process.pid & 255}`
const PUBLIC = 'cache-control=public,max-age=600'

const cached = (host: string, settings: object = {}): Route =>
  route(host, '/', 'service:app', { cache: '10m', ...settings })

t.test('the cache never gives a personal answer to another client', { skip }, async t => {
  const probe = createServer().listen(0, ADDRESS)
  await once(probe, 'listening')
  const { port } = probe.address() as AddressInfo
  await once(probe.close(), 'close')
  const nginx = new Nginx({ listen: [`${ADDRESS}:${port}`], trustedProxies: ['127.0.0.0/8'] })
  t.teardown(async () => await nginx.stop())
  const routes = [
    cached('x.test'),
    cached('staff.test', { auth: 'nginx.staff' }),
    cached('office.test', { allow: ['192.0.2.1'] }),
    cached('hidden.test', { responseHeaders: ['Vary: Origin', 'Cache-Control: public'] }),
    route('x.test', '/download', 'service:app'),
    route('x.test', '/held', 'service:held', { cache: '10m' })
  ]
  await nginx.start([...routes, cached('tenant.test', { requestHeaders: ['X-User: ann'] })])
  /** It answers with the path and the header that it names, with the query as headers. */
  const app = await nginx.serve('app', ({ url = '', headers }, answer) => {
    const { pathname, searchParams } = new URL(url, 'http://x')
    for (const [name, value] of searchParams) answer.appendHeader(name, value)
    answer.setHeader('accept-ranges', 'bytes')
    if (pathname === '/download') answer.setHeader('x-accel-redirect', `/file/${headers.cookie}?${PUBLIC}`)
    if (headers['if-none-match'] !== undefined) answer.writeHead(304, { 'set-cookie': `${headers.cookie}` })
    else if (headers.range !== undefined || headers['x-part'] !== undefined) answer.statusCode = 206
    const [, name = '', rest] = pathname.split('/')
    answer.end(`${rest ?? headers[name] ?? 'nobody'}`)
  })
  /**
   * The test itself answers the requests to this instance. Requests that it does not wait for get the answer `other`.
   */
  const events = new EventEmitter()
  const held = await nginx.serve('held', (_, answer) => void (events.emit('asked', answer) || answer.end('other')))
  await nginx.putInstances({ 'service:app': [app], 'service:held': [held] })
  const send = async (host: string, path: string, headers: object = {}): Promise<IncomingMessage> => {
    const asked = request({ host: ADDRESS, port, path, headers: { host, ...headers }, agent: false }).end()
    return (await once(asked, 'response'))[0] as IncomingMessage
  }
  const ask = async (host: string, path: string, headers: object = {}): Promise<string> => {
    const answer = await send(host, path, headers)
    const body = await text(answer)
    return (answer.statusCode ?? 0) >= 400
      ? `${answer.statusCode}`
      : `${answer.headers['x-cache'] === 'HIT' ? 'kept ' : ''}${body}`
  }
  /** @returns the answers to one request for each value; the path says in which header the value is sent */
  const askAs = async (values: readonly string[], path: string, host = 'x.test'): Promise<readonly string[]> => {
    const [, name = ''] = path.split(/[/?]/)
    const answers = []
    for (const value of values) answers.push(await ask(host, path, { [name]: value }))
    return answers
  }
  const confirmed = '/cookie?cache-control=max-age=1&etag="a"'
  await ask('x.test', confirmed)
  /** @returns when the request has reached the instance */
  const hold = async (path: string, headers: object = {}) => {
    const head = send('x.test', path, headers)
    const [answer] = (await once(events, 'asked')) as [ServerResponse]
    return { answer, head }
  }
  const finish = async ({ answer, head }: Awaited<ReturnType<typeof hold>>, body: string, headers = {}) => {
    answer.writeHead(200, headers).end(body)
    await text(await head)
  }
  const ann = { 'x-key': 'ann' }
  const forKey = { 'cache-control': 'max-age=1', vary: ['X-Key', 'Origin'] }
  for (const body of ['ann', 'ann']) await finish(await hold('/held/renewed', ann), body, forKey)
  const strict = '/?cache-control=s-maxage=1'
  const allowed = { 'x-forwarded-for': '192.0.2.1' }
  await ask('office.test', strict, allowed)
  const isStale = delay(2_100)

  await t.test('a password is asked for each time, and its answers are not kept', async t => {
    const hash = `{SHA}${createHash('sha1').update('right').digest('base64')}`
    await writeUserFiles({ view: { routes }, again: () => {}, secret: async () => `ann:${hash}\nbob:${hash}` })
    const logins = ['ann:right', 'bob:right', 'ann:wrong'].map(login => `Basic ${btoa(login)}`)
    t.same(await askAs(logins, `/authorization?${PUBLIC}`, 'staff.test'), [logins[0], logins[1], '401'])
    t.equal(await ask('staff.test', `/authorization?${PUBLIC}`), '401')
  })

  await t.test('a kept answer goes only to the allowed networks', async t => {
    const from = async (client: string): Promise<string> => await ask('office.test', '/', { 'x-forwarded-for': client })
    t.same(
      [await from('192.0.2.1'), await from('192.0.2.1'), await from('192.0.2.2')],
      ['nobody', 'kept nobody', '403']
    )
  })

  await t.test('a header with an underscore may name a person', async t => {
    for (const name of ['api_key', 'user_agent']) t.same(await askAs(['ann', 'bob'], `/${name}`), ['ann', 'bob'])
  })

  await t.test('an answer for HTTP is not one for HTTPS', async t => {
    t.same(await askAs(['http', 'https', 'http', 'https'], '/x-forwarded-proto'), [
      'http',
      'https',
      'kept http',
      'kept https'
    ])
  })

  await t.test('an answer that varies by the address is not kept', async t => {
    const from = async (client: string): Promise<string> =>
      await ask('x.test', '/x-real-ip?vary=X-Real-IP', { 'x-forwarded-for': client })
    t.same([await from('192.0.2.1'), await from('192.0.2.2')], ['192.0.2.1', '192.0.2.2'])
  })

  await t.test('each line of Cache-Control and Vary counts for the answer to a person', async t => {
    const queries = [
      `${PUBLIC}&cache-control=private`,
      `cache-control=no-store&${PUBLIC}`,
      'cache-control=a="b,public,c"',
      `${PUBLIC}&vary=origin&vary=cookie&vary=accept`,
      `${PUBLIC}&vary=origin&vary=cookie`
    ]
    for (const host of ['x.test', 'hidden.test'])
      for (const query of queries)
        t.same(await askAs(['ann', 'bob', 'eve'], `/cookie?${query}`, host), ['ann', 'bob', 'eve'], `${host} ${query}`)
    t.same(await askAs(['ann', 'bob'], '/cookie?cache-control=max-age=60&cache-control=public'), ['ann', 'kept ann'])
  })

  await t.test('each line of Vary tells answers apart', async t => {
    t.same(await askAs(['en', 'en', 'de', 'en', 'de'], '/accept-language?vary=accept-language&vary=origin'), [
      'en',
      'en',
      'de',
      'kept en',
      'kept de'
    ])
    t.same(await askAs(['en', 'de', 'en', 'de'], '/accept-language?vary=accept-language'), [
      'en',
      'de',
      'kept en',
      'kept de'
    ])
    t.same(await askAs(['en', 'en', 'en'], '/accept-language?vary=*&vary=origin'), ['en', 'en', 'en'])
  })

  await t.test('an answer that varies by a key is kept for that key, if it names a time', async t => {
    const keys = ['ann', 'bob', 'ann', 'bob']
    const varied = 'cache-control=max-age=600&vary=X-Key,Cookie'
    t.same(await askAs(keys, `/x-key?${varied}`), ['ann', 'bob', 'kept ann', 'kept bob'])
    t.equal(await ask('x.test', `/x-key?${varied}`), 'nobody')
    for (const path of ['/x-key?vary=X-Key', `/x_key?${varied}`, `/cookie?${varied}`])
      t.same(await askAs(keys, path), keys)
    const asUser = async (user: string): Promise<string> =>
      await ask('x.test', `/x-user?${varied}`, { 'x-key': 'team', 'x-user': user })
    t.same([await asUser('ann'), await asUser('bob')], ['ann', 'bob'])
  })

  await t.test('requests that wait for one answer each get their variant', async t => {
    const languages = ['en', 'de', 'en', 'de']
    for (const query of ['vary=accept-language&a=1', 'vary=accept-language&vary=accept']) {
      const answers = await Promise.all(languages.map(async one => await askAs([one], `/accept-language?${query}`)))
      t.same(
        answers.flat().map(answer => answer.slice(-2)),
        languages,
        query
      )
    }
  })

  await t.test('ranges are cut from a whole answer, and a part is never kept', async t => {
    const range = { range: 'bytes=0-1' }
    t.same([await ask('x.test', '/a/whole', range), await ask('x.test', '/a/whole')], ['wh', 'kept whole'])
    await ask('x.test', '/cookie?range', { ...range, cookie: 'ann' })
    t.equal(await ask('x.test', '/cookie?range', { ...range, cookie: 'bob' }), 'bo')
    t.same(
      [...(await askAs(['part'], `/x-part?${PUBLIC}`)), await ask('x.test', `/x-part?${PUBLIC}`)],
      ['part', 'nobody']
    )
  })

  await t.test('a file that an instance chooses for a person is kept under its own path', async t => {
    const download = async (cookie: string): Promise<string> => await ask('x.test', '/download', { cookie })
    t.same([await download('ann'), await download('bob')], ['ann', 'bob'])
  })

  await t.test('a 304 to a person adds nothing of theirs to the answer', async t => {
    await isStale
    const { headers } = (await send('x.test', confirmed, { cookie: 'ann' })).resume()
    const next = await send('x.test', confirmed)
    t.same([headers['x-cache'], next.headers['set-cookie'], await text(next)], ['REVALIDATED', undefined, 'nobody'])
  })

  await t.test('the old answer to a person is not given to others while a public one replaces it', async t => {
    await isStale
    const { answer, head } = await hold('/held/renewed', ann)
    answer.writeHead(200, { 'cache-control': 'public,max-age=600' }).write(' '.repeat(100_000))
    const renewed = await head
    t.equal(await ask('x.test', '/held/renewed', { 'x-key': 'bob' }), 'other')
    answer.end()
    await text(renewed)
  })

  await t.test('a late answer to a person does not get into a file that has become public', async t => {
    for (const headers of [forKey, { ...forKey, 'cache-control': 'private' }])
      await finish(await hold('/held/late', ann), 'ann', headers)
    const late = await hold('/held/late', ann)
    await finish(await hold('/held/late', ann), 'all', { 'cache-control': 'public,max-age=600' })
    await finish(late, 'ann', forKey)
    t.equal(await ask('x.test', '/held/late', { 'x-key': 'bob' }), 'kept all')
  })

  await t.test('a personal answer does not remove a public one that was cached meanwhile', async t => {
    await ask('x.test', '/held/mixed', ann)
    const personal = await hold('/held/mixed', ann)
    await finish(await hold('/held/mixed'), 'all')
    await finish(personal, 'ann')
    t.equal(await ask('x.test', '/held/mixed'), 'kept all')
  })

  await t.test('a refused request leaves the renewal of an answer to the next one', async t => {
    await isStale
    t.equal(await ask('office.test', strict, { 'x-forwarded-for': '192.0.2.2' }), '403')
    t.equal((await send('office.test', strict, allowed)).resume().headers['x-cache'], 'EXPIRED')
  })

  await t.test('a route that sends other headers begins with an empty cache', async t => {
    const user = async (): Promise<string> => await ask('tenant.test', '/x-user')
    /** Old workers answer for a moment after a reload. */
    const changed = async (settings: object): Promise<string> => {
      const { workers } = nginx
      await nginx.reload([cached('tenant.test', settings)])
      await until(() => !nginx.workers.some(pid => workers.includes(pid)))
      return await user()
    }
    t.same([await user(), await user()], ['ann', 'kept ann'])
    t.equal(await changed({ requestHeaders: ['X-User: bob'] }), 'bob')
    t.equal(await changed({ directives: ['proxy_set_header X-User eve'] }), 'eve')
    t.equal(await changed({ directives: ['proxy_set_header X-User ada'] }), 'ada')
  })
})
