/** Which certificates are ordered, and when. */
import type { RoleState } from '@hivemind/role'
import t from 'tap'
import { AuthorityError, UNREACHABLE, ValidationError } from '../src/acme/authority.ts'
import {
  type Certificate,
  certificateNameFor,
  covers,
  isGivenUp,
  keySecret,
  NEW,
  parseHost,
  replacementNameFor
} from '../src/certificate.ts'
import { config, LETS_ENCRYPT } from '../src/config.ts'
import {
  failedPollDelayMs,
  orderPauseMs,
  pollDelayMs,
  renewalTime,
  retryDelayMs,
  suggestedTime
} from '../src/timing.ts'
import { afterFailure, followAuthority } from '../src/transitions.ts'
import { selectView, uncovered, unneeded } from '../src/view.ts'

const DAY_MS = 86_400_000
const NOW = Date.parse('2030-01-01T00:00:00Z')
const at = (days: number): string => new Date(NOW + days * DAY_MS).toISOString()

const resource = (kind: string, name: string, definition: object): RoleState['resources'][number] => ({
  id: name,
  kind,
  name,
  definition: { ...definition },
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  changedIndex: 7
})
const route = (host: string, more = {}): RoleState['resources'][number] =>
  resource('route', `route-${host}`, { host, ...more })
const certificate = (names: readonly string[], more = {}): RoleState['resources'][number] =>
  resource('certificate', names[0] ?? '', { ...NEW, names, ...more })
const view = (resources: RoleState['resources'], settings = {}) =>
  selectView(
    { self: { id: 'a', name: 'a' }, members: [], resources, feeds: [], degraded: false },
    config.parse(settings)
  )

t.test('hosts of routes need certificates, unless a CA or the route rules it out', async t => {
  const routes = ['shop.example.com', '*.example.com', '*', 'intranet', 'a.test', '10.0.0.5', 'tcp:5432'].map(host =>
    route(host)
  )
  const off = route('off.example.com', { https: 'off' })
  t.same(view([...routes, off]).hosts, ['*.example.com', 'shop.example.com'])
  t.ok(view(routes, { directory: 'https://ca.example.com/dir' }).hosts.includes('a.test'), 'a private CA knows it')
  t.same(view([route('tcp:5432')], { directory: 'https://ca.example.com/dir' }).hosts, [], 'a TCP route has no host')
})

t.test('one certificate for a host is enough, as long as it is replaced in time', async t => {
  const wildcard = { source: 'imported', issuedAt: at(-60), expiresAt: at(30) }
  const rows = [route('a.example.com'), route('a.b.example.com'), certificate(['*.example.com'], wildcard)]
  t.same(uncovered(view(rows), NOW - 10 * DAY_MS), ['a.b.example.com'])
  t.same(uncovered(view(rows), NOW + 1), ['a.b.example.com', 'a.example.com'])
})

t.test('hosts below a wildcard wait for it, unless it cannot be ordered', async t => {
  const routes = [route('a.example.com'), route('*.example.com')]
  const missing = (more: object): readonly string[] =>
    uncovered(view([...routes, certificate(['*.example.com'], more)]), NOW)
  const problem = 'it needs a CNAME'
  t.same(uncovered(view(routes), NOW), ['*.example.com'])
  t.same(missing({ ordering: true }), [])
  t.same(missing({ problem }), ['a.example.com'])
  t.same(missing({ problem, issuedAt: at(-65), expiresAt: at(25) }), [])
  t.same(missing({ problem, issuedAt: at(-80), expiresAt: at(10) }), ['a.example.com'])
  t.equal(replacementNameFor('*.example.com'), 'ordered_.wildcard_.example.com')
})

t.test('the certificate of a host is not renewed once a wildcard covers it', async t => {
  const own = certificate(['a.example.com'], { automatic: true, fingerprint: 'f', nextAt: at(10) })
  const gone = (more: object, days: number): number =>
    unneeded(view([route('a.example.com'), own, certificate(['*.example.com'], more)]), NOW + days * DAY_MS).length
  const issued = { fingerprint: 'w', issuedAt: at(0), expiresAt: at(90) }
  t.same([gone(issued, 9), gone(issued, 11), gone({}, 11)], [0, 1, 0])
})

const ISSUED: Certificate = {
  ...NEW,
  id: 'R1',
  name: 'a.example.com',
  version: 1,
  index: 1,
  tags: {},
  fingerprint: 'f',
  issuer: 'R11',
  orderedAt: at(0),
  issuedAt: at(0),
  expiresAt: at(90),
  nextAt: at(55)
}

t.test('a wildcard stays without its route while it covers a host', async t => {
  const due = { automatic: true, fingerprint: 'w', issuedAt: at(-60), expiresAt: at(30), nextAt: at(-1) }
  const isKept = (host: string, more = {}): boolean =>
    unneeded(view([route(host), certificate(['*.example.com'], { ...due, ...more })]), NOW).length === 0
  t.same([isKept('a.example.com'), isKept('a.example.org')], [true, false])
  const problem = 'it needs a CNAME'
  t.same(
    [1, -1].map(days => isKept('a.example.com', { problem, expiresAt: at(days) })),
    [true, false]
  )
})

const DOWN = new AuthorityError(UNREACHABLE, 'down')
const LIMITED = new AuthorityError('rateLimited', 'later', { waitMs: 60_000 })
const REFUSED = new AuthorityError('unauthorized', 'no record')

/** The wildcard of a route, after orders with these errors. */
function failedWith(...errors: readonly Error[]): Certificate {
  const one = { ...NEW, id: 'R2', name: 'all', version: 1, index: 1, tags: {}, names: ['*.example.com'] }
  one.automatic = true
  for (const error of errors) Object.assign(one, afterFailure(one, error, LETS_ENCRYPT, NOW))
  return one
}

t.test('hosts below a wildcard wait through its temporary errors', async t => {
  const waits = (...errors: readonly Error[]): boolean =>
    uncovered({ hosts: ['a.example.com'], certificates: [failedWith(...errors)] }, NOW).length === 0
  t.same([waits(DOWN), waits(LIMITED), waits(DOWN, DOWN, REFUSED, REFUSED)], [true, true, true])
  t.notOk(waits(REFUSED, REFUSED, REFUSED))
  t.notOk(waits(...Array.from({ length: 8 }, () => DOWN)))
  t.notOk(waits(new AuthorityError('rateLimited', 'tomorrow', { waitMs: DAY_MS })))
})

t.test('the living names of a shared certificate get their own before it expires', async t => {
  const routed = 'a.example.com'
  const other = 'b.example.com'
  const dead = 'dead.example.com'
  const shared = { ...ISSUED, names: [routed, other, dead] }
  const refused = (...hosts: readonly string[]) =>
    ({ ...shared, ...afterFailure(shared, new ValidationError('dns', 'no', hosts), LETS_ENCRYPT, NOW) }) as Certificate
  const rows = (...certificates: readonly Certificate[]) => ({ hosts: [routed, dead], certificates })
  const late = NOW + 76 * DAY_MS
  t.same(uncovered(rows(refused(dead)), NOW + 70 * DAY_MS), [])
  t.same(uncovered(rows(refused(dead)), late), [routed, other])
  t.same(uncovered(rows(refused(...shared.names)), late), [], 'more orders do not help if all names fail')
  const split = rows(refused(dead), { ...ISSUED, names: [other], automatic: true })
  t.same([uncovered(split, late), unneeded(split, late)], [[routed], []])
})

t.test('only three refusals end the orders for the wildcard of a route', async t => {
  t.notOk(isGivenUp(failedWith(DOWN, DOWN, REFUSED, LIMITED, LIMITED, REFUSED)))
  t.ok(isGivenUp(failedWith(REFUSED, DOWN, REFUSED, LIMITED, REFUSED)))
  const renewed = { ...failedWith(REFUSED, REFUSED, REFUSED), failures: 0 }
  t.has(afterFailure(renewed, REFUSED, LETS_ENCRYPT, NOW), { tags: { refusals: '1' } })
})

t.test('another CA is asked for a wildcard that was given up', async t => {
  const one = failedWith(REFUSED, REFUSED, REFUSED)
  t.equal(followAuthority(one, LETS_ENCRYPT), null)
  t.has(followAuthority(one, 'https://ca.example.com/dir'), { failures: 0, problem: '', nextAt: '' })
})

t.test('a renewal moves into the window of the CA, within limits', async t => {
  const days = (start: number, end: number): number =>
    (suggestedTime(ISSUED, { start: NOW + start * DAY_MS, end: NOW + end * DAY_MS }) - NOW) / DAY_MS
  t.equal(days(50, 60), 55)
  t.ok(days(60, 62) >= 60 && days(60, 62) <= 62)
  t.equal(days(-2, -1), 1 / 24, 'not at once after its order')
  t.equal(days(100, 101), 75, 'not after it has expired')
  t.same(
    [0, 1, 7_200, 1e9].map(seconds => pollDelayMs(seconds * 1_000) / 60_000),
    [360, 1, 120, 720]
  )
  t.same(
    [1, 2, 20].map(count => failedPollDelayMs(count, true, 0) / 60_000),
    [1, 2, 360]
  )
  t.equal(failedPollDelayMs(1, false, 0) / 60_000, 360)
})

t.test('changing the CA replaces the certificates of the previous CA', async t => {
  const staging = 'https://acme-staging-v02.api.letsencrypt.org/directory'
  const follow = (more: Partial<Certificate>, directory = LETS_ENCRYPT) =>
    followAuthority({ ...ISSUED, ...more }, directory)
  const issuer = '(STAGING) Counterfeit Cashew R10'
  t.strictSame(follow({}), { tags: { ca: LETS_ENCRYPT } }, 'one of 0.1.1 stays')
  t.strictSame(follow({ issuer }, staging), { tags: { ca: staging } })
  t.strictSame(follow({ issuer }), { tags: { ca: 'unknown' } }, 'unless it is from a staging CA')
  for (const ca of ['unknown', staging])
    t.has(follow({ tags: { ca } }), { nextAt: '', tags: { 'next-ca': LETS_ENCRYPT } })
  t.equal(follow({ tags: { ca: staging, 'next-ca': LETS_ENCRYPT }, failures: 1 }), null, 'a failed order waits')
  t.equal(follow({ tags: { ca: LETS_ENCRYPT } }), null)
  t.equal(follow({ tags: { ca: LETS_ENCRYPT } }, staging), null, 'a staging CA replaces nothing')
  t.equal(follow({ source: 'imported', issuer }), null)
  const takenBack = follow({
    tags: { ca: LETS_ENCRYPT, 'next-ca': 'https://typo.example.com' },
    failures: 1,
    nextAt: ''
  })
  t.has(takenBack, { failures: 0, nextAt: new Date(renewalTime(ISSUED)).toISOString() })
})

t.test('the certificate of a removed route is kept until it would be renewed', async t => {
  const rows = [
    certificate(['gone.example.com'], { automatic: true, fingerprint: 'f', nextAt: at(10) }),
    certificate(['failed.example.com'], { automatic: true, nextAt: at(10) }),
    certificate(['added.example.com'])
  ]
  const names = (now: number): readonly string[] => unneeded(view(rows), now).map(({ name }) => name)
  t.same(names(NOW), ['failed.example.com'])
  t.same(names(NOW + 11 * DAY_MS), ['failed.example.com', 'gone.example.com'])
})

t.test('certificates are renewed when a third of their lifetime is left, not all at once', async t => {
  const times = Array.from(
    { length: 100 },
    (_, name) => renewalTime({ name: `${name}.example.com`, issuedAt: at(0), expiresAt: at(90) }) - NOW
  )
  t.ok(times.every(time => time >= 52.5 * DAY_MS && time <= 60 * DAY_MS))
  t.ok(new Set(times.map(time => Math.floor(time / DAY_MS))).size >= 7)
})

t.test('failed orders are retried with a growing backoff, and new orders have a rate limit', async t => {
  t.same(
    [1, 2, 3, 4, 9].map(count => retryDelayMs(count, true) / 60_000),
    [2, 6, 18, 54, 720]
  )
  t.same(
    [1, 2, 9].map(count => retryDelayMs(count, false) / 1_000),
    [10, 20, 600]
  )
  const orders = (count: number) => Array.from({ length: count }, () => ({ orderedAt: at(0) }))
  t.equal(orderPauseMs(orders(99), NOW + 1), 0)
  t.equal(orderPauseMs(orders(100), NOW + 600_000), 3_000_000)
  t.equal(orderPauseMs(orders(100), NOW + 3_600_000), 0)
})

t.test('names are read as people type them', async t => {
  t.equal(parseHost(' *.Bücher.example. '), '*.xn--bcher-kva.example')
  for (const name of ['localhost', '10.0.0.1', 'a..example.com', '*.*.example.com', 'a b.com', 'x;y.com'])
    t.throws(() => parseHost(name), { message: /expected a name such as/ }, name)
  const hosts = ['a.example.com', 'example.com', 'a.b.example.com', '*.example.com']
  t.same(
    hosts.map(host => covers('*.example.com', host)),
    [true, false, false, true]
  )
  const long = `${'a'.repeat(60)}.${'b'.repeat(60)}.example.com`
  t.match([certificateNameFor('*.example.com'), keySecret(long).length], ['wildcard_.example.com', 63])
})
