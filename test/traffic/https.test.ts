/**
 * Goal: hosts of routes get certificates that every balancer serves, whatever happens to the node that orders them.
 * Method: the CA pebble, and the real nginx on two of three nodes; then a second pebble, which asks our name server.
 *
 * Roles: certificates, dns, nginx.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { mkdtempSync, readFileSync } from 'node:fs'
import { createServer, request as requestHttp } from 'node:http'
import { request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { connect, type TLSSocket } from 'node:tls'
import t from 'tap'
import { freePort, Site, until } from '../rig/index.ts'
import { hasPebble, Pebble } from '../rig/programs/pebble.ts'

const FILES = ['/usr/sbin/nginx', '/usr/lib/nginx/modules/ngx_http_lua_module.so', '/usr/share/lua/5.1/cjson']
const skip = (!hasPebble || spawnSync('ls', FILES).status !== 0) && 'needs pebble, and nginx with its Lua module'

const site = new Site({ t })
const pebble = new Pebble(site.directory)
const successor = new Pebble(mkdtempSync(site.path('ca-')))
const server = createServer(({ headers }, answer) => answer.end(`${headers['x-forwarded-proto']} ${headers.host}`))
t.teardown(async () => {
  server.close().closeAllConnections()
  await site.stopProcesses()
  await pebble.stop()
  await successor.stop()
})

const ADDRESSES = { a: '127.0.0.1', b: '127.0.0.2' } as const
type Balancer = keyof typeof ADDRESSES
let port = 0
let httpsPort = 0
let root = ''

let via = 'a'
const holderOf = async (role: string): Promise<string> => {
  const { item } = (await site.node(via).json('role show', role)) as Shown
  return item.holding[0]?.name ?? ''
}

interface Answer {
  readonly status: number
  readonly text: string
  readonly location: string
  readonly fingerprint: string
}

/** Ask a balancer. @param ca - that its certificate must be from; empty for HTTP */
const ask = async (node: Balancer, host: string, path = '/', ca = root): Promise<Answer> =>
  await new Promise((resolve, reject) => {
    const target = { host: ADDRESSES[node], path, headers: { host }, agent: false }
    const secure = { ...target, port: httpsPort, servername: host, ca }
    const asked = ca !== '' ? request(secure) : requestHttp({ ...target, port })
    asked
      .on('error', reject)
      .on('response', answer => {
        let text = ''
        const fingerprint = ca === '' ? '' : (answer.socket as TLSSocket).getPeerCertificate().fingerprint256
        const {
          statusCode: status = 0,
          headers: { location = '' }
        } = answer
        answer
          .setEncoding('utf8')
          .on('data', part => {
            text += part
          })
          .on('error', reject)
          .on('end', () => resolve({ status, text, location, fingerprint }))
      })
      .end()
  })

interface Shown {
  readonly item: { readonly holding: ReadonlyArray<{ readonly name: string }> }
}
type Row = Readonly<Record<string, string>>
const certificates = async (): Promise<readonly Row[]> =>
  ((await site.node(via).json('certificate list')) as { readonly item: readonly Row[] }).item
/** nginx is only reloaded to change this. */
const configuration = (node: Balancer): string =>
  readFileSync(join(site.node(node).dataDir, 'roles/nginx/nginx.conf'), 'utf8')

t.test('HTTPS by ACME', { skip }, async t => {
  await site.voters(3)
  port = await freePort()
  httpsPort = await freePort()
  await pebble.start(port)
  root = await pebble.root()
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const to = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const listen = JSON.stringify({ port, httpsPort, address: ADDRESSES })
  const enable = ['role', 'enable', '--timeout', '60s', '--config'] // A busy machine needs long to load the code.
  await site.node(via).run(enable, listen, 'nginx', '--on', 'a,b')
  const settings = { agreed: true, contact: 'ops@example.com', directory: pebble.url, caFile: pebble.caFile }
  await site.node(via).run(enable, JSON.stringify(settings), 'certificates')

  await t.test('a new route gets a certificate, which both balancers serve', async t => {
    await site.node(via).run('route add shop.test --to', to)
    for (const node of ['a', 'b'] as const) {
      const answer = await until(`HTTPS on ${node}`, async () => await ask(node, 'shop.test'))
      t.match(answer, { status: 200, text: 'https shop.test' })
      t.match(await ask(node, 'shop.test', '/a?b=c', ''), {
        status: 308,
        location: `https://shop.test:${httpsPort}/a?b=c`
      })
    }
    t.match(await certificates(), [{ name: 'shop.test', state: /^valid$/, problem: '' }])
    t.equal(pebble.orders, 1)
  })

  await t.test('a certificate is renewed without a failed request and without a reload', async t => {
    const loaded = [configuration('a'), configuration('b')]
    const { fingerprint: before } = await ask('a', 'shop.test')
    const isRenewed = async (node: Balancer): Promise<boolean> => {
      const { status, fingerprint } = await ask(node, 'shop.test')
      if (status !== 200) throw new Error(`status ${status}`)
      return fingerprint !== before
    }
    await site.node(via).run('certificate renew shop.test')
    while (!((await isRenewed('a')) && (await isRenewed('b'))));
    t.same([configuration('a'), configuration('b')], loaded)
  })

  await t.test('a CA that is away is tried again', async t => {
    await pebble.close()
    await site.node(via).run('certificate add api.test,www.api.test')
    const found = async (): Promise<Row | undefined> => (await certificates()).find(({ name }) => name === 'api.test')
    t.match(await until('the reason', async () => ((await found())?.['problem'] ? await found() : null)), {
      state: 'failed',
      problem: /the CA cannot be reached: .*ECONNREFUSED/,
      next: /^20/
    })
    await pebble.open()
    await site.node(via).run('certificate renew www.api.test')
    await until('the certificate', async () => (await found())?.['state'] === 'valid')
    t.match(await until('HTTPS on b', async () => await ask('b', 'www.api.test')), { status: 404 }, 'it has no route')
  })

  await t.test('an imported certificate is served at once', async t => {
    const key = site.path('own.key')
    const cert = site.path('own.crt')
    const words = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '9', '-subj', '/CN=own.test']
    const name = ['-addext', 'subjectAltName=DNS:own.test', '-keyout', key, '-out', cert]
    execFileSync('openssl', [...words, ...name], { stdio: 'ignore' })
    t.match((await site.a.try('certificate import', cert)).stderr, /no private key; add it with --key/)
    await site.node(via).run('certificate import', cert, '--key', key)
    await until('the certificate', async () => await ask('b', 'own.test', '/', readFileSync(cert, 'utf8')))
  })

  await t.test('a new holder continues the order of a killed one', async t => {
    const { orders } = pebble
    const held = pebble.hold(/^\/finalize-order/)
    await site.node(via).run('route add new.test --to', to)
    await held
    const holder = await holderOf('certificates')
    via = holder === 'c' ? 'b' : 'c'
    await site.node(holder).kill()
    pebble.release()
    const rest: Balancer = holder === 'a' ? 'b' : 'a'
    t.match(await until(`HTTPS on ${rest}`, async () => await ask(rest, 'new.test')), { status: 200 })
    t.not(await holderOf('certificates'), holder)
    t.equal(pebble.orders, orders + 1)
    await site.node(holder).start()
  })

  const dnsPort = await freePort()
  const nameServer = `127.0.0.1:${dnsPort}`

  await t.test('a new CA replaces the certificates of the former one, which are served until then', async t => {
    const listen = { a: nameServer, b: `127.0.0.2:${dnsPort}` }
    await site.node(via).run(enable, JSON.stringify({ zone: 'test', listen }), 'dns', '--on', 'a,b')
    await site.node(via).run('dns set *.test A 127.0.0.1')
    await successor.start(port, nameServer)
    const held = successor.hold(/^\/finalize-order/)
    await site
      .node(via)
      .run(
        'role update certificates --set',
        `directory=${successor.url}`,
        '--set',
        `caFile=${successor.caFile}`,
        '--set',
        `resolvers=${nameServer}`
      )
    await held
    t.match(await ask('a', 'shop.test'), { status: 200 })
    successor.release()
    root = await successor.root()
    for (const host of ['shop.test', 'new.test', 'www.api.test']) await until(host, async () => await ask('b', host))
    t.equal(successor.orders, 3)
    t.match(
      (await certificates()).find(({ name }) => name === 'own.test'),
      { source: 'imported', state: /^valid$/ }
    )
  })

  await t.test('a route for a wildcard gets its certificate through our name servers', async t => {
    await site.node(via).run('dns set *.apps.test A 127.0.0.1')
    await site.node(via).run('route add *.apps.test --to', to)
    await site.node(via).run('route add one.apps.test --to', to)
    for (const [node, host] of [
      ['a', 'one.apps.test'],
      ['b', 'any.apps.test']
    ] as const)
      t.equal(await until(host, async () => (await ask(node, host)).status === 200 && host), host)
    // The wildcard's route also answers for this host, so the requests above do not show that nginx has its own.
    await until('the redirect', async () => (await ask('a', 'one.apps.test', '/', '')).status === 308)
    await until('the route of the host', async () => configuration('a').includes('server_name one.apps.test;'))
    t.equal(successor.orders, 4, 'the host below it needs no order')
    const resolver = new Resolver()
    resolver.setServers([nameServer])
    await until(
      'the end of the record',
      async () =>
        await resolver.resolveTxt('_acme-challenge.apps.test').then(
          () => false,
          ({ code }) => code === 'ENODATA'
        )
    )
  })

  await t.test('certificate show names the CNAME that a wildcard outside our zones needs', async t => {
    await site.node(via).run('certificate add *.shop.example,shop.example')
    const shown = await until('the reason', async () =>
      /^.*needs DNS.*$/s.exec(await site.node(via).run('certificate show shop.example'))
    )
    t.match(shown[0], /cnames +_acme-challenge\.shop\.example\. CNAME shop\.example\._acme-challenge\.test\./)
    t.equal(successor.orders, 4)
  })

  await t.test('clients without SNI get the default certificate, also after its renewal', async t => {
    const loaded = configuration('a')
    await site.node(via).run('role update nginx --set defaultCertificate=shop.test')
    const isDefault = async (): Promise<string | false> => {
      const { fingerprint } = await ask('a', 'shop.test')
      const socket = connect({ host: ADDRESSES.a, port: httpsPort, rejectUnauthorized: false })
      await once(socket, 'secureConnect')
      const { fingerprint256 } = socket.getPeerCertificate()
      socket.destroy()
      return fingerprint256 === fingerprint && fingerprint
    }
    const before = await until('the default certificate', isDefault)
    await site.node(via).run('certificate renew shop.test')
    await until('its successor', async () => ![false, before].includes(await isDefault()))
    t.equal(configuration('a'), loaded)
  })
})
