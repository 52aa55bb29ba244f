/** Goal: an application joins only a network that its owner has named, and gains no rights by joining it. */
import t from 'tap'
import { REVISION } from '../../src/kinds.ts'
import { cloneSpec } from '../../src/rollout/shadows/clone.ts'
import { ADMIN, Deployer, OPERATOR } from '../deployer.ts'

const PRIVILEGED = { rights: { privileged: true } }
const owner = (fields = {}) => ({
  db: { networks: [{ name: 'back', internal: true }], runtime: { networkNames: { back: 'backend' } }, ...fields }
})
const visitor = (fields = {}, external = {}) => ({
  web: { networks: [{ name: 'other', external: { name: 'backend', ...external } }], runtime: {}, ...fields }
})

function token(...apps: string[]) {
  const scope = { apps, hosts: [], grants: ['run'], memoryMiB: 4_096, diskMiB: 8_192 }
  return { asker: { permission: 'deployer', scope }, author: 'token:ci@a' } as const
}

async function withOwner(fields = {}): Promise<Deployer> {
  const deployer = new Deployer().finishUpgrade()
  await deployer.deploy(owner({ container: { memoryMiB: 64 }, ...fields }), ADMIN, 'data')
  return deployer
}

const specOf = (deployer: Deployer, revision: string) =>
  REVISION.schema.parse(deployer.rows(REVISION.name).find(({ name }) => name === revision)?.definition).spec

t.test('an external network is the one with that name, whatever resource the caller asks for', async t => {
  const deployer = await withOwner()
  await deployer.deploy(visitor({}, { resource: 'bank.default' }))
  t.same(specOf(deployer, 'shop.web.1').networks, [
    { name: 'other', internal: true, external: { name: 'backend', resource: 'data.back.internal' } }
  ])
  t.match(await deployer.plan(visitor()), { changed: false, notes: ['it shares the network backend with: data'] })
})

t.test('a clone neither joins nor offers a network', async t => {
  const deployer = await withOwner()
  await deployer.deploy(visitor())
  t.same(cloneSpec(specOf(deployer, 'shop.web.1')).networks, [{ name: 'other', internal: true }])
  t.same(cloneSpec(specOf(deployer, 'data.db.1')).runtime, {})
})

t.test('nobody joins a network without a name, or that of a preview', async t => {
  const deployer = await withOwner({ runtime: {} })
  await deployer.apply(owner(), { app: 'preview', expiresSeconds: 3_600 })
  deployer.end('succeeded', 'preview')
  await t.rejects(deployer.apply(visitor({}, { resource: 'data.back.internal' })), /no other application has it/)
})

t.test('an application stays in its network when a second network gets the same name', async t => {
  const deployer = await withOwner()
  await deployer.deploy(visitor())
  await deployer.deploy(owner(), OPERATOR, 'staging')
  t.match(await deployer.plan(visitor()), { changed: false })
  await t.rejects(deployer.apply(visitor(), { app: 'blog' }), /several networks have the name backend/)
})

t.test('an owner keeps its network until the others have left it', async t => {
  const deployer = await withOwner()
  await deployer.deploy(visitor())
  await t.rejects(deployer.apply(owner({ runtime: {} }), { app: 'data' }), /have left it: shop/)
  await deployer.apply({ web: {} })
  await t.rejects(deployer.order('remove', { name: 'data' }), /have left it: shop/)
  deployer.end('succeeded')
  t.match(await deployer.order('remove', { name: 'data' }), { changed: true })
})

t.test('a token must cover every application in a network', async t => {
  const deployer = await withOwner()
  await t.rejects(deployer.apply(visitor(), {}, token('shop')), /no other application of this token has it/)
  await deployer.deploy(visitor(), token('shop', 'data'))
  await t.rejects(
    deployer.apply(owner({ content: 'v2' }), { app: 'data' }, token('data')),
    /that this token does not cover/
  )
  await t.rejects(deployer.apply(visitor(), { app: 'blog' }, token('blog', 'data')), /that this/)
})

t.test('joining a network announces the tokens that it locks out, on both sides and only once', async t => {
  const deployer = await withOwner()
  const tokens = { 'data-ci': ['data'], 'shop-ci': ['s*'], both: ['shop', 'data'], other: ['blog'], expired: ['data'] }
  for (const [name, apps] of Object.entries(tokens))
    deployer.put('access-token', name, { ...token(...apps).asker, expiresAt: name === 'expired' ? 0 : 2 ** 50 })
  const closes = (app: string): string =>
    `blocks access to ${app} for deployer tokens that do not cover every application in its networks`
  t.same((await deployer.plan(visitor())).announcements, [`${closes('data')}: data-ci`, `${closes('shop')}: shop-ci`])
  t.same((await deployer.plan(visitor(), token('shop', 'data'))).announcements, [closes('data'), closes('shop')])
  await deployer.deploy(visitor())
  t.equal((await deployer.plan(visitor({ content: 'v2' }))).announcements, undefined)
  t.same(await deployer.role.ask('app-closed', { apps: ['s*'] }, true), ['shop'])
  t.same(await deployer.role.ask('app-closed', { apps: tokens.both }, true), [])
})

t.test('an admin-only application shares a network only with other admin-only ones', async t => {
  const closed = await withOwner(PRIVILEGED)
  await t.rejects(closed.apply(visitor(), {}, ADMIN), /data is admin-only and shop is not/)
  await closed.deploy(visitor(PRIVILEGED), ADMIN)
  await t.rejects(closed.apply(owner(), { app: 'data' }, ADMIN), /shop is admin-only and data is not/)
  const open = await withOwner()
  await open.deploy(visitor())
  await t.rejects(open.apply(owner(PRIVILEGED), { app: 'data' }, ADMIN), /data is admin-only and shop is not/)
})

t.test('external networks and global services wait for the end of an upgrade', async t => {
  for (const services of [{ web: { networks: visitor().web.networks } }, { web: { runtime: { global: true } } }])
    await t.rejects(new Deployer().apply(services), /upgrade finish/)
})

t.test('a token runs a command only if it has all applications of the shared network', async t => {
  const deployer = await withOwner()
  await deployer.deploy(visitor(), token('shop', 'data'))
  const run = { service: 'web', command: ['sh'] }
  await t.rejects(deployer.order('run', run, token('shop')), /that this token does not cover is in the network backend/)
  await t.resolves(deployer.order('run', run, token('shop', 'data')))
})
