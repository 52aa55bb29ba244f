import { randomBytes, randomUUID } from 'node:crypto'
import type { IncomingHttpHeaders, IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import type { RecordedRequest } from '@hivemind/contracts'
import t from 'tap'
import type { Route } from '../../src/routes/route.ts'
import { recordRequests } from '../../src/taps/recording.ts'
import { route, skip } from '../nginx.ts'
import { ShadowRig } from '../shadow-rig.ts'

const rig = new ShadowRig()
const { nginx } = rig
const plain = (name: string, settings: object = {}): Route => route(name, '/', `service:${name}`, settings)
const ROUTES = {
  same: plain('same'),
  differs: plain('differs'),
  reads: plain('reads'),
  clone: plain('clone'),
  held: plain('held'),
  forged: plain('forged'),
  outside: plain('outside'),
  hangs: plain('hangs'),
  broken: plain('broken'),
  real: plain('real'),
  large: plain('large'),
  recorded: plain('recorded'),
  cached: plain('cached', { cache: '1h' }),
  tagged: plain('tagged'),
  edited: plain('edited'),
  locked: plain('locked'),
  cells: plain('cells'),
  clonedCells: plain('cloned-cells'),
  small: plain('small'),
  huge: plain('huge'),
  covered: plain('covered'),
  raced: plain('raced'),
  sticky: plain('sticky', { sticky: 'cookie' }),
  closed: plain('closed', { allow: ['10.0.0.1'] }),
  limited: plain('limited', { rate: '1/h' }),
  moved: route('moved', '/api', 'service:moved/v2', {
    requestHeaders: ['X-Price: 5$', 'X-Gone:'],
    directives: ['proxy_set_header X-Language $cookie_language']
  })
}
if (skip === false) {
  await rig.start(Object.values(ROUTES))
  t.teardown(async () => await rig.stop())
}

interface Seen {
  readonly line: string
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
}
type Handler = (asked: IncomingMessage, answer: ServerResponse, body: Buffer) => void
const empty: Handler = (_, answer) => answer.end()

/** Start a shadow between two servers. @returns what each of them gets */
async function between(shadowed: Route, [ofOld, ofCandidate]: readonly [Handler, Handler], settings: object = {}) {
  const [old, candidate]: [Seen[], Seen[]] = [[], []]
  const noting =
    (seen: Seen[], handler: Handler): RequestListener =>
    (asked, answer) => {
      buffer(asked).then(
        body => {
          seen.push({ line: `${asked.method} ${asked.url}`, headers: asked.headers, body })
          handler(asked, answer, body)
        },
        () => {}
      )
    }
  await rig.setOld(shadowed, [await nginx.serve('old', noting(old, ofOld))])
  const offered = [await nginx.serve('candidate', noting(candidate, ofCandidate))]
  await rig.shadow(shadowed, offered, { perSecond: 1_000, ...settings })
  return { old, candidate, offered }
}
const linesOf = (seen: readonly Seen[]): readonly string[] => seen.map(({ line }) => line)
const compared = async (shadowed: Route, count: number) => await rig.until(shadowed, one => one.compared >= count)

const shop =
  (price: number, isPacked: boolean): Handler =>
  ({ url }, answer) => {
    const at = new Date().toISOString()
    const id = randomUUID()
    const text = url === '/page' ? `<p>At ${at}, request ${id}: <b>${price}</b></p>` : JSON.stringify({ at, id, price })
    answer.writeHead(200, isPacked ? { 'content-encoding': 'gzip' } : {}).end(isPacked ? gzipSync(text) : text)
  }

t.test('a candidate that differs only in a time, an ID and compression gets the verdict "same"', { skip }, async t => {
  await between(ROUTES.same, [shop(5, true), shop(5, false)], { answers: 6 })
  t.equal(rig.report(ROUTES.same).verdict, 'too little traffic')
  for (const path of ['/page', '/item', '/page', '/item', '/page', '/item']) await nginx.ask('same', path)
  const { verdict, noise, differences, times } = await compared(ROUTES.same, 6)
  t.strictSame([verdict, differences, noise.includes('id')], ['same', [], true])
  t.strictSame(Object.keys(times), ['old', 'candidate'])
})

t.test('a difference beside noise is named by path and field, and its values only in examples', { skip }, async t => {
  const { offered } = await between(ROUTES.differs, [shop(5, false), shop(7_654, false)])
  for (const id of [1, 2, 3])
    for (const path of ['/page', `/items/${id}?secret=1`])
      t.notMatch((await nginx.ask('differs', path)).text, /[:>]7654[<}]/)
  const report = await compared(ROUTES.differs, 6)
  t.equal(report.verdict, 'different')
  t.match(report.differences.map(({ path, field, confirmed }) => `${path} ${field} ${confirmed}`).sort(), [
    'GET /items/* price 3',
    /^GET \/page \(text in <b> #\w{4}\) 3$/
  ])
  t.notMatch(JSON.stringify(report), /secret|"7654"/)
  const example = () => rig.shadows.examplesOf('R-differs-').find(({ field }) => field === 'price')
  t.match(example(), { old: '5', candidate: '7654' })
  await rig.shadow(ROUTES.differs, offered, { report })
  t.match(example(), { old: '5', candidate: '7654' }, 'also after the final report')
  rig.remove(ROUTES.differs)
  t.equal(example(), undefined, 'but no longer than the report')
})

for (const isolated of [false, true])
  t.test(`an id in one cell hides no price in another${isolated ? ', also of a clone' : ''}`, { skip }, async t => {
    const table =
      (price: number): Handler =>
      (_, answer) =>
        answer.end(`<tr><td>${randomUUID()}</td><td>${price}</td>`)
    const shadowed = isolated ? ROUTES.clonedCells : ROUTES.cells
    await between(shadowed, [table(5), table(6)], { isolated, answers: 3 })
    for (let sent = 0; sent < 3; sent++) await nginx.ask(isolated ? 'cloned-cells' : 'cells', '/')
    t.equal((await compared(shadowed, 3)).verdict, 'different')
    t.match(rig.shadows.examplesOf(`R-${shadowed.name}`), [{ old: /5$/, candidate: /6$/ }])
  })

for (const [host, bytes] of [
  ['small', 10],
  ['huge', 140_000]
] as const)
  t.test(`old instances get at most 2.2 times their GETs, although every ${host} page differs`, { skip }, async t => {
    const page =
      (sign: number): Handler =>
      (_, answer) =>
        answer.end(Buffer.alloc(bytes).fill(sign, 1))
    const { old } = await between(ROUTES[host], [page(1), page(2)])
    for (let sent = 0; sent < 100; sent++) await nginx.ask(host, `/${sent}`)
    const report = await rig.until(
      ROUTES[host],
      ({ paths, waiting, compared, extraRequests }) =>
        paths[0]?.requests === 100 && waiting === 0 && compared * (host === 'huge' ? 2 : 1) === extraRequests
    )
    t.has(report, { verdict: 'different', extraRequests: old.length - 100 })
    t.ok(old.length <= 220, `${old.length} requests`)
  })

t.test('health checks and skipped writes give no verdict, and the report has the real traffic', { skip }, async t => {
  await between(ROUTES.covered, [empty, empty], { answers: 1 })
  await nginx.ask('covered', '/healthz')
  t.match(await rig.until(ROUTES.covered, ({ healthChecks }) => healthChecks === 1), { reason: /^0 of 1 answers/ })
  for (const method of ['POST', 'POST', 'GET']) await nginx.ask('covered', '/people/bobsmith', { method })
  t.match(await rig.until(ROUTES.covered, ({ compared, skippedWrites }) => compared + skippedWrites === 3), {
    verdict: 'too little traffic',
    reason: /only 33 % of the requests/,
    paths: [
      { path: 'POST /people/*', requests: 2, compared: 0 },
      { path: 'GET /people/*', requests: 1, compared: 1 }
    ]
  })
})

t.test('differences in the answers to writes that overlapped are not judged', { skip }, async t => {
  const open: ServerResponse[] = []
  const together: Handler = (_, answer) => {
    if (open.push(answer) === 2) for (const one of open) one.end('{"left":0}')
  }
  await between(ROUTES.raced, [together, (_, answer) => answer.end('{"left":1}')], { isolated: true })
  await Promise.all([1, 2].map(async () => await nginx.ask('raced', '/buy', { method: 'POST' })))
  t.has(await rig.until(ROUTES.raced, ({ writes }) => writes === 2), {
    compared: 0,
    differing: 0,
    unjudgedFields: [{ path: 'POST /buy', field: 'left', unjudged: 2 }]
  })
})

t.test('the cookie of a sticky route is not expected of the candidate', { skip }, async t => {
  await between(ROUTES.sticky, [empty, empty], { isolated: true })
  t.ok((await nginx.ask('sticky', '/', { method: 'POST' })).headers['set-cookie'])
  t.has(await compared(ROUTES.sticky, 1), { differing: 0 })
})

const tagged =
  (etag: string): Handler =>
  ({ headers }, answer) => {
    const status = headers['if-none-match'] === etag ? 304 : (headers['if-match'] ?? etag) === etag ? 200 : 412
    answer.writeHead(status, { etag }).end('text')
  }

t.test('a candidate with other ETags is the same, and is asked for the whole answer', { skip }, async t => {
  await between(ROUTES.tagged, [tagged('"a"'), tagged('"b"')], { answers: 1 })
  t.equal((await nginx.ask('tagged', '/', { headers: { 'if-none-match': '"a"' } })).status, 304)
  t.match(await compared(ROUTES.tagged, 1), { verdict: 'same', differing: 0, noise: { length: 0 } })
})

t.test('a write names the ETag of the clone', { skip }, async t => {
  await between(ROUTES.edited, [tagged('"a"'), tagged('"b"')], { isolated: true })
  await nginx.ask('edited', '/')
  await nginx.ask('edited', '/', { method: 'PUT', headers: { 'if-match': '"a"' } })
  t.match(await compared(ROUTES.edited, 2), { differing: 0, writes: 1 })
})

t.test('copies that end at the login for lack of credentials do not count as compared', { skip }, async t => {
  const locked: Handler = ({ headers }, answer) => answer.writeHead(headers.cookie === undefined ? 401 : 200).end()
  await between(ROUTES.locked, [locked, locked], { to: ['http://next.example:80'], answers: 1 })
  await nginx.ask('locked', '/', { headers: { cookie: 'a=1' } })
  const report = await rig.until(ROUTES.locked, ({ compared, dropped }) => compared + dropped > 0)
  t.match(report, { verdict: 'too little traffic', dropped: 1 })
})

t.test('only reads are copied to a target that is not isolated, and no ignored path', { skip }, async t => {
  const { old, candidate } = await between(ROUTES.reads, [empty, empty], { ignorePaths: ['/users/*/logout'] })
  await nginx.ask('reads', '/order', { method: 'POST', body: 'one' })
  await nginx.ask('reads', '/disguised', { headers: { 'x-http-method-override': 'DELETE' } })
  await nginx.ask('reads', '/socket', { headers: { upgrade: 'websocket', connection: 'upgrade' } })
  await nginx.ask('reads', '/users/7/logout?now')
  await nginx.ask('reads', '/head', { method: 'HEAD' })
  await compared(ROUTES.reads, 1)
  t.strictSame(linesOf(candidate), ['HEAD /head'])
  t.strictSame(linesOf(old).slice(4), ['HEAD /head', 'HEAD /head'])
})

t.test('a copy is the request that the instance has got, with one more header', { skip }, async t => {
  const { old, candidate } = await between(ROUTES.moved, [empty, empty])
  const headers = { cookie: 'language=nl', 'x-gone': '1', 'x-forwarded-for': '10.9.9.9', 'x-name': 'Zoë' }
  await nginx.ask('moved', '/api/a%20b/%C3%BC?q=%26', { headers })
  await compared(ROUTES.moved, 1)
  const [real, copy] = [old[0], candidate[0]].map(seen => ({
    ...seen,
    headers: { ...seen?.headers, connection: '', 'x-hivemind-shadow': '' }
  }))
  t.strictSame(copy, real)
  t.match(candidate, [
    {
      line: 'GET /v2/a%20b/%C3%BC?q=%26',
      headers: { 'x-price': '5$', 'x-language': 'nl', 'x-name': 'Zoë', 'x-hivemind-shadow': 'R-moved-api' }
    }
  ])
})

/** A clock that never passes midnight: times of two days are not close. */
const afternoon = (): Date => new Date(Date.UTC(2027, 0, 5, 12) + performance.now())

/** An application that makes its own sessions and IDs. It writes orders slowly, so that a read could overtake them. */
function orders(): Handler {
  const sessions = new Set<string>()
  const stored = new Map<string, object>()
  return ({ method, url = '', headers }, answer, body) => {
    const id = randomUUID()
    if (url === '/login') {
      sessions.add(`session=${id}`)
      answer.writeHead(204, { 'set-cookie': `session=${id}; HttpOnly` }).end()
    } else if (!sessions.has(headers.cookie ?? '')) answer.writeHead(401).end()
    else if (method === 'POST')
      setTimeout(() => {
        stored.set(`/orders/${id}`, { id, number: stored.size, bytes: body.length, at: afternoon() })
        answer.writeHead(201).end(JSON.stringify({ id }))
      }, 10)
    else answer.writeHead(stored.has(url) ? 200 : 404).end(JSON.stringify(stored.get(url)))
  }
}

t.test('an isolated clone gets each write once, whole and in order, with its own ids', { skip }, async t => {
  const { old, candidate } = await between(ROUTES.clone, [orders(), orders()], { isolated: true, answers: 7 })
  const login = await nginx.ask('clone', '/login', { method: 'POST' })
  const headers = { cookie: login.headers['set-cookie']?.[0]?.split(';')[0] ?? '' }
  for (const bytes of [10, 300_000, 0]) {
    const body = randomBytes(bytes).toString('latin1')
    const { id } = JSON.parse((await nginx.ask('clone', '/orders', { method: 'POST', headers, body })).text)
    await nginx.ask('clone', `/orders/${id}`, { headers })
  }
  t.match(await compared(ROUTES.clone, 7), { verdict: 'same', differing: 0, writes: 4, lostWrites: 0 })
  const writesOf = (seen: readonly Seen[]) =>
    seen.filter(({ line }) => line.startsWith('POST')).map(({ line, body }) => `${line} ${body.toString('hex')}`)
  t.equal(writesOf(old).length, 4)
  t.ok(writesOf(candidate).join() === writesOf(old).join())
})

t.test('a held shadow keeps the writes since the data was copied, and sends them later', { skip }, async t => {
  const { candidate, offered } = await between(ROUTES.held, [empty, empty], { isolated: true, held: true })
  await nginx.ask('held', '/early', { method: 'PUT' })
  await nginx.ask('held', '/read')
  const since = new Date(Date.now() + 1)
  await rig.until(ROUTES.held, () => Date.now() > since.getTime() + 1)
  await nginx.ask('held', '/late', { method: 'PUT' })
  await rig.shadow(ROUTES.held, offered, { isolated: true, held: true })
  t.strictSame(candidate, [])
  await rig.shadow(ROUTES.held, offered, { isolated: true, since: since.toISOString() })
  await compared(ROUTES.held, 1)
  t.strictSame(linesOf(candidate), ['PUT /late'])
})

t.test('a write that is too large is counted as lost, and not sent in part', { skip }, async t => {
  const { old, candidate } = await between(ROUTES.large, [empty, empty], { isolated: true })
  await nginx.ask('large', '/', { method: 'PUT', body: 'x'.repeat(2_000_000) })
  await nginx.ask('large', '/', { method: 'PUT', body: 'small', headers: { 'transfer-encoding': 'chunked' } })
  // The worker that has the large one may report it last.
  const report = await rig.until(ROUTES.large, ({ compared, lostWrites }) => compared + lostWrites >= 2)
  t.match(report, { writes: 1, lostWrites: 1 })
  t.strictSame([old[0]?.body.length, candidate.map(({ body }) => String(body))], [2_000_000, ['small']])
})

t.test('clients lose the header of copies, and a copy that returns is not copied or written', { skip }, async t => {
  const { old, candidate, offered } = await between(ROUTES.forged, [empty, empty], { isolated: true })
  const real = { 'x-hivemind-shadow': 'R-forged-' }
  t.equal((await nginx.ask('forged', '/write', { method: 'POST', headers: real })).status, 508)
  await nginx.ask('forged', '/read', { headers: real })
  await nginx.ask('forged', '/', { method: 'POST', headers: { 'x-hivemind-shadow': '1', x_hivemind_shadow: '1' } })
  await compared(ROUTES.forged, 1)
  t.strictSame(linesOf(candidate), ['POST /'])
  t.strictSame(
    old.map(({ line, headers }) => [line, Object.keys(headers).filter(name => name.includes('shadow'))]),
    [
      ['GET /read', ['x-hivemind-shadow']],
      ['POST /', []]
    ]
  )
  rig.remove(ROUTES.forged)
  // The second shadow is followed only after nginx has lost the tap of the first.
  await rig.shadow(ROUTES.reads, offered)
  t.equal((await nginx.ask('forged', '/write', { method: 'POST', headers: real })).status, 508, 'also after the end')
})

t.test('a URL gets no credentials of users unless that is asked for', { skip }, async t => {
  const to = ['http://next.example:80']
  const { candidate, offered } = await between(ROUTES.outside, [empty, empty], { to })
  const headers = { cookie: 'a=hush', authorization: 'Basic hush', 'x-api-key': 'hush', accept: 'text/html' }
  await nginx.ask('outside', '/?page=2&access_token=hush&next=%2Fa%3Ftoken%3Dhush', { headers })
  await compared(ROUTES.outside, 1)
  t.match(candidate, [{ line: 'GET /?page=2&access_token=', headers: { accept: 'text/html' } }])
  t.notMatch(JSON.stringify(candidate), /hush/)
  await rig.shadow(ROUTES.outside, offered, { to, credentials: true })
  await nginx.ask('outside', '/', { headers })
  await compared(ROUTES.outside, 2)
  t.match(candidate[1], { headers })
})

t.test('what the cache answers is not copied', { skip }, async t => {
  const { candidate } = await between(ROUTES.cached, [shop(5, false), shop(5, false)])
  for (const path of ['/one', '/one', '/two']) await nginx.ask('cached', path)
  t.match(await compared(ROUTES.cached, 2), { differing: 0 })
  t.strictSame(linesOf(candidate).toSorted(), ['GET /one', 'GET /two'])
})

t.test('a tapped route refuses what it refuses otherwise, and none of that is copied', { skip }, async t => {
  const closed = await between(ROUTES.closed, [empty, empty], { isolated: true })
  const limited = await between(ROUTES.limited, [empty, empty], { isolated: true })
  const statuses: number[] = []
  for (const host of ['closed', 'limited', 'limited'])
    statuses.push((await nginx.ask(host, '/', { method: 'POST', body: 'x' })).status)
  await compared(ROUTES.limited, 1)
  t.strictSame([statuses, closed.candidate.length, limited.candidate.length], [[403, 200, 429], 0, 1])
})

t.test('clients get answers while the candidate hangs, and a full queue drops copies', { skip }, async t => {
  await between(ROUTES.hangs, [shop(5, false), () => {}], { answers: 1 })
  const headers = { 'x-large': 'x'.repeat(30_000) }
  const ask = async () => await nginx.ask('hangs', '/', { headers })
  while (rig.report(ROUTES.hangs).dropped === 0) {
    const answers = await Promise.all(Array.from({ length: 50 }, ask))
    if (answers.some(({ status }) => status !== 200)) t.fail('a client has failed')
  }
  t.not(rig.report(ROUTES.hangs).verdict, 'same')
  rig.remove(ROUTES.hangs)
})

t.test('a candidate that does not answer gets the verdict "different"', { skip }, async t => {
  await between(ROUTES.broken, [empty, (_, answer) => answer.destroy()])
  for (let sent = 0; sent < 10; sent++) await nginx.ask('broken', '/')
  t.match(await compared(ROUTES.broken, 10), { verdict: 'different', reason: /does not answer/ })
})

t.test('an instance that serves clients of any route gets no writes, whatever its name', { skip }, async t => {
  const serving = await nginx.serve('serving')
  await rig.setOld(ROUTES.real, [await nginx.serve('old')])
  await rig.setOld(ROUTES.same, [serving])
  const alias = { ...serving, id: `localhost:${serving.port}`, address: 'localhost' }
  for (const candidate of [serving, alias]) {
    await rig.shadow(ROUTES.real, [candidate], { isolated: true })
    t.match(rig.report(ROUTES.real).problems, [/already serve real clients/])
  }
})

t.test('a recording has credentials and bodies only if they are asked for', { skip }, async t => {
  await rig.setOld(ROUTES.recorded, [await nginx.serve('old')])
  const record = async (credentials: boolean, keepQuery: string[] = []): Promise<RecordedRequest | null> => {
    const signal = new AbortController().signal
    const options = { percent: 100, credentials, keepQuery }
    for await (const value of recordRequests(rig.taps, ROUTES.recorded, options, signal)) {
      if ('request' in value) return value.request
      const headers = { cookie: 'a=hush', accept: 'text/html' }
      await nginx.ask('recorded', '/login?token=hush&next=1', { method: 'POST', body: 'hush', headers })
    }
    return null
  }
  const without = await record(false)
  t.has(await record(false, ['*']), { path: '/login?token=&next=1' })
  t.has(without, { method: 'POST', host: 'recorded', path: '/login?token=&next=', lacksBody: true, status: 200 })
  t.strictSame([without?.headers, without?.body], [{ accept: 'text/html' }, undefined])
  t.match(await record(true), { path: '/login?token=hush&next=1', headers: { cookie: 'a=hush' }, body: btoa('hush') })
  t.notMatch(nginx.output, /lua|alert/i)
})
