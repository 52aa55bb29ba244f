/** Where replicas of applications go, and what users and nodes cannot do with them. */
import { APPLICATION_TAG, REPLICAS_FEATURE, replicaStatus, startedReplica, volumeDefinition } from '@hivemind/contracts'
import t from 'tap'
import { applicationProblem } from '../../src/placement/checks/applications.ts'
import { savedFacts } from '../../src/shared/kept.ts'
import { Cluster } from './placement-cluster.ts'
import { replicaOf } from './replica-order.ts'

class Replicas extends Cluster {
  constructor(offer = {}) {
    super()
    for (const { id } of this.nodes) this.offers[id] = { features: [REPLICAS_FEATURE], ...offer }
    this.update()
  }

  async settle(): Promise<void> {
    for (let round = 0; round < 4; round++) {
      this.update()
      await this.role.settled()
    }
  }

  async add(name: string, definition: Readonly<Record<string, unknown>>, parent = ''): Promise<void> {
    const row = { id: name, kind: 'vm', name, parent, tags: {}, keys: [], version: 1, definition }
    this.role.apply({ resources: [...this.role.resources, row] })
    await this.settle()
  }

  async drain(node: string): Promise<void> {
    for (const one of this.nodes) one.isDraining = one.id === node
    await this.settle()
  }

  status(name: string) {
    return replicaStatus(this.rows.find(row => row.name === name) as never, {})
  }
}

const WEB = startedReplica(replicaOf({}, { secret: 'hivemind-deployer.one' }))
const STATEFUL = { volumes: [{ name: 'data', path: '/data' }] }

t.test('the replicas of a revision are spread evenly, however full the nodes are', async t => {
  const cluster = new Replicas()
  cluster.offers['a'] = { ...cluster.offers['a'], memoryMiB: 100_000, cpus: 64 }
  for (let number = 0; number < 12; number++) await cluster.add(`web-${number}`, WEB)
  t.same(
    cluster.rows
      .map(({ parent }) => parent)
      .sort()
      .join(''),
    'aaaabbbbcccc'
  )
})

t.test('services with one application, one image and volumes of their own prefer different nodes', async t => {
  const nodesOf = async (replica: (name: string) => Record<string, unknown>): Promise<string> => {
    const cluster = new Replicas()
    cluster.offers['a'] = { ...cluster.offers['a'], memoryMiB: 100_000, cpus: 64 }
    const names = ['m1', 'm2', 'm3', 'm4']
    for (const name of names) {
      await cluster.add(`volume.${name}`, volumeDefinition(16))
      await cluster.add(name, replica(name))
    }
    return names.map(name => cluster.vm(name).parent).join('')
  }
  const on = (name: string) => ({ volumes: [{ name, path: '/data' }] })
  t.equal(await nodesOf(service => replicaOf(on(service), { service })), 'abca')
  t.equal(await nodesOf(service => replicaOf(on('m1'), { service })), 'aaaa')
  t.equal(await nodesOf(service => replicaOf({ ...on(service), image: service }, { service })), 'aaaa')
  t.equal(await nodesOf(application => replicaOf(on(application), { application })), 'aaaa')
})

t.test('a new service avoids the floor of a disk, and one that serves may use it', async t => {
  const cluster = new Replicas({ storages: { local: { freeMiB: 4_096, floorMiB: 4_096 } } })
  cluster.offers['c'] = { ...cluster.offers['c'], storages: { local: { freeMiB: 20_480, floorMiB: 4_096 } } }
  await cluster.add('web-1', WEB)
  await cluster.add('web-2', { ...WEB, ready: true })
  await cluster.add('web-3', WEB)
  t.equal(
    cluster.rows
      .map(({ parent }) => parent)
      .sort()
      .join(''),
    'acc'
  )
})

t.test('the log says why a replica gets no node, until it has one', async t => {
  const cluster = new Replicas({ features: [] })
  await cluster.add('web', WEB)
  t.match(cluster.status('web'), { phase: 'placing', problem: /a, b, c: a replica needs a newer release/ })
  cluster.offers['b'] = { features: [REPLICAS_FEATURE] }
  await cluster.settle()
  t.has(cluster.vm('web'), { parent: 'b', problem: '' })
})

const UNLIMITED = (service: string) => startedReplica(replicaOf({ runtime: {} }, { service }))
const measuredAt = (peakMiB: number) => ({ state: 'running', install: 1, run: 1, memory: { peakMiB, isSettled: true } })

t.test('a replica waits with the numbers and the setting, until its neighbours are measured as small', async t => {
  const cluster = new Replicas({ memoryMiB: 0, reservedMiB: 632 })
  cluster.offers['a'] = { ...cluster.offers['a'], memoryMiB: 328 }
  for (const name of ['one', 'two', 'three']) await cluster.add(name, UNLIMITED(name))
  const refusal = (free: string, counted: string, largest: string): string =>
    `a: ${free} of memory are free, 128.0 MiB needed ` +
    `(guests count as ${counted}, and the hypervisor's setting reservedMiB keeps 632.0 MiB; largest: ${largest})`
  t.match(
    cluster.status('three').problem,
    refusal('72.0 MiB', '256.0 MiB until all are measured', 'shop/one 128.0 MiB, shop/two 128.0 MiB')
  )
  cluster.more['a'] = { one: measuredAt(4), two: measuredAt(160) }
  await cluster.settle()
  t.match(cluster.status('three').problem, refusal('91.0 MiB', '237.0 MiB', 'shop/two 216.0 MiB, shop/one 21.0 MiB'))
  cluster.more['a'] = { one: measuredAt(4), two: measuredAt(40) }
  await cluster.settle()
  t.equal(cluster.vm('three').parent, 'a')
})

t.test('a node whose replicas use most of its memory is the last choice, and no choice in a failover', async t => {
  const cluster = new Replicas({ memoryMiB: 0 })
  cluster.offers['a'] = { ...cluster.offers['a'], memoryMiB: 1_000 }
  cluster.more['a'] = { large: measuredAt(900) }
  await cluster.add('large', UNLIMITED('large'))
  const order = { inheritedMiB: 200, isFailover: true } as const
  await cluster.add('successor', startedReplica(replicaOf({ runtime: {} }, order)))
  t.equal(cluster.vm('successor').parent, '')
  cluster.offers['b'] = { ...cluster.offers['b'], memoryMiB: 128 }
  await cluster.settle()
  for (const name of ['first', 'second']) await cluster.add(name, UNLIMITED(name))
  t.same([cluster.vm('first').parent, cluster.vm('second').parent], ['b', 'a'])
})

t.test('the next replica of a volume needs no memory beside the one that it replaces', async t => {
  const cluster = new Replicas({ memoryMiB: 600 })
  await cluster.add('volume.data', volumeDefinition(16))
  await cluster.add('db-1', startedReplica(replicaOf(STATEFUL)))
  await cluster.add('db-2', replicaOf(STATEFUL, { revision: '2' }))
  t.match(cluster.vm('db-1').parent, /^[abc]$/)
  t.equal(cluster.vm('db-2').parent, cluster.vm('db-1').parent)
})

t.test('a drain moves a replica only with its volumes, and after their job', async t => {
  const cluster = new Replicas()
  await cluster.add('web', { ...WEB, hint: 'a' })
  await cluster.add('volume.data', volumeDefinition(16))
  await cluster.add('db', { ...startedReplica(replicaOf(STATEFUL)), hint: 'a' })
  await cluster.add('job', startedReplica(replicaOf({ ...STATEFUL, job: true })))
  await cluster.drain('a')
  t.same(
    cluster.rows.map(({ parent }) => parent),
    ['a', 'a', 'a', 'a']
  )
  const exit = { run: 1, code: 0, outcome: 'finished' }
  cluster.more['a'] = { job: { state: 'stopped', install: 1, ended: 1, exit } }
  cluster.update()
  await cluster.role.settled()
  cluster.more['a'] = {}
  for (let round = 0; round < 3; round++) await cluster.settle()
  t.same(
    cluster.rows.filter(({ parent }) => parent === 'a').map(({ name }) => name),
    ['web']
  )
  t.match(cluster.status('job'), { phase: 'ended', exit }, 'the log has its result')
})

t.test('replicas that share a network namespace get one node, and leave it together', async t => {
  const cluster = new Replicas()
  const member = (service: string, hint: string, application = 'shop') => ({
    ...startedReplica(replicaOf({ runtime: { networkOf: 'vpn' } }, { service, application })),
    hint
  })
  await cluster.add('vpn', member('vpn', 'a'))
  await cluster.add('client', member('client', 'b'))
  await cluster.add('stranger', member('vpn', 'c', 'other'))
  const nodes = (): string => ['vpn', 'client', 'stranger'].map(name => cluster.vm(name).parent).join('')
  t.equal(nodes(), 'aac')
  await cluster.drain('a')
  await cluster.settle()
  t.equal(nodes(), 'bbc')
})

t.test('a volume that has grown counts with its real size', async t => {
  const cluster = new Replicas()
  await cluster.add('volume.data', { ...volumeDefinition(16), grows: true })
  await cluster.add('db', { ...startedReplica(replicaOf(STATEFUL)), hint: 'a' })
  cluster.more['a'] = { 'volume.data': { state: 'stopped', install: 1, sizeMiB: 204_800 } }
  await cluster.drain('a')
  t.has(cluster.vm('db'), { parent: 'a', move: 0 }, 'no other node has the space')
  t.match(await cluster.role.ask('volume-list', {}), [{ size: '200.0 GiB', grows: true }])
  await t.rejects(cluster.role.ask('volume-define', { name: 'data', size: '5G' }), /has 200.0 GiB .* can only grow/)
})

t.test('replicas that arrive together need one disk for every 16 of a group, and otherwise one each', async t => {
  async function countPlaced(groupOf: (number: number) => string | undefined): Promise<number> {
    const cluster = new Replicas({ memoryMiB: 100_000, storages: { local: { freeMiB: 1_536, shared: false } } })
    const resources = Array.from({ length: 50 }, (_, number) => ({
      id: `web-${number}`,
      kind: 'vm',
      name: `web-${number}`,
      parent: '',
      tags: {},
      keys: [],
      version: 1,
      definition: replicaOf({}, { diskGroup: groupOf(number) })
    }))
    for (const { id } of cluster.nodes)
      cluster.more[id] = Object.fromEntries(resources.map(row => [row.id, { state: 'installing', install: 0 }]))
    cluster.role.apply({ resources })
    await cluster.settle()
    return cluster.rows.filter(({ parent }) => parent !== '').length
  }
  t.equal(await countPlaced(() => 'previews'), 48)
  t.equal(await countPlaced(number => `app/${number}`), 3)
  t.equal(await countPlaced(() => undefined), 3)
})

t.test('a node without space for a new disk gets as many replicas as the open disk of their group takes', async t => {
  async function countPlaced(diskGroup: string, isOpen: boolean): Promise<number> {
    const cluster = new Replicas({ memoryMiB: 100_000, storages: { local: { freeMiB: 768, shared: false } } })
    const resources = Array.from({ length: 20 }, (_, number) => ({
      id: `web-${number}`,
      kind: 'vm',
      name: `web-${number}`,
      parent: number < 2 ? 'a' : '',
      tags: {},
      keys: [],
      version: 1,
      definition: replicaOf({}, { diskGroup: number < 2 ? 'previews' : diskGroup })
    }))
    cluster.more['a'] = {
      ...Object.fromEntries(resources.map(row => [row.id, { state: 'installing', install: 0 }])),
      'web-0': { state: 'running', install: 1, sharedDisk: { id: 'one', isOpen } },
      'web-1': { state: 'stopped', install: 1, sharedDisk: { id: 'one', isOpen: false } }
    }
    cluster.role.apply({ resources })
    await cluster.settle()
    return cluster.rows.filter(({ parent }) => parent !== '').length - 2
  }
  t.equal(await countPlaced('previews', true), 14)
  t.equal(await countPlaced('previews', false), 0)
  t.equal(await countPlaced('app/shop', true), 0)
})

t.test('a stopped replica does not hold up a drain', async t => {
  const cluster = new Replicas()
  await cluster.add('failed', { ...WEB, wanted: 'stopped', hint: 'a' })
  await cluster.drain('a')
  t.equal(cluster.vm('failed').installed, false)
  t.equal(cluster.status('failed').phase, 'lost')
})

t.test('no command for guests changes a replica', async t => {
  const cluster = new Replicas()
  await cluster.add('web', WEB)
  const before = cluster.rows
  const message = /web is a replica of the application shop/
  await t.rejects(cluster.run('define', { name: 'web', memory: '1G' }), { message })
  for (const command of ['stop', 'shutdown', 'reboot', 'migrate', 'undefine'])
    await t.rejects(cluster.run(command, { names: ['web'] }), { message }, command)
  await t.rejects(cluster.run('provision', { names: ['web'], name: ['web'] }), { message })
  await t.rejects(cluster.run('stop', { names: ['*'] }), { message: /there is no guest/ })
  t.same(cluster.rows, before)
})

t.test('a job that hangs can be stopped, and not started again', async t => {
  const cluster = new Replicas()
  await cluster.add('job', startedReplica(replicaOf({ job: true })))
  await cluster.run('stop', { names: ['job'] })
  t.equal(cluster.vm('job').wanted, 'stopped')
  await t.rejects(cluster.run('start', { names: ['job'] }), { message: /is a replica/ })
})

t.test('a node cannot get a replica or its secret by reporting that it has the replica', async t => {
  const cluster = new Replicas()
  const kept = {
    id: 'x',
    name: 'x',
    why: '',
    install: 1,
    origin: 0,
    run: null,
    isShared: false,
    addresses: [],
    deleteAt: 0
  }
  const saved = savedFacts({ row: { id: 'x', kind: 'vm', name: 'x', definition: WEB, tags: {} }, needs: [] })
  cluster.more['c'] = {
    lost: { state: 'running', install: 1 },
    x: { state: 'stopped', kept },
    ...Object.fromEntries(saved)
  }
  await cluster.add('lost', { ...WEB, placed: 1 })
  t.equal(cluster.status('lost').phase, 'lost', 'not one whose node has left')
  await t.rejects(cluster.run('adopt', { names: ['x'] }), { message: /cannot be adopted/ })
  cluster.more['c'] = { y: { state: 'running', unknown: { id: 'y', name: 'y', definition: WEB, adopt: true } } }
  await cluster.settle()
  t.notMatch(JSON.stringify(cluster.vm('y')), /secret|replica/)
})

t.test('a node cannot force an adoption, or gain foreign volumes or parts of an application by one', async t => {
  const cluster = new Replicas({ adopts: true })
  for (const [at, name] of ['shop', 'lan'].entries())
    await cluster.role.ask('network-add', { name, subnet: `10.2${at}.0.0/24`, gateway: 'none' })
  const placed = { ...volumeDefinition(16), installed: true, install: 1, placed: 1 }
  for (const [name, node] of [
    ['data', 'c'],
    ['own', 'c'],
    ['far', 'a']
  ])
    await cluster.add(`volume.${name}`, placed, node)
  await cluster.add('db', replicaOf(STATEFUL, { networks: ['shop'] }), 'c')
  const isAdopted = async (id: string, more: object): Promise<boolean> => {
    const unknown = { id, name: id, definition: { driver: 'container', ...more }, adopt: true }
    cluster.more['c'] = { [id]: { state: 'running', install: 1, unknown } }
    await cluster.settle()
    return cluster.rows.some(row => row.id === id)
  }
  const mounting = (name: string): object => ({ volumes: [{ name, path: '/in' }] })
  t.ok(await isAdopted('honest', { ...mounting('own'), networks: [{ network: 'lan' }] }))
  for (const name of ['data', 'far', 'later']) t.notOk(await isAdopted(name, mounting(name)), `the volume ${name}`)
  for (const network of ['shop', 'later'])
    t.notOk(await isAdopted(network, { networks: [{ network }] }), `the network ${network}`)
  t.notOk(await isAdopted('volume.new', volumeDefinition(16)), 'a volume')
  cluster.offers['a'] = { ...cluster.offers['a'], adopts: false }
  t.notOk(await isAdopted('unwanted', {}), 'another node has another setting')
})

t.test('only an admin gives a guest the volume or the network of a replica', async t => {
  const cluster = new Replicas()
  await cluster.role.ask('network-add', { name: 'shop', subnet: '10.20.0.0/24' })
  await cluster.add('volume.data', volumeDefinition(16))
  await cluster.add('db', replicaOf(STATEFUL, { networks: ['shop'] }))
  for (const options of [{ volume: ['data:/data'] }, { network: ['shop'] }]) {
    const input = { name: 'own', driver: 'container', ...options }
    await t.rejects(
      cluster.run('define', input, { asker: { permission: 'operator' } }),
      /belongs to the application shop/
    )
    await t.resolves(cluster.run('define', input, { asker: { permission: 'admin' } }))
  }
})

t.test('only an admin ends the backups of a volume that a replica mounts', async t => {
  const cluster = new Replicas()
  await cluster.add('volume.data', { ...volumeDefinition(16), backup: 'hourly' })
  await cluster.add('db', replicaOf(STATEFUL))
  const end = async (permission: 'operator' | 'admin'): Promise<unknown> =>
    await cluster.role.ask('volume-define', { name: 'data', backup: 'none' }, { asker: { permission } })
  await t.rejects(end('operator'), /only an admin can change its backup schedule/)
  await t.resolves(end('admin'))
})

t.test('the volume of an application stays its own while it has no replica', async t => {
  const cluster = new Replicas()
  await cluster.add('volume.data', volumeDefinition(16))
  await cluster.run('define', { name: 'volume.data', tags: [`${APPLICATION_TAG}=shop`] })
  const operator = { asker: { permission: 'operator' } }
  const message = /belongs to the application shop/
  await t.rejects(cluster.run('define', { name: 'own', driver: 'container', volume: ['data:/d'] }, operator), message)
  const untag = { name: 'volume.data', tags: ['free=yes'] }
  await t.rejects(cluster.run('define', untag, operator), message)
  const view = { vms: new Map([['volume.data', cluster.vm('volume.data')]]), rows: new Map() }
  t.match(applicationProblem({ ...cluster.rows[0], name: 'volume.own' } as never, view), message)
  await t.resolves(cluster.role.ask('volume-define', { name: 'data', size: '1G' }, operator as never))
  await t.resolves(cluster.run('define', untag, { asker: { permission: 'admin' } }))
})

t.test('only an admin hands the external volume of one application to another', async t => {
  const cluster = new Replicas()
  await cluster.add('volume.old_data', volumeDefinition(16))
  await cluster.add('volume.old_free', volumeDefinition(16))
  await cluster.add('db', replicaOf({ volumes: [{ name: 'old_data', path: '/data' }] }))
  const tag = async (name: string, text: string, permission: string): Promise<unknown> =>
    await cluster.run('define', { name, tags: [text] }, { asker: { permission } })
  await t.rejects(tag('volume.old_data', `${APPLICATION_TAG}=old`, 'operator'), /only an admin can change its tag/)
  t.strictSame(cluster.vm('volume.old_data').tags, {})
  await t.resolves(tag('volume.old_data', 'team=web', 'operator'))
  await t.resolves(tag('volume.old_free', `${APPLICATION_TAG}=old`, 'operator'))
  await t.resolves(tag('volume.old_data', `${APPLICATION_TAG}=old`, 'admin'))
})

t.test('only an admin sets or drops a tag in which a role keeps a record', async t => {
  const cluster = new Replicas()
  const define = async (permission: string, ...tags: readonly string[]): Promise<unknown> =>
    await cluster.run('define', { name: 'own', tags }, { asker: { permission } })
  const message = /only an admin can set or remove the tag hivemind-preview/
  await t.rejects(define('operator', 'hivemind-preview=R1'), message)
  await define('admin', 'hivemind-preview=R1')
  await t.rejects(define('operator', 'hivemind-preview=R2'), message)
  await t.rejects(define('operator', 'team=web'), message)
  await t.resolves(define('operator', 'hivemind-preview=R1', 'hivemind-source=main', 'team=web'))
})

t.test('nobody moves a volume away from under a job', async t => {
  const cluster = new Replicas()
  await cluster.add('volume.data', volumeDefinition(16))
  await cluster.add('db', startedReplica(replicaOf(STATEFUL)))
  await cluster.add('job', startedReplica(replicaOf({ ...STATEFUL, job: true })))
  for (const name of ['db', 'job', 'volume.data'])
    await t.rejects(cluster.run('migrate', { names: [name] }), { message: /the job job would move/ }, name)
})

t.test('a replica of a global service gets its own node or none', async t => {
  const cluster = new Replicas()
  await cluster.drain('c')
  for (const hint of ['b', 'c']) await cluster.add(hint, { ...replicaOf({ runtime: { global: true } }), hint })
  t.same(Object.fromEntries(cluster.rows.map(({ name, parent }) => [name, parent])), { b: 'b', c: '' })
})

t.test('the forecast of a drain names the guests for which the others have left no room', async t => {
  const cluster = new Replicas({ memoryMiB: 600 })
  for (const name of ['one', 'two', 'three']) await cluster.add(name, WEB, 'a')
  await cluster.add('global', startedReplica(replicaOf({ runtime: { global: true } })), 'a')
  t.match(await cluster.role.ask('drain-forecast', { node: 'a' }, true), {
    stranded: { length: 1, 0: { reason: /^b, c: 88.* of memory are free/ } },
    interrupted: { length: 0 }
  })
})

t.test('the forecast of a drain names the replicas that stop while their volumes move', async t => {
  const cluster = new Replicas()
  await cluster.add('volume.data', volumeDefinition(16), 'a')
  await cluster.add('db', startedReplica(replicaOf(STATEFUL)), 'a')
  await cluster.add('web', WEB, 'a')
  t.same(await cluster.role.ask('drain-forecast', { node: 'a' }, true), {
    stranded: [],
    delayed: [],
    interrupted: ['db'],
    losses: ['interrupts the service web of shop while it moves'],
    awaited: [{ title: 'the service web of shop', guests: 1 }]
  })
})

const writing = (source: string, more = {}) => ({
  rights: { hostPaths: [{ source, path: '/files', readOnly: false }] },
  ...more
})

t.test('replicas that write to the same host path get one node, unless that path is shared', async t => {
  const nodesOf = async (more = {}): Promise<string> => {
    const cluster = new Replicas()
    for (const [index, path] of ['/srv/files', '/srv/files', '/srv/files/cache'].entries())
      await cluster.add(`web-${index}`, startedReplica(replicaOf(writing(path, more))))
    return cluster.rows.map(({ parent }) => parent).join('')
  }
  t.equal(await nodesOf(), 'aaa')
  t.equal(await nodesOf({ runtime: { mountOptions: { '/files': { shared: true } } } }), 'abc')
})

t.test('a replica with data in a host path waits for the node of its hint', async t => {
  const cluster = new Replicas()
  await cluster.drain('b')
  await cluster.add('web', { ...startedReplica(replicaOf(writing('/srv/files'))), hint: 'b' })
  t.equal(cluster.vm('web').problem, 'no node can run it: a, c: the data in /srv/files is on b; b: it is drained')
  await cluster.drain('')
  t.equal(cluster.vm('web').parent, 'b')
})

t.test('a drain moves neither a replica with data in a host path nor its volume, and names its service', async t => {
  const cluster = new Replicas()
  await cluster.add('volume.data', volumeDefinition(16))
  await cluster.add('web', { ...startedReplica(replicaOf(writing('/srv/files', STATEFUL))), hint: 'b' })
  const { tied } = (await cluster.role.ask('drain-forecast', { node: 'b' })) as { tied: unknown }
  t.strictSame(tied, [{ title: 'the service web of shop', paths: ['/srv/files'] }])
  await cluster.drain('b')
  t.strictSame(
    cluster.rows.map(({ parent, definition }) => [parent, definition['moveTo'] || '']),
    [
      ['b', ''],
      ['b', '']
    ]
  )
})
