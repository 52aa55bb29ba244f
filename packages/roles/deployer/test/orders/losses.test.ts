/** Goal: an order that ends a protection is refused and changes nothing, unless its request accepts that by name. */
import { PRIVATE_NETWORKS, volumeDefinition } from '@hivemind/contracts'
import t from 'tap'
import { repositoryOf } from '../../src/client/commands/commit.ts'
import { addRoute, upgraded } from '../checks/states.ts'
import { type Deployer, lossesOf, OPERATOR, type Services } from '../deployer.ts'

const SITE = { host: 'shop.test', port: 80 }
const mounting = (fields: object, count = 1): Services =>
  Object.fromEntries(
    Array.from({ length: count }, (_, index) => [
      `db${index}`,
      { volumes: [{ name: `data${index}`, path: '/data', ...fields }] }
    ])
  )

async function serving(services: Services, more = {}): Promise<Deployer> {
  const deployer = upgraded()
  await deployer.apply(services, more)
  deployer.end('succeeded')
  for (const [name, { volumes }] of Object.entries(services))
    if (volumes)
      deployer.put('vm', `volume.shop_${name.replace('db', 'data')}`, volumeDefinition(), { 'hivemind-app': 'shop' })
  return deployer
}

t.test('a forgotten override file is refused until each of its losses is accepted', async t => {
  const allowing = { web: { routes: [{ ...SITE, public: false }] } }
  const deployer = await serving({ ...allowing, ...mounting({ backup: 'daily', standbySeconds: 60 }) })
  addRoute(deployer, 'shop', { allow: PRIVATE_NETWORKS })
  const plain = { web: { routes: [SITE] }, ...mounting({}) }
  const ids = ['unprotects:shop/data0', 'unprotects:shop/data0/standby', 'opens:shop.test']
  t.strictSame(await lossesOf(async terms => await deployer.plan(plain, terms)), ids)

  const before = deployer.role.resources
  await t.rejects(
    deployer.apply(plain, {}, { ...OPERATOR, accept: ids.slice(1) }),
    /ends the backups of the volume data0$/
  )
  t.strictSame(deployer.role.resources, before)
  t.equal((await deployer.apply(plain, {}, { ...OPERATOR, accept: ids })).release, 2)
})

t.test('a published port that leads past the rules of a route is refused once', async t => {
  const routes = [SITE, { ...SITE, path: '/admin', settings: { allow: ['192.0.2.0/24'] } }]
  const withPort = (target: number, more = {}) => ({ web: { routes, ports: [{ published: 8080, target, ...more }] } })
  const lossesFor = async (deployer: Deployer, services: Services) =>
    await lossesOf(async terms => await deployer.plan(services, terms))
  const deployer = await serving(withPort(9000))
  t.strictSame(await lossesFor(deployer, withPort(80, { protocol: 'udp' })), [])
  t.strictSame(await lossesFor(deployer, withPort(80)), ['opens:tcp:8080'])
  await deployer.apply(withPort(80), {}, { ...OPERATOR, accept: ['opens:tcp:8080'] })
  deployer.end('succeeded')
  t.strictSame(await lossesFor(deployer, { web: { ...withPort(80).web, environment: { VERSION: '2' } } }), [])

  const open = await serving({ web: { ...withPort(80).web, routes: [SITE] } })
  t.strictSame(await lossesFor(open, withPort(80)), ['opens:tcp:8080'], 'also if the rules come later')
})

t.test('the name of the application accepts more than 20 losses of a kind', async t => {
  const deployer = await serving(mounting({ backup: 'daily' }, 21))
  t.strictSame(await lossesOf(async terms => await deployer.apply(mounting({}, 21), {}, terms)), ['unprotects:shop'])
})

t.test('another refusal comes before a loss', async t => {
  const deployer = await serving(mounting({ backup: 'daily' }))
  await t.rejects(deployer.apply({ ...mounting({}), root: { rights: { privileged: true } } }), /only an admin/)
})

t.test('a rollback that ends a rollout needs no consent', async t => {
  const deployer = await serving({ web: { routes: [SITE] } })
  await deployer.apply({ web: { routes: [{ ...SITE, public: false }] } })
  addRoute(deployer, 'shop', { allow: PRIVATE_NETWORKS })
  t.match((await deployer.order('rollback')).announcements, [/^removes the allow list/])
})

t.test('a project that shares only the name of its folder does not replace another', async t => {
  const from = (places: string, isNamedByFolder = true) => ({
    project: { places: [...places].map(digit => digit.repeat(12)), isNamedByFolder }
  })
  const shop = { routes: [SITE], imageSource: 'acme/shop:1' }
  const blog = { routes: [{ host: 'blog.test', port: 80 }], imageSource: 'acme/shop:1' }
  const worker = (imageSource: string) => ({ imageSource, routes: [{ host: '*', port: 80 }] })
  for (const [about, present, next, project, isRefused] of [
    ['another repository', shop, blog, from('cd'), true],
    ['another repository in the same folder', shop, blog, from('ad'), true],
    ['another folder without a repository', shop, blog, from('c'), true],
    ['the same repository in a new folder', shop, blog, from('cb'), false],
    ['the same folder without a repository', shop, blog, from('a'), false],
    ['a name of its own', shop, blog, from('cd', false), false],
    ['the same host', shop, shop, from('cd'), false],
    ['another tag, without hosts', worker('acme/shop:1'), worker('acme/shop:2'), from('cd'), false],
    ['another image, without hosts', worker('acme/shop:1'), worker('acme/blog:1'), from('cd'), true]
  ] as const) {
    const deployer = await serving({ web: present }, from('ab'))
    await deployer.order('restart')
    deployer.end('succeeded')
    const losses = await lossesOf(
      async terms => await deployer.apply({ web: { ...next, content: 'v2' } }, project, terms)
    )
    t.strictSame(losses, isRefused ? ['deletes:shop'] : [], about)
  }
  for (const url of ['git@example.com:acme/shop.git\n', 'https://ci:secret@example.com/Acme/shop/'])
    t.equal(repositoryOf(url), 'acme/shop')
})

t.test('a volume that no release mounts returns only with its backup and its standby', async t => {
  const protection = { backup: 'hourly', standbySeconds: 60 }
  for (const about of ['after the removal of its application', 'after it has left the file']) {
    const deployer = upgraded()
    if (about.includes('file')) await deployer.deploy({ web: {} })
    deployer.put('vm', 'volume.shop_data0', { ...volumeDefinition(), ...protection }, { 'hivemind-app': 'shop' })
    const lossesWith = async (fields: object) =>
      await lossesOf(async terms => await deployer.plan(mounting(fields), terms))
    t.strictSame(await lossesWith({}), ['unprotects:shop/data0', 'unprotects:shop/data0/standby'], about)
    t.strictSame(await lossesWith(protection), [], about)
  }
})
