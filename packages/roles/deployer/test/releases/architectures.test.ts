/** Goal: each service gets an image for nodes that can run it, and keeps its processor while the cluster changes. */
import { serviceSpec } from '@hivemind/contracts'
import t from 'tap'
import { chooseArchitectures } from '../../src/releases/architectures.ts'
import { Snapshot } from '../../src/state/snapshot.ts'
import type { Draft } from '../model/client.ts'
import { Model } from '../model/model.ts'
import { rollOut } from '../model/shop.ts'

type Wish = Draft & { readonly allowed?: string[]; readonly isOptional?: boolean }

const MOUNTS = { volumes: [{ name: 'data', path: '/data' }] }
const ARM = ['arm64', 'arm64', 'arm64']
const MIXED = ['amd64', 'arm64', 'arm64']

function cluster(architectures: readonly string[]): Model {
  const model = new Model()
  for (const [index, node] of model.nodes.entries())
    Object.assign(node, { architecture: architectures[index], tags: { rack: node.name } })
  return model
}

function choose({ view }: Model, wishes: Readonly<Record<string, Wish>>): string {
  const services = Object.entries(wishes).map(([name, { allowed = [], isOptional = false, ...draft }]) => ({
    name,
    allowed,
    isOptional,
    spec: serviceSpec.parse({ image: 'good', ...draft })
  }))
  const { chosen, refusals } = chooseArchitectures('shop', services, new Snapshot(view))
  return [...chosen.map(pair => pair.join(' ')), ...refusals].join(', ')
}

t.test('a new service gets the processor of most nodes that its file allows', async t => {
  const table: ReadonlyArray<[string[], Record<string, Wish>, string]> = [
    [[], { web: {} }, ''],
    [MIXED, { web: {} }, 'web arm64'],
    [['arm64', 'amd64'], { web: {} }, 'web amd64'],
    [MIXED, { web: { container: { nodeTags: 'rack=a' } } }, 'web amd64'],
    [MIXED, { web: { allowed: ['amd64'] }, db: {} }, 'web amd64, db arm64'],
    [MIXED, { web: { ...MOUNTS, allowed: ['amd64'] }, db: MOUNTS }, 'web amd64, db amd64'],
    [ARM, { web: { allowed: ['amd64', 'arm64'] } }, 'web arm64'],
    [ARM, { web: { allowed: ['amd64'], isOptional: true } }, 'web arm64'],
    [['arm64'], { web: { allowed: ['amd64'], isOptional: true } }, 'web arm64'],
    [['arm64'], { web: { allowed: ['amd64'] } }, 'web amd64'],
    [ARM, { web: { allowed: ['amd64'] } }, 'service web is for amd64, but its nodes have arm64 CPUs'],
    [
      MIXED,
      { web: { ...MOUNTS, allowed: ['amd64'] }, db: { ...MOUNTS, allowed: ['arm64'] } },
      'service web is for amd64, and service db is for arm64, but they must share a node, and none fits'
    ]
  ]
  for (const [nodes, wishes, expected] of table) t.equal(choose(cluster(nodes), wishes), expected)
})

t.test('a service keeps the processor of its volumes and replicas, although most nodes have another', async t => {
  const model = cluster(MIXED)
  await rollOut(model, { db: MOUNTS, web: {} })
  t.same(model.running, ['shop.db.1 on a', 'shop.web.1 on a'])
  t.equal(choose(model, { renamed: MOUNTS, web: {}, added: {} }), 'renamed amd64, web amd64, added arm64')
})

t.test('a global service runs only on the nodes that its image is for', async t => {
  const model = cluster(MIXED)
  model.log.create('image', 'good', { sha256: 'a'.repeat(64), architecture: 'arm64' })
  await rollOut(model, { web: { runtime: { global: true } } })
  t.same([model.running, model.problems], [['shop.web.1 on b', 'shop.web.1 on c'], []])
})
