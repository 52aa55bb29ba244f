/** `placement` restores volumes and machines that belong to no application, also while their node is away. */
import { randomUUID } from 'node:crypto'
import { Readable } from 'node:stream'
import { BACKUP_RECORD, PROTECTED_VOLUMES } from '@hivemind/contracts'
import t, { type Test } from 'tap'
import { restoreSpaceProblems } from '../../../src/placement/replacements/space.ts'
import { ClusterCapacity } from '../../../src/placement/scheduler/rank.ts'
import type { Host } from '../../../src/placement/view.ts'
import { PROTECTION_FEATURE } from '../../../src/shared/volume.ts'
import { Cluster } from '../placement-cluster.ts'
import { replicaOf } from '../replica-order.ts'

const ADMIN = { asker: { permission: 'admin' } } as const

async function follow(cluster: Cluster, ask: string, input: object): Promise<void> {
  const timer = setInterval(() => cluster.update(), 10)
  try {
    await Readable.from((await cluster.role.ask(ask, input, ADMIN)) as AsyncIterable<unknown>).toArray()
  } finally {
    clearInterval(timer)
  }
}

/** The container `db` with two volumes and the machine `web` run on the node b. */
async function running(t: Test): Promise<Cluster> {
  const cluster = new Cluster()
  t.teardown(async () => await cluster.role.stop())
  for (const { id } of cluster.nodes) cluster.offers[id] = { features: [PROTECTION_FEATURE], keptDisks: 0 }
  const resources = [
    ['volume', 'volume', 'data'],
    ['vm', 'machine', 'web']
  ].map(([subject, type, name = '']) => ({
    id: `R${name}`,
    kind: BACKUP_RECORD.name,
    name,
    parent: '',
    tags: {},
    keys: [],
    version: 1,
    definition: {
      subject: `${subject}/${name}`,
      at: 1,
      secret: 'hivemind-backup.a',
      parts: [{ type, name, snapshot: 'a'.repeat(64), files: 1, bytes: 1, addedBytes: 1 }]
    }
  }))
  await t.rejects(cluster.role.ask('volume-define', { name: 'data', backup: 'daily' }), /upgrade finish/)
  cluster.role.apply({ resources, capabilities: [PROTECTED_VOLUMES] })
  cluster.update()
  await cluster.role.ask('network-add', { name: 'lan', subnet: '10.20.0.0/24' })
  await cluster.role.ask('volume-define', { name: 'data', backup: 'daily' })
  await cluster.run('define', { name: 'db', driver: 'container', volume: ['data:/data', 'logs:/logs'], hint: 'b' })
  await cluster.run('define', { name: 'web', network: ['lan'], backup: 'daily', hint: 'b' })
  await cluster.run('start', { names: ['*'] })
  return cluster
}

function loseB(cluster: Cluster): void {
  for (const node of cluster.nodes) node.reachable = node.id !== 'b'
  cluster.update()
}

t.test('--backup takes a schedule or none, and is refused for a container', async t => {
  const cluster = await running(t)
  await t.rejects(cluster.run('define', { name: 'db', backup: 'daily' }), /only volumes and virtual machines/)
  await t.rejects(cluster.run('define', { name: 'web', backup: 'often' }), /expected hourly/)
  t.same(await cluster.run('define', { name: 'web', backup: 'none' }), {
    name: 'web',
    state: 'changed',
    note: '',
    removed: []
  })
  t.equal(cluster.vm('web').backup, undefined)
})

t.test('a volume is restored on its node, and its container starts again', async t => {
  const cluster = await running(t)
  const old = cluster.vm('volume.data')
  const db = cluster.vm('db')
  await follow(cluster, 'volume-restore', { names: ['data'] })
  t.match(cluster.vm('volume.data'), { parent: 'b', backup: 'daily', secret: undefined, replaced: { ids: [old.id] } })
  t.match(cluster.vm('db'), { id: db.id, wanted: 'running', run: db.run + 1 })
  await t.rejects(follow(cluster, 'volume-restore', { names: ['data'], undo: true }), /was discarded/)
})

t.test('a container on a lost node is reinstalled at its volumes, but only if all of them are restored', async t => {
  const cluster = await running(t)
  loseB(cluster)
  cluster.offers['a'] = {}
  cluster.update()
  await t.rejects(follow(cluster, 'volume-restore', { names: ['data'] }), /db also needs the volume logs/)
  await follow(cluster, 'volume-restore', { names: ['data'], empty: ['logs'] })
  t.same(
    ['db', 'volume.data', 'volume.logs'].map(name => cluster.vm(name).parent),
    ['c', 'c', 'c']
  )
  t.equal(cluster.vm('db').wanted, 'running')
})

t.test('a machine comes back with its addresses, and its copy has none', async t => {
  const cluster = await running(t)
  const { networks } = cluster.vm('web')
  await follow(cluster, 'vm-restore-backup', { name: 'web', as: 'copy' })
  t.match(cluster.vm('copy'), { wanted: 'stopped', networks: { length: 0 }, backup: undefined })
  loseB(cluster)
  await follow(cluster, 'vm-restore-backup', { name: 'web' })
  t.match(cluster.vm('web'), { parent: /^[ac]$/, wanted: 'running', networks })
})

t.test('a restore that finds no node changes nothing, takes no other order, and can be cancelled', async t => {
  const cluster = await running(t)
  const before = cluster.vm('web')
  for (const { id } of cluster.nodes) cluster.offers[id] = {}
  cluster.update()
  const messages = (await cluster.role.ask('vm-restore-backup', { name: 'web' })) as AsyncIterable<{ message: string }>
  for await (const { message } of messages) if (/no node can take web: .*cannot make or restore/.test(message)) break
  const name = cluster.rows.find(row => row.name.startsWith('web.new-'))?.name
  for (const verb of ['start', 'undefine']) await t.rejects(cluster.run(verb, { names: [name] }), /part of a restore/)
  await follow(cluster, 'vm-restore-backup', { name: 'web', cancel: true })
  await cluster.role.settled()
  t.notOk(cluster.rows.some(row => row.name === name))
  t.match(cluster.vm('web'), { id: before.id, wanted: 'running', run: before.run })
})

t.test('while a node is away, an import replaces its guest, and after a fence one can be undefined', async t => {
  const cluster = await running(t)
  const { networks } = cluster.vm('web')
  loseB(cluster)
  const archive = {
    node: 'c',
    id: randomUUID(),
    guest: { name: 'web', tags: {}, definition: { networks }, volumes: [] }
  }
  await t.rejects(follow(cluster, 'vm-import', archive), /add --replace/)
  await follow(cluster, 'vm-import', { ...archive, replace: true })
  t.match(cluster.vm('web'), { parent: 'c', wanted: 'running', networks, backup: 'daily' })
  await t.rejects(cluster.run('undefine', { names: ['db'] }), /db is unknown/)
  await cluster.run('fence', { node: 'b', reason: 'unplugged' })
  t.match(await cluster.run('undefine', { names: ['db'] }), [{ state: 'undefined', note: /until discarded/ }])
})

t.test('an imported volume has the host names of its archive', async t => {
  const cluster = await running(t)
  const hostNames = [{ service: 'db', name: '0123456789ab' }]
  const volumes = [{ name: 'shop_data', sizeMiB: 64, hostNames }]
  const guest = { name: 'shop.db.1.1', tags: { 'hivemind-app': 'shop' }, definition: {}, volumes }
  await follow(cluster, 'vm-import', { node: 'c', id: randomUUID(), guest, replace: true })
  t.strictSame(cluster.vm('volume.shop_data').hostNames, hostNames)
})

t.test('an import that would write a password to the log is refused', async t => {
  const cluster = await running(t)
  const definition = { userData: '#cloud-config\npassword: hunter2-hunter2\n' }
  const archive = { node: 'c', id: randomUUID(), guest: { name: 'w', tags: {}, definition, volumes: [] } }
  await t.rejects(follow(cluster, 'vm-import', archive), /looks like a secret, in the userData of w/)
  t.notOk(cluster.rows.some(({ name }) => name === 'w'))
})

t.test('an import on an unknown node says that there is no such hypervisor', async t => {
  const cluster = await running(t)
  const archive = { node: 'zz', id: randomUUID(), guest: { name: 'w', tags: {}, definition: {}, volumes: [] } }
  await t.rejects(follow(cluster, 'vm-import', archive), /no node "zz" with the hypervisor role.*Nothing was imported/)
})

t.test('an archive takes effect only on a node that can run the replicas of its volumes', async t => {
  const cluster = await running(t)
  const tags = { 'hivemind-app': 'shop' }
  const definition = { ...replicaOf({ volumes: [{ name: 'shop_data', path: '/data' }] }), placed: 1 }
  const replica = { id: 'Rdb', kind: 'vm', name: 'shop.db.1.1', parent: 'b', keys: [], version: 1, tags, definition }
  cluster.role.apply({ resources: [...cluster.role.resources, replica] })
  const guest = { name: replica.name, tags, definition: {}, volumes: [{ name: 'shop_data', sizeMiB: 64 }] }
  const messages = await cluster.role.ask('vm-import', { node: 'c', id: randomUUID(), guest, replace: true }, ADMIN)
  for await (const { message } of messages as AsyncIterable<{ message: string }>) if (/no node can/.test(message)) break
  for (const [features, phase] of [
    [[], 'filling'],
    [['replicas'], 'switching']
  ]) {
    cluster.offers['c'] = { features }
    cluster.update()
    await cluster.role.settled()
    t.match(
      cluster.rows.find(({ name }) => name.includes('.new-')),
      { definition: { replaces: { head: { phase } } } }
    )
  }
})

t.test('a restore that fits on no node is refused at once, and its numbers include the headroom', async t => {
  const cluster = await running(t)
  for (const { id } of cluster.nodes)
    cluster.offers[id] = { ...cluster.offers[id], storages: { local: { freeMiB: 3_072 } } }
  cluster.update()
  await t.rejects(
    follow(cluster, 'volume-restore', { names: ['data'] }),
    /needs 4.8 GiB of disk, but b has 3.0 GiB free. Free or add 2 GiB on b .* Nothing was changed/
  )
})

function offerSpace(cluster: Cluster, freeMiB: Readonly<Record<string, number>>): void {
  const features = [PROTECTION_FEATURE, 'replicas']
  for (const [id, mib] of Object.entries(freeMiB))
    cluster.offers[id] = { ...cluster.offers[id], features, storages: { local: { freeMiB: mib } } }
  cluster.update()
}

/** Give the volume `data` to a replica with a disk of 4 GiB, instead of the container `db`. */
function mountInReplica(cluster: Cluster, container: object): void {
  const spec = { volumes: [{ name: 'data', path: '/data' }], container: { diskMiB: 4_096, ...container } }
  const definition = { ...replicaOf(spec), placed: 1, installed: true, install: 1 }
  const replica = {
    id: 'Rdb',
    kind: 'vm',
    name: 'shop.db.1.1',
    parent: 'b',
    keys: [],
    version: 1,
    tags: {},
    definition
  }
  cluster.role.apply({ resources: [...cluster.role.resources.filter(({ name }) => name !== 'db'), replica] })
}

for (const [what, container, elsewhereMiB, expectedGiB] of [
  ['a container keeps the volume on its node', undefined, 100_000, 4],
  ['a replica needs a new disk', {}, 0, 8],
  ['only one node has the tags for the replica', { nodeTags: 'disk=ssd' }, 100_000, 8]
] as const) {
  t.test(`the space that the warning names gets a restore its node, where ${what}`, async t => {
    const cluster = await running(t)
    for (const node of cluster.nodes) node.tags = node.id === 'b' ? { disk: 'ssd' } : {}
    if (container !== undefined) mountInReplica(cluster, container)
    offerSpace(cluster, { a: elsewhereMiB, b: 1_024, c: elsewhereMiB })
    const [warning] = restoreSpaceProblems(cluster.view)
    t.equal(warning?.impact, 'aside', 'it is the cause of no outage')
    const addedGiB = Number(/^Free or add (\d+) GiB on b /.exec(warning?.remedy ?? '')?.[1])
    t.equal(addedGiB, expectedGiB)
    await t.rejects(follow(cluster, 'volume-restore', { names: ['data'] }), new RegExp(`add ${addedGiB} GiB on b`))

    offerSpace(cluster, { b: 1_024 + addedGiB * 1_024 })
    t.strictSame(restoreSpaceProblems(cluster.view), [])
    const messages = await cluster.role.ask('volume-restore', { names: ['data'] }, ADMIN)
    const isNew = ({ name }: { name: string }): boolean => name.includes('.new-')
    for await (const _ of messages as AsyncIterable<unknown>) if (cluster.rows.some(isNew)) break
    await cluster.role.settled()
    t.equal(cluster.rows.find(isNew)?.parent, 'b')
  })
}

t.test('the space that a refused node is said to lack is enough for a guest with all its volumes', async t => {
  const cluster = await running(t)
  offerSpace(cluster, { a: 0, b: 0, c: 0 })
  await cluster.role.ask('vm-define', { name: 'mail', driver: 'container', volume: ['in:/in', 'out:/out'] })
  const refusal = new ClusterCapacity(cluster.view).explainRefusal(cluster.vm('mail'))
  const addedGiB = Number(/free or add (\d+) GiB there$/.exec(refusal)?.[1])
  t.equal(addedGiB, 5)
  offerSpace(cluster, { a: addedGiB * 1_024 })
  await cluster.run('start', { names: ['mail'] })
  t.equal(cluster.vm('mail').parent, 'a')
})

t.test('only the space of nodes that can take a restore counts', async t => {
  const cluster = await running(t)
  for (const id of ['a', 'c']) cluster.offers[id] = { ...cluster.offers[id], storages: { local: { freeMiB: 3_072 } } }
  cluster.update()
  const causesWith = (b: Partial<Host>): readonly string[] => {
    const hosts = new Map([...cluster.view.hosts].map(([id, host]) => [id, id === 'b' ? { ...host, ...b } : host]))
    return restoreSpaceProblems({ ...cluster.view, hosts }).map(({ cause }) => cause)
  }
  const lack = 'it needs 4.8 GiB of disk, but a has 3.0 GiB free (not counted: b)'
  t.strictSame(causesWith({}), [])
  for (const b of [{ reachable: false }, { offer: null }, { reachable: false, offer: null }, { isDraining: true }])
    t.strictSame(causesWith(b), [`the newest backup of volume/data could not be restored: ${lack}`], JSON.stringify(b))

  loseB(cluster)
  await t.rejects(follow(cluster, 'volume-restore', { names: ['data'], as: 'copy' }), /3.0 GiB free \(not counted: b\)/)
})
