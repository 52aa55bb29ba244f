/** Containers and their volumes get one node, and stay together. */
import t from 'tap'
import { factName } from '../../../src/shared/facts.ts'
import { savedFacts } from '../../../src/shared/kept.ts'
import { formatMount, parseMount, volumeDefinition } from '../../../src/shared/volume.ts'
import { randomFrom } from '../../model/random.ts'
import { Cluster } from '../placement-cluster.ts'

const cluster = new Cluster()
t.teardown(async () => await cluster.role.stop())

const define = async (name: string, ...volume: readonly string[]): Promise<unknown> =>
  await cluster.run('define', { name, driver: 'container', volume })
const nodesOf = (names: readonly string[]): string => [...new Set(names.map(name => cluster.vm(name).parent))].join()
const otherThan = (node: string): string => (node === 'a' ? 'b' : 'a')

async function settle(): Promise<void> {
  for (let round = 0; round < 8; round++) {
    cluster.update()
    await cluster.role.settled()
  }
}

const GROUP = ['app', 'web', 'volume.files', 'volume.cache']

t.test('a mount is written as for Docker', async t => {
  t.same(parseMount('pg_data:/var/lib/db/:ro'), { name: 'pg_data', path: '/var/lib/db', readOnly: true })
  for (const text of ['/etc:/etc', './x:/x']) t.throws(() => parseMount(text), /cannot mount host files/)
  for (const text of ['a', 'a:/x:z', 'a:/x:ro:z']) t.throws(() => parseMount(text), /expected NAME:PATH/)
  for (const text of ['a:x', 'a:/', 'a:/x/../proc', 'a:/proc/1', 'a:/dev'])
    t.throws(() => parseMount(text), /absolute path/)
  const random = randomFrom(1)
  const parts = ['a', 'a:/', ':', '/', '..', '.', 'ro', 'proc', '\0', '-']
  for (let round = 0; round < 5_000; round++) {
    const text = Array.from({ length: 1 + (round % 6) }, () => parts[Math.floor(random() * parts.length)]).join('')
    const mount = await Promise.resolve(text)
      .then(parseMount)
      .catch(() => null)
    if (mount === null) continue
    const isSafe = !/^\W|\//.test(mount.name) && !/\/\.\.?(\/|$)|\0|^\/proc(\/|$)/.test(mount.path)
    if (!isSafe || formatMount(parseMount(formatMount(mount))) !== formatMount(mount)) t.fail(text)
  }
})

t.test('containers that share volumes start on one node, and volumes are no guests', async t => {
  t.match(await define('app', 'files:/srv', 'cache:/cache'), { note: /the volume files is new/ })
  await define('web', 'files:/srv:ro')
  await cluster.run('start', { names: ['*'] })
  await settle()
  t.match(nodesOf(GROUP), /^[abc]$/)
  t.same(
    ((await cluster.run('list', {})) as Array<{ name: string }>).map(({ name }) => name),
    ['app', 'web']
  )
  t.match(await cluster.role.ask('volume-list', {}), [
    { name: 'cache', state: 'ready', containers: ['app'] },
    { name: 'files', containers: ['app', 'web'] }
  ])
})

t.test('the whole group moves with any of its containers, and from a drained node', async t => {
  for (const name of ['app', 'web']) {
    const to = otherThan(nodesOf(GROUP))
    await cluster.run('migrate', { names: [name], to })
    await settle()
    t.equal(nodesOf(GROUP), to)
  }
  const node = cluster.nodes.find(({ id }) => id === nodesOf(GROUP))!
  node.isDraining = true
  await settle()
  node.isDraining = false
  await settle()
  t.match(nodesOf(GROUP), /^[abc]$/)
  t.not(nodesOf(GROUP), node.id)
})

t.test('nothing arrives before all volumes are copied, and all stay if one cannot move', async t => {
  const from = nodesOf(GROUP)
  const to = otherThan(from)
  const { id, move } = cluster.vm('volume.cache')
  cluster.more[to] = { [factName(id)]: { state: 'migrating' } }
  await cluster.run('migrate', { names: ['web'], to, detach: true })
  await settle()
  t.same(
    GROUP.map(name => [cluster.vm(name).parent, cluster.vm(name).moveTo]),
    GROUP.map(() => [from, to])
  )
  cluster.more[to] = { [factName(id)]: { state: 'migrating', refused: move + 1, problem: 'no space' } }
  await settle()
  delete cluster.more[to]
  t.same(
    GROUP.map(name => [cluster.vm(name).parent, cluster.vm(name).moveTo]),
    GROUP.map(() => [from, ''])
  )
  t.match(cluster.vm('web').problem, /did not move: volume.cache: no space/)
})

t.test('a move is cancelled with any container of the group', async t => {
  const from = nodesOf(GROUP)
  const to = otherThan(from)
  cluster.more[to] = { [factName(cluster.vm('volume.cache').id)]: { state: 'migrating' } }
  await cluster.run('migrate', { names: ['web'], to, detach: true })
  await settle()
  await cluster.run('migrate', { names: ['app'], cancel: true, detach: true })
  await settle()
  delete cluster.more[to]
  t.same(
    GROUP.map(name => [cluster.vm(name).parent, cluster.vm(name).moveTo]),
    GROUP.map(() => [from, ''])
  )
})

t.test('a volume outlives its containers, and the next container is placed on its node', async t => {
  const node = nodesOf(GROUP)
  await cluster.run('stop', { names: ['*'] })
  await t.rejects(cluster.role.ask('volume-remove', { name: 'files' }), /used by .*app/)
  await t.rejects(cluster.run('undefine', { names: ['volume.files'] }), /used by .*app/)
  await cluster.run('undefine', { names: ['*'] })
  await cluster.run('define', { name: 'next', driver: 'container', volume: ['files:/srv'], hint: otherThan(node) })
  await cluster.run('start', { names: ['next'] })
  t.match([cluster.vm('next'), cluster.vm('volume.files')], [{ parent: node }, { parent: node, install: 1 }])
  t.match(await cluster.role.ask('volume-remove', { name: 'cache' }), { note: /kept on . for 7 days/ })
})

t.test('an invalid mount or disk is refused, and no volume is created', async t => {
  await cluster.run('define', { name: 'far', driver: 'container', hint: otherThan(cluster.vm('next').parent) })
  await cluster.run('start', { names: ['far'] })
  const before = cluster.rows
  await t.rejects(define('far', 'new:/new', 'files:/srv'), /is on . with next; first run: hivemind vm migrate far/)
  await t.rejects(define('x', 'new:/srv', 'files:/srv'), /two volumes are mounted at/)
  await t.rejects(cluster.run('define', { name: 'x', volume: ['new:/srv'] }), /only containers have volumes/)
  await t.rejects(cluster.role.ask('volume-define', { name: 'files', size: '1G' }), /can only grow/)
  await t.rejects(cluster.role.ask('volume-define', { name: 'new', size: '1M' }), /at least 16M/)
  await t.rejects(cluster.run('start', { names: ['volume.files'] }), /is a volume/)
  t.same(cluster.rows, before)
  t.match(await cluster.role.ask('volume-define', { name: 'files', size: '3G' }), { state: /^changed$/ })
})

t.test('vm define names the directories in which an image keeps data, unless they are in a volume', async t => {
  const definition = { sha256: 'a'.repeat(64), bytes: 1, format: 'rootfs', volumes: ['/var/lib/db/', '/srv/files'] }
  const image = { id: 'I1', kind: 'image', name: 'db', definition, tags: {}, parent: '', keys: [], version: 1 }
  cluster.role.apply({ resources: [...cluster.role.resources, image] })
  await cluster.role.settled()
  const { note } = (await cluster.run('define', {
    name: 'db',
    driver: 'container',
    image: 'db',
    volume: ['files:/srv']
  })) as { note: string }
  t.match(note, /^its image keeps data in [^;]*; to keep it: --volume NAME:.var.lib.db$/)
})

/** Let the node `c` keep disks. */
function keep(id: string, name: string, definition: Record<string, unknown>): void {
  const kept = { id, name, why: '', install: 1, origin: 0, run: null, isShared: false, addresses: [], deleteAt: 0 }
  const saved = savedFacts({ row: { id, kind: 'vm', name, definition, tags: {} }, needs: [] })
  cluster.more['c'] = { ...cluster.more['c'], ...Object.fromEntries(saved), [factName(id)]: { state: 'stopped', kept } }
  cluster.update()
}

async function adopt(input: Record<string, unknown>): Promise<void> {
  const before = cluster.rows.length
  const timer = setInterval(() => {
    if (cluster.rows.length > before) delete cluster.more['c']
    cluster.update()
  }, 10)
  await cluster.run('adopt', input).finally(() => clearInterval(timer))
}

t.test('a container is adopted with its own volumes, also when another one has taken a name', async t => {
  keep('K1', 'shop', { driver: 'container', volumes: ['orders:/orders', 'files:/srv'].map(parseMount) })
  keep('K2', 'volume.orders', volumeDefinition(16, 'local'))
  keep('K3', 'volume.files', volumeDefinition(16, 'local'))
  await adopt({ names: ['shop'] })
  t.same(cluster.vm('shop').volumes?.map(formatMount), ['orders:/orders', 'shop-files:/srv'])
  t.same(
    ['volume.orders', 'volume.shop-files'].map(name => cluster.vm(name).id),
    ['K2', 'K3']
  )
})

t.test('a new volume mentions a kept one of its name, which can be adopted as another volume', async t => {
  keep('K4', 'volume.logs', volumeDefinition(16, 'local'))
  t.match(await define('logger', 'logs:/logs'), { note: /c keeps an earlier volume of that name/ })
  await adopt({ names: ['volume.logs'], as: 'old-logs' })
  t.match(await cluster.role.ask('volume-show', { name: 'old-logs' }), { id: 'K4' })
})

t.test('a volume is not made afresh while a node keeps what was written since the backup', async t => {
  keep(cluster.vm('volume.logs').id, 'volume.logs', volumeDefinition(16, 'local'))
  await cluster.run('start', { names: ['logger'], detach: true })
  await settle()
  t.match([cluster.vm('logger'), cluster.vm('volume.logs')], [{ installed: true }, { installed: false }])
})

t.test('on a shared storage, a container restarts elsewhere with its volume when its node is off', async t => {
  await cluster.run('define', {
    name: 'mail',
    driver: 'container',
    volume: ['spool:/spool'],
    storage: 'san',
    'when-lost': 'restart',
    hint: 'b'
  })
  await cluster.run('start', { names: ['mail'] })
  await settle()
  t.equal(nodesOf(['mail', 'volume.spool']), 'b')
  cluster.nodes[1]!.reachable = false
  await settle()
  t.equal(nodesOf(['mail', 'volume.spool']), 'b', 'not while it may still write')
  const definition = { node: 'b', isOff: true }
  const fence = { id: 'F1', kind: 'fence', name: 'b', definition, tags: {}, parent: '', keys: [], version: 1 }
  cluster.role.apply({ resources: [...cluster.role.resources.filter(({ kind }) => kind !== 'fence'), fence] })
  await settle()
  t.match(nodesOf(['mail', 'volume.spool']), /^[ac]$/)
  t.match(cluster.vm('volume.spool'), { install: 1, move: 0 })
})
