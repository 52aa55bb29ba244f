/** What the real nginx does with requests, by the routes and instances that it has. */
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { FILES } from '../../src/files.ts'
import { isProxied, poolNameOf } from '../../src/routes/target.ts'
import { Nginx, route, skip } from '../nginx.ts'

const nginx = new Nginx()
t.teardown(async () => await nginx.stop())

t.test('requests reach files and instances as their route says', { skip }, async t => {
  const files = join(nginx.directory, 'files')
  mkdirSync(join(files, '.git'), { recursive: true })
  for (const name of ['index.html', '.git/config']) writeFileSync(join(files, name), name)
  const bucket = route('x.test', '/assets', 'bucket:http://store.test/shop')
  const one = await nginx.serve('one')
  const two = await nginx.serve('two')
  const store = await nginx.serve('store')
  // As a role has written it before the machine restarted.
  const saved = JSON.stringify({ writer: 1e12, index: 1e6, pools: { 'service:api': [two] } })
  writeFileSync(join(nginx.directory, FILES.instances), saved)
  await nginx.start([
    route('x.test', '/docs', `files:${files}`),
    route('y.test', '/*/docs', `files:${files}`),
    bucket,
    route('x.test', '/api', 'service:api'),
    route('x.test', '/v1', 'service:api/v2'),
    route('x.test', '/none', 'service:none'),
    route('y.test', '/', 'service:api', { sticky: 'address' })
  ])
  const text = async (host: string, path: string): Promise<string> => (await nginx.ask(host, path)).text
  const status = async (host: string, path: string, method = 'GET'): Promise<number> =>
    (await nginx.ask(host, path, { method })).status
  const pools = {
    'service:api': [one],
    [poolNameOf(bucket.targets.filter(isProxied))]: [store]
  }
  t.match(await text('x.test', '/api'), /^two/, 'instances of the file')
  t.equal(await nginx.putInstances(pools), 200)

  await t.test('files are served, except those whose names begin with a dot', async t => {
    for (const [host, path] of [
      ['x.test', '/docs'],
      ['y.test', '/any/docs']
    ] as const) {
      t.equal(await text(host, `${path}/`), 'index.html')
      t.equal(await text(host, `${path}/index.html`), 'index.html')
      t.equal(await status(host, path), 301)
      t.equal(await status(host, `${path}/.git/config`), 404)
    }
    t.equal(await status('x.test', '/docs/%2e%2e/nginx.conf'), 404)
    t.equal(await status('y.test', '/any/docs/%0A'), 404, 'not the route of y.test/')
  })

  await t.test('paths are kept, or replaced by that of the target', async t => {
    t.equal(await text('x.test', '/api/a%20b?c=d'), 'one GET /api/a%20b?c=d x.test')
    t.equal(await text('x.test', '/v1/orders?c=d'), 'one GET /v2/orders?c=d x.test')
    t.equal(await text('x.test', '/v1?c=d'), 'one GET /v2?c=d x.test')
    t.equal(await text('x.test', '/v1/a%0Ab'), 'one GET /v2/a%0Ab x.test')
    t.equal(await status('x.test', '/none'), 503)
  })

  await t.test(
    'other accounts reach neither the control socket nor the log, and workers reach their files',
    {
      skip: process.getuid?.() !== 0 && 'needs root'
    },
    async t => {
      // As the agent does to what is beside the directory of a role with an account of its own.
      chmodSync(nginx.directory, statSync(nginx.directory).mode & 0o770)
      t.equal((await nginx.ask('x.test', '/api', { method: 'POST', body: 'x'.repeat(100_000) })).status, 200)
      const canSee = (file: string, user: string): boolean =>
        spawnSync('setpriv', ['--reuid', user, '--regid', user, '--clear-groups', 'ls', join(nginx.directory, file)])
          .status === 0
      t.equal(canSee('temp/body', 'www-data'), true)
      t.equal(canSee(FILES.control, 'www-data'), false)
      t.equal(canSee(FILES.accessLog, 'daemon'), false)
    }
  )

  await t.test('a bucket is only read, and gets no cookies', async t => {
    const { text: answer } = await nginx.ask('x.test', '/assets/a/', { headers: { cookie: 'secret=1' } })
    t.equal(answer, 'store GET /shop/a/index.html store.test')
    t.equal(await status('x.test', '/assets/a', 'PUT'), 405)
  })

  await t.test('requests of a killed worker no longer count', async t => {
    const asked = Promise.withResolvers<void>()
    const silent = await nginx.serve('silent', () => asked.resolve())
    await nginx.putInstances({ ...pools, 'service:api': [silent] })
    const cost = async (): Promise<number> => {
      const { text } = await nginx.ask('', '/choice?route=x&pool=service:api', { socket: FILES.control })
      const { instances } = JSON.parse(text) as { readonly instances: ReadonlyArray<{ readonly cost: number }> }
      return instances[0]?.cost ?? 0
    }
    const idle = await cost()
    const cut = t.rejects(nginx.ask('x.test', '/api'))
    await asked.promise
    t.ok((await cost()) > idle)
    for (const pid of nginx.workers) process.kill(pid, 'SIGKILL')
    await cut
    while ((await cost()) !== idle); // The worker that answers may be there before the one that takes them off.
  })

  await t.test('an older list of instances never replaces a newer one', async t => {
    t.equal(await nginx.putInstances({ ...pools, 'service:api': [two] }), 200)
    t.match(await text('x.test', '/api'), /^two/)
    t.equal(await nginx.putInstances(pools, 1), 409)
    t.match(await text('x.test', '/api'), /^two/)
    t.match(await text('y.test', '/'), /^two/)
  })
})
