import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync, zstdCompressSync } from 'node:zlib'
import * as fc from 'fast-check'
import t from 'tap'
import { copyProblem, readShadow } from '../../src/selection/shadows.ts'
import { EndOrder } from '../../src/shadow/clone/end-order.ts'
import { lookGenerated, OwnIds } from '../../src/shadow/clone/own-ids.ts'
import {
  type Answer,
  compareAnswers,
  isIgnoredField,
  readAnswer,
  TOO_LARGE,
  USUAL_HEADERS
} from '../../src/shadow/comparison/answers.ts'
import { Constants } from '../../src/shadow/comparison/constants.ts'
import { weigh } from '../../src/shadow/comparison/differences.ts'
import { areCloseTimes } from '../../src/shadow/comparison/shapes.ts'
import { findingOf, isHealthCheck, templateOf } from '../../src/shadow/finding.ts'
import { Tally } from '../../src/shadow/tally.ts'
import { withMaskedQuery } from '../../src/taps/credentials.ts'
import type { TappedRequest } from '../../src/taps/tap-queue.ts'
import { route } from '../nginx.ts'

const OPTIONS = { seed: 1, numRuns: 200 }
const NOW_MS = Date.parse('2027-01-05T08:00:00Z')
const get = (target: string): TappedRequest => ({ name: `GET ${target}`, target, isRead: true }) as TappedRequest
const finding = findingOf(get('/'), route('a', '/', 'service:a'))

const answer = (body: unknown, headers: Record<string, string> = {}, cookies: readonly string[] = []): Answer =>
  readAnswer({
    status: 200,
    headers,
    cookies,
    body: Buffer.isBuffer(body) ? body : Buffer.from(typeof body === 'string' ? body : JSON.stringify(body))
  })
const fieldsOf = (old: Answer, candidate: Answer): readonly string[] => [
  ...compareAnswers(old, candidate, USUAL_HEADERS, (one, other) => areCloseTimes(one, other, 5, NOW_MS)).keys()
]
const between = (old: unknown, candidate: unknown): readonly string[] => fieldsOf(answer(old), answer(candidate))

t.test('differences of JSON are named by their paths', async t => {
  const a = { id: 1, price: 5 }
  const b = { id: 2, price: 6 }
  const cases: ReadonlyArray<readonly [unknown, unknown, ...string[]]> = [
    [
      { a: 1, b: 2 },
      { b: 2, a: 1 }
    ],
    [{ items: [a, b] }, { items: [a, { ...b, price: 7 }] }, 'items[].price'],
    [{ items: [a, b] }, { items: [b, a] }, 'items (order)'],
    [{ items: [a, b] }, { items: [{ ...b, price: 7 }, a] }, 'items (order)', 'items[].price'],
    [[1, 1, 2], [2, 1, 1], '(order)'],
    [{ items: [a, b] }, { items: [a] }, 'items (length)'],
    [{ a: 1, b: 1 }, { a: '1', c: 1 }, 'a (type)', 'b (missing)', 'c (added)'],
    [{ name: 'a b' }, { name: 'a  b' }, 'name'],
    [{ by: { 'ann@example.com': 1 } }, { by: { 'ann@example.com': 2 } }, 'by.*'],
    ['{"id":9007199254740993}', '{"id":9007199254740992}', 'id'],
    [
      { at: '2027-01-05T08:00:00.120Z', s: NOW_MS / 1_000 },
      { at: '2027-01-05T08:00:01.5Z', s: NOW_MS / 1_000 + 1 }
    ],
    [{ at: '2027-01-05T08:00:00Z', id: 1_500_000_000 }, { at: '2027-01-05T09:00:00Z', id: 1_500_000_001 }, 'at', 'id']
  ]
  for (const [old, candidate, ...fields] of cases)
    t.strictSame(between(old, candidate), fields, JSON.stringify(candidate))
})

t.test('a place in a text keeps its name whatever its value, and its neighbour has another', async t => {
  const page = (id: string, price: string): string => `<h1>Shoes</h1><p>Request ${id} ${price} euros</p>`
  const [ofId] = between(page('a1', '5'), page('b2', '5'))
  const [ofPrice] = between(page('a1', '5'), page('a1', '6'))
  t.match(ofPrice, /^\(text in <p> #[0-9a-f]{4}\)$/)
  t.not(ofId, ofPrice)
  t.strictSame(between(page('c3', '7'), page('d4', '8')), [ofId, ofPrice])
})

t.test('line breaks count in a table, and not in a page', async t => {
  const flattened = (type: string): readonly string[] =>
    fieldsOf(answer('a,1\nb,2\n', { 'content-type': type }), answer('a,1 b,2 ', { 'content-type': type }))
  t.strictSame([flattened('text/csv'), flattened('text/html')], [['(body) (lines)'], []])
})

t.test('Vary counts, apart from its order and from compression', async t => {
  const varying = (one: string, other?: string): readonly string[] =>
    fieldsOf(answer('', { vary: one }), answer('', other === undefined ? {} : { vary: other }))
  t.strictSame(varying('Cookie', 'Accept'), ['(header vary)'])
  t.strictSame([varying('Cookie, Origin', 'origin,accept-encoding,cookie'), varying('Accept-Encoding')], [[], []])
})

const differ = (one: unknown, other: unknown) => compareAnswers(answer(one), answer(other), [], () => false)

t.test('a signed URL is noise, but its host is not', async t => {
  const oddOf = (host: string): readonly string[] => {
    const [before, after, candidate] = ['file', 'file', host].map((name, at) => ({
      url: `https://${name}.test/?sig=${at}`
    }))
    return [...weigh(differ(before, after), differ(before, candidate), differ(after, candidate), NOW_MS).odd.keys()]
  }
  t.strictSame([oddOf('file'), oddOf('test')], [[], ['url (shape)']])
})

t.test('a token that only the candidate repeats is a difference, unlike the name of an instance', async t => {
  const constantsOf = (oldValues: number, candidateValues: number): readonly string[] => {
    const constants = new Constants()
    const body = (number: number) => ({ token: `token-${String(number).padStart(16, 'x')}` })
    const rounds = Array.from({ length: 25 }, (_, at) => {
      const found = differ(body((2 * at) % oldValues), body(1_000 + (at % candidateValues)))
      constants.observe(differ(body((2 * at) % oldValues), body((2 * at + 1) % oldValues)), found)
      return [...constants.among(found).keys()]
    })
    return rounds.flat()
  }
  t.strictSame(constantsOf(999, 1), Array(6).fill('token (constant)'))
  t.strictSame([constantsOf(999, 999), constantsOf(12, 1)], [[], []])
})

t.test('the comparison of texts resumes after an insertion', async t => {
  const list = (items: readonly string[], end: string): string =>
    `<ul>${items.map(one => `<li>${one}`).join('')}</ul> the end ${end}`
  t.equal(between(list(['a', 'b'], '1'), list(['a', 'x y', 'z', 'b'], '1')).length, 1)
  t.equal(between(list(['a', 'b'], '1'), list(['a', 'x y', 'z', 'b'], '2')).length, 2)
})

t.test('neither an id of several words nor hundreds of ids hide a difference behind them', async t => {
  const page = (id: string, price: number, times: number): string => `${`for ${id}: `.repeat(times)}only ${price} euros`
  const [ofPrice] = between(page('a1', 5, 1), page('a1', 6, 1))
  t.equal(between(page('a1/b2', 5, 1), page('c3', 6, 1)).at(-1), ofPrice)
  t.equal(between(page('a1', 5, 300), page('c3', 6, 300)).at(-1), ofPrice)
})

t.test('bodies are compared after decompression, and other bytes as a whole', async t => {
  const text = '{"a":1}'
  const packed = [
    ['gzip', gzipSync],
    ['deflate', deflateSync],
    ['deflate', deflateRawSync],
    ['br', brotliCompressSync],
    ['zstd', zstdCompressSync]
  ] as const
  for (const [encoding, pack] of packed)
    t.strictSame(fieldsOf(answer('{"a":2}'), answer(pack(text), { 'content-encoding': encoding })), ['a'], encoding)
  t.strictSame(between(Buffer.from([0, 1]), Buffer.from([0, 2])), ['(body)'])
  t.equal(answer(gzipSync(Buffer.alloc(5_000_000)), { 'content-encoding': 'gzip' }).body, TOO_LARGE)
})

t.test('texts differ exactly if more than their white space does', async () => {
  const words = fc.array(fc.constantFrom('a', 'b', '<', '>', 'p', '12', 'ü', '.'), { maxLength: 30 })
  await fc.assert(
    fc.property(
      words,
      words,
      (one, other) =>
        (between(`x ${one.join(' ')}`, `x\n${other.join('  ')}`).length === 0) === (one.join() === other.join())
    ),
    OPTIONS
  )
})

t.test('any bytes and any JSON can be compared, and equal themselves', async () => {
  const body = fc.oneof(
    fc.json(),
    fc.string({ unit: 'binary' }),
    fc.uint8Array().map(bytes => Buffer.from(bytes))
  )
  await fc.assert(
    fc.property(body, body, (one, other) => between(one, other).length <= 100 && between(one, one).length === 0),
    OPTIONS
  )
})

t.test('noise hides no difference that begins at it, or shares its field', async t => {
  const words = (word: string): string => Array.from({ length: 300 }, (_, at) => `${word}${at}`).join(' ')
  const keys = Array.from({ length: 150 }, (_, at) => `${'k'.repeat(1 + (at % 30))}${at % 7}`)
  const cases: Readonly<Record<string, (id: string, isBroken: boolean) => Answer>> = {
    'a page that is cut off': (id, isBroken) => answer(`<p>for ${id} ${isBroken ? '' : words('a')}`),
    'another page': (id, isBroken) => answer(`<p>for ${id} ${words(isBroken ? 'b' : 'a')}`),
    'a warning': (id, isBroken) => answer(`<p>for ${id} ${isBroken ? 'Warning: no such key' : ''}</p> the end`),
    'an item of a list': (id, isBroken) => answer([{ value: id }, { value: isBroken ? 'x' : 'y' }]),
    'many noisy fields': (id, isBroken) => answer({ ...Object.fromEntries(keys.map(key => [key, id])), isBroken }),
    'an empty token': (id, isBroken) => answer(`<input name="csrf" value="${isBroken ? '' : id}"> the end`),
    'a token that is cut off': (id, isBroken) => answer({ token: id.repeat(isBroken ? 8 : 16) }),
    'a placeholder': (id, isBroken) => answer({ token: isBroken ? 'None' : id.repeat(2) }),
    'a negative number': (id, isBroken) => answer({ ms: isBroken ? -1 : Number(id[1]) }),
    'an empty list': (id, isBroken) => answer(Array(isBroken ? 0 : Number(id[1])).fill(1)),
    'another hour': (id, isBroken) => answer({ at: `2027-01-05T0${isBroken ? 9 : 8}:0${id[1]}:00Z` }),
    'a redirect': (id, isBroken) => answer('', { location: `/${isBroken ? 'error' : 'login'}?state=${id}` }),
    'a file that is cut off': (id, isBroken) => answer(Buffer.from(id.padEnd(isBroken ? 50 : 100, '\0')))
  }
  const compare = (old: Answer, other: Answer) => compareAnswers(old, other, ['location'], () => false)
  for (const [title, make] of Object.entries(cases)) {
    const before = make('x1', false)
    const after = make('x2', false)
    const oddOf = (own: Answer) =>
      weigh(compare(before, after), compare(before, own), compare(after, own), NOW_MS).odd.size
    t.strictSame([oddOf(make('x3', false)), oddOf(make('x3', true))], [0, 1], title)
  }
})

t.test('names and attributes of cookies count, but not the value of a session', async t => {
  const expiring = (time: string): string => `a=1; Expires=Tue, 05 Jan 2027 ${time} GMT`
  for (const [old, own, ...fields] of [
    ['sid=abcdefgh; Path=/; SameSite=Lax', 'sid=12345678;samesite=lax; path=/;'],
    ['sid=abcdefgh; HttpOnly', 'sid=12345678', '(cookie sid) (attributes)'],
    ['sid=abcdefgh; Max-Age=600', 'sid=12345678; Max-Age=0', '(cookie sid) (attributes)'],
    ['sid=abcdefgh', 'sid=', '(cookie sid) (length)'],
    ['sid=abcdefgh', 'id=abcdefgh', '(cookie id) (added)', '(cookie sid) (missing)'],
    ['state_9f3a=en', 'state_77b1=de', '(cookie state_*)'],
    [expiring('08:00:59'), expiring('08:01:01')],
    [expiring('08:00:00'), expiring('09:00:00'), '(cookie a) (attributes)']
  ] as const)
    t.strictSame(fieldsOf(answer('', {}, [old]), answer('', {}, [own])), fields, own)
})

t.test('any cookies can be compared, and equal themselves', async () => {
  const part = fc.oneof(fc.string(), fc.constantFrom(';', '=', ';expires=', ';max-age='))
  const any = fc.array(fc.array(part).map(parts => parts.join(''))).map(lines => answer('', {}, lines))
  await fc.assert(
    fc.property(any, any, (one, other) => fieldsOf(one, other).length <= 100 && fieldsOf(one, one).length === 0),
    OPTIONS
  )
})

t.test('a security policy counts, but not its nonce', async t => {
  const policy = (text: string): Answer => answer('', { 'content-security-policy': `script-src ${text}` })
  t.strictSame(fieldsOf(policy("'nonce-ab/cd+ef=='"), policy("'nonce-12345678=='")), [])
  t.strictSame(fieldsOf(policy("'nonce-abcdefgh'"), policy("'nonce-12345678' *")), ['(header content-security-policy)'])
})

t.test('a page must repeat the nonce of its policy', async t => {
  const page = (inPolicy: string, inPage = inPolicy): Answer =>
    answer(`<script nonce="${inPage}">`, { 'content-security-policy': `script-src 'nonce-${inPolicy}'` })
  const differs = (candidate: Answer): boolean =>
    fieldsOf(page('abcdefgh'), candidate).includes('(header content-security-policy) (nonce)')
  t.ok(differs(page('12345678', '87654321')))
  t.ok(differs(page('12345678', 'abcdefgh')), 'also with equal bodies')
  t.notOk(differs(page('12345678')))
  t.notOk(differs(page('12+45+78', '12&#x2B;45&#43;78')))
})

t.test('the template of a path has no name of a user', async t => {
  for (const [path, target, template] of [
    ['/', '/people/bobsmith', '/people/*'],
    ['/', '/api/v2/people/bobsmith/orders', '/api/v2/people/*/orders'],
    ['/', '/repos/api/plans', '/repos/api/*'],
    ['/wiki', '/wiki/people/bobsmith', '/wiki/people/*']
  ] as const)
    t.equal(templateOf(get(target), { path }), `GET ${template}`)
})

t.test('a health check has a usual name, or is the test of the route', async t => {
  const checks = (test: string): readonly string[] =>
    ['/', '/healthz?full', '/api/health', '/alive', '/health/tips'].filter(target =>
      isHealthCheck(get(target), { path: '/', test })
    )
  t.strictSame(checks('GET /'), ['/healthz?full', '/api/health'])
  t.strictSame(checks('GET /alive 204'), ['/healthz?full', '/api/health', '/alive'])
})

t.test('a masked query keeps only the values that are named', async t => {
  t.equal(withMaskedQuery('/a=b?page=2&email=a@b&hush&next=/c?d=e;f', ['page']), '/a=b?page=2&email=&next=')
})

t.test('a tally that is full of noise still takes a difference', async t => {
  const tally = new Tally()
  tally.add({ ...finding, noise: Array.from({ length: 5_000 }, (_, at) => `field${at}`) })
  tally.add({ ...finding, odd: new Map([['price', { old: '', candidate: '' }]]) })
  t.match(tally.fact({ version: 1, problem: '' }).fields[0], { field: 'price', differing: 1 })
})

t.test('ignoring a field also ignores all fields below it', async t => {
  const fields = ['meta', 'meta.host', 'meta (missing)', 'metadata', 'items[].meta', 'items[].at', '(header location)']
  const ignored = (pattern: string): readonly string[] => fields.filter(field => isIgnoredField(field, [pattern]))
  t.strictSame(ignored('meta'), fields.slice(0, 3))
  t.strictSame(ignored('*.meta'), [...fields.slice(0, 3), 'items[].meta'])
  t.strictSame([ignored('items'), ignored('(header location)')], [fields.slice(4, 6), fields.slice(6)])
})

t.test('only what looks random may be an id of the clone', async t => {
  t.ok(lookGenerated('3f9a1c0e7b2d4856', '9b1e77c04a6df238', false))
  t.ok(lookGenerated('K7F3QZ', 'M2X9PA', true))
  for (const [old, own] of [
    ['SKU1234', 'SKU1239'],
    ['pending', 'refused'],
    ['123456', '654321'],
    ['payment_was_accepted', 'payment_was_declined']
  ] as const)
    t.notOk(lookGenerated(old, own, true), old)
})

t.test('ids and cookies of the clone replace whole words of a request', async t => {
  const ids = new OwnIds()
  ids.add('K7F3QZ', 'M2X9PA')
  ids.addCookies(answer('', {}, ['sid=s%3Aab/c+1==; Path=/']), answer('', {}, ['sid=s%3Axy/z+2==; Path=/']))
  t.equal(ids.translate('/orders/K7F3QZ.json?a=K7F3QZ&b=XK7F3QZ'), '/orders/M2X9PA.json?a=M2X9PA&b=XK7F3QZ')
  t.equal(ids.translateCookies('a=1; sid=s%3Aab/c+1=='), 'a=1; sid=s%3Axy/z+2==')
})

t.test('a request waits for those that went to an instance before it, but not for long', async t => {
  const order = new EndOrder('tap')
  const add = (nowMs: number, ...some: ReadonlyArray<readonly [turn: number, endMs: number]>) =>
    order
      .add(
        some.map(([tap, endMs]) => ({ turns: { tap }, endMs }) as unknown as TappedRequest),
        nowMs
      )
      .map(({ turns }) => turns['tap'])
  t.strictSame([add(0, [2, 5]), add(100, [1, 5])], [[], [1, 2]], 'a later one was queued first')
  t.strictSame(add(200, [3, 9], [4, 8]), [4, 3], 'of two that overlap, the one that ended first')
  t.strictSame([add(300, [6, 10]), add(2_300), add(2_400, [7, 20]), add(9_000, [5, 30])], [[], [6], [7], [5]])
})

t.test('a tally fits one fact, and keeps the noise of the fields that it names', async t => {
  const tally = new Tally()
  for (let at = 0; at < 3_000; at++) {
    tally.addTimes(at, 3 * at)
    tally.addRequest(`GET /${at}`, false)
    tally.add({ ...finding, path: `GET /${at}`, odd: new Map([['price', { old: '', candidate: '' }]]) })
    tally.add({ ...finding, path: `GET /other/${at}`, noise: ['price', `field${at % 300}`] })
  }
  const fact = tally.fact({ version: 1, problem: '' })
  t.ok(JSON.stringify(fact).length <= 8_192)
  const total = (count: 'differing' | 'noise'): number =>
    fact.fields.filter(({ field }) => field === 'price').reduce((sum, row) => sum + row[count], 0)
  t.strictSame([total('differing'), total('noise')], [3_000, 3_000])
  t.match(new Tally(fact).fact({ version: 1, problem: '' }), { compared: 6_000 })
})

t.test('targets and routes that cannot have copies are refused with the reason', async t => {
  const read = (settings: object) =>
    readShadow({ id: '', name: '', version: 1, definition: { route: 'a', until: '2030-01-01T00:00:00Z', ...settings } })
  for (const to of ['unix:/run/a.sock', 'files:/srv', 'tcp://a.example:1', 'bucket:https://a.example', 'service:a/b'])
    t.match(read({ to: [to] }), /^to: expected/, to)
  t.match(read({ to: ['http://a.example'], isolated: true }), /only with --credentials/)
  t.match(copyProblem(route('a', '/', 'service:a', { protocol: 'grpc' })), /calls of gRPC/)
  t.match(copyProblem(route('tcp:2000', '/', 'service:a')), /connections/)
  t.match(copyProblem(route('a', '/', 'service:a', { directives: ['proxy_method POST'] })), /proxy_method/)
})
