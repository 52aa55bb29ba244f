/** Goal: a copy takes the place of its source only with a warning, and no refresh overwrites it afterwards. */
import { ROUTE, volumeDefinition } from '@hivemind/contracts'
import t from 'tap'
import { REVISION } from '../../src/kinds.ts'
import { ADMIN, type Deployer, lossesOf, type Services } from '../deployer.ts'
import { addBackedUpVolume, patchApp, placeGuests, upgraded } from './states.ts'

const WITH_OLD_DATA = { ...ADMIN, accept: ['skips:shop.test'] }
const REFRESH = { as: 'store', replace: true }
const DRY = { ...ADMIN, dryRun: true }
const LIVE = /store serves shop.test, previously served by shop, so --replace would overwrite live data/

const site = (host: string): Services => ({
  web: { volumes: [{ name: 'data', path: '/data' }], routes: [{ host, port: 80 }] }
})

async function copied(): Promise<Deployer> {
  const deployer = upgraded()
  await deployer.deploy(site('shop.test'))
  addBackedUpVolume(deployer)
  await deployer.order('restore', { as: 'store' }, ADMIN)
  for (const { name, tags } of deployer.rows('vm').filter(({ name }) => name.includes('.new-'))) {
    deployer.put('vm', name, null)
    deployer.put('vm', 'volume.store_data', volumeDefinition(), tags)
  }
  deployer.end('succeeded', 'store')
  return deployer
}

t.test('a copy needs consent once to serve old data on a host of its source', async t => {
  const deployer = await copied()
  const isTold = async (file: Services): Promise<boolean> =>
    (await lossesOf(async terms => await deployer.plan(file, terms, 'store'), ADMIN)).includes('skips:shop.test')
  t.strictSame([await isTold(site('shop.test')), await isTold(site('staging.test'))], [true, false])
  await deployer.deploy(site('shop.test'), WITH_OLD_DATA, 'store')
  t.equal(await isTold({ ...site('shop.test'), worker: {} }), false)
})

t.test('a refresh is refused while the copy has such a host, even if the source has forgotten it', async t => {
  const deployer = await copied()
  await deployer.deploy(site('shop.test'), WITH_OLD_DATA, 'store')
  await deployer.deploy(site('old.test'))
  deployer.put(REVISION.name, 'shop.web.1', null)
  await t.rejects(deployer.order('restore', REFRESH), LIVE)
  patchApp(deployer, { ceded: ['shop.test'] }, 'store')
  await t.resolves(deployer.order('restore', REFRESH), 'after the host has gone back')
})

t.test('a route that was led to the copy by hand counts too', async t => {
  const deployer = await copied()
  await deployer.deploy(site('staging.test'), ADMIN, 'store')
  t.strictSame((await deployer.order('restore', REFRESH, DRY)).refusals, [])
  deployer.put(ROUTE.name, 'added', { host: 'shop.test', path: '/', to: ['service:store-web'] })
  await t.rejects(deployer.order('restore', REFRESH), LIVE)
})

t.test('a restore and a refresh do not warn of the data that they are told to replace', async t => {
  const deployer = await copied()
  placeGuests(deployer)
  for (const input of [{}, REFRESH]) t.strictSame((await deployer.order('restore', input, DRY)).warnings ?? [], [])
})
