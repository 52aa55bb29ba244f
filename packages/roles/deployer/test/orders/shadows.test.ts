/** Orders with a shadow, and what other orders do meanwhile. */
import { createHash } from 'node:crypto'
import { type ReleaseStatus, routeKey } from '@hivemind/contracts'
import t from 'tap'
import { APP } from '../../src/kinds.ts'
import { changesIn, Deployer } from '../deployer.ts'

const routes = [{ host: 'shop.example.com', port: 80 }]
const web = (content: string, more = {}) => ({ web: { routes, content, ...more } })

async function serving(): Promise<Deployer> {
  const deployer = new Deployer()
  await deployer.deploy(web('v1'))
  deployer.put('route', 'shop.example.com', {}, { 'hivemind-app': 'shop' })
  const keys = [
    routeKey({ host: 'shop.example.com', path: '/' }, text => createHash('sha256').update(text).digest('hex'))
  ]
  deployer.role.apply({
    resources: deployer.role.resources.map(row => (row.kind === 'route' ? { ...row, keys } : row))
  })
  return deployer
}

t.test('a shadow is refused without a release that serves, without a route, and during a rollout', async t => {
  await t.rejects(new Deployer().apply(web('v1'), { shadow: {} }), /no release is serving/)
  const deployer = await serving()
  await t.rejects(deployer.apply({ web: { content: 'v2' } }, { shadow: {} }), /shares none/)
  await t.rejects(deployer.apply(web('v2'), { shadow: { routes: ['other'] } }), /these can: shop.example.com$/)
  await t.rejects(deployer.apply(web('v2'), { shadow: { ignorePaths: ['/'] } }), /a path that is not ignored/)
  await deployer.apply(web('v2'))
  await t.rejects(deployer.apply(web('v3'), { shadow: {} }), /release 2 is being rolled out/)
  t.equal(deployer.app().wanted, 2)
})

t.test('repeating the order of a shadow changes nothing, and any other order replaces it', async t => {
  const deployer = await serving()
  await deployer.apply(web('v2'), { shadow: {} })
  t.match(await deployer.apply(web('v2'), { shadow: {} }), { changed: false, release: 2 })
  await t.rejects(deployer.order('promote'), /is a shadow, not a canary/)
  t.same(changesIn(await deployer.apply(web('v2'), { shadow: { promote: true } })), ['web change: image'])
  t.match(await deployer.show(), { state: 'shadow', serving: 1, wanted: 3, shadow: { release: 3 } })
  t.match(await deployer.order('rollback'), { changed: true, release: 4 })
  t.equal(deployer.app().shadow, undefined)
})

t.test('adding or dropping --canary makes the order of a shadow a different order', async t => {
  const deployer = await serving()
  for (const canaryPercent of [undefined, 10, undefined]) {
    await deployer.apply(web('v2'), { shadow: { promote: true }, canaryPercent })
    t.equal(deployer.app().canaryPercent, canaryPercent)
  }
})

t.test('the release that serves keeps its scale during a shadow', async t => {
  const deployer = await serving()
  await deployer.order('scale', { replicas: { web: 5 } })
  await deployer.apply(web('v2', { replicas: 2 }), { shadow: {} })
  t.match(deployer.app(), { scale: { web: 5 }, shadow: { unscaled: ['web'] } })
})

t.test('the history keeps the verdict of a shadow, and the same files then make a new release', async t => {
  const deployer = await serving()
  await deployer.apply(web('v2'), { shadow: {} })
  const shadow = { verdict: 'different', reason: 'the price differs', replica: '' }
  const rollout = { release: 2, since: 0, phase: 'done', outcome: 'shadowed', shadow }
  deployer.put(APP.name, 'shop', { ...deployer.app(), rollout })
  await t.rejects(deployer.order('rollback'), /was only a shadow/)
  t.same(changesIn(await deployer.apply(web('v2'))), ['web change: image'])
  const history = (await deployer.role.ask('app-history', { name: 'shop' }, true)) as ReleaseStatus[]
  t.match(history, [{ state: 'rolling', verdict: /^$/ }, { state: 'shadowed', ...shadow }, { state: 'serving' }])
})
