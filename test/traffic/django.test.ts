/**
 * Goal: Django with production settings passes its check and its test, and works behind a proxy that ends TLS.
 * Method: Debian's Django, gunicorn and HAProxy around a real agent, set up as in docs/reference/routes.md.
 *
 * Roles: host, nginx.
 */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { request } from 'node:https'
import { text } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { skip as lacksNginx } from '../../packages/roles/nginx/test/nginx.ts'
import { freePort, Site, until } from '../rig/index.ts'
import { askStatus, endPrograms, stopBalancers } from '../rig/steps/balancers.ts'
import { endOfReload } from './reload.ts'

const PYTHON = '/usr/bin/python3'
const HAPROXY = '/usr/sbin/haproxy'
const isInstalled =
  spawnSync(PYTHON, ['-c', 'import django, gunicorn']).status === 0 && spawnSync(HAPROXY, ['-v']).status === 0
const skip = lacksNginx || (!isInstalled && 'needs python3-django, gunicorn and haproxy')

/** Where connections of each come from. */
const PROXY = '127.0.0.2'
const CLIENT = '127.0.0.9'
const ports = {
  django: await freePort(),
  nginx: await freePort(),
  header: await freePort(),
  protocol: await freePort()
}
const site = new Site()
const programs: ChildProcess[] = []
t.teardown(async () => {
  for (const program of programs) program.kill()
  endPrograms(site)
  await stopBalancers(site)
})

const shows = async (expected: RegExp, ...words: readonly string[]): Promise<boolean> =>
  await until(`${expected} in ${words.join(' ')}`, async () => expected.test(await site.a.run(words, '-o', 'json')))

function startPrograms(): void {
  const gunicorn = ['-B', '-m', 'gunicorn', '--threads', '4', '--bind', `127.0.0.1:${ports.django}`, 'django_site']
  programs.push(spawn(PYTHON, gunicorn, { cwd: import.meta.dirname, stdio: 'ignore' }))
  execFileSync(
    'openssl',
    [
      'req',
      '-x509',
      '-newkey',
      'rsa:2048',
      '-nodes',
      '-subj',
      '/CN=shop.test',
      '-addext',
      'subjectAltName=DNS:shop.test',
      '-keyout',
      site.path('shop.crt.key'),
      '-out',
      site.path('shop.crt')
    ],
    { stdio: 'ignore' }
  )
  writeFileSync(
    site.path('haproxy.cfg'),
    `defaults
  mode http
  timeout connect 1m
  timeout client 1m
  timeout server 1m
listen header
  bind 127.0.0.1:${ports.header} ssl crt ${site.path('shop.crt')}
  option forwardfor
  http-request set-header X-Forwarded-Proto https
  server a 127.0.0.1:${ports.nginx} source ${PROXY}
listen protocol
  bind 127.0.0.1:${ports.protocol} ssl crt ${site.path('shop.crt')}
  http-request set-header X-Forwarded-Proto https
  server a 127.0.0.1:${ports.nginx} source ${PROXY} send-proxy-v2
`
  )
  programs.push(spawn(HAPROXY, ['-db', '-f', site.path('haproxy.cfg')], { stdio: ['ignore', 'ignore', 'inherit'] }))
}

/** A request of a browser to HAProxy, which claims another address. @param form - makes it a POST */
async function browse(port: number, more: OutgoingHttpHeaders = {}, form?: URLSearchParams) {
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    request(
      {
        host: '127.0.0.1',
        port,
        localAddress: CLIENT,
        ca: readFileSync(site.path('shop.crt')),
        agent: false,
        method: form === undefined ? 'GET' : 'POST',
        headers: { host: `shop.test:${port}`, 'x-forwarded-for': '192.0.2.1', ...more }
      },
      resolve
    )
      .on('error', reject)
      .end(form?.toString())
  })
  const {
    statusCode: status,
    headers: { 'set-cookie': [cookie = ''] = [] }
  } = answer
  const body = await text(answer)
  return { status, cookie: cookie.replace(/;.*/, ''), page: status === 200 ? JSON.parse(body) : {} }
}

async function order(t: Test, port: number): Promise<void> {
  const { cookie, page } = await until('the page, without a redirect', async () => {
    const answer = await browse(port)
    return answer.status === 200 && answer
  })
  await endOfReload(site.a)
  const origin = `https://shop.test:${port}`
  t.match(page, { url: `${origin}/` })
  t.equal(page.client, CLIENT)
  const headers = { cookie, origin, referer: `${origin}/`, 'content-type': 'application/x-www-form-urlencoded' }
  const form = new URLSearchParams({ item: 'honey', csrfmiddlewaretoken: page.token })
  t.match(await browse(port, headers, form), { status: 200, page: { ordered: 'honey' } })
  t.equal((await browse(port, headers, new URLSearchParams({ item: 'honey' }))).status, 403, 'CSRF is checked')
}

t.test('Django with production settings', { skip }, async t => {
  startPrograms()
  await site.init()
  await site.a.run('role enable host')
  await site.a.run(
    'role enable nginx --set',
    `port=${ports.nginx}`,
    '--set',
    'address=127.0.0.1',
    '--set',
    `trustedProxies=${PROXY}`
  )

  await t.test('a check says which header it lacks, and passes with both', async t => {
    const check = `http://127.0.0.1:${ports.django}/healthz`
    const register = ['service', 'register', 'shop', '--port', String(ports.django), '--check', check]
    register.push('--interval', '100ms')
    for (const [header, shown] of [
      [[], /HTTP 400; it may not accept .*Host: 127\.0\.0\.1/],
      [['--check-header', 'Host: shop.test'], /HTTP 301; it redirects to HTTPS.*X-Forwarded-Proto: https/],
      [['--check-header', 'X-Forwarded-Proto: https'], /"passing"/]
    ] as const) {
      register.push(...header)
      await site.a.run(register)
      t.ok(await shows(shown, 'service', 'list'))
    }
  })

  await t.test('the test of a route says what Django dislikes, and passes with the right route', async t => {
    const add = async (host: string, ...more: readonly string[]): Promise<string> =>
      await site.a.run('route add', host, '--to', 'service:shop', '--test', 'GET /healthz', ...more)
    await add('other.test')
    await add('shop.test', '--https', 'off')
    t.ok(await shows(/status 400, expected 200; it may not accept .*Host: other\.test/, 'route', 'list'))
    t.ok(await shows(/status 301, expected 200; it redirects to HTTPS/, 'route', 'list'))
    await site.a.run('route remove other.test')
    await site.a.run('route change shop.test --https redirect')
    await until(
      'Django, which sends plain HTTP to HTTPS',
      async () => (await askStatus({ host: '127.0.0.1', port: ports.nginx }, 'shop.test')) === 301
    )
  })

  await t.test('it works behind HAProxy with X-Forwarded-For', async t => await order(t, ports.header))

  await t.test('it works behind HAProxy with the PROXY protocol', async t => {
    await site.a.run('role update nginx --set proxyProtocol=true')
    await order(t, ports.protocol)
  })
})
