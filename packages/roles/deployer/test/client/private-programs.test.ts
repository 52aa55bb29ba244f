/**
 * Goal: no secret gets into the spec of a service or the record of a run, and those that are there block nothing.
 * Method: Compose files go through the real compiler to the deployer's asks.
 */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: they are those of Compose.
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { openProject } from '@hivemind/compose'
import { type Plan, PRIVATE_PROGRAMS, privatePart, revealingKeys, withEffectivePrograms } from '@hivemind/contracts'
import { defineAsk } from '@hivemind/role'
import t from 'tap'
import * as z from 'zod'
import { revealedByOldPlan } from '../../src/client/cluster/previous.ts'
import { withProgramsInSpec } from '../../src/client/cluster/stored.ts'
import { templated } from '../../src/client/cluster/stored-variables.ts'
import { findApplication, readApplications, type ServiceVersion, servicesOf } from '../../src/state/applications.ts'
import { CAPABILITIES } from '../checks/states.ts'
import { ADMIN, accepting, changesIn, Deployer, imageOf, lossesOf } from '../deployer.ts'

const parent = t.testdir()
const REDIS = { command: 'redis-server --requirepass ${PASSWORD}' }
const FIRST = { PASSWORD: 'hunter2' }

function read(web: object, environment: Readonly<Record<string, string>>, stored: readonly string[] = []) {
  const directory = mkdtempSync(join(parent, 'shop-'))
  writeFileSync(join(directory, 'compose.yaml'), JSON.stringify({ services: { web: { image: 'app', ...web } } }))
  return openProject({ directory, environment, name: 'shop' }).compile(stored)
}

class Shop extends Deployer {
  #isFinished = false
  #stored: string[] = []

  constructor() {
    const peek = defineAsk(z.object({ name: z.string() }), async ({ name }, { secret }) => await secret(name))
    super(role => ({ ...role, asks: { ...role.asks, peek } }))
    this.role.apply({ capabilities: CAPABILITIES })
    this.upload(imageOf('v1'))
  }

  finish(): this {
    this.#isFinished = true
    this.role.apply({ capabilities: [...CAPABILITIES, PRIVATE_PROGRAMS] })
    return this
  }

  /** Apply a file, and accept its losses. */
  async ship(web: object, environment = {}): Promise<{ result: Plan; losses: string[] }> {
    const filed = read(web, environment, this.#stored)
    const fitted = filed.services.map(one => (this.#isFinished ? one : withProgramsInSpec(one, this.#stored)))
    const { project, templating } = templated({ ...filed, services: fitted })
    const services = project.services.map(({ name, spec, private: part }) => ({
      name,
      spec: { ...spec, runtime: {}, image: imageOf('v1') },
      private: part
    }))
    const request = {
      application: { name: 'shop', services },
      templating,
      safeguards: { unset: project.unset, variables: project.variables },
      revealed: fitted.flatMap(one => one.revealed ?? [])
    }
    const shipped = await accepting(async terms => {
      const { version } = (await this.role.ask('app-apply', request, { ...terms, dryRun: true })) as Plan
      return (await this.role.ask('app-apply', { ...request, version }, terms)) as Plan
    }, ADMIN)
    this.pass(shipped.result)
    return shipped
  }

  async store(value: string): Promise<Plan> {
    const plan = await this.order('env-set', { variables: [{ name: 'PASSWORD', value }] }, ADMIN)
    this.#stored = ['PASSWORD']
    return this.pass(plan)
  }

  pass(plan: Plan): Plan {
    if (plan.changed) this.end('succeeded')
    return plan
  }

  get web(): ServiceVersion {
    const application = findApplication('shop', readApplications(this.role.resources))
    return servicesOf(application, this.app().serving)[0] as ServiceVersion
  }

  async command(): Promise<string | undefined> {
    const { secret, spec } = this.web
    const text = secret === '' ? '{}' : String(await this.role.ask('peek', { name: secret }))
    return withEffectivePrograms(spec.container, privatePart.parse(JSON.parse(text)).programs).command?.join(' ')
  }

  get resources(): string {
    return JSON.stringify(this.role.resources)
  }
}

t.test('a command follows its variable through apply, env set, restart and rollback', async t => {
  const shop = new Shop().finish()
  t.strictSame((await shop.ship(REDIS, FIRST)).losses, [])
  t.equal((await shop.ship(REDIS, FIRST)).result.changed, false)
  const { result } = await shop.ship(REDIS, { PASSWORD: 'hunter3' })
  t.strictSame(changesIn(result), ['web change: command'])
  t.equal(await shop.command(), 'redis-server --requirepass hunter3')
  shop.pass(await shop.order('rollback', { release: 1 }, ADMIN))
  t.equal(await shop.command(), 'redis-server --requirepass hunter2')
  t.strictSame(changesIn(await shop.store('hunter4')), ['web change: command'])
  t.equal((await shop.ship(REDIS)).result.changed, false)
  shop.pass(await shop.order('restart', {}, ADMIN))
  shop.pass(await shop.order('rollback', { release: 2 }, ADMIN))
  t.equal(await shop.command(), 'redis-server --requirepass hunter4')
  t.notMatch(shop.resources + JSON.stringify(result), 'hunter')
  t.strictSame(revealingKeys(shop.web.spec), [])
})

t.test('a command keeps its value when only the health check still has the variable', async t => {
  const shop = new Shop().finish()
  const healthcheck = { test: ['CMD', 'ping', '${PORT}'] }
  await shop.ship({ command: 'app ${PORT}', healthcheck }, { PORT: '80' })
  await shop.ship({ command: 'app 80', healthcheck }, { PORT: '80' })
  await shop.store('unused')
  shop.pass(await shop.order('restart', {}, ADMIN))
  t.equal(await shop.command(), 'app 80')
})

t.test('a command does not lose its value, or get one that cannot be split', async t => {
  const shop = new Shop().finish()
  await shop.ship(REDIS, FIRST)
  await t.rejects(shop.ship(REDIS), /values that would be lost.*PASSWORD/)
  await t.rejects(shop.store('a"b'), /service web, with its stored variables: a closing quote is missing/)
})

t.test('a secret that is typed into a program, or goes into another field, is a loss only once', async t => {
  for (const web of [
    { command: 'redis-server --requirepass hunter2' },
    { entrypoint: ['sh', '-c', 'PGPASSWORD=hunter2 psql $$HOST'] },
    { healthcheck: { test: 'redis-cli -a hunter2 ping' } },
    { hostname: '$PASSWORD' }
  ]) {
    const shop = new Shop().finish()
    t.strictSame((await shop.ship(web, FIRST)).losses, ['reveals:shop/web'], JSON.stringify(web))
    t.strictSame((await shop.ship({ ...web, user: 'ann' }, FIRST)).losses, [])
    const changed = JSON.parse(JSON.stringify(web).replace('hunter2', 'hunter3'))
    t.strictSame((await shop.ship(changed, { PASSWORD: 'hunter3' })).losses, ['reveals:shop/web'])
  }
})

t.test('before the upgrade is finished, only a new value in a command is a loss', async t => {
  const shop = new Shop()
  const web = { command: 'serve $PASSWORD $PORT' }
  t.strictSame((await shop.ship(web, { ...FIRST, PORT: '80' })).losses, ['reveals:shop/web'])
  t.strictSame((await shop.ship(web, { ...FIRST, PORT: '81' })).losses, [])
  t.equal(await shop.command(), 'serve hunter2 81')
  await shop.store('hunter3')
  await t.rejects(shop.ship(web, { PORT: '81' }), /stored variable PASSWORD in its command; upgrade all nodes/)
})

t.test('with a deployer of 0.1.8, the command line finds that loss in the plan', async t => {
  const [{ revealed } = {}] = read(REDIS, FIRST).services.map(one => withProgramsInSpec(one, []))
  const count = (action: string, ...changes: string[]): number =>
    revealedByOldPlan({ app: 'shop', refusals: [], services: [{ service: 'web', action, changes }] } as never, revealed)
      .length
  t.strictSame([count('add'), count('change', 'command'), count('change', 'image'), count('keep')], [1, 1, 0, 0])
})

t.test('a secret that release 0.1.8 has revealed is reported until it changes', async t => {
  for (const web of [REDIS, { ...REDIS, environment: ['PASSWORD'] }]) {
    const shop = new Shop()
    await shop.ship(web, FIRST)
    t.equal((await shop.finish().ship(web, FIRST)).result.changed, false)
    const { result, losses } = await shop.ship({ ...web, user: 'ann' }, FIRST)
    t.strictSame([changesIn(result), losses], [['web change: runAs'], []])
    t.strictSame(revealingKeys(shop.web.spec), ['command'])
    await shop.store('hunter3')
    t.equal(await shop.command(), 'redis-server --requirepass hunter3')
    t.strictSame(revealingKeys(shop.web.spec), [])
    t.notMatch(shop.resources, 'hunter3')
  }
})

t.test('a password in the arguments of a run is a loss', async t => {
  const shop = new Shop().finish()
  await shop.ship({})
  const run = async (...command: string[]): Promise<string[]> =>
    await lossesOf(
      async terms => await shop.role.ask('app-run', { name: 'shop', service: 'web', command }, terms),
      ADMIN
    )
  t.strictSame(await run('psql', 'postgres://shop:hunter2@db/shop'), ['reveals:shop/web'])
  t.strictSame(await run('sh', '-c', 'program --password "$NAME"'), [])
})

t.test('a command without the value of its password is a loss, unless it says so or is stored like that', async t => {
  for (const [web, environment, expected] of [
    [REDIS, {}, ['unprotects:shop/PASSWORD']],
    [{ entrypoint: ['serve', '--auth=$API_TOKEN'] }, {}, ['unprotects:shop/API_TOKEN']],
    [REDIS, { PASSWORD: '' }, []],
    [{ command: 'redis-server --requirepass ${PASSWORD:-}' }, {}, []],
    [{ command: 'serve $FLAGS' }, {}, []]
  ] as const) {
    const shop = new Shop().finish()
    t.strictSame((await shop.ship(web, environment)).losses, expected, JSON.stringify(web))
    t.strictSame((await shop.ship({ ...web, hostname: 'other' }, environment)).losses, [])
  }
  const earlier = new Shop()
  await earlier.ship(REDIS)
  t.strictSame((await earlier.finish().ship({ ...REDIS, hostname: 'other' })).losses, [])
  t.strictSame((await earlier.ship({ command: `${REDIS.command} --save 1` })).losses, [])
})

t.test('the refusal of a typed password says where it is, without its value', async t => {
  for (const [command, place] of [
    ['redis-server --save 1 --requirepass hunter2', '(word 5, after --requirepass)'],
    ['serve -v --api-token=hunter2', '(word 3, after --api-token)'],
    ['redis-cli -a hunter2 ping', '(word 3, after -a)'],
    ['sh -c "cd /; PGPASSWORD=hunter2 psql"', '(word 3, after PGPASSWORD)']
  ] as const) {
    const plan = JSON.stringify((await new Shop().finish().ship({ command })).result)
    t.match(plan, place)
    t.notMatch(plan, 'hunter2')
  }
})
