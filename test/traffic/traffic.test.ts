/**
 * Goal: clients of the role nginx get answers while instances, routes, nginx, the role and agents come and go. Method:
 * the real nginx on two nodes, and web servers that say who they are.
 *
 * Roles: host, nginx.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type Agent, createServer, type IncomingMessage, request, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { expectOk, freePort, Site, until } from '../rig/index.ts'
import { endPrograms, stopBalancers } from '../rig/steps/balancers.ts'
import { endOfReload } from './reload.ts'

const FILES = ['/usr/sbin/nginx', '/usr/lib/nginx/modules/ngx_http_lua_module.so', '/usr/share/lua/5.1/cjson']
const skip = spawnSync('ls', FILES).status !== 0 && 'needs nginx with its Lua module'

const site = new Site()
const servers: Server[] = []
t.teardown(async () => {
  for (const server of servers) server.close().closeAllConnections()
  endPrograms(site) // Those of killed agents go on.
  await stopBalancers(site)
})

type Rows = ReadonlyArray<Readonly<Record<string, unknown>>>
const rowsOf = async (...words: readonly string[]): Promise<Rows> =>
  ((await site.a.json(words)) as { readonly item: Rows }).item

type Handler = (asked: IncomingMessage, answer: ServerResponse) => void
/** A web server that answers with its name. */
async function serve(name: string, handler: Handler = (_, answer) => answer.end(name)): Promise<number> {
  const server = createServer(handler)
  servers.push(server)
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  return (server.address() as AddressInfo).port
}
const register = async (node: string, service: string, port: number): Promise<void> => {
  const words = ['service', 'register', service, '--port', String(port), '--address', '127.0.0.1']
  await site.node(node).run(words)
}

interface Answer {
  readonly status: number
  readonly text: string
  readonly headers: IncomingMessage['headers']
}
let port = 0
/** Where nginx listens on each node. */
const BALANCERS = { a: '127.0.0.1', b: '127.0.0.2' }
const ask = async (
  host: string,
  path = '/',
  {
    method = 'GET',
    headers = {},
    agent = false,
    balancer = BALANCERS.a
  }: {
    readonly method?: string
    readonly headers?: Readonly<Record<string, string>>
    readonly agent?: Agent | false
    readonly balancer?: string
  } = {}
): Promise<Answer> =>
  await new Promise((resolve, reject) => {
    request({ port, host: balancer, path, method, headers: { host, ...headers }, agent }, answer => {
      let text = ''
      answer
        .setEncoding('utf8')
        .on('data', part => {
          text += part
        })
        .on('error', reject)
        .on('end', () => resolve({ status: answer.statusCode ?? 0, text, headers: answer.headers }))
    })
      .on('error', reject)
      .end()
  })
const answered = async (host: string, text: string, path = '/'): Promise<void> => {
  await until(`${text} from ${host}${path}`, async () => (await ask(host, path)).text === text)
}
const home = (): string => join(site.a.dataDir, 'roles/nginx')
const nginxPid = (): number => Number(readFileSync(join(home(), 'nginx.pid'), 'utf8'))

/** This version passes its check, and exits a second later. */
const BAD_VERSION = '3.0.0'
/** This version keeps running, but answers the check of its service with an error. */
const SICK_VERSION = '4.0.0'

/** A role with four web servers that answer with its version. They are slow, so a stop interrupts some requests. */
function writeSite(version: string, firstPort: number): string {
  const code =
    'http.createServer(({ url }, answer) => {' +
    `answer.statusCode = url === '/health' && ${version === SICK_VERSION} ? 500 : 200;` +
    `setTimeout(() => answer.end('${version}'), 30) }).listen(process.env.PORT_HTTP);` +
    (version === BAD_VERSION ? 'setTimeout(() => process.exit(3), 1000)' : '')
  const web = {
    multiplicity: 4,
    command: [process.execPath, '-e', code],
    endpoints: [{ name: 'http', port: firstPort }],
    check: { type: 'tcp', endpoint: 'http' }
  }
  // A rollback needs a directory, because the cluster keeps no copy of a single file.
  const path = site.path(`site-${version}`)
  mkdirSync(path)
  writeFileSync(
    join(path, 'index.ts'),
    `import { defineRole } from '@hivemind/role'
    import { z } from 'zod'
    export const role = defineRole({
      name: 'site', version: '${version}', holders: 'one', config: z.object({}), select: () => 0, reconcile () {},
      processes: ${JSON.stringify({ web })}
    })`
  )
  return path
}

t.test('web traffic', { skip }, async t => {
  await site.init()
  await site.join('b', 'a', ['--voter'])
  port = await freePort()
  await site.a.run('role enable host')
  await site.a.run('role enable nginx --config', JSON.stringify({ port, address: BALANCERS }))
  await until('the role', async () => (await rowsOf('route', 'list')).length === 0)

  await t.test('instances on all nodes get requests without a reload', async t => {
    await register('a', 'api', await serve('one'))
    await site.a.run('route add shop.test/api --to service:api')
    await answered('shop.test', 'one', '/api/x')
    const generation = readFileSync(join(home(), 'nginx.conf'), 'utf8')
    await register('b', 'api', await serve('two'))
    await answered('shop.test', 'two', '/api')
    t.equal(readFileSync(join(home(), 'nginx.conf'), 'utf8'), generation)
    t.equal((await ask('shop.test', '/apis')).status, 404)
    t.equal((await ask('other.test')).status, 404)
  })

  await t.test('what nginx refuses is left out with the reason, and the rest is served', async t => {
    const bad = ['route', 'add', 'bad.test', '--to', 'service:api', '--directives', 'expires x']
    const refused = await site.a.try(bad)
    t.match(refused.stderr, /HIVE_ROLE_DECLINED.*expires/)
    const create = async (name: string, fields: object): Promise<void> => {
      const definition = { host: `${name}.test`, to: ['service:api'], ...fields }
      await site.a.client.call('resource-create', { body: { kind: 'route', name, definition } })
    }
    await create('unknown-variable', { directives: ['add_header X $nothing'] })
    await create('good', {})
    await until('the good route', async () => (await ask('good.test')).status === 200)
    const rows = await rowsOf('route', 'list')
    t.match(
      rows.find(({ name }) => name === 'unknown-variable'),
      { problem: /unknown "nothing" variable/ }
    )
    t.match(
      rows.find(({ name }) => name === 'good'),
      { problem: '', instances: 2 }
    )
    await until(
      'its unique key',
      async () => ((await site.a.json('route show good')) as { item: { key: string } }).item.key !== ''
    )
  })

  await t.test('a change keeps all values of its options, and says what it removes', async t => {
    const shown = async (): Promise<unknown> => await rowsOf('route', 'show', 'rules.test')
    const directives = ['--directives', 'add_header X-List "a,b; c"', '--directives', 'deny all; expires 1h']
    const add = ['route', 'add', 'rules.test', '--to', 'service:api', '--response-timeout', '2m', '--max-body', '1GiB']
    await site.a.run(add, ...directives, '--dry-run')
    t.equal((await site.a.try('route show rules.test')).code, 5, 'a dry run adds nothing')
    await site.a.run(add, ...directives, '--cache', '1m', '--rate', '9/s', '--rateBy', 'address')
    const before = await shown()
    t.has(before, {
      timeoutSeconds: 120,
      bodyMiB: 1_024,
      directives: ['add_header X-List "a,b; c"', 'deny all', 'expires 1h']
    })
    const change = ['route', 'change', 'rules.test', '--directives', 'add_header X-List "a,b; c"']
    t.match(await site.a.run(change, '--dry-run'), /removes the directive: expires 1h/)
    await site.a.run('route purge rules.test --dry-run')
    await site.a.run('route lift-limits rules.test --until 1h --reason', 'a test', '--dry-run')
    await site.a.run('route remove rules.test --dry-run')
    t.same(await shown(), before)
    t.same((await site.a.run(change)).match(/removes.*/g), ['removes the directive: expires 1h'])
    await site.a.run('route remove rules.test')
    for (const verb of ['change', 'remove', 'purge'])
      t.equal((await site.a.try('route', verb, 'rules.test')).code, 5, verb)
  })

  await t.test('a request that can be repeated gets another instance; others get an error with an id', async t => {
    const broken = await freePort()
    const good = await serve('good')
    const to = [broken, good].map(port => `http://127.0.0.1:${port}`).join()
    await site.a.run('route add retry.test --to', to)
    const texts = await until('the route in all workers', async () => {
      const answers = await Promise.all(Array.from({ length: 50 }, async () => await ask('retry.test')))
      return answers.some(({ status }) => status === 404) ? null : answers.map(({ text }) => text)
    })
    t.same(new Set(texts), new Set(['good']))
    await endOfReload(site.a)
    const changed = site.a.run('route change retry.test --to', `http://127.0.0.1:${broken}`)
    const statuses = new Set<number>()
    const failed = await until('an error', async () => {
      const answer = await ask('retry.test')
      statuses.add(answer.status)
      return answer.status === 502 ? answer : null
    })
    await changed
    t.same(statuses, new Set([200, 502]), 'the old instances answer until the new ones do')
    const id = String(failed.headers['x-request-id'])
    t.match(failed.headers, { 'retry-after': /^\d+$/ })
    t.match(JSON.parse(failed.text), { status: 502, requestId: id })
    await until('the log', async () => readFileSync(join(home(), 'access.log'), 'utf8').includes(`${id} retry.test`))
  })

  await t.test('a client with a cookie stays at its instance', async t => {
    await site.a.run('route change shop.test/api --sticky cookie')
    const first = await until('a cookie', async () => {
      const answer = await ask('shop.test', '/api')
      return answer.headers['set-cookie'] === undefined ? null : answer
    })
    await endOfReload(site.a)
    const cookie = String(first.headers['set-cookie']).split(';')[0] ?? ''
    for (let at = 0; at < 10; at++) t.equal((await ask('shop.test', '/api', { headers: { cookie } })).text, first.text)
  })

  await t.test('limits and purges apply to all balancers', async t => {
    let count = 0
    const to = `http://127.0.0.1:${await serve('count', (_, answer) => answer.end(`${++count}`))}`
    await site.a.run('route add cached.test --to', to, '--cache', '1h')
    await site.a.run('route add limited.test --to', to, '--rate', '1/h')
    const both = async (host: string): Promise<readonly Answer[]> =>
      await Promise.all(Object.values(BALANCERS).map(async balancer => await ask(host, '/', { balancer })))
    const cached = await until('the routes', async () => {
      const answers = await both('cached.test')
      return answers.every(({ headers }) => headers['x-cache'] === 'HIT') && answers
    })
    t.match(await site.a.json('route purge cached.test'), {
      item: { routes: ['cached.test'], balancers: ['a', 'b'], missing: { length: 0 } }
    })
    for (const [at, { text, headers }] of (await both('cached.test')).entries()) {
      t.equal(headers['x-cache'], 'MISS')
      t.not(text, cached[at]?.text)
    }
    await until('the limited route', async () => (await ask('limited.test')).status !== 404)
    await until(
      'the limit on the other balancer',
      async () => (await ask('limited.test', '/', { balancer: BALANCERS.b })).status === 429
    )
    await site.a.run('route lift-limits limited.test --until', 'in 1 hour', '--reason', 'load test')
    await until('the end of the limit', async () => (await both('limited.test')).every(({ status }) => status === 200))
  })

  await t.test('a shadow and a recording get the requests of all balancers, without a reload', async t => {
    const priced =
      (price: number): Handler =>
      ({ method }, answer) =>
        answer.writeHead(method === 'POST' ? 403 : 200).end(JSON.stringify({ id: Math.random(), price }))
    const old = await serve('old', priced(5))
    const next = await serve('next', priced(6))
    await site.a.run('route add priced.test --to', `http://127.0.0.1:${old}`)
    await register('b', 'priced', next)
    const both = async (): Promise<boolean> =>
      (
        await Promise.all(
          Object.values(BALANCERS).map(
            async balancer => await ask('priced.test', '/items/1', { balancer, headers: { cookie: 'hush=1' } })
          )
        )
      ).every(one => one.status === 200)
    await until('the route', both)
    const config = readFileSync(join(home(), 'nginx.conf'), 'utf8')
    t.match(await site.a.try('shadow start priced.test --to', `http://127.0.0.1:${old}`), {
      stderr: /already serves real clients/
    })
    await site.a.run('shadow start priced.test --to service:priced --for 10m')
    await until('the verdict', async () => {
      await both()
      return /by a, b.*verdict: different/s.test((await site.b.try('shadow report priced.test')).stdout)
    })
    t.match(await site.a.try('shadow report priced.test --examples'), {
      code: 1,
      stdout: /^price of GET \/items\/1\n {2}old: +5\n {2}candidate: 6\n\nPATH.*\nGET \/items\/\* +price /
    })
    t.match(
      (await site.a.try('shadow report priced.test')).stdout,
      /REQUESTS +COMPARED\nGET \/items\/\* +\d+ +\d+\n.*the old instances got \d+ extra requests/s
    )
    t.match(await rowsOf('shadow', 'list'), [{ route: 'priced.test', state: 'copying', verdict: 'different' }])
    t.match(await site.a.run('shadow stop priced.test'), /removed +different/)
    const file = site.path('priced.ndjson')
    const recording = site.a.try('route record priced.test', file, '--requests', '2', '--keep-query', 'p')
    await until(
      'the recording',
      async () =>
        (await ask('priced.test', '/?token=hush&email=a&p=2', { balancer: BALANCERS.b })).status === 200 &&
        existsSync(file) &&
        readFileSync(file, 'utf8').split('\n').length > 2
    )
    t.match(expectOk(await recording).stdout, /^recorded 2 requests/)
    t.match(readFileSync(file, 'utf8'), /"path":"\/\?token=&email=&p=2"/)
    t.match(await site.a.run('route record priced.test', `${file}.2`, '--for', '1s'), /^recorded 0 requests/)
    t.match(await site.a.try('route record priced.test - --for 1s'), {
      code: 0,
      stdout: /^$/,
      stderr: /recorded 0 requests$/m
    })
    t.has(
      await rowsOf('route', 'replay', 'priced.test', file, '--speed', '1000'),
      { sent: 2, changed: 0, statuses: { 200: 2 } },
      'the recording can be replayed'
    )
    writeFileSync(file, `${JSON.stringify({ at: 0, method: 'POST', path: '/orders', status: 201 })}\n`)
    t.match(await site.a.try('route replay priced.test', file, '--all-methods'), {
      code: 1,
      stdout: /succeeded in the file were refused/
    })
    t.equal(readFileSync(join(home(), 'nginx.conf'), 'utf8'), config)
  })

  await t.test('an access log is replayed, and its requests are in the history of the route', async t => {
    await site.a.run('route add copy.test/api --to service:api')
    await answered('copy.test', 'one', '/api')
    // The replay is on `b`, which loads the route by itself. This is the first request in its history.
    await until(
      'the route on b',
      async () => (await ask('copy.test', '/api', { balancer: BALANCERS.b })).status !== 404
    )
    const log = join(home(), 'access.log')
    const path = site.path('access.log')
    const linesOf = (): readonly string[] =>
      readFileSync(log, 'latin1')
        .split('\n')
        .filter(one => / shop.test/.test(one))
    await until('the access log', async () => linesOf().some(line => line.includes('"GET /api/x ')))
    writeFileSync(path, `${linesOf().find(line => line.includes('"GET /api/x '))}\r\n`.repeat(20))
    const from = String((await rowsOf('route', 'list')).find(({ match }) => match === 'shop.test/api')?.['name'])
    const words = ['route', 'replay', 'copy.test/api', path, `${path}@1s`, '--from', from, '--speed', '10', '--on', 'b']
    t.has(JSON.parse((await site.a.try(words, '-o', 'json')).stdout), { item: { statuses: { 200: 40 } } })
    await until('the history', async () =>
      (await rowsOf('route', 'stats', '--last', '1h', '--on', 'b')).some(
        ({ route, requests }) => String(route).startsWith('copy.test') && requests === 41
      )
    )
  })

  await t.test('a calibration keeps users at the other instance, and its result outlasts a change', async t => {
    let loaded = 0
    let reached = 0
    let usersServed = Promise.withResolvers<void>()
    await register('a', 'weak', await serve('other'))
    await register(
      'b',
      'weak',
      await serve('weak', ({ headers }, answer) => {
        if (loaded > 0 && headers['x-user'] !== undefined) reached++
        if (headers['x-hivemind-replay'] === undefined || ++loaded <= 60) answer.end('weak')
        // So the reservation cannot end before the users have their answers.
        else void usersServed.promise.then(() => answer.writeHead(500).end('weak'))
      })
    )
    await site.a.run('route add weak.test --to service:weak --test', 'GET /')
    for (const name of ['other', 'weak']) await answered('weak.test', name)
    const options = ['--step', '200ms', '--max-rate', '100', '--multiplier', '1000']
    await until(
      'the other instance on b',
      async () => (await ask('weak.test', '/', { balancer: BALANCERS.b })).text === 'other'
    )
    const calibrate = async (triesLeft: number): Promise<string> => {
      loaded = 0
      usersServed = Promise.withResolvers()
      const running = site.a.try('route calibrate weak.test', ...options, '-o', 'json')
      await until('the load', async () => loaded > 0)
      for (const balancer of Object.values(BALANCERS))
        await Promise.all(
          [1, 2, 3, 4].map(async () => await ask('weak.test', '/', { balancer, headers: { 'x-user': 'a' } }))
        )
      usersServed.resolve()
      const result = await running
      // A sender that stalls in a step rightly blames itself, and may then keep no result.
      const hasStalled = result.code !== 0 && /"verdict": ?"sender"/.test(result.stdout)
      return hasStalled && triesLeft > 0 ? await calibrate(triesLeft - 1) : expectOk(result).stdout
    }
    t.has(JSON.parse(await calibrate(3)).item, { node: 'b', limit: 'errors', isSaved: true })
    t.equal(reached, 0)
    await site.a.run('route change weak.test --slots 2')
    t.match(await site.a.run('route show weak.test'), /^capacity +[\d.]+$/m)
    await site.a.run('route change weak.test --capacity 0')
    t.notMatch(await site.a.run('route show weak.test'), /capacity/)
  })

  await t.test('four managed processes are updated without a failed request', async t => {
    const first = await freePort(4)
    const release = async (command: string, version: string): Promise<string> =>
      expectOk(await site.a.try('role', ...command.split(' '), writeSite(version, first))).stderr
    const update = async () => await site.a.try('process update --all --role site --steady 2s')
    const ports = [0, 1, 2, 3].map(offset => first + offset)
    const versions = async (): Promise<string[]> =>
      await Promise.all(
        ports.map(
          async at =>
            await fetch(`http://127.0.0.1:${at}`).then(
              one => one.text(),
              () => ''
            )
        )
      )
    await release('enable', '1.0.0')
    await site.a.run('process add site --on a')
    for (const at of ports)
      await site.a.run('service register site --id', `p${at}`, '--port', String(at), '--address', '127.0.0.1')
    await site.a.run('route add site.test --to service:site')
    await answered('site.test', '1.0.0')

    const statuses = new Set<number>()
    let isLoading = true
    const clients = [1, 2, 3, 4].map(async () => {
      while (isLoading) statuses.add((await ask('site.test')).status)
    })
    t.teardown(() => {
      isLoading = false
    })
    t.match(await release('update site', '2.0.0'), /outdated template: a.web-1, a.web-2, a.web-3, a.web-4\. Update/)
    t.match(expectOk(await update()).stdout, /update: 4 done/)
    t.same(await versions(), ['2.0.0', '2.0.0', '2.0.0', '2.0.0'])

    await release('update site', BAD_VERSION)
    for (const attempt of ['a bad version stops after the first instance', 'a second run does not spread it']) {
      t.match(await update(), { code: 10, stdout: /a.web-1 .* failed .*incomplete: 1 failed, 3 blocked/s })
      t.same((await versions()).slice(1), ['2.0.0', '2.0.0', '2.0.0'], attempt)
    }
    await site.a.run('role update site --rollback')
    t.match(expectOk(await update()).stdout, /update: 3 unchanged, 1 done/)
    t.same(await versions(), ['2.0.0', '2.0.0', '2.0.0', '2.0.0'])
    isLoading = false
    await Promise.all(clients)
    t.same([...statuses], [200])

    const checked = ['--check', `http://127.0.0.1:${first}/health`, '--interval', '1s']
    await site.a.run('service register checked --port', String(first), ...checked)
    await release('update site', SICK_VERSION)
    await site.a.try('process update a.web-1 --steady 0s')
    await until('the failing check', async () => /checked .*failing/.test((await site.a.try('service list')).stdout))
    const sick = await site.a.try('process update --all --steady 1s --wait 2s')
    t.match(sick, { code: 10, stdout: /service checked is failing its health check there.*1 failed, 3 blocked/s })
    await site.a.run('service deregister checked')
    await site.a.run('process stop --all --yes')
  })

  await t.test('requests are answered while agents and nginx are killed, and without a quorum', async t => {
    await site.b.kill()
    await site.a.kill()
    t.equal((await ask('good.test')).status, 200, 'without an agent')
    await site.a.start()
    const before = nginxPid()
    t.equal((await ask('cached.test')).headers['x-cache'], 'HIT')
    process.kill(before, 'SIGKILL')
    await until('a new nginx', async () => nginxPid() !== before && (await ask('good.test')).status === 200)
    t.equal((await ask('cached.test')).headers['x-cache'], 'MISS', 'something may have been purged meanwhile')
    await until('the loss of the quorum', async () => (await site.a.client.status()).degraded)
    await register('a', 'api', await serve('three'))
    await answered('good.test', 'three')
  })
})
