/** Goal: a rollback returns to earlier code, and keeps today's users, access rules and volumes. */
import { volumeDefinition } from '@hivemind/contracts'
import { defineAsk, type Role } from '@hivemind/role'
import t from 'tap'
import * as z from 'zod'
import { RELEASE, REVISION, revisionName } from '../../src/kinds.ts'
import type { OrderContext } from '../../src/orders/order.ts'
import { CAPABILITIES, upgraded } from '../checks/states.ts'
import { Deployer, imageOf } from '../deployer.ts'

const usersOf = (...names: string[]): string => names.map(name => `${name}:$6$salt$${'x'.repeat(86)}\n`).join('')
const SITE = { host: 'shop.test', port: 80 }
const withUsers = (...names: string[]) => ({
  routes: [{ ...SITE, auth: 'staff' }],
  secretTexts: { staff: btoa(usersOf(...names)) }
})

/** Apply both versions of `web`, and roll back. @returns the revision that the rollback orders */
async function rolledBack(first: object, second: object, more: readonly object[] = []) {
  const secret = defineAsk(z.string(), async (name, context: OrderContext) => String(await context.secret(name)))
  const deployer = new Deployer(role => ({ ...role, asks: { ...role.asks, secret } }) as Role)
  deployer.role.apply({ capabilities: CAPABILITIES })
  deployer.upload(imageOf('v1'))
  for (const [index, web] of [first, { ...second, content: 'v2' }].entries()) {
    await deployer.apply({ web: { ...web } }, { ...more[index] })
    deployer.end('succeeded')
  }
  deployer.put('vm', 'volume.shop_data', volumeDefinition(), { 'hivemind-app': 'shop' })
  const plan = await deployer.order('rollback')
  const releases = deployer.rows(RELEASE.name).map(({ definition }) => RELEASE.schema.parse(definition))
  const { revision: number = 0, replicas } = releases.find(one => one.number === plan.release)?.services['web'] ?? {}
  const row = deployer
    .rows(REVISION.name)
    .find(({ name }) => name === revisionName({ app: 'shop', service: 'web', number }))
  const { spec, secret: part } = REVISION.schema.parse(row?.definition)
  const users = part && atob(JSON.parse(String(await deployer.role.ask('secret', part))).secrets.staff)
  return { spec, replicas, users, notes: plan.notes }
}

t.test('a removed user stays out', async t => {
  const { spec, users, notes } = await rolledBack(withUsers('ann', 'bob'), withUsers('ann'))
  t.strictSame([spec.image, users], [imageOf('v1'), usersOf('ann')])
  t.equal(notes[0], 'these services keep their current users and access rules, which only apply changes: web')
})

t.test('a removed user stays out if the users came from a variable', async t => {
  const from = (...names: string[]) => {
    const secrets = { staff: [{ name: 'USERS', given: [usersOf(...names)] }] }
    return { templating: { templates: { web: { environment: [], secrets } }, stored: [], lackingDotEnv: [] } }
  }
  const { users } = await rolledBack(withUsers(), withUsers(), [from('ann', 'bob'), from('ann')])
  t.equal(users, usersOf('ann'))
})

t.test('a password, an allow list and a private port stay', async t => {
  const { spec, users } = await rolledBack(
    { routes: [SITE], ports: [{ published: 9090, target: 9000, public: true }] },
    {
      ...withUsers('ann'),
      routes: [{ ...SITE, auth: 'staff', settings: { allow: ['10.8.0.0/24'], compress: true } }],
      ports: [{ published: 9090, target: 9000 }]
    }
  )
  const [route] = spec.routes
  t.strictSame(
    [route?.auth, route?.settings, spec.ports[0]?.public, users],
    ['staff', { allow: ['10.8.0.0/24'] }, false, usersOf('ann')]
  )
})

t.test('an allow list that was narrower returns', async t => {
  const allowing = (network: string) => ({ routes: [{ ...SITE, settings: { allow: [network] } }] })
  const { spec } = await rolledBack(allowing('10.8.0.0/24'), allowing('10.0.0.0/8'))
  t.strictSame(spec.routes[0]?.settings, { allow: ['10.8.0.0/24'] })
})

t.test('a protected path keeps its route, and an open one does not', async t => {
  const paths = [
    { ...SITE, path: '/admin', auth: 'staff' },
    { ...SITE, path: '/shop' }
  ]
  const { spec } = await rolledBack({ routes: [SITE] }, { ...withUsers('ann'), routes: [SITE, ...paths] })
  t.strictSame(
    spec.routes.map(({ path, auth }) => [path, auth]),
    [
      ['/', undefined],
      ['/admin', 'staff']
    ]
  )
})

t.test('a protected path that does not fit is left out', async t => {
  const others = Array.from({ length: 7 }, (_, index) => ({ ...SITE, host: `${index}.test` }))
  const { spec } = await rolledBack(
    { routes: [SITE, ...others] },
    { routes: [SITE, { ...SITE, path: '/admin', public: false }] }
  )
  t.equal(spec.routes.length, 8)
})

t.test('an added volume stays with its backup, and gets no second writer', async t => {
  const files = { filesImage: imageOf('v1'), files: [{ source: 'uploads', path: '/uploads' }] }
  const { spec, replicas } = await rolledBack(
    { replicas: 2, ...files },
    { volumes: [{ name: 'data', path: '/uploads', backup: 'daily' }] }
  )
  t.strictSame(
    [spec.volumes, spec.files, replicas],
    [[{ name: 'data', path: '/uploads', readOnly: false, backup: 'daily' }], [], 1]
  )
})

t.test('a volume that has replaced another one is not kept', async t => {
  const mounting = (name: string) => ({ volumes: [{ name, path: '/data' }] })
  const deployer = upgraded()
  await deployer.deploy({ web: mounting('old') })
  deployer.put('vm', 'volume.shop_old', volumeDefinition(), { 'hivemind-app': 'shop' })
  await deployer.apply({ web: mounting('data') }, { safeguards: { empty: ['data'] } })
  deployer.end('succeeded')
  deployer.put('vm', 'volume.shop_data', volumeDefinition(), { 'hivemind-app': 'shop' })
  const { notes } = await deployer.order('rollback')
  t.strictSame(
    notes.filter(note => note.includes('keep the volumes')),
    []
  )
})

t.test('a volume that returns keeps the backup that it got after that release', async t => {
  const mounting = (fields: object) => ({ web: {}, db: { volumes: [{ name: 'data', path: '/data', ...fields }] } })
  const deployer = upgraded()
  await deployer.deploy(mounting({}))
  deployer.put('vm', 'volume.shop_data', { ...volumeDefinition(), backup: 'daily' }, { 'hivemind-app': 'shop' })
  await deployer.deploy(mounting({ backup: 'daily' }))
  await deployer.deploy({ web: {} })
  const { release } = await deployer.order('rollback', { release: 1 })
  t.match(deployer.rows(RELEASE.name).find(({ definition }) => definition['number'] === release)?.definition, {
    backups: { data: 'daily' }
  })
})

t.test('a port does not return past a password that the release has added', async t => {
  const ports = [80, 9000].map(target => ({ published: 8000 + target, target }))
  const { spec } = await rolledBack({ routes: [SITE], ports }, withUsers('ann'))
  t.strictSame([spec.routes[0]?.auth, spec.ports.map(({ target }) => target)], ['staff', [9000]])
})
