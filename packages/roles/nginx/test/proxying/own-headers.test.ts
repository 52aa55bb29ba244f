/** No spelling of the balancer's own headers, from a client or in a route, leads a request past its instances. */
import { readdirSync, readFileSync } from 'node:fs'
import type { RequestListener } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { connect } from 'node:net'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { FILES } from '../../src/files.ts'
import { readRoute } from '../../src/routes/route.ts'
import { Nginx, route, skip } from '../nginx.ts'
import { http1, http2 } from '../odd-requests.ts'

if (skip) {
  t.pass('', { skip })
  process.exit()
}

const LUA = join(import.meta.dirname, '../../lua')
const SOURCES = new Map(readdirSync(LUA).map(file => [file, readFileSync(join(LUA, file), 'utf8')]))
/** Taken from the code, so that a new header is tried too. */
const WORDS = new Set(
  [...SOURCES.values()]
    .join()
    .toLowerCase()
    .match(/(?<=x.hivemind.)[a-z]+/g)
).add('future')
const NAMES = [...WORDS].flatMap(word =>
  ['x-hivemind-', 'x_hivemind-', 'x-hivemind_', 'x_hivemind_'].map(prefix => prefix + word)
)
const mixedCases = NAMES.map((name, seed) =>
  fc.sample(fc.noBias(fc.mixedCase(fc.constant(name))), { seed, numRuns: 2 })
)
const SPELLINGS = [...NAMES, ...(await Promise.all(mixedCases)).flat()]

const nginx = new Nginx({ grpcListen: ['unix:http2.sock'] }, config =>
  config
    .replace('worker_processes auto', 'worker_processes 1')
    .replace("require('interim').relay()", "ngx.log(ngx.WARN, 'ticket ', ngx.var.http_x_hivemind_relay) $&")
)
const strayRequests: unknown[] = []
const bystander = await nginx.serve('bystander', ({ rawHeaders }, answer) => {
  strayRequests.push(rawHeaders)
  answer.end()
})
const TARGET = `127.0.0.1 ${bystander.port} x`

const application: RequestListener = ({ url, headers }, answer) => {
  if (url === '/hints') answer.writeEarlyHints({ link: '</a.css>; rel=preload' })
  answer
    .setHeader(
      'x-seen',
      Object.keys(headers)
        .filter(name => name.includes('hivemind'))
        .join()
    )
    .end()
}

const written = SPELLINGS.flatMap(name => [
  { requestHeaders: [`${name}: ${TARGET}`] },
  { directives: [`proxy_set_header ${name} "${TARGET}"`] },
  { directives: [`proxy_set_header "${name}: ${TARGET}" x`] }
]).map((settings, at) => ({
  text: JSON.stringify(settings),
  read: readRoute({ id: '', name: `r${at}`, definition: { host: `r${at}.test`, to: ['service:app'], ...settings } })
}))
const accepted = written.flatMap(({ read }) => (typeof read === 'string' ? [] : [read]))
const relayed = [route('relayed.test', '/', 'service:app'), ...accepted]
await nginx.start([route('direct.test', '/', 'service:app'), ...relayed])
await nginx.putInstances({ 'service:app': [await nginx.serve('app', application)] })
const session = connectHttp2('http://a.test', { createConnection: () => connect(join(nginx.directory, 'http2.sock')) })
t.teardown(async () => {
  session.destroy()
  await nginx.stop()
})
const CLIENTS = [http1({ socketPath: join(nginx.directory, 'web.sock') }), http2(session)]
for (const { host } of relayed) await nginx.ask(host, '/hints')

await t.test('a client reaches only the instance, which gets no header of ours but the mark of load tests', async t => {
  const [found, expected]: [string[], string[]] = [[], []]
  const EXCEPTIONS: Record<string, string> = {
    'x-hivemind-cluster': '421 ',
    'x-hivemind-replay': '200 x-hivemind-replay'
  }
  for (const [host, path] of [
    ['direct.test', '/'],
    ['relayed.test', '/hints']
  ] as const) {
    for (const send of CLIENTS)
      for (const name of SPELLINGS)
        for (const value of [TARGET, [TARGET, TARGET]]) {
          const { status, headers } = await send(host, { path, headers: { [name]: value } })
          found.push(`${host} ${name}: ${status} ${headers['x-seen'] ?? ''}`)
          expected.push(`${host} ${name}: ${EXCEPTIONS[name.toLowerCase()] ?? '200 '}`)
        }
  }
  t.strictSame(found, expected)
  t.strictSame(strayRequests.splice(0), [])
})

await t.test('a route cannot set the ticket of the relay, and our other headers lead nowhere else', async t => {
  t.strictSame(
    written.filter(({ text, read }) => /relay/i.test(text) !== (typeof read === 'string')),
    []
  )
  const statuses = new Set<number>()
  for (const { host } of accepted) statuses.add((await nginx.ask(host, '/hints')).status)
  t.strictSame([...statuses], [200])
  t.strictSame(strayRequests.splice(0), [])
})

await t.test('the relay takes neither an address nor a ticket that was used', async t => {
  const [, ticket = ''] = /ticket (\w+)/.exec(nginx.output) ?? []
  t.match(ticket, /^[\da-f]{32}$/)
  for (const value of [ticket, TARGET]) {
    const asked = nginx.ask('relayed.test', '/', { socket: FILES.relay, headers: { 'x-hivemind-relay': value } })
    await t.rejects(asked, { code: 'ECONNRESET' })
  }
  t.strictSame(strayRequests.splice(0), [])
})

await t.test('a directive cannot replace a variable of the balancer by a named group', async t => {
  const withGroup = (group: string) =>
    route('a.test', '/', 'service:app', { directives: [`rewrite "^/(${group}.*)" /`] })
  for (const group of ['?<hive_target>', '?P<HTTP_x_hivemind_cluster>', '?<upstream_http_age>', "?\\'hive_visit\\'"])
    t.throws(() => withGroup(group), /would replace a variable/)
  for (const group of ['?<rest>', '?<upstream_path>']) t.doesNotThrow(() => withGroup(group))
})

await t.test('one file opens all connections', async t => {
  const opening = [...SOURCES].filter(([, code]) => /set_current_peer|ngx\.socket|location\.capture/.test(code))
  t.strictSame(
    opening.map(([file]) => file),
    ['connections.lua']
  )
})
