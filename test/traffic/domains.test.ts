/**
 * Goal: a Compose file redirects and compresses, its domain moves to another application without a failed or an
 * unprotected request, and a redirect loop is reported. Method: one real agent with nginx and runc.
 *
 * Roles: certificates, deployer, hypervisor, nginx.
 */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type IncomingMessage, request } from 'node:http'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { gunzipSync } from 'node:zlib'
import t from 'tap'
import { Shop } from '../rig/fixtures/shop.ts'
import { enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import { applyFile, appSite, appStatus, appsUnavailable, balancersOf } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const folder = dirname(new Shop(site.directory).file)
const [address = ''] = balancersOf(site)
const STYLE = 'p { color: red }\n'.repeat(100)
const ANN = { authorization: `Basic ${btoa('ann:secret')}` }

function save(name: string, text: string): string {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

const fileOf = (name: string, compress: boolean): string =>
  save(
    `${name}.yaml`,
    `name: ${name}
services:
  web:
    build: image
    command: [sh, /site/serve.sh]
    environment: { VERSION: ${name} }
    storage_opt: { size: 64M }
    volumes: ["./site:/site:ro"]
    x-hivemind:
      route: [a.test, { route: www.a.test, redirect: "https://a.test" }]
      port: 8000
      test: GET /cgi-bin/healthz
      compress: ${compress}
`
  )

async function visit(host: string, path = '/', headers = {}) {
  const asked = request({ host: address, path, headers: { host, ...headers }, agent: false })
  const [answer] = (await once(asked.end(), 'response')) as [IncomingMessage]
  return { status: answer.statusCode, headers: answer.headers, body: await buffer(answer) }
}

const style = async () => await visit('a.test', '/a.css', { ...ANN, 'accept-encoding': 'gzip', via: '1.1 cdn' })

/** @returns what a user, a stranger and a visitor of www have seen during an action, and once after it */
async function seenDuring(action: () => Promise<unknown>): Promise<string[]> {
  const seen = new Set<string>()
  let isOver = false
  async function look(): Promise<void> {
    const [user, stranger, www] = await Promise.all([visit('a.test', '/', ANN), visit('a.test'), visit('www.a.test')])
    seen.add(`${user.status} ${user.body}, ${stranger.status}, ${www.status}`)
  }
  async function watch(): Promise<void> {
    for (; !isOver; await pause(20)) await look()
  }
  await Promise.all([
    watch(),
    action().finally(() => {
      isOver = true
    })
  ])
  await look()
  return [...seen]
}

t.test('a file redirects a host, and compresses CSS also for a CDN', async t => {
  await site.voters(1)
  save('site/a.css', STYLE)
  expectOk(await applyFile(site, fileOf('old', true), ['--yes']))
  t.has(await visit('www.a.test', '/x?y'), { status: 308, headers: { location: 'https://a.test/x?y' } })
  const { body, headers } = await style()
  t.strictSame([gunzipSync(body).toString(), headers.vary], [STYLE, 'Accept-Encoding'])
})

t.test('a domain moves with its password and without a gap, but only by an order', async t => {
  const users = save('users', `ann:{SHA}${hash('sha1', 'secret', 'base64')}\n`)
  await site.run('secret set nginx.staff --roles nginx --file', users)
  await site.run('route change a.test --auth nginx.staff')
  t.match(await site.try('plan -f', fileOf('new', false)), { code: 6, stdout: /apply --take-from old/ })
  t.strictSame(
    await seenDuring(async () => {
      expectOk(await applyFile(site, fileOf('new', false), ['--take-from', 'old']))
      t.equal(String((await visit('a.test', '/', ANN)).body), 'new')
      t.strictSame((await appStatus(site, 'old')).exposed, [])
      await site.run('app remove old --yes')
    }),
    ['200 old, 401, 308', '200 new, 401, 308']
  )
  t.notMatch(await site.run('route list'), /takeover/)
})

t.test('the directive "gzip on" compresses CSS too', async t => {
  t.equal(String((await style()).body), STYLE)
  await site.run('route change a.test --directives', 'gzip on')
  t.equal(gunzipSync((await style()).body).toString(), STYLE)
})

t.test('the redirect loop behind a proxy is a problem until that proxy is trusted', async t => {
  const key = join(folder, 'a.key')
  const certificate = join(folder, 'a.crt')
  const words = 'req -x509 -newkey rsa:2048 -nodes -days 90 -subj /CN=a.test -addext subjectAltName=DNS:a.test'
  execFileSync('openssl', [...words.split(' '), '-keyout', key, '-out', certificate], { stdio: 'ignore' })
  await site.run('role enable certificates')
  await site.run('certificate import', certificate, '--key', key)
  const forwarded = async () => (await visit('a.test', '/', { ...ANN, 'x-forwarded-proto': 'https' })).status
  const reportedProxy = async () =>
    /visitors of a.test are stuck in a redirect loop: (\S+)/.exec((await site.try('problems -o json')).stdout)?.[1]
  for (let redirects = 0; redirects < 20; redirects++) t.equal(await forwarded(), 308)
  const proxy = await until('the problem', reportedProxy)
  await site.run('role update nginx --set', `trustedProxies=${proxy}`)
  t.equal(await forwarded(), 200)
  await until('its end', async () => (await reportedProxy()) === undefined)
})
