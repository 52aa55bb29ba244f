/** A guest gets only a node whose processor can use its image. */
import { imageNameOf, volumeDefinition } from '@hivemind/contracts'
import t from 'tap'
import { ClusterCapacity } from '../../src/placement/scheduler/rank.ts'
import type { Host } from '../../src/placement/view.ts'
import { hypervisorFact } from '../../src/shared/facts.ts'
import { receiptOf } from '../../src/shared/image.ts'
import { readVm, type Vm } from '../../src/shared/vm.ts'
import { Cluster, OFFER } from './placement-cluster.ts'

t.test('a container and its volume stay on nodes with the processor of its image, if that is known', async t => {
  const cluster = new Cluster()
  t.teardown(async () => await cluster.role.stop())
  const content = { sha256: 'ab'.repeat(32), bytes: 1, format: 'rootfs' }
  for (const node of 'abc')
    cluster.offers[node] = { images: [content.sha256], architecture: node === 'c' ? 'arm64' : 'amd64' }
  cluster.update()
  await cluster.role.ask('image-add', { name: 'old', ...content })
  await cluster.role.ask('image-add', { name: 'arm', ...content, architecture: 'arm64' })
  for (const image of ['old', 'arm']) {
    await cluster.run('define', { name: image, driver: 'container', image, hint: 'a', volume: [`${image}:/data`] })
    await cluster.run('start', { names: [image] })
  }
  t.same(
    ['old', 'arm', 'volume.arm'].map(name => cluster.vm(name).parent),
    ['a', 'c', 'c']
  )
  const reason = 'its processor is amd64, and the image is for arm64'
  await t.rejects(cluster.run('migrate', { names: ['arm'], to: 'b' }), new RegExp(reason))
  await t.rejects(cluster.run('define', { name: 'old', image: 'arm' }), new RegExp(reason))
  t.same(await cluster.role.ask('drain-forecast', { node: 'c' }), {
    stranded: [{ name: 'arm', reason: `a, b: ${reason}` }],
    delayed: [],
    interrupted: [],
    losses: []
  })
})

t.test('a volume that is restored before its replicas exist gets a node with their processor', async t => {
  const hosts = new Map(
    ['amd64', 'arm64'].map((id): [string, Host] => [
      id,
      {
        id,
        name: id,
        reachable: true,
        isDraining: false,
        tags: {},
        fence: null,
        guests: new Map(),
        offer: hypervisorFact.parse({ ...OFFER, architecture: id })
      }
    ])
  )
  const definition = { ...volumeDefinition(), architecture: 'arm64' }
  const row = { id: 'R1', kind: 'vm', name: 'volume.data', parent: '', tags: {}, keys: [], version: 1, definition }
  const ranks = new ClusterCapacity({ hosts, vms: new Map() }).rank(readVm(row) as Vm)
  t.same(
    ranks.filter(({ score }) => score !== null).map(({ id }) => id),
    ['arm64']
  )
})

t.test('a token leaves a quarter of the names of images to others', async t => {
  const cluster = new Cluster()
  t.teardown(async () => await cluster.role.stop())
  const content = { sha256: 'ab'.repeat(32), bytes: 1, format: 'rootfs' }
  const scopeOf = (app: string) => ({ apps: [app], hosts: [], grants: [], memoryMiB: 1, diskMiB: 1 })
  cluster.offers['a'] = { receipts: ['shop', 'blog'].map(app => receiptOf(scopeOf(app), content)) }
  cluster.update()
  const add = async (app: string, number: number): Promise<unknown> =>
    await cluster.role.ask(
      'image-add',
      { name: imageNameOf(app, String(number).padEnd(64, 'a')), ...content },
      { asker: { permission: 'deployer', scope: scopeOf(app) } }
    )
  for (let number = 0; number < 192; number++) await add('shop', number)
  await t.rejects(add('shop', 192), /the last 64 of 256 are kept for others/)
  await t.resolves(add('blog', 0))
})
