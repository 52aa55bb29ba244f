/** The role `placement` and its commands, with nodes that do at once what they are told. */
import { join } from 'node:path'
import { LONG_ARGUMENTS } from '@hivemind/contracts'
import t from 'tap'
import { reviseVm } from '../../src/placement/guests/revisions.ts'
import { ClusterCapacity } from '../../src/placement/scheduler/rank.ts'
import { scorers } from '../../src/placement/scheduler/scorers.ts'
import type { Host } from '../../src/placement/view.ts'
import { factName, guestFact } from '../../src/shared/facts.ts'
import { restoreVm } from '../../src/shared/vm.ts'
import { Cluster } from './placement-cluster.ts'

const cluster = new Cluster()
t.teardown(async () => await cluster.role.stop())

t.test('a guest is defined, started on the best node, moved, and removed', async t => {
  const defined = await cluster.run('define', { name: 'web', memory: '2G', cpus: 2, tags: ['service=web'] })
  t.match(defined, { state: 'defined' })
  t.equal(cluster.vm('web').memoryMiB, 2_048)
  const lines = (await cluster.run('start', { names: ['web'] })) as string[]
  t.match(lines.at(-1), /^web: running on [abc]$/)
  t.notMatch(lines.join(), 'no node can run it')
  t.match(await cluster.run('define', { name: 'web', memory: '4G' }), { note: /next start/ })
  const from = cluster.vm('web').parent
  t.match(((await cluster.run('migrate', { names: ['web'] })) as string[]).at(-1), /^web: running on/)
  t.not(cluster.vm('web').parent, from)
  await t.rejects(cluster.run('undefine', { names: ['web'] }), /web is running; shut it down first/)
  await cluster.run('shutdown', { names: ['web'] })
  t.match(await cluster.run('undefine', { names: ['web'] }), [{ state: 'undefined', note: /kept on . for 7 days/ }])
  t.same(cluster.rows, [])
})

t.test('a command that deletes data needs the names of the guests repeated', async t => {
  await cluster.run('define', { name: 'db' })
  await cluster.run('start', { names: ['db'] })
  await t.rejects(cluster.run('provision', { names: ['db'] }), /repeat the names: .* --name db/)
  t.equal(cluster.vm('db').install, 1)
  await t.rejects(cluster.run('deprovision', { names: ['db'], name: ['db'] }), /db is running; shut it down first/)
  await cluster.run('provision', { names: ['db'], name: ['db'] })
  t.equal(cluster.vm('db').install, 2)
  await t.rejects(cluster.run('stop', { names: ['bd'] }), /there is no guest "bd"; did you mean "db"\? Nothing was/)
})

t.test('guests with the same tag are on different nodes, and only where they can run', async t => {
  for (const name of ['s-1', 's-2', 's-3']) await cluster.run('define', { name, tags: ['service=shop'] })
  await cluster.run('start', { names: ['s-*'] })
  t.equal(new Set(['s-1', 's-2', 's-3'].map(name => cluster.vm(name).parent)).size, 3)
  cluster.nodes[2]!.tags = { zone: 'ams' }
  cluster.update()
  t.match(await cluster.run('place', { name: 'new', explain: true, 'node-tags': 'zone=ams', memory: '4G' }), [
    { node: 'c', reasons: /of its memory/ },
    { node: 'a', score: null, reasons: 'it does not match zone=ams' },
    {}
  ])
  await t.rejects(cluster.run('place', { name: 'new', memory: '64G' }), /no node can run new/)
})

t.test('a guest of an unreachable node is unknown, and a drained node gets rid of its guests', async t => {
  const node = cluster.nodes.find(({ id }) => id === cluster.vm('s-1').parent)!
  node.reachable = false
  cluster.update()
  await cluster.role.settled()
  t.match(await cluster.run('list', { name: 's-1' }), [{ state: 'unknown', node: node.id, problem: /is unreachable/ }])
  node.reachable = true
  node.isDraining = true
  while (cluster.rows.some(({ parent }) => parent === node.id)) {
    cluster.update()
    await cluster.role.settled()
  }
  node.isDraining = false
  cluster.update()
  await cluster.role.settled()
  t.match(await cluster.run('list', { name: 's-1' }), [{ state: 'running' }])
})

t.test('a guest with disks uses another image only after it is installed again', async t => {
  const definition = { sha256: 'ab'.repeat(32), bytes: 1, format: 'raw' }
  const image = { id: 'I1', kind: 'image', name: 'new', definition, tags: {}, parent: '', keys: [], version: 1 }
  cluster.role.apply({ resources: [...cluster.role.resources, image] })
  t.match(await cluster.run('define', { name: 's-3', image: 'new' }), { note: /its disks stay; .* provision s-3/ })
  t.match(await cluster.run('define', { name: 's-3', cpus: 2 }), { note: /it is running; the change applies/ })
})

t.test('a guest only starts if its node has the memory', async t => {
  for (const name of ['large-1', 'large-2']) {
    await cluster.run('define', { name, memory: '5G', hint: 'a' })
    await cluster.run('start', { names: [name] })
    await cluster.run('shutdown', { names: [name] })
  }
  t.same(
    ['large-1', 'large-2'].map(name => cluster.vm(name).parent),
    ['a', 'a']
  )
  await t.rejects(cluster.run('start', { names: ['large-*'] }), /large-2 has \d+ MiB .* vm migrate large-2/)
  t.match(cluster.vm('large-1'), { wanted: 'stopped' })
  await cluster.run('migrate', { names: ['large-2'] })
  await cluster.run('start', { names: ['large-*'] })
  for (const name of ['large-1', 'large-2']) await cluster.run('stop', { names: [name] })
})

t.test('an order that is given while placement decides is not lost', async t => {
  await cluster.run('define', { name: 'busy' })
  await cluster.run('start', { names: ['busy'] })
  const { id, parent, run } = cluster.vm('busy')
  const row = cluster.rows.find(one => one.id === id)!
  // Its node says that it has shut itself down, and somebody reboots it before placement has written that.
  cluster.more[parent] = { [factName(id)]: { state: 'stopped', install: 1, run: 0, ended: run } }
  cluster.update()
  const definition = { ...row.definition, run: run + 1 }
  cluster.role.apply({
    resources: cluster.role.resources.map(one =>
      one.id === id ? { ...row, definition, version: row.version + 1 } : one
    )
  })
  await cluster.role.settled()
  delete cluster.more[parent]
  t.match(cluster.vm('busy'), { wanted: 'running', run: run + 1 })
})

t.test('the driver and the storage of a guest stay while it has disks', async t => {
  await t.rejects(cluster.run('define', { name: 's-1', storage: 'san' }), /in the storage local.* vm deprovision s-1/)
  await cluster.run('define', { name: 'fresh', storage: 'san' })
  t.match(await cluster.run('define', { name: 'fresh', storage: 'local' }), { state: /^changed$/ })
  t.match(await cluster.run('define', { name: 'fresh', storage: 'local' }), { state: 'unchanged' })
})

t.test('the disk of a guest can grow, and not shrink', async t => {
  await cluster.run('define', { name: 's-1', disk: '3G' })
  await t.rejects(cluster.run('define', { name: 's-1', disk: '2G' }), /the disk root of s-1 has 3072 MiB, .*shrink/)
  await cluster.run('define', { name: 'fresh', disk: '3G' })
  t.match(await cluster.run('define', { name: 'fresh', disk: '2G' }), { state: /^changed$/ })
})

t.test('a scorer that fails does not keep guests from their nodes', async t => {
  await cluster.role.settled()
  t.match(await scorers.load('/nonexistent/scorer.js'), /the scorer \/nonexistent\/scorer.js is not used: /)
  const code = 'export const score = () => { throw new Error("no data") }'
  const path = join(t.testdir({ 'scorer.mjs': code }), 'scorer.mjs')
  t.equal(await scorers.load(path), '')
  t.match(await cluster.run('place', { name: 'new' }), [{ score: Number, reasons: /the scorer failed: no data/ }])
  t.equal(await scorers.load(''), '')
})

t.test('nodes that refuse a guest for the same reason are named together', async t => {
  const hosts = new Map(
    [...'abcdefg'].map((id): [string, Host] => [
      id,
      {
        id,
        name: id,
        reachable: id !== 'g',
        isDraining: true,
        tags: {},
        fence: null,
        offer: null,
        guests: new Map()
      }
    ])
  )
  const refusal = new ClusterCapacity({ hosts, vms: new Map() }).explainRefusal(restoreVm('V', 'web', {}))
  t.match(refusal, /^a, b, c, d and 2 more: [^;]+; g: [^;]*unreachable[^;]*$/)
})

t.test('a guest does not move to a node that is lost at the last moment', t => {
  const guests = new Map([['v', guestFact.parse({ state: 'migrating', install: 1, exchanged: 'live-1' })]])
  const revised = (reachable: boolean, parent = 'a') => {
    const [a, b] = ['a', 'b'].map(
      (id): Host => ({
        id,
        name: id,
        reachable: id === 'a' || reachable,
        isDraining: false,
        tags: {},
        fence: null,
        offer: null,
        guests
      })
    ) as [Host, Host]
    const view = {
      hosts: new Map([
        ['a', a],
        ['b', b]
      ]),
      vms: new Map()
    }
    return reviseVm({ ...restoreVm('V', 'web', { moveTo: 'b', move: 1 }), parent }, view, new ClusterCapacity(view))
  }
  t.match(revised(true), { parent: 'b', change: { moveTo: '', moved: 1 } })
  t.match(revised(false), { parent: undefined, change: { moveTo: '', problem: /b is unreachable/ } })
  t.match(revised(true, 'b'), { parent: undefined, change: { moveTo: '' } }, 'it is there already')
  t.end()
})

t.test('a task gives its order once', async t => {
  const { run } = cluster.vm('s-2')
  const timer = setInterval(() => cluster.update(), 10)
  t.teardown(() => clearInterval(timer))
  for (const attempt of [1, 2]) await cluster.role.act('reboot', { name: 's-2' }, { task: 'T1', attempt })
  t.equal(cluster.vm('s-2').run, run + 1)
})

t.test('a running guest without a resource is adopted', async t => {
  await cluster.role.ask('network-add', { name: 'lan', subnet: '10.0.0.0/24' })
  const networks = [{ network: 'lan', address: '10.0.0.9', mac: '02:00:00:00:00:09' }]
  const definition = { memoryMiB: 128, networks, moveTo: 'b', hint: 'b' }
  const unknown = { id: 'R77', name: 'db', adopt: true, definition }
  cluster.more['a'] = { r77: { state: 'running', install: 3, run: 5, unknown } }
  cluster.update()
  await cluster.role.settled()
  delete cluster.more['a']
  t.match(cluster.vm('db-r77'), {
    id: 'R77',
    parent: 'a',
    wanted: 'running',
    run: 5,
    install: 3,
    memoryMiB: 128,
    moveTo: '',
    hint: ''
  })
  t.same(cluster.rows.find(({ id }) => id === 'R77')?.keys, ['ip-10.0.0.9', 'mac-02:00:00:00:00:09'])
})

t.test('guests of a lost node start elsewhere when it is certainly off, and their disks are shared', async t => {
  await cluster.run('define', { name: 'ha', storage: 'san', 'when-lost': 'restart' })
  await cluster.run('start', { names: ['ha'] })
  const lost = cluster.vm('ha').parent
  const node = cluster.nodes.find(({ id }) => id === lost)
  if (node === undefined) throw new Error('it is on no node')
  await t.rejects(cluster.run('fence', { node: lost, reason: 'test' }), /is reachable, so its guests are still running/)
  node.reachable = false
  cluster.update()
  await cluster.role.settled()
  t.match(await cluster.run('list', { name: 'ha' }), [{ state: 'unknown' }])
  t.equal(cluster.vm('ha').parent, lost)
  await cluster.run('fence', { node: lost, reason: 'its power supply is unplugged' })
  await cluster.role.settled()
  t.not(cluster.vm('ha').parent, lost)
  const isFenced = (): boolean => cluster.role.resources.some(({ kind }) => kind === 'fence')
  t.ok(isFenced())
  node.reachable = true
  cluster.update()
  while (isFenced()) await cluster.role.settled()
})

t.test('thousands of guests are listed, all or some', async t => {
  const row = { kind: 'vm', definition: {}, tags: {}, parent: '', keys: [], version: 1 }
  const many = Array.from({ length: 6_000 }, (_, at) => ({
    ...row,
    id: `L${at}`,
    name: `many-${'x'.repeat(50)}-${at}`
  }))
  cluster.role.apply({ resources: [...cluster.role.resources, ...many] })
  t.match(await cluster.run('list', { name: 'many-*' }), { length: 6_000 })
  t.match(await cluster.run('list', { name: 'many-*-17' }), [{ state: 'stopped' }])
})

t.test('an entry point that release 0.1.7 cannot read is refused until the upgrade is finished', async t => {
  const cluster = new Cluster()
  t.teardown(async () => await cluster.role.stop())
  const entrypoint = ['x'.repeat(5_000)]
  const define = async () =>
    await cluster.run('define', { name: 'long', driver: 'container', entrypoint }, { asker: { permission: 'admin' } })
  await t.rejects(define(), /release 0\.1\.7 .* hivemind upgrade finish/)
  cluster.role.apply({ capabilities: [LONG_ARGUMENTS] })
  await define()
  t.strictSame(cluster.vm('long').entrypoint, entrypoint)
})
