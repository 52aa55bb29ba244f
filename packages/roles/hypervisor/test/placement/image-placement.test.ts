/** Images with layers beside hypervisors of release 0.1.1. */
import t from 'tap'
import { LAYERS_FEATURE } from '../../src/shared/image.ts'
import { Cluster } from './placement-cluster.ts'

t.test('a hypervisor that knows no layers gets no guest whose image has some', async t => {
  const cluster = new Cluster()
  t.teardown(async () => await cluster.role.stop())
  const sha256 = 'ab'.repeat(32)
  for (const node of ['a', 'b']) cluster.offers[node] = { drivers: ['container'] }
  cluster.offers['c'] = { drivers: ['container'], images: [sha256], features: [LAYERS_FEATURE] }
  cluster.update()
  await cluster.role.ask('image-add', { name: 'whole', sha256, bytes: 1, format: 'rootfs' })
  await cluster.role.ask('image-add', { name: 'layered', sha256, bytes: 1, format: 'rootfs', layers: ['ab'] })
  for (const image of ['whole', 'layered']) {
    await cluster.run('define', { name: image, driver: 'container', image, hint: 'a' })
    await cluster.run('start', { names: [image] })
  }
  t.same([cluster.vm('whole').parent, cluster.vm('layered').parent], ['a', 'c'])
  await t.rejects(cluster.run('migrate', { names: ['layered'], to: 'b' }), /cannot use an image with layers/)
  await t.rejects(cluster.run('define', { name: 'whole', image: 'layered' }), /the release on a cannot use/)
})
