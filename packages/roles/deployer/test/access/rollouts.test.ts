/** Goal: no write of a rollout opens a restricted route, and the plan has said who gets in. */
import {
  ALLOW_OWNER_TAG,
  accessIn,
  audienceOf,
  FILED_USERS_TAG,
  PRIVATE_NETWORKS,
  parseMatch,
  RULE_OWNERS,
  serviceSpec
} from '@hivemind/contracts'
import t, { type Test } from 'tap'
import { forecastAccess, presentExposures } from '../../src/releases/consequences/access.ts'
import { surplusRecords, UNUSED_RECORDS_MAX } from '../../src/rollout/resources/access-records.ts'
import { usersSecretName } from '../../src/state/names.ts'
import { type Drafts, ModelClient } from '../model/client.ts'
import { Model } from '../model/model.ts'
import { rollOut, routeOf } from '../model/shop.ts'

const RULES = { auth: 'nginx.staff', allow: ['192.0.2.0/24'] }
const STAFF = usersSecretName('shop', 'staff')

const at = (match: string, fields: object = {}) => ({ ...parseMatch(match), port: 80, ...fields })
const site = (...routes: Array<ReturnType<typeof at>>): Drafts => ({ web: { routes } })
const audiences = ({ log }: Model) =>
  Object.fromEntries(log.ofKind('route').map(({ name, definition }) => [name, audienceOf(accessIn(definition))]))

/** Roll a release out, and compare the result with its plan. */
async function apply(t: Test, model: Model, drafts: Drafts) {
  const services = Object.entries(drafts).map(([name, one]) => ({
    name,
    spec: serviceSpec.parse({ image: 'x', ...one })
  }))
  const forecast = forecastAccess({ app: 'shop', origin: 'apply' }, services, model.view)
  await rollOut(model, drafts)
  t.equal(model.client.app.rollout?.outcome, 'succeeded')
  t.strictSame(forecast.exposed, presentExposures(services, model.log.ofKind('route')))
  return { ...forecast, losses: forecast.losses.map(({ text }) => text) }
}

/** A site whose route `a.test` has got its rules from a command. */
async function restricted(drafts = site(at('a.test'))): Promise<Model> {
  const model = new Model()
  await rollOut(model, drafts)
  for (const row of model.log.ofKind('route')) if (row.name === 'a.test') model.log.change(row, RULES)
  return model
}

/** Collects the passwords in all writes of routes from now on. */
function writtenPasswords(model: Model): ReadonlySet<unknown> {
  const passwords = new Set<unknown>()
  model.fault = ({ body }) => {
    if ('definition' in body && 'host' in body.definition) passwords.add(body.definition['auth'])
    return null
  }
  return passwords
}

t.test('a new path, a second host, a mistyped host and its rollback are never open', async t => {
  const model = await restricted()
  const passwords = writtenPasswords(model)
  const plan = await apply(t, model, site(at('a.test'), at('a.test/api', { settings: { bodyMiB: 7 } }), at('b.test')))
  t.match(plan.notes, [/these inherit .*: a.test\/api, b.test\/$/])
  await apply(t, model, { renamed: { routes: [at('typo.test')] } })
  model.client.rollback(1)
  await model.reach('done')
  t.strictSame([...passwords], [RULES.auth])
  t.strictSame(audiences(model), { 'a.test': 'users with a password in the networks of allow' })
})

t.test('a new path gets the networks that the file gives to the route above it', async t => {
  const model = new Model()
  const above = [at('a.test', { public: false }), at('b.test', { settings: { allow: RULES.allow } })]
  await apply(t, model, site(...above))
  await apply(t, model, site(...above, at('a.test/api'), at('b.test/api')))
  t.has(audiences(model), { 'a.test_api': 'private networks', 'b.test_api': 'the networks of allow' })
})

t.test('a route returns with its last rules, and an open one stays open', async t => {
  const drafts = site(at('a.test'), at('a.test/open'))
  const model = await restricted(drafts)
  const before = audiences(model)
  await apply(t, model, site(at('a.test/open')))
  await apply(t, model, drafts)
  t.strictSame(audiences(model), before)
  for (const row of model.log.ofKind('route')) {
    model.log.remove(row)
    await model.wait(2_000)
    t.strictSame(audiences(model), before)
  }
})

t.test('the plan warns of a new host if the routes of its service differ', async t => {
  const model = await restricted(site(at('a.test'), at('b.test')))
  const drafts = site(at('a.test'), at('b.test'), at('c.test'))
  t.match((await apply(t, model, drafts)).losses, [/^opens c.test\/ to everybody, while a.test\//])
  t.strictSame((await apply(t, model, drafts)).losses, [])
})

t.test('the plan names the options that leave with a route, and a port that other applications reach', async t => {
  const model = await restricted()
  for (const row of model.log.ofKind('route')) model.log.change(row, { rate: '5/s', sticky: 'none' })
  new ModelClient(model.log, 'blog').apply({ web: {} })
  const { announcements, notes } = await apply(t, model, { web: { ports: [{ published: 5432, target: 5432 }] } })
  t.strictSame(announcements, ['discards the "route change" settings of a.test/: rate'])
  t.match(notes, [/^other applications reach these too.*: tcp:5432$/])
})

t.test("a path below somebody else's route gets its rules, whatever the file says about users", async t => {
  const model = new Model()
  model.log.create('route', 'a.test', { host: 'a.test', to: ['service:x'], ...RULES, allow: PRIVATE_NETWORKS })
  const { announcements } = await apply(t, model, site(at('a.test/x', { auth: '' }), at('a.test/y', { auth: 'staff' })))
  t.match(announcements, [/^takes a.test\/x from the route a.test\//, /^takes a.test\/y/])
  t.strictSame([...new Set(Object.values(audiences(model)))], ['users with a password in private networks'])
  t.equal(routeOf(model, 'a.test_y')?.['auth'], RULES.auth)
})

t.test('the users of another application never take the place of those that a file names', async t => {
  const model = new Model()
  const foreign = usersSecretName('blog', 'staff')
  model.log.create('route', 'a.test', { host: 'a.test', to: ['service:x'], auth: foreign })
  const passwords = () => ['a.test_x', 'a.test_y'].map(name => routeOf(model, name)?.['auth'])
  await apply(t, model, site(at('a.test/x', { auth: 'staff' }), at('a.test/y', { auth: '' })))
  t.strictSame(passwords(), [STAFF, foreign])
  await apply(t, model, site(at('a.test/x', { auth: 'staff' }), at('a.test/y', { auth: 'staff' })))
  t.strictSame(passwords(), [STAFF, STAFF])
})

t.test('the users that another application has left at a path yield to the password above it', async t => {
  const model = await restricted()
  new ModelClient(model.log, 'blog').apply(site(at('b.test', { auth: 'staff' })))
  model.log.create('hivemind-route-access', 'a.test_x', {
    app: 'blog',
    auth: usersSecretName('blog', 'staff'),
    allow: [],
    directives: []
  })
  await apply(t, model, site(at('a.test'), at('a.test/x')))
  t.has(routeOf(model, 'a.test_x'), RULES)
})

for (const [app, auth, expected] of [
  ['blog', 'staff', STAFF],
  ['blog', ''],
  ['shop', '']
] as const) {
  t.test(`a route with the deleted users of ${app} returns closed, until its file has auth "${auth}"`, async t => {
    const model = new Model()
    const ended = usersSecretName(app, 'staff')
    model.log.create('hivemind-route-access', 'a.test', { app, auth: ended, allow: [], directives: [] })
    const passwords = writtenPasswords(model)
    t.match((await apply(t, model, site(at('a.test')))).announcements, [
      /^blocks all access to these routes .*: a.test\/$/
    ])
    t.strictSame([...passwords], [ended])
    t.notMatch((await apply(t, model, site(at('a.test', { auth })))).announcements.join(), /blocks all access/)
    t.equal(routeOf(model, 'a.test')?.['auth'], expected)
  })
}

t.test('the plan names a new route whose own list admits more than the one above it', async t => {
  const below = (path: string, network: string) => at(`a.test/${path}`, { settings: { allow: [network] } })
  const drafts = site(at('a.test'), below('x', '192.0.2.0/25'), below('y', '192.0.0.0/16'))
  t.strictSame((await apply(t, await restricted(), drafts)).losses, [
    'opens a.test/y to 192.0.0.0/16, beyond the allow list of a.test/'
  ])
})

t.test('a site with auth is never public, also not at the path of another service', async t => {
  const model = new Model()
  const passwords = writtenPasswords(model)
  await apply(t, model, { ...site(at('a.test', { auth: 'staff' })), api: { routes: [at('a.test/api')] } })
  t.strictSame([...passwords], [STAFF])
})

t.test('auth outlasts a rollback, and ends when an applied file drops or declines it', async t => {
  const model = new Model()
  await apply(t, model, site(at('a.test')))
  await apply(t, model, site(at('a.test', { auth: 'staff' })))
  model.client.rollback(1)
  await model.reach('done')
  t.equal(routeOf(model, 'a.test')?.['auth'], STAFF)
  await apply(t, model, site(at('a.test', { auth: 'staff' }), at('a.test/hook', { auth: '' })))
  t.strictSame(audiences(model), { 'a.test': 'users with a password', 'a.test_hook': 'everybody' })
  t.strictSame((await apply(t, model, site(at('a.test')))).losses, [
    'removes the password of a.test/, which opens it to everybody'
  ])
  t.strictSame([audiences(model), model.log.ofKind('hivemind-route-access')], [{ 'a.test': 'everybody' }, []])
})

t.test('auth never replaces or removes the password of a command', async t => {
  const model = await restricted()
  const passwords = writtenPasswords(model)
  t.match((await apply(t, model, site(at('a.test', { auth: 'staff' })))).notes, [/"auth" has no effect/])
  const filed = () => model.log.ofKind('route')[0]?.tags[FILED_USERS_TAG]
  t.equal(filed(), STAFF)
  await apply(t, model, site(at('a.test')))
  t.equal(filed(), undefined)
  t.strictSame([...passwords], [RULES.auth])
})

t.test('an application with too many unused records loses its own oldest', async t => {
  const { log } = new Model()
  for (let index = 0; index <= UNUSED_RECORDS_MAX; index++)
    log.create('hivemind-route-access', `r${index}`, { app: index === 0 ? 'shop' : 'blog' })
  t.strictSame(
    surplusRecords({ rows: kind => log.ofKind(kind) }).map(({ name }) => name),
    ['r1']
  )
})

t.test('the users of many removed applications push out no rules of a command', async t => {
  const { log } = new Model()
  for (const name of ['a', 'b']) log.create('hivemind-route-access', name, { app: 'shop', ...RULES })
  for (let index = 1; index < UNUSED_RECORDS_MAX; index++)
    log.create('hivemind-route-access', `r${index}`, { app: `pr-${index}`, auth: usersSecretName(`pr-${index}`, 'x') })
  t.strictSame(
    surplusRecords({ rows: kind => log.ofKind(kind) }).map(({ name }) => name),
    ['r1']
  )
})

t.test('the private networks stay if somebody has set them by hand, also when their route returns', async t => {
  const model = new Model()
  await apply(t, model, site(at('a.test')))
  for (const row of model.log.ofKind('route')) model.log.change(row, { allow: PRIVATE_NETWORKS })
  for (const drafts of [site(at('a.test', { public: false })), site(), site(at('a.test'))])
    await apply(t, model, drafts)
  t.strictSame(audiences(model), { 'a.test': 'private networks' })
})

t.test('the lists of release 0.1.5 keep their meaning, and get their owners only with their next change', async t => {
  let lacking = RULE_OWNERS
  const model = new (class extends Model {
    override get view() {
      return { ...super.view, capabilities: super.view.capabilities?.filter(one => one !== lacking) ?? [] }
    }
  })()
  const owners = () => model.log.ofKind('route').map(({ tags }) => tags[ALLOW_OWNER_TAG])
  await apply(t, model, site(at('a.test', { public: false })))
  await apply(t, model, site(at('a.test', { public: false }), at('a.test/api')))
  t.strictSame(
    [owners(), routeOf(model, 'a.test_api')?.['allow']],
    [[undefined, undefined], PRIVATE_NETWORKS.toSorted()]
  )
  lacking = ''
  model.killHolder()
  await model.wait(5_000)
  t.strictSame(owners(), [undefined, undefined])
  await apply(t, model, site(at('a.test'), at('a.test/api')))
  t.equal(owners().includes('route'), true)
  t.strictSame(audiences(model), { 'a.test': 'everybody', 'a.test_api': 'private networks' })
})

t.test('a new private route inherits no public network, unless it renames a private host', async t => {
  for (const [isPublic, allow, name, expected] of [
    [true, RULES.allow, 'a.test_x', PRIVATE_NETWORKS],
    [false, RULES.allow, 'a.test_x', PRIVATE_NETWORKS],
    [true, ['192.0.0.0/8', '10.1.0.0/16'], 'a.test_x', ['10.1.0.0/16', '192.168.0.0/16']],
    [true, RULES.allow, 'b.test', PRIVATE_NETWORKS],
    [false, RULES.allow, 'b.test', RULES.allow]
  ] as const) {
    const host = at('a.test', { public: isPublic })
    const model = await restricted(site(host))
    for (const row of model.log.ofKind('route')) model.log.change(row, { allow })
    await apply(t, model, site(host, at(name.replace('_', '/'), { public: false })))
    t.strictSame(routeOf(model, name)?.['allow'], expected)
  }
})

t.test('a preview ends its own records, and leaves those of a removed application', async t => {
  for (const [owner, stays] of [
    [{ app: 'blog' }, true],
    [{ app: 'shop', isOfPreview: false }, true],
    [{ app: 'shop' }, false],
    [{ app: 'shop', isOfPreview: true }, false]
  ] as const) {
    const model = new Model()
    const record = { ...owner, ...RULES, directives: [] }
    model.log.create('hivemind-route-access', 'a.test', record)
    model.client.apply(site(at('a.test')))
    model.client.order({ preview: { seconds: 60, expiresAt: 8e15 } })
    await model.reach('done')
    t.has(routeOf(model, 'a.test'), RULES)
    model.client.order({ removing: true })
    await model.until(() => model.client.row === undefined)
    t.strictSame(
      model.log.ofKind('hivemind-route-access').map(row => row.definition),
      stays ? [record] : []
    )
  }
})
