/** Goal: a kept disk keeps its owner, and a stopped application keeps its images. */
import { replacedIn } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { ADMIN, OPERATOR } from '../../../packages/roles/deployer/test/deployer.ts'
import { directWriteProblem } from '../../../packages/roles/hypervisor/src/placement/checks/direct-writes.ts'
import { DiskModel } from './disk-model.ts'
import { mounting } from './shared-log.ts'

const OPEN = { db: { image: 'good', ...mounting('data') } }
const CLOSED = { db: { ...OPEN.db, rights: { privileged: true } } }
const ACCEPTING = { ...ADMIN, accept: ['opens:shop'] }
const UNDO = { name: 'shop', undo: true }

async function emptiedBetween(first: typeof OPEN, second: typeof OPEN): Promise<DiskModel> {
  const cluster = new DiskModel()
  await cluster.deploy(first)
  cluster.writeMarker('shop')
  await cluster.order('restore', { name: 'shop', empty: ['data'] })
  await cluster.order('apply', cluster.fileFor('shop', second), ACCEPTING)
  return cluster
}

t.test('only an admin returns to an admin-only disk, and must accept that operators read it then', async t => {
  const cluster = await emptiedBetween(CLOSED, OPEN)
  await t.rejects(cluster.order('restore', UNDO, OPERATOR), /the earlier data of these volumes is admin-only: data/)
  await t.rejects(cluster.order('restore', UNDO), /lets operators read the earlier data of .*shop_data/)
  await cluster.order('restore', UNDO, ACCEPTING)
  t.equal(cluster.markerIn('shop'), 'shop')
})

t.test('the disk stays closed when its volume leaves the application', async t => {
  const cluster = await emptiedBetween(CLOSED, OPEN)
  await cluster.removeApplication()
  cluster.plant({ ...(cluster.volumeOf('shop') as ResourceRow), tags: {} })
  await t.rejects(
    cluster.ask('volume-restore', { names: ['shop_data'], undo: true }, OPERATOR),
    /earlier data .* admin-only/
  )
})

t.test('an admin is told that operators could write the disk to which an admin-only application returns', async t => {
  const cluster = await emptiedBetween(OPEN, CLOSED)
  t.strictSame((await cluster.order('restore', UNDO)).warnings, [
    'shop_data is admin-only, but operators could write its earlier data'
  ])
})

t.test('a disk that release 0.1.5 has kept has the owner of its volume', async t => {
  for (const file of [OPEN, CLOSED]) {
    const cluster = await emptiedBetween(file, file)
    const volume = cluster.volumeOf('shop') as ResourceRow
    const replaced = replacedIn(volume)
    cluster.log.change(volume, { replaced: { ...replaced, last: { ...replaced?.last, isAdminOnly: undefined } } })
    if (file === CLOSED) await t.rejects(cluster.order('restore', UNDO, OPERATOR), /only an admin/)
    t.equal((await cluster.order('restore', UNDO, file === OPEN ? OPERATOR : undefined)).warnings, undefined)
    t.equal(cluster.markerIn('shop'), 'shop')
  }
})

t.test('the image of a stopped application stays until the application is removed', async t => {
  for (const file of [OPEN, CLOSED]) {
    const cluster = new DiskModel()
    await cluster.deploy(file)
    await cluster.order('stop', { name: 'shop' })
    const image = cluster.log.find('image', 'good') as ResourceRow
    const problemOf = (fields: object, isRemoval = false) =>
      directWriteProblem({ ...image, ...fields }, cluster.placementView, { isAdmin: false, isRemoval })
    await t.rejects(cluster.ask('image-remove', { name: 'good' }), /shop needs the image good/)
    for (const problem of [problemOf({}, true), problemOf({ name: 'other' })]) t.match(problem, /shop needs the image/)
    t.equal(problemOf({}), null)
    t.equal(problemOf({ definition: { ...image.definition, sha256: 'b'.repeat(64) } }) === null, file === OPEN)
    await cluster.removeApplication()
    await t.resolves(cluster.ask('image-remove', { name: 'good' }, OPERATOR))
  }
})
