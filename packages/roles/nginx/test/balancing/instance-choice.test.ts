/** Which instance the real nginx sends a request to, and what it does when that fails. */
import type { RequestListener } from 'node:http'
import t from 'tap'
import { Nginx, route, skip } from '../nginx.ts'

const nginx = new Nginx()
t.teardown(async () => await nginx.stop())

t.test('requests reach an instance that answers', { skip }, async t => {
  await nginx.start(
    [
      route('busy.test', '/', 'service:busy'),
      route('closed.test', '/', 'service:closed'),
      route('posts.test', '/', 'service:busy'),
      route('writes.test', '/', 'service:writes', { timeoutSeconds: 1 }),
      route('repeated.test', '/', 'service:writes', { directives: ['proxy_next_upstream http_504 non_idempotent'] }),
      route('idle.test', '/', 'service:idle'),
      route('sticky.test', '/', 'service:sticky', { sticky: 'address' }),
      route('page.test', '/', 'service:broken', { directives: ['error_page 502 /page', 'error_page 404 /none'] }),
      route('page.test', '/page', 'service:good'),
      route('own.test', '/', 'service:broken', { directives: ['error_page 404 /none'] })
    ],
    'set_real_ip_from unix:; real_ip_header X-Client;'
  )
  const good = await nginx.serve('good')
  const status = async (host: string, method = 'GET'): Promise<number> =>
    (await nginx.ask(host, '/', { method })).status

  await t.test('a request that can be repeated avoids an instance that answers with 503', async t => {
    const busy = await nginx.serve('busy', (_, answer) => answer.writeHead(503).end())
    await nginx.putInstances({ 'service:busy': [busy, good] })
    for (let at = 0; at < 10; at++) t.equal(await status('busy.test'), 200)
    const posts = new Set<number>()
    for (let at = 0; at < 30; at++) posts.add(await status('posts.test', 'POST'))
    t.same([...posts].sort(), [200, 503])
  })

  await t.test('once a request has been sent, only GET and HEAD are repeated', async t => {
    const seen: string[] = []
    const fail: RequestListener = ({ method, url, socket }, answer) => {
      seen.push(`${method} ${url}`)
      if (url === '/closed') socket.destroy()
      else if (url !== '/slow') answer.writeHead(504).end()
    }
    await nginx.putInstances({ 'service:writes': [await nginx.serve('one', fail), await nginx.serve('two', fail)] })
    const ask = async (method: string, path: string, host = 'writes.test') => {
      const { status } = await nginx.ask(host, path, { method })
      return [status, seen.splice(0).length]
    }
    t.same(await ask('DELETE', '/answered'), [504, 1])
    t.same(await ask('PUT', '/slow'), [504, 1])
    t.same(await ask('MOVE', '/closed'), [502, 1])
    t.same(await ask('GET', '/answered'), [504, 2])
    t.same(await ask('PUT', '/answered', 'repeated.test'), [504, 2], 'unless the route asks for it')
  })

  await t.test('a request of any method avoids an instance that takes no connection', async t => {
    const gone = await nginx.serve('gone')
    nginx.lastServer.close()
    await nginx.putInstances({ 'service:writes': [gone, good] })
    for (let at = 0; at < 20; at++) t.equal(await status('writes.test', 'PUT'), 200)
  })

  await t.test('an instance that closes connections is tried once a second', async t => {
    let tries = 0
    const closed = await nginx.serve('closed', asked => {
      tries++
      asked.socket.destroy()
    })
    await nginx.putInstances({ 'service:closed': [closed, good] })
    const startMs = performance.now()
    for (let at = 0; at < 40; at++) t.equal(await status('closed.test'), 200)
    const seconds = (performance.now() - startMs) / 1_000
    t.ok(tries >= 1 && tries <= 1 + seconds * 1.1, `${tries} times in ${seconds} s`)
  })

  await t.test('a request gets a new connection when the only instance has closed an idle one', async t => {
    const used = new WeakSet()
    const idle = await nginx.serve('idle', ({ socket }, answer) => {
      if (used.has(socket)) socket.destroy()
      else answer.end()
      used.add(socket)
    })
    await nginx.putInstances({ 'service:idle': [idle] })
    for (let at = 0; at < 10; at++) t.equal(await status('idle.test'), 200)
  })

  await t.test('sticky clients are spread evenly over the instances', async t => {
    const ids = ['10.0.0.1:80', '10.0.0.2:80', '10.0.0.3:80']
    const servers = await Promise.all(ids.map(async id => ({ ...(await nginx.serve(id)), id })))
    await nginx.putInstances({ 'service:sticky': servers })
    const counts = new Map<string, number>()
    for (let at = 0; at < 120; at++) {
      const { text } = await nginx.ask('sticky.test', '/', { headers: { 'X-Client': `10.1.${at % 7}.${at % 250}` } })
      const [id = ''] = text.split(' ')
      counts.set(id, (counts.get(id) ?? 0) + 1)
    }
    t.ok(Math.max(...counts.values()) < 54, JSON.stringify([...counts]))
  })

  await t.test('custom error pages may come from another route, and replace only those that they name', async t => {
    const broken = await nginx.serve('broken', asked => asked.socket.destroy())
    const busy = await nginx.serve('busy', (_, answer) => answer.writeHead(503).end())
    await nginx.putInstances({ 'service:broken': [broken], 'service:good': [busy, good] })
    for (let at = 0; at < 20; at++) t.match((await nginx.ask('page.test', '/')).text, /^good GET \/page/)
    t.match(JSON.parse((await nginx.ask('own.test', '/')).text), { status: 502, requestId: String })
  })
})
