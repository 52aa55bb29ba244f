/**
 * Goal: stored variables reach the services that use them, and a change holds exactly if its release passes. Method:
 * Compose files go through the real compiler to the deployer's asks.
 */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: they are those of Compose.
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { openProject, type Project } from '@hivemind/compose'
import {
  type Plan,
  privatePart,
  ROUTE_ACCESS,
  RUNTIME_OPTIONS,
  STORED_VARIABLES,
  type StoredVariable
} from '@hivemind/contracts'
import { defineAsk, type Role } from '@hivemind/role'
import t from 'tap'
import * as z from 'zod'
import { templated } from '../../src/client/cluster/stored-variables.ts'
import { VARIABLE_SET } from '../../src/kinds.ts'
import { findApplication, readApplications, servicesOf } from '../../src/state/applications.ts'
import { ADMIN, changesIn, Deployer, fused, imageOf, lossesOf, OPERATOR } from '../deployer.ts'
import { Model } from '../model/model.ts'

type Values = Readonly<Record<string, string>>
type Terms = Parameters<Deployer['order']>[2]

const parent = t.testdir()

/** One text is the `compose.yaml`. */
function read(files: Values | string, { environment = {}, stored = [] as string[] } = {}): Project {
  const directory = mkdtempSync(join(parent, 'shop-'))
  for (const [name, text] of Object.entries(typeof files === 'string' ? { 'compose.yaml': files } : files))
    writeFileSync(join(directory, name), text)
  return openProject({ directory, environment, name: 'shop' }).compile(stored)
}

const web = (keys: string, rest = ''): string =>
  `services:\n  web:\n    image: app\n${keys.replace(/^/gm, '    ')}\n${rest}\n`

/** No ask of the real role gives a value away. */
const withPeek = (role: Role): Role => ({
  ...role,
  asks: {
    ...role.asks,
    peek: defineAsk(z.object({ name: z.string() }), async ({ name }, { secret }) => await secret(name))
  }
})

class Shop extends Deployer {
  constructor(adapt = (role: Role): Role => role) {
    super(role => withPeek(adapt(role)))
  }

  async stored(): Promise<string[]> {
    return ((await this.role.ask('app-env-list', { name: 'shop' }, true)) as StoredVariable[]).map(({ name }) => name)
  }

  async request(files: Values | string, environment: Values = {}) {
    const {
      project: { services, unset, variables },
      templating
    } = templated(read(files, { environment, stored: await this.stored() }))
    const sent = services.map(({ name, spec, private: part }) => ({
      name,
      spec: { ...spec, runtime: {}, image: imageOf('v1') },
      private: part
    }))
    return { application: { name: 'shop', services: sent }, templating, safeguards: { unset, variables } }
  }

  async ship(files: Values | string, environment: Values = {}, terms: Terms = OPERATOR): Promise<Plan> {
    this.upload(imageOf('v1'))
    const request = await this.request(files, environment)
    const { version } = (await this.role.ask('app-apply', request, { ...terms, dryRun: true })) as Plan
    return this.pass((await this.role.ask('app-apply', { ...request, version }, terms)) as Plan)
  }

  async set(values: Values, terms?: Terms): Promise<Plan> {
    const variables = Object.entries(values).map(([name, value]) => ({ name, value }))
    return await this.order('env-set', { variables }, terms)
  }

  pass(plan: Plan): Plan {
    if (plan.changed) this.end('succeeded')
    return plan
  }

  /** The environment and the secrets of the first service that serves. */
  async seen(): Promise<Values> {
    const [service] = servicesOf(findApplication('shop', readApplications(this.role.resources)), this.app().serving)
    const value = await this.role.ask('peek', { name: service?.secret })
    const { environment, secrets } = privatePart.parse(JSON.parse(String(value)))
    return { ...environment, ...Object.fromEntries(Object.entries(secrets).map(([name, text]) => [name, atob(text)])) }
  }
}

const start = (): Shop => new Shop().finishUpgrade()
const FILE = web('environment: [KEY, "MODE=${MODE:-fast}"]\nmem_limit: 64m', '  db: { image: app, mem_limit: 64m }')
const withFiles = (keys: string, files: Values): Values => ({ 'compose.yaml': web(keys), ...files })

t.test('a stored value wins on every way into a service, and the local one is not sent', async t => {
  for (const [files, expected] of [
    [web('environment: { A: "x:${KEY:?}@$$db" }'), { A: 'x:$new@$db' }],
    [web('environment: ["A=b=${KEY:-none}", "B=${NONE:-$KEY}"]'), { A: 'b=$new', B: '$new' }],
    [`x-env: &env { A: "\${KEY?}" }\n${web('environment: *env')}`, { A: '$new' }],
    [web('environment: [KEY, NONE]'), { KEY: '$new' }],
    [withFiles('environment: [URL]', { '.env': 'LOGIN=x:$KEY\nURL=$LOGIN@db' }), { URL: 'x:$new@db' }],
    [withFiles('env_file: a', { a: "A=${KEY:?}\nB=$A!\nC='$KEY'" }), { A: '$new', B: '$new!', C: '$KEY' }],
    [withFiles('env_file: a\nenvironment: [A=$KEY]', { a: 'B=$A' }), { A: '$new', B: '$new' }],
    [withFiles('env_file: [{ path: a, format: raw }]', { a: 'KEY' }), { KEY: '$new' }],
    [withFiles('env_file: .env', { '.env': 'KEY=laptop\nA=$KEY' }), { KEY: '$new', A: '$new' }],
    [withFiles('env_file: [a, .env]', { a: 'KEY=default' }), { KEY: '$new' }],
    [withFiles('env_file: [.env, a]', { a: 'KEY=fixed' }), { KEY: 'fixed' }],
    [web('env_file: .env\nenvironment: [KEY=fixed]'), { KEY: 'fixed' }],
    [web('secrets: [s]', 'secrets: { s: { environment: KEY } }'), { s: '$new' }],
    [web('configs: [c]', 'configs: { c: { content: key=$KEY } }'), { 'config.c': 'key=$new' }]
  ] as const) {
    const shop = start()
    await shop.set({ KEY: 'first' })
    await shop.ship(files)
    shop.pass(await shop.set({ KEY: '$new' }))
    t.strictSame(await shop.seen(), expected, JSON.stringify(files))
    t.notMatch(JSON.stringify(await shop.request(files, { KEY: 'laptop' })), 'laptop')
    t.equal((await shop.ship(files, { KEY: 'laptop' })).changed, false)
  }
})

t.test('a value that the command line needs must come from the shell', async t => {
  for (const keys of ['hostname: x$KEY', 'user: x${KEY:?}', 'user: ${KEY:-x}', 'build: { context: ., args: [KEY] }']) {
    const files = withFiles(keys, { Dockerfile: '' })
    t.throws(() => read(files, { stored: ['KEY'] }), /compose\.yaml:4: .*set KEY in your shell or in \.env/)
    t.ok(
      read(files, { stored: ['KEY'], environment: { KEY: 'a' } }).notes.some(({ message }) =>
        message.startsWith('this does not get the stored value of KEY')
      )
    )
  }
})

t.test('a stored variable that chooses files or profiles must come from the shell too', async t => {
  for (const name of ['COMPOSE_FILE', 'COMPOSE_PROFILES']) {
    t.throws(() => read(web(''), { stored: [name] }), new RegExp(`set ${name} in your shell`))
    t.equal(read(web(''), { stored: [name], environment: { [name]: '' } }).services.length, 1)
  }
})

t.test('a change replaces only the services that use it, and storing their present value replaces none', async t => {
  const shop = start()
  await shop.ship(FILE, { KEY: 'old' })
  await t.rejects(shop.ship(FILE), /hivemind app env set shop KEY/)
  const { changed, warnings } = await shop.set({ KEY: 'old', KYE: 'x' })
  t.strictSame(
    [changed, warnings],
    [false, ['no environment or secret of the serving release uses these variables: KYE']]
  )
  t.equal((await shop.ship(FILE)).changed, false)
  t.strictSame(changesIn(await shop.set({ KEY: 'new' })), ['web change: environment (KEY)', 'db keep'])
})

t.test('a value that becomes a variable is recorded by a release that replaces nothing', async t => {
  const shop = start()
  await shop.ship(web('environment: [KEY=old]'))
  t.strictSame(changesIn(await shop.ship(web('environment: [KEY]'), { KEY: 'old' })), ['web keep'])
  shop.pass(await shop.set({ KEY: 'new' }))
  t.strictSame(await shop.seen(), { KEY: 'new' })
})

t.test('a rollback keeps the stored values of today, and takes the others back', async t => {
  const shop = start()
  await shop.ship(FILE, { KEY: 'leaked', MODE: 'one' })
  await shop.ship(FILE, { KEY: 'leaked', MODE: 'two' })
  shop.pass(await shop.set({ KEY: 'rotated' }))
  shop.pass(await shop.order('rollback'))
  t.strictSame(await shop.seen(), { KEY: 'rotated', MODE: 'one' })
})

t.test('a rollback is refused if it would empty a variable that was unset since', async t => {
  const shop = start()
  await shop.set({ OLD: 'a', NEW: 'b' })
  for (const name of ['OLD', 'NEW']) await shop.ship(web(`environment: [KEY=$${name}, OPTIONAL]`))
  shop.pass(await shop.order('env-unset', { variables: ['OLD'] }))
  await t.rejects(shop.order('rollback'), /have no value now.*: OLD$/m)
  shop.pass(await shop.set({ OLD: 'c' }))
  shop.pass(await shop.order('rollback'))
  t.strictSame(await shop.seen(), { KEY: 'c' })
})

t.test('the previous value returns if the release fails, or is ended by a rollback', async t => {
  for (const isFailure of [true, false]) {
    const shop = start()
    await shop.set({ KEY: 'good' })
    await shop.ship(FILE)
    await shop.set({ KEY: 'bad', MODE: 'bad' })
    await shop.prune()
    await t.rejects(shop.ship(FILE), /release 2 changes stored variables/)
    await t.rejects(shop.set({ KEY: 'other' }), /rollout underway/)
    if (isFailure) shop.end('rolled-back')
    else shop.pass(await shop.order('rollback'))
    await shop.ship(FILE)
    t.strictSame([await shop.stored(), await shop.seen()], [['KEY'], { KEY: 'good', MODE: 'fast' }])
  }
})

t.test('a change that is interrupted at any write keeps the previous value, and leaves nothing behind', async t => {
  for (const values of [{ KEY: 'lost' }, { UNUSED: 'lost' }] as Values[]) {
    for (let writes = 0; ; writes++) {
      const fuse = { left: Infinity }
      const shop = new Shop(fused(fuse)).finishUpgrade()
      await shop.set({ KEY: 'good' })
      await shop.ship(FILE)
      fuse.left = writes
      if (
        await shop.set(values).then(
          () => true,
          () => false
        )
      ) {
        t.ok(writes >= 3, 'it has died at each of its steps')
        break
      }
      fuse.left = Infinity
      shop.pass(await shop.order('restart'))
      await shop.prune()
      t.strictSame([await shop.stored(), (await shop.seen())['KEY'], shop.role.secrets.length], [['KEY'], 'good', 3])
    }
  }
})

t.test('unset leaves the default of the file, and is refused if the file requires a value', async t => {
  const shop = start()
  await shop.ship(FILE, { KEY: 'old', MODE: 'slow' })
  await shop.set({ KEY: 'old', MODE: 'slow' })
  const accept = ['unprotects:shop/KEY', 'unprotects:shop/MODE']
  shop.pass(await shop.order('env-unset', { variables: ['KEY', 'MODE'] }, { ...OPERATOR, accept }))
  t.strictSame(await shop.seen(), { MODE: 'fast' })
  t.equal((await shop.ship(FILE)).changed, false)
  await t.rejects(shop.order('env-unset', { variables: ['KEY'] }), /has no stored variable KEY/)
  await shop.set({ NEEDED: 'x' })
  await shop.ship(web('environment: ["A=${NEEDED:?}"]'))
  await t.rejects(shop.order('env-unset', { variables: ['NEEDED'] }), /requires a value for these variables: NEEDED/)
})

t.test('stored variables stand in for a missing .env only if they have all its values', async t => {
  const shop = start()
  const file = web('env_file: .env')
  await shop.ship({ 'compose.yaml': file, '.env': 'A=1\nB=2' })
  await t.rejects(shop.ship(file), /there is no file \.env.*app env set/)
  await shop.set({ A: '1' })
  await t.rejects(shop.ship(file), /values that are not stored: B\./)
  await shop.set({ B: '2' })
  t.equal((await shop.ship(file)).changed, false)
})

t.test('a release without templates needs one apply, and older clients are refused', async t => {
  const shop = new Shop()
  const file = web('environment: [KEY]')
  const older = { web: { ...read(file).services[0]?.spec, runtime: {}, environment: { KEY: 'old' } } }
  shop.role.apply({ capabilities: [RUNTIME_OPTIONS] })
  await shop.deploy(older)
  await t.rejects(shop.set({ KEY: 'new' }), /upgrade finish/)
  t.equal((await shop.finishUpgrade().ship(file, { KEY: 'old' })).changed, false)
  t.match(await shop.set({ KEY: 'old' }), { changed: false, notes: [/run hivemind apply once/] })
  await t.rejects(shop.apply(older), /which this CLI does not support/)
  t.strictSame(changesIn(await shop.ship(file)), ['web keep'])
  shop.pass(await shop.set({ KEY: 'new' }))
  await t.rejects(shop.order('rollback'), /would restore old values/)
})

t.test('a change needs the rights of apply, even if it replaces nothing', async t => {
  const scope = { apps: ['shop'], hosts: [], grants: [], memoryMiB: 1_024, diskMiB: 65_536 }
  const shop = start()
  const token = { asker: { permission: 'deployer', scope }, author: 'token:ci@a' } as const
  await shop.ship(FILE)
  t.strictSame(changesIn(shop.pass(await shop.set({ KEY: 'a' }, token))), ['web change: environment (KEY)', 'db keep'])
  await shop.ship(web('ports: ["8081:81"]'))
  await t.rejects(shop.set({ UNUSED: 'b' }, token), /--grant ports/)
  const privileged = web('privileged: true\nenv_file: .env')
  await t.rejects(shop.ship(privileged, {}, ADMIN), /stored by others .*: KEY/)
  await shop.set({ KEY: 'a' }, ADMIN)
  await shop.ship(privileged, {}, ADMIN)
  await t.rejects(shop.set({ KEY: 'a' }), /only an admin/)
})

t.test('values that are too large change nothing', async t => {
  const shop = start()
  await shop.ship(web('environment: [A=$KEY$KEY]'))
  await t.rejects(shop.set({ KEY: 'x'.repeat(66_000) }), /would exceed 65536 bytes/)
  await t.rejects(shop.set({ KEY: 'x'.repeat(40_000) }), /service web, with its stored variables: expected at most/)
  t.strictSame(shop.names(VARIABLE_SET.name), [])
})

t.test('variables outlive their application until they are unset', async t => {
  const shop = start()
  await shop.set({ KEY: 'kept' })
  await shop.ship(FILE)
  shop.put('hivemind-app', 'shop', null)
  await shop.prune()
  t.strictSame([await shop.stored(), shop.role.secrets.length], [['KEY'], 1])
  await shop.order('env-unset', { variables: ['KEY'] })
  await shop.prune()
  await shop.prune()
  t.strictSame([shop.names(VARIABLE_SET.name), shop.role.secrets.length], [[], 0])
})

t.test('a set that has passed stays after a removal but ends with a preview, whenever the holder dies', async t => {
  for (let seed = 1; seed <= 10; seed++) {
    const model = new Model(seed)
    const isPreview = seed % 2 === 0
    const { client, log } = model
    model.fault = () => (['holder', 'leader'] as const)[Math.floor(8 * model.random())] ?? null
    log.create(VARIABLE_SET.name, 'shop.1', {
      app: 'shop',
      number: 1,
      state: 'pending',
      release: 1,
      changes: [],
      secret: '',
      secretBytes: 0
    })
    client.apply({ web: {} })
    await model.until(() => client.app.serving === 1)
    client.order({ removing: true, ...(isPreview && { preview: { seconds: 1, expiresAt: 0 } }) })
    await model.until(() => client.row === undefined)
    t.equal(log.find(VARIABLE_SET.name, 'shop.1')?.definition['state'], isPreview ? 'ended' : 'stored', `seed ${seed}`)
  }
})

t.test('a set is marked while its application is admin-only, and keeps the mark after a removal', async t => {
  const model = new Model(1)
  const { client, log } = model
  const isMarked = (): boolean => log.find(VARIABLE_SET.name, 'shop.1')?.definition['isAdminOnly'] === true
  log.create(VARIABLE_SET.name, 'shop.1', {
    app: 'shop',
    number: 1,
    state: 'stored',
    changes: [],
    secret: '',
    secretBytes: 0
  })
  for (const [index, privileged] of [true, false, true].entries()) {
    client.apply({ web: privileged ? { rights: { privileged } } : {} })
    await model.until(() => client.app.serving === index + 1 && isMarked() === privileged)
  }
  client.order({ removing: true })
  await model.until(() => client.row === undefined)
  t.ok(isMarked())
})

t.test('only an admin uses or changes the variables that an admin-only application has left', async t => {
  const shop = start()
  await shop.set({ KEY: 'secret' }, ADMIN)
  const { definition } = shop.role.resources.find(({ kind }) => kind === VARIABLE_SET.name) ?? {}
  shop.put(VARIABLE_SET.name, 'shop.1', { ...definition, isAdminOnly: true })
  await shop.set({ MODE: 'slow' }, ADMIN)
  await t.rejects(shop.ship(FILE), /only an admin .* removed admin-only application/)
  await t.rejects(shop.order('env-unset', { variables: ['KEY', 'MODE'] }), /only an admin/)
  await shop.ship(FILE, {}, ADMIN)
  t.strictSame(await shop.seen(), { KEY: 'secret', MODE: 'slow' })
})

t.test("an operator's plan for an admin-only application does not depend on the length of a value", async t => {
  const planWith = async (KEY: string): Promise<unknown> => {
    const shop = start()
    await shop.set({ KEY }, ADMIN)
    await shop.ship(web('privileged: true'), {}, ADMIN)
    const request = await shop.request(web(`environment: [A=${'$KEY'.repeat(40)}]`))
    return await shop.role.ask('app-apply', request, { ...OPERATOR, dryRun: true })
  }
  t.strictSame(await planWith('x'.repeat(40_000)), await planWith('x'))
})

t.test("an operator's refused change of a variable does not depend on the length of a value", async t => {
  const refusalsWith = async (KEY: string, OTHER: string): Promise<unknown> => {
    const shop = start()
    await shop.set({ KEY, OTHER }, ADMIN)
    await shop.ship(web('privileged: true'), {}, ADMIN)
    return (await shop.set({ KEY: '', PAD: 'x'.repeat(40_000) }, { ...OPERATOR, dryRun: true })).refusals
  }
  t.strictSame(await refusalsWith('x', 'x'.repeat(40_000)), await refusalsWith('x'.repeat(40_000), 'x'))
})

t.test('a changed variable brings no note about app scale, as an applied file does', async t => {
  const shop = start()
  await shop.ship(FILE, { KEY: 'one' })
  await shop.order('scale', { replicas: { web: 2 } })
  t.notMatch(shop.pass(await shop.set({ KEY: 'two' })).notes.join(), /app scale/)
  t.match((await shop.ship(FILE)).notes.join(), /app scale/)
})

t.test('a variable cannot bring a costly password hash', async t => {
  const shop = new Shop()
  shop.role.apply({ capabilities: [RUNTIME_OPTIONS, STORED_VARIABLES, ROUTE_ACCESS] })
  const withCost = (cost: number): Values => ({ USERS: `ann:$2y$${cost}$${'x'.repeat(53)}` })
  await shop.set(withCost(10))
  const secrets = 'secrets: { staff: { environment: USERS } }'
  await shop.ship(web('x-hivemind: { route: a.test, port: 80, auth: staff }', secrets))
  await t.rejects(shop.set(withCost(11)), /user number 1 is so costly/)
})

t.test('variables that are set before the first start reach it, and its jobs are still due', async t => {
  const shop = new Shop()
  shop.role.apply({ capabilities: [RUNTIME_OPTIONS, STORED_VARIABLES, ROUTE_ACCESS] })
  shop.upload(imageOf('v1'))
  const request = await shop.request(web('environment: { A: "${A}", B: "${B}" }', '  db:\n    image: app'))
  await shop.role.ask('app-apply', { ...request, version: 0, noStart: true }, OPERATOR)
  await shop.order('start', { services: ['db'] })
  t.strictSame((await shop.set({ A: 'one' })).announcements, ['stops these services until the next app start: db'])
  await shop.set({ B: 'two' })
  t.strictSame([(await shop.show()).state, shop.app().startedEarly], ['stopped', ['db']])
  const { release } = await shop.order('start')
  const application = findApplication('shop', readApplications(shop.role.resources))
  const name = servicesOf(application, release).find(one => one.name === 'web')?.secret
  t.strictSame(JSON.parse(String(await shop.role.ask('peek', { name }, ADMIN))).environment, { A: 'one', B: 'two' })
  t.equal(application.releases.get(release)?.restores, undefined)
})

t.test('unsetting a variable is a loss if a service would get another value', async t => {
  for (const [file, expected] of [
    [web('environment: [TOKEN]'), ['unprotects:shop/TOKEN']],
    [web('environment: ["A=${TOKEN:-dev}"]'), ['unprotects:shop/TOKEN']],
    [web('env_file: .env'), ['unprotects:shop/TOKEN']],
    [web('environment: ["A=${TOKEN:-same}"]'), []],
    [web('environment: [OTHER]'), []]
  ] as const) {
    const shop = start()
    await shop.set({ TOKEN: 'same' })
    await shop.ship(file)
    t.strictSame(await lossesOf(terms => shop.order('env-unset', { variables: ['TOKEN'] }, terms)), expected, file)
  }
})

t.test('the rest of a value that a $ has cut is in no resource, warning or refusal', async t => {
  const shop = start()
  const files = (P: string): Values => withFiles('environment: [P, KEY]', { '.env': `P=${P}` })
  await shop.ship(files('head$Tail9'))
  const plan = shop.pass(await shop.set({ KEY: 'a' }))
  t.notMatch(JSON.stringify([plan, shop.role.resources]), 'Tail9')
  await t.rejects(shop.ship(files('$Tail9')), /not set: P\. .*single quotes/)
  await shop.ship(files('longer$Tail9'))
})

t.test('a stored variable fills or overrides a password of .env that a $ would cut', async t => {
  for (const keys of ['environment: [DB_PASSWORD]', 'env_file: .env']) {
    for (const name of ['DB_PASSWORD', 'OTHER'])
      t.doesNotThrow(() => read(withFiles(keys, { '.env': 'DB_PASSWORD=$OTHER' }), { stored: [name] }))
  }
})
