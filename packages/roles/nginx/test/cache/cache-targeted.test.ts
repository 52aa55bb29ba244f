/** Headers for CDNs, such as `CDN-Cache-Control` (RFC 9213), restrict the cache and never widen it. */
import { rmSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { Nginx, route, skip } from '../nginx.ts'

const PUBLIC = 'cache-control=public,max-age=600'
const NAMES = ['CDN-Cache-Control', 'Cloudflare-CDN-Cache-Control', 'Surrogate-Control', 'Edge-Control']

t.test('the cache obeys the restrictions in headers for CDNs', { skip }, async t => {
  const nginx = new Nginx()
  t.teardown(async () => await nginx.stop())
  const hosts = {
    plain: {},
    linked: { clusters: ['http://127.0.0.1:1'] },
    based: { to: ['service:app/v2'] },
    rewritten: { directives: ['rewrite ^/(.*)$ /app/$1 break'] },
    replaced: { responseHeaders: NAMES.map(name => `${name}: max-age=600`) },
    hidden: { directives: NAMES.map(name => `proxy_hide_header ${name}`) }
  }
  await nginx.start(
    Object.entries({ ...hosts, bucket: { to: ['bucket:http://store.test/shop'] } }).map(([host, own]) =>
      route(host, '/', 'service:app', { cache: '10m', ...own })
    )
  )
  /** It answers with the client's name, and with the query as headers. */
  const app = await nginx.serve('app', ({ url = '', headers }, answer) => {
    if (headers['user-agent'] === 'unlucky') return void answer.writeHead(503).end()
    if (headers['user-agent'] === 'dropped') return void answer.destroy()
    for (const [name, value] of new URL(url, 'http://x').searchParams) answer.appendHeader(name, value)
    answer.end(headers['user-agent'])
  })
  await nginx.putInstances({ 'service:app': [app] })
  const pageOf = async (client: string, query: string, host = 'plain', headers = {}): Promise<string> =>
    (await nginx.ask(host, `/?${query}`, { headers: { 'user-agent': client, ...headers } })).text
  const isShared = async (query: string, host = 'plain', headers: object = { cookie: 'ann' }): Promise<boolean> => {
    await pageOf('ann', query, host, headers)
    return (await pageOf('stranger', query, host)) === 'ann'
  }

  await t.test('each header can forbid caching, also in its second line or if the route hides it', async t => {
    for (const host of Object.keys(hosts))
      for (const name of NAMES) {
        for (const value of ['Private', 'no-store', 'no-cache', 'bypass-cache', 'max-age=0'])
          t.notOk(await isShared(`${PUBLIC}&${name}=${value}`, host, {}), `${host}, ${name}: ${value}`)
        t.notOk(await isShared(`${PUBLIC}&${name}=max-age=600&${name}=private`, host), `${host}, ${name} twice`)
      }
  })

  await t.test('a header that allows caching changes nothing, and is passed on', async t => {
    const allowed = 'cdn-cache-control=public,max-age=600'
    t.ok(await isShared(`${PUBLIC}&${allowed}`))
    t.ok(await isShared(PUBLIC, 'hidden'))
    t.notOk(await isShared(allowed))
    t.notOk(await isShared(`cache-control=private&${allowed}`))
    t.equal((await nginx.ask('plain', `/?${PUBLIC}&${allowed}`)).headers['cdn-cache-control'], 'public,max-age=600')
  })

  await t.test('a shorter lifetime counts, and so does must-revalidate', async t => {
    const short = `${PUBLIC}&surrogate-control=max-age=1`
    const strict = 'cache-control=max-age=1&cdn-cache-control=must-revalidate'
    for (const query of [short, strict]) await pageOf('ann', query)
    await delay(2_100)
    t.equal(await pageOf('bob', short), 'bob')
    t.equal(await pageOf('unlucky', strict), '')
  })

  await t.test('in an outage, an answer with a shortened lifetime is used stale unless it forbids that', async t => {
    const short = `${PUBLIC}&cdn-cache-control=max-age=1&vary=accept`
    const strict = `${short}&cdn-cache-control=stale-if-error=0`
    const outcome = async (query: string, host = 'plain', own = {}): Promise<string> => {
      const sent = { 'user-agent': 'dropped', ...own }
      const { status, headers, text } = await nginx.ask(host, `/?${query}`, { headers: sent })
      return status === 200 ? `${headers['x-cache']} ${text}` : String(status)
    }
    for (const host of Object.keys(hosts)) await pageOf('ann', short, host)
    await pageOf('ann', strict)
    await delay(1_100)
    for (const host of Object.keys(hosts)) t.equal(await outcome(short, host), 'STALE ann', host)
    t.equal(await outcome(strict), '502')

    await nginx.putInstances({ 'service:app': [] })
    t.equal(await outcome(short), 'STALE ann')
    t.equal((await nginx.ask('replaced', `/?${short}`)).headers['cdn-cache-control'], 'max-age=600')
    for (const own of [{ accept: 'text/css' }, { authorization: 'Bearer bob' }])
      t.match(await outcome(short, 'plain', own), /^50[23]$/, 'the answer is not for this request')

    await nginx.putInstances({ 'service:app': [app] })
    t.equal(await pageOf('bob', short), 'bob')
    rmSync(`${nginx.directory}/cache`, { recursive: true })
    t.equal(await outcome(short, 'hidden'), '502', 'the file is gone')
  })
})
