/** A write of a route keeps the access rules that it does not name, or says what it opens. */

import {
  ALLOW_OWNER_TAG,
  APPLICATION_TAG,
  accessIn,
  audienceOf,
  FILED_USERS_TAG,
  PRIVATE_NETWORKS,
  parseMatch,
  routeEntryOf,
  SERVICE_TAG
} from '@hivemind/contracts'
import type { Impact } from '@hivemind/role'
import t from 'tap'
import { openedBy } from '../../src/route-losses.ts'
import {
  laxerRouteNotes,
  resetDefinition,
  routeLosses,
  withAllowOwner,
  withFiledRules,
  withInheritedAccess,
  withKeptRules
} from '../../src/routes/protection.ts'
import { type Route, readRoute } from '../../src/routes/route.ts'

type Fields = Readonly<Record<string, unknown>>
type Site = Readonly<Record<string, Fields>>

const auth = 'nginx.staff'
const allow = ['10.0.0.0/8']
const OTHER = { to: ['service:other'] }

const rowOf = (match: string, fields: Fields = {}) => ({
  id: match,
  kind: 'route',
  name: match,
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  definition: { ...parseMatch(match), to: ['service:web'], ...fields }
})
const textOf = (impact: Impact): string => (typeof impact === 'string' ? impact : impact.text)
const routesOf = (site: Site): Route[] => Object.entries(site).map(entry => readRoute(rowOf(...entry)) as Route)

t.test('a new route inherits the rules that it does not name', async t => {
  const cases: ReadonlyArray<readonly [Site, string, Fields, Fields]> = [
    [{ 'a.test': { auth, allow } }, 'a.test/api', OTHER, { auth, allow }],
    [{ 'a.test': { auth, allow } }, 'a.test/api', { auth: '' }, { allow }],
    [{ 'a.test': { auth, allow, directives: ['satisfy any'] } }, 'a.test/x', { allow }, { auth, allow }],
    [
      { 'a.test': { allow } },
      'a.test/x',
      { directives: ['deny 10.0.0.1'] },
      { directives: ['deny 10.0.0.1', 'allow 10.0.0.0/8', 'deny all'] }
    ],
    [{ 'a.test': { auth } }, 'a.test/x', { directives: ['return 204'] }, {}],
    [{ 'a.test': { auth }, 'a.test/open': {} }, 'a.test/open/x', {}, {}],
    [{ 'a.test/*/admin': { auth } }, 'a.test/x/admin/y', OTHER, { auth }],
    [{ '*.a.test': { auth } }, 'x.a.test', OTHER, { auth }],
    [{ '*': { allow } }, 'b.test', OTHER, {}],
    [{ 'a.test': { auth } }, 'b.test', {}, { auth }],
    [{ 'a.test': { auth }, 'c.test': {} }, 'b.test', {}, {}],
    [{ '*': { auth }, 'tcp:5000': { allow } }, 'tcp:5001', {}, { allow }]
  ]
  for (const [site, match, own, expected] of cases) {
    const { fields } = withInheritedAccess(rowOf(match, own).definition, routesOf(site))
    t.strictSame(accessIn(fields), accessIn(expected), `${match} beside ${JSON.stringify(site)}`)
    t.type(readRoute(rowOf(match, fields)), 'object')
  }
})

t.test('new directives keep a deny unless they name addresses or are empty', async t => {
  const after = (...directives: string[]) =>
    withKeptRules({ directives }, { directives: ['deny 192.0.2.1', 'expires 1h'] })['directives']
  t.strictSame([after('gzip on'), after('deny ::1'), after()], [['deny 192.0.2.1', 'gzip on'], ['deny ::1'], []])
})

t.test('a write names what it opens', async t => {
  const cases: ReadonlyArray<readonly [Site, string, Fields | null, RegExp]> = [
    [
      { 'a.test': { auth, allow } },
      'a.test',
      {},
      /^removes the password and the allow list of a.test\/, .* everybody$/
    ],
    [{ 'a.test': { auth } }, 'a.test', { auth: 'nginx.others' }, /^$/],
    [
      { 'a.test': { auth, allow } },
      'a.test',
      { auth, allow, directives: ['satisfy any'] },
      /^allows access to a.test\/ with either the password or an allowed address, which opens it to users with a/
    ],
    [
      { 'a.test': { auth } },
      'a.test',
      { auth, allow, directives: ['satisfy any'] },
      /^allows access to .* with either the password or/
    ],
    [
      { 'a.test': { auth, allow } },
      'a.test',
      { auth, directives: ['satisfy any'] },
      /^removes the allow list of a.test\/, which/
    ],
    [
      { 'a.test': { auth, allow } },
      'a.test',
      { auth, directives: ['satisfy any', 'allow ::1'] },
      /^removes the allow list of a.test\/ and allows access to .* with either the password or an allowed address/
    ],
    [{ 'a.test': { directives: ['deny ::1'] } }, 'a.test', {}, /^removes "deny ::1" of a.test/],
    [{ 'a.test': { auth } }, 'a.test/api', {}, /^removes the password of a.test\/api,/],
    [{ 'a.test': {}, 'a.test/admin': { auth } }, 'a.test/admin', null, /^removes the password of a.test\/admin,/],
    [{ 'a.test/*/admin': { auth } }, 'a.test/x', {}, /^removes the password of a.test\/x\/admin,/],
    [{ '*.a.test/admin': { auth } }, 'x.a.test', {}, /^removes the password of x.a.test\/admin,/],
    [{ 'a.test': { auth } }, 'a.test', null, /^discards the password of a.test/],
    [{ 'a.test': { auth } }, 'b.test', {}, /^opens b.test\/ to everybody, while a.test\/ of the same service/],
    [
      { 'a.test': { allow } },
      'a.test/x',
      { allow: ['10.1.0.0/16', '10.0.0.0/7'] },
      /^opens a.test\/x to 10.0.0.0\/7, beyond the allow list of a.test\/$/
    ],
    [{ 'a.test': { allow } }, 'b.test', { directives: ['allow ::1', 'deny all'] }, /^opens b.test\/ to ::1,/],
    [{ 'a.test': { allow: [...allow, 'fd00::/8'] } }, 'a.test/x', { allow: ['10.0.0.1', 'fd12::/16'] }, /^$/],
    [{ 'a.test': { auth } }, 'a.test/x', { auth, allow }, /^$/],
    [{}, 'tcp:5432', {}, /^opens service:web at tcp:5432 to anyone/],
    [{}, 'tcp:5432', { allow }, /^$/],
    [{}, 'a.test', {}, /^$/]
  ]
  for (const [site, match, fields, expected] of cases) {
    const change = { before: match in site ? rowOf(match, site[match]) : null, after: fields && rowOf(match, fields) }
    const impacts = routeLosses(change, { routes: routesOf(site) })
    const text = impacts.map(textOf).join('\n')
    t.match(text, expected)
    // Nothing was reachable at a new port, and nothing is after the removal of a host's only route.
    t.equal(
      impacts.some(one => typeof one !== 'string'),
      !/^(discards|opens service:|$)/.test(text),
      text
    )
  }
})

t.test('the changes of a file are judged together', async t => {
  const entriesOf = (site: Site) => Object.entries(site).map(one => routeEntryOf(rowOf(...one).definition))
  const cases: ReadonlyArray<readonly [before: Site, after: Site, losses: readonly string[]]> = [
    [{}, { 'a.test': { auth }, 'a.test/public': {} }, []],
    [{ 'a.test': {}, 'a.test/admin': { auth } }, {}, []],
    [{ 'a.test': {}, 'a.test/admin': { auth } }, { 'a.test': { auth } }, []],
    [{ 'a.test/admin': { auth } }, { 'a.test': OTHER }, ['opens:a.test/admin']],
    [{ 'a.test': { auth } }, { 'b.test': {} }, ['opens:b.test']],
    [{ 'a.test': { auth } }, { 'a.test': {} }, ['opens:a.test']]
  ]
  for (const [before, after, losses] of cases)
    t.strictSame(
      openedBy(entriesOf(before), entriesOf(after), []).map(({ kind, name }) => `${kind}:${name}`),
      losses,
      JSON.stringify([before, after])
    )
})

/** The ids of what a file opens. Routes that it does not list stay. */
function openedByFile(site: Site, file: Site): string[] {
  const entriesOf = (routes: Site, isKept: (match: string) => boolean) =>
    Object.entries(routes).flatMap(one => (isKept(one[0]) ? routeEntryOf(rowOf(...one).definition) : []))
  const isFiled = (match: string): boolean => match in file
  const others = entriesOf(site, match => !isFiled(match))
  return openedBy(entriesOf(site, isFiled), entriesOf(file, isFiled), others).map(({ kind, name }) => `${kind}:${name}`)
}

const PUBLIC_SITE = { 'a.test': {}, 'a.test/admin': { auth } }

t.test('a public site may get another host that protects the same paths', async t => {
  const cases: ReadonlyArray<readonly [site: Site, file: Site, losses: readonly string[]]> = [
    [PUBLIC_SITE, { 'b.test': {}, 'b.test/admin': { auth } }, []],
    [{ ...PUBLIC_SITE, 'b.test/admin': { auth } }, { 'b.test': {} }, []],
    [PUBLIC_SITE, { 'b.test': {}, 'b.test/admin': OTHER }, []],
    [{ 'a.test': { auth }, 'a.test/public': {} }, { 'b.test': { auth }, 'b.test/public': {} }, []],
    [PUBLIC_SITE, { 'b.test': {} }, ['opens:b.test']],
    [PUBLIC_SITE, { 'b.test': {}, 'b.test/admin': { allow } }, ['opens:b.test']],
    [{ ...PUBLIC_SITE, 'a.test/ops': { auth } }, { 'b.test': {}, 'b.test/admin': { auth } }, ['opens:b.test']],
    [{ 'a.test/admin': { auth } }, { 'b.test': {}, 'b.test/admin': { auth } }, ['opens:b.test']],
    [{ 'a.test': { auth }, 'c.test': {} }, { 'b.test': {} }, ['opens:b.test']]
  ]
  for (const [site, file, losses] of cases) t.strictSame(openedByFile(site, file), losses, JSON.stringify([site, file]))
})

t.test('a new target must not bypass the rules of its other routes', async t => {
  const both = { to: ['service:other', 'service:web'] }
  const wiki = { 'wiki.test': { auth }, 'p.test': OTHER }
  const cases: ReadonlyArray<readonly [site: Site, file: Site, losses: readonly string[]]> = [
    [wiki, { 'p.test': {} }, ['opens:p.test']],
    [wiki, { 'p.test': both }, ['opens:p.test']],
    [wiki, { 'new.test': both }, ['opens:new.test']],
    [wiki, { 'p.test': { allow } }, ['opens:p.test']],
    [{ ...wiki, 'wiki.test': { allow } }, { 'p.test': { allow: ['0.0.0.0/1'] } }, ['opens:p.test']],
    [{ ...PUBLIC_SITE, 'p.test': OTHER }, { 'p.test': {} }, ['opens:p.test']],
    [{ 'wiki.test': { auth }, 'wiki.test/x': OTHER }, { 'wiki.test/x': {} }, ['opens:wiki.test/x']],
    [{ 'tcp:5000': { allow }, 'tcp:5001': OTHER }, { 'tcp:5001': {} }, ['opens:tcp:5001']],
    [wiki, { 'p.test': { auth } }, []],
    [{ ...wiki, 'q.test': { allow } }, { 'p.test': { allow } }, []],
    [{ ...wiki, 'p.test': both }, { 'p.test': {} }, []],
    [{ ...wiki, 'p.test': {} }, { 'wiki.test': { auth, ...OTHER }, 'p.test': OTHER }, []],
    [{ ...PUBLIC_SITE, 'a.test': OTHER }, { 'a.test': {} }, []],
    [{ 'a.test/admin': { auth }, 'a.test/api': OTHER }, { 'a.test/api': {} }, []],
    [{ 'a.test': { auth }, 'a.test/public': {} }, { 'a.test/public': OTHER }, []]
  ]
  for (const [site, file, losses] of cases) t.strictSame(openedByFile(site, file), losses, JSON.stringify([site, file]))
  const change = { before: rowOf('p.test', OTHER), after: rowOf('p.test') }
  t.match(routeLosses(change, { routes: routesOf(wiki) }), [{ kind: 'opens', text: /to everybody, while wiki.test/ }])
})

t.test('a new password names the routes that it does not cover', async t => {
  const routes = routesOf({ 'a.test': {}, 'a.test/api': OTHER, 'b.test': OTHER })
  t.strictSame(laxerRouteNotes({}, rowOf('a.test', { auth }).definition, routes), [
    'a.test/api has its own route, and stays open to everybody'
  ])
})

t.test("the removal of an application's restricted route resets only its other options", async t => {
  const row = rowOf('a.test', { auth, rate: '5/s', directives: ['gzip on', 'deny ::1'] })
  t.strictSame(
    resetDefinition({ ...row, tags: { [APPLICATION_TAG]: 'shop' } }),
    rowOf('a.test', { auth, directives: ['deny ::1'] }).definition
  )
  t.equal(resetDefinition(row), undefined)
})

t.test('the audience follows the order in which nginx reads the rules', async t => {
  const cases: ReadonlyArray<readonly [Fields, string]> = [
    [{ allow: PRIVATE_NETWORKS }, 'private networks'],
    [{ auth, allow }, 'users with a password in the networks of allow'],
    [{ auth, allow, directives: ['satisfy any'] }, 'users with a password, and the networks of allow'],
    [{ auth, directives: ['satisfy any', 'allow all'] }, 'everybody'],
    [{ directives: ['allow all', 'deny all'] }, 'everybody'],
    [{ directives: ['deny  "all";', 'allow ::1'] }, 'nobody'],
    [{ directives: ['deny ::1'] }, 'everybody except the addresses of deny']
  ]
  for (const [fields, expected] of cases) t.equal(audienceOf(accessIn(fields)), expected)
})

t.test('a command cannot take the rules of a Compose file from a route', async t => {
  const tags = { [APPLICATION_TAG]: 'shop', [FILED_USERS_TAG]: 'filed' }
  const emptied = (fields: Fields) => withFiledRules({ auth: '', allow: [] }, { ...rowOf('a.test', fields), tags })
  t.throws(() => emptied({ auth: 'filed' }), /comes from the Compose file of shop/)
  t.strictSame(emptied({ auth, allow }), {
    fields: { auth: 'filed', allow: [] },
    notes: ['"auth" in the Compose file of shop still applies']
  })
  t.strictSame(emptied({ auth, allow, overridden: { names: ['allow'], values: {} } }).fields, { auth: 'filed', allow })
  t.strictSame(withFiledRules({ auth: '' }, rowOf('a.test', { auth })), { fields: { auth: '' }, notes: [] })
})

t.test('a wider allow list is a loss, and a narrower one is not', async t => {
  const lossesOf = (network: string) =>
    routeLosses(
      { before: rowOf('a.test', { allow }), after: rowOf('a.test', { allow: [network] }) },
      { routes: [] }
    ).map(one => (typeof one === 'string' ? one : `${one.kind}:${one.name} ${one.text}`))
  t.strictSame(['0.0.0.0/0', '10.1.0.0/16'].map(lossesOf), [
    ['opens:a.test opens a.test/ to 0.0.0.0/0, beyond its current allow list'],
    []
  ])
})

t.test('a command owns the list that it names, and cannot empty that of "public: false"', async t => {
  const named = { allow: PRIVATE_NETWORKS }
  const row = { ...rowOf('a.test', named), tags: { [SERVICE_TAG]: 'web', [ALLOW_OWNER_TAG]: 'file' } }
  t.strictSame(
    [named, { allow: [] }].map(fields => withAllowOwner(fields, row)[ALLOW_OWNER_TAG]),
    ['route', 'file']
  )
  t.strictSame(withAllowOwner(named, rowOf('a.test')), {})
  t.strictSame(withFiledRules({ allow: [] }, row).fields, named)
  for (const tags of [withAllowOwner(named, row), {}])
    t.strictSame(withFiledRules({ allow: [] }, { ...row, tags }).fields, { allow: [] })
})
