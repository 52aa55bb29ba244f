/** Goal: no token uses up the deployer's time, or what all applications have together. */
import { RUNTIME_OPTIONS, replicaFields, SHARED_DISKS } from '@hivemind/contracts'
import t from 'tap'
import { OrderQueue } from '../../src/orders/queue.ts'
import { Filler } from '../../src/variables/filling.ts'
import { ADMIN, Deployer, OPERATOR, type Services } from '../deployer.ts'
import { Model } from '../model/model.ts'

function token(name: string) {
  const scope = { apps: [`${name}*`], hosts: [], grants: [], memoryMiB: 1e9, diskMiB: 1e9 }
  return { asker: { permission: 'deployer', scope }, author: `token:${name}@a` } as const
}
const SHOP = token('shop')
const BLOG = token('blog')

const times = <Item>(length: number, item: (at: number) => Item): Item[] => Array.from({ length }, (_, at) => item(at))
const services = (count: number, fields: (at: number) => object = () => ({})): Services =>
  Object.fromEntries(times(count, at => [`s${at}`, { runtime: {}, ...fields(at) }]))
const withSecrets = (count: number): Services => services(count, at => ({ environment: { KEY: String(at) } }))
const withNetworks = (count: number): Services =>
  services(count / 8, at => ({ networks: times(8, one => ({ name: `n${at}-${one}` })) }))

t.test('a token leaves secrets to other tokens, those to operators, and operators to admins', async t => {
  const deployer = new Deployer().finishUpgrade()
  const refusal = async (count: number, terms: Parameters<Deployer['plan']>[1], app = 'blog'): Promise<string> =>
    (await deployer.plan(withSecrets(count), terms, app)).refusals.join()
  await deployer.deploy(withSecrets(2), SHOP, 'shop-1')
  const copies = deployer.rows('hivemind-revision').flatMap(row =>
    times(299, at => {
      const name = `${row.name}${at}`
      return { ...row, id: name, name, definition: { ...row.definition, app: 'shop-2', number: at, secret: name } }
    })
  )
  deployer.role.apply({ resources: [...deployer.role.resources, ...copies] })
  t.match(await refusal(1, SHOP, 'shop-4'), /601 secrets.* the last 200 of 800 are kept for others/)
  t.equal(await refusal(1, SHOP, 'shop-1'), '', 'it can still change what it has')
  for (const [terms, most] of [
    [BLOG, 100],
    [OPERATOR, 150],
    [ADMIN, 200]
  ] as const) {
    t.equal(await refusal(most, terms), '')
    t.match(await refusal(most + 1, terms), `${601 + most} secrets`)
  }
})

t.test('a token leaves a quarter of the subnets that are not reserved, even before its networks exist', async t => {
  const deployer = new Deployer().finishUpgrade()
  deployer.put('network', 'vpn', { subnet: '10.208.0.0/13' })
  await deployer.apply(withNetworks(384), {}, SHOP)
  await t.rejects(deployer.apply(services(1), { app: 'shop-2' }, SHOP), /385 networks.* the last 128 of 512/)
  await t.resolves(deployer.apply(withNetworks(8), { app: 'blog' }, BLOG))
})

t.test('a token leaves a quarter of the applications', async t => {
  const deployer = new Deployer().finishUpgrade()
  for (let at = 0; at < 192; at++)
    deployer.put('hivemind-app', `shop-${at}`, { version: 1, wanted: 0, serving: 0, scale: {}, past: [] })
  await t.rejects(deployer.apply(services(1), {}, SHOP), /193 applications/)
  await t.resolves(deployer.apply(services(1), { app: 'blog' }, BLOG))
})

t.test('the variables that a token stores without an application do not count for another token', async t => {
  const deployer = new Deployer().finishUpgrade()
  const store = async (name: string, terms: typeof SHOP): Promise<unknown> =>
    await deployer.order('env-set', { name, variables: [{ name: 'KEY', value: 'x' }] }, terms)
  for (let at = 0; at < 32; at++) await store(`shop-${at}`, SHOP)
  await t.rejects(store('shop', SHOP), /32 names have variables/)
  await t.resolves(store('blog', BLOG))
})

t.test('only the previews of one token share a disk', async t => {
  const deployer = new Deployer()
  const model = new Model()
  model.snapshots.capabilities = [RUNTIME_OPTIONS, SHARED_DISKS]
  deployer.role.apply({ capabilities: [RUNTIME_OPTIONS, SHARED_DISKS] })
  const previews = { 'shop-1': SHOP, 'shop-2': SHOP, 'blog-1': BLOG }
  for (const [app, terms] of Object.entries(previews))
    await deployer.apply(services(1), { app, expiresSeconds: 600 }, terms)
  for (const { kind, name, definition, tags } of deployer.role.resources)
    model.log.create(kind, name, definition, { tags })
  await model.wait(5_000)
  const [first, second, foreign] = Object.keys(previews).map(
    app => replicaFields.parse(model.log.find('vm', `${app}.s0.1.1`)?.definition['replica']).diskGroup
  )
  t.equal(first, second)
  t.not(first, foreign)
})

t.test('the work of filling in stored variables has a limit, and does not grow with each env_file', async t => {
  let reads = 0
  class Values extends Map<string, string> {
    override get(name: string): string | undefined {
      reads++
      return super.get(name)
    }
  }
  const filler = new Filler(new Values(times(1_500, at => [`V${at}`, 'x'])))
  const web = { environment: times(60, () => ({ entries: {}, isDotEnv: true }) as const), secrets: {} }
  const fill = (): unknown => filler.fill({ name: 'web', private: { secrets: {} } } as never, { web })
  times(60, fill)
  t.equal(reads, 60 * 1_500)
  t.throws(() => times(7, fill), /more than 100000 values/)
})

t.test('the orders and plans of a token take turns with those of others', async t => {
  for (const dryRun of [false, true]) {
    const queue = new OrderQueue(() => 0)
    const ran = [] as string[]
    await Promise.all(
      [SHOP, SHOP, SHOP, BLOG].map(
        async ({ author }) =>
          await queue.run({ dryRun, caller: { author }, async refresh() {} } as never, async () => ran.push(author))
      )
    )
    t.equal(ran.indexOf(BLOG.author), 1)
  }
})
