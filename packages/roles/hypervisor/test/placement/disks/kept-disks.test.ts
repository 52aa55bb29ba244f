/** Disks that the log does not describe, with both roles: what keeps them, brings them back, and deletes them. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { until } from '../../../../../../test/rig/until.ts'
import { role as hypervisor } from '../../../src/hypervisor/index.ts'
import { role as placement } from '../../../src/placement/index.ts'
import { GUESTS, HYPERVISORS } from '../../../src/shared/facts.ts'
import { readSaved, savedFacts } from '../../../src/shared/kept.ts'
import { randomFrom } from '../../model/random.ts'

const directory = mkdtempSync(join(tmpdir(), 'hm-kept-'))
const sleeper = fileURLToPath(import.meta.resolve('../../support/sleeper-driver.ts'))
const self = { id: 'A', name: 'a' }
const storages = { san: { path: join(directory, 'san'), shared: true } }
process.chdir(directory) // As the agent starts a role.

/** One node that holds both roles. */
class Cluster {
  readonly node
  readonly log
  readonly #timer = setInterval(() => this.#pass(), 10)
  #seq = 0

  constructor(id: string, resources: readonly ResourceRow[] = [], keepRemovedDays = 7, settings = {}) {
    const cluster = { id, name: id }
    const config = { drivers: { sleeper }, port: 0, reservedMiB: 0, storages, keepRemovedDays, ...settings }
    this.node = harness(hypervisor, { config, self, cluster })
    this.log = harness(placement, { self, cluster, secrets: {} })
    for (const role of [this.node, this.log]) role.apply({ resources }).grant()
  }

  #pass(): void {
    const said = { origin: 'A', boot: 1, seq: ++this.#seq, at: 0 }
    const feeds = [GUESTS, HYPERVISORS].map(topic => ({ topic, ...said, facts: this.node.published.get(topic) ?? {} }))
    this.log.apply({ members: [{ ...self, addresses: [], reachable: true, publishes: [HYPERVISORS] }], feeds })
    // Networks need root.
    this.node.apply({ resources: this.log.resources.filter(({ kind }) => kind === 'vm' || kind === 'image') })
  }

  async run(command: string, input: object = {}): Promise<unknown> {
    return await lines(await this.log.ask(`vm-${command}`, input))
  }

  async kept(count: number): Promise<unknown> {
    for (; ; await delay(10)) {
      const all = (await this.run('disks')) as readonly unknown[]
      if (all.length === count) return all
    }
  }

  /** @returns the file that it writes to */
  async install(name: string, more: object = {}): Promise<string> {
    await this.run('define', { name, driver: 'sleeper', memory: '8M', disk: '1M', ...more })
    await this.run('provision', { names: [name] })
    const { id, definition } = this.row(name)
    const path = join(directory, definition['storage'] === 'san' ? 'san' : 'disks', id, 'root')
    writeFileSync(path, `rows of ${name}`)
    return path
  }

  row(name: string): ResourceRow {
    const row = this.log.resources.find(one => one.name === name)
    if (row === undefined) throw new Error(`the log has no ${name}`)
    return row
  }

  async discard(guest: string): Promise<void> {
    const { on: _, ...input } = (await this.run('discard', { guest, name: guest, force: true })) as { on: string }
    await lines(await this.node.ask('discard', input))
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    for (const role of [this.node, this.log]) await role.revoke('stopping')
  }
}

async function lines(answer: unknown): Promise<unknown> {
  if (!(Symbol.asyncIterator in Object(answer))) return answer
  const all: unknown[] = []
  for await (const line of answer as AsyncIterable<unknown>) all.push(line)
  return all
}

const sha256 = 'a'.repeat(64)
mkdirSync(join(directory, 'images'))
writeFileSync(join(directory, 'images', sha256), Buffer.concat([Buffer.alloc(257), Buffer.from('ustar'.padEnd(255))]))
const row = { tags: {}, keys: [], parent: '', version: 1 }
const image = { ...row, id: 'I1', kind: 'image', name: 'tools', definition: { sha256, bytes: 512, format: 'rootfs' } }

let cluster = new Cluster('first', [image])
t.teardown(async () => {
  await cluster.stop()
  process.chdir('/')
  rmSync(directory, { recursive: true })
})

async function replaceLog(id: string, rows: readonly ResourceRow[], keepRemovedDays = 7): Promise<void> {
  await cluster.stop()
  cluster = new Cluster(id, rows, keepRemovedDays)
}

const text = (path: string): string => readFileSync(path, 'utf8')

t.test('an undefined guest is listed, and comes back with all of its definition', async t => {
  const disk = await cluster.install('web', { image: 'tools', 'user-data': 'x'.repeat(11_000), tags: ['app=shop'] })
  t.match(await cluster.run('undefine', { names: ['web'] }), [{ note: /for 7 days; to undo: hivemind vm adopt web/ }])
  t.match(await cluster.kept(1), [{ name: 'web', node: 'a', why: 'it was undefined', expiresAt: /^20/ }])
  t.same([await cluster.log.problems(), cluster.node.observed['A']], [[], undefined])
  await t.rejects(cluster.run('adopt', { names: ['*'] }), /released deliberately/, '"*" does not bring it back')
  await cluster.run('define', { name: 'web' })
  await t.rejects(cluster.run('adopt', { names: ['web'] }), /there is another guest "web"; choose a name with --as/)
  await cluster.run('adopt', { names: ['web'], as: 'shop' })
  t.match(cluster.row('shop'), { tags: { app: 'shop' }, definition: { userData: 'x'.repeat(11_000) } })
  t.same([await cluster.run('disks'), text(disk)], [[], 'rows of web'])
})

t.test('a new cluster adopts the guests of a node, also stopped ones and shared disks, with their images', async t => {
  const disk = await cluster.install('db', { storage: 'san' })
  await cluster.run('start', { names: ['db'] })
  const pidFile = join(directory, 'guests', cluster.row('db').id, 'pid')
  const pid = text(pidFile)
  await replaceLog('second', [], 0)
  t.match(await cluster.kept(2), [
    { name: 'db', state: 'running', expiresAt: null },
    { name: 'shop', expiresAt: null }
  ])
  t.match(await cluster.log.problems(), [{ type: 'kept-disks' }, { type: 'kept-disks' }])
  t.same((cluster.node.observed['A'] as { data: string[] }).data.toSorted(), ['vm/db', 'vm/shop'], 'the node must stay')
  await cluster.run('adopt', { names: ['*'] })
  t.match(cluster.row('tools'), image)
  await cluster.run('start', { names: ['db', 'shop'] })
  t.same([text(pidFile), text(disk)], [pid, 'rows of db'], 'what ran goes on')
  await cluster.run('stop', { names: ['db', 'shop'] })
})

for (const [title, id] of [
  ['another log', 'third'],
  ['a log that was put back', 'third']
] as const) {
  t.test(`${title} does not install over newer disks`, async t => {
    const backup = cluster.log.resources
    await cluster.run('provision', { names: ['shop'], name: ['shop'] })
    const disk = join(directory, 'disks', cluster.row('shop').id, 'root')
    writeFileSync(disk, 'newer rows')
    await replaceLog(id, backup, 0)
    t.match(await cluster.kept(1), [{ name: 'shop', why: 'the log is older than they are' }])
    for (const _ of [1, 2]) await cluster.run('provision', { names: ['shop'], name: ['shop'], detach: true })
    await cluster.run('adopt', { names: ['shop'] })
    t.equal(text(disk), 'newer rows', 'also not when it uses their number again, or a higher one')
  })
}

t.test('disks expire after vm undefine, and not because their resource is gone', async t => {
  const db = cluster.row('db')
  const shop = cluster.row('shop')
  await replaceLog(
    'third',
    cluster.log.resources.filter(one => one.id !== shop.id),
    0
  )
  await cluster.kept(1)
  await cluster.run('undefine', { names: ['db'] })
  await until(() => !existsSync(join(directory, 'guests', db.id)))
  t.notOk(existsSync(join(directory, 'san', db.id, 'root')))
  t.match(await cluster.kept(1), [{ name: 'shop', expiresAt: null }])
  await t.rejects(cluster.run('discard', { guest: 'shop' }), /To confirm it, add: --name shop/)
  await cluster.discard('shop')
  t.notOk(existsSync(join(directory, 'disks', shop.id)))
})

t.test('disks of release 0.1.1 are used if the log describes them, and kept if it does not', async t => {
  for (const id of ['V1', 'V2', 'V3']) {
    const record = { name: id, driver: 'sleeper', storage: 'local', install: 2, removedAt: id === 'V3' ? 1 : 0 }
    for (const [path, content] of [
      [`guests/${id}/guest.json`, JSON.stringify(record)],
      [`disks/${id}/root`, id]
    ] as const) {
      mkdirSync(join(directory, path, '..'))
      writeFileSync(join(directory, path), content)
    }
  }
  const old = (id: string, install: number): ResourceRow => ({
    ...row,
    id,
    kind: 'vm',
    name: id,
    parent: 'A',
    definition: { driver: 'sleeper', installed: true, install }
  })
  await replaceLog('third', [old('V1', 2), old('V2', 1)], 0)
  t.match(await cluster.kept(2), [{ name: 'V2' }, { name: 'V3', expiresAt: null }])
  await cluster.run('adopt', { names: ['*'] })
  await cluster.run('start', { names: ['*'] })
  await cluster.run('stop', { names: ['*'] })
  for (const id of ['V1', 'V2', 'V3']) t.equal(text(join(directory, 'disks', id, 'root')), id)
})

for (const [name, isRestored] of [
  ['lost', false],
  ['restored', true]
] as const) {
  t.test(`shared guests of release 0.1.1 stay when their node has another id, and the log is ${name}`, async t => {
    const up = `${name}-up`
    const down = `${name}-down`
    for (const guest of [up, down]) await cluster.install(guest, { storage: 'san' })
    await cluster.run('start', { names: [up] })
    const rows = [up, down].map(guest => ({ ...cluster.row(guest), parent: '' }))
    const others = cluster.log.resources.filter(one => !rows.some(({ id }) => id === one.id))
    await cluster.stop()
    for (const { id } of rows) {
      const path = join(directory, 'guests', id, 'guest.json')
      writeFileSync(path, JSON.stringify({ ...JSON.parse(text(path)), claimedAs: undefined, followedLog: undefined }))
      writeFileSync(join(directory, 'san', `${id}.install`), '1 FORMER')
      rmSync(join(directory, 'san', `${id}.json`))
    }
    cluster = new Cluster('third', isRestored ? [...others, ...rows] : others)
    t.match(await cluster.kept(2), [
      { name: down, state: 'stopped' },
      { name: up, state: 'running' }
    ])
    await cluster.run('adopt', { names: [up] })
    const refusal = /the id FORMER was the last to use the shared disks of .*, and may still write/
    await t.rejects(cluster.run('adopt', { names: [down] }), refusal)
    await t.rejects(cluster.run('discard', { guest: down, name: down }), refusal)
    await cluster.run('adopt', { names: [down], force: true })
    await cluster.run('stop', { names: [up] })
    t.same(
      rows.map(({ id }) => text(join(directory, 'san', id, 'root'))),
      [`rows of ${up}`, `rows of ${down}`]
    )
  })
}

t.test('a node that lacks the disks of a guest makes no empty ones', async t => {
  await replaceLog('third', cluster.log.resources)
  const definition = { driver: 'sleeper', installed: true, install: 1, made: 1, wanted: 'running', run: 1 }
  cluster.log.apply({
    resources: [...cluster.log.resources, { ...row, id: 'V4', kind: 'vm', name: 'V4', parent: 'A', definition }]
  })
  await until(async () => /its disks are not on this node/.test(JSON.stringify(await cluster.node.problems())))
  t.notOk(existsSync(join(directory, 'disks/V4/root')))
})

t.test('a saved definition of any size is read back from facts completely, or not at all', async t => {
  const random = randomFrom(1)
  for (const length of [0, 100, 9_000, 40_000]) {
    const userData = Array.from({ length }, () => String.fromCodePoint(32 + Math.floor(random() * 900))).join('')
    const saved = { row: { id: 'V1', kind: 'vm', name: 'web', tags: {}, definition: { userData } }, needs: [] }
    const facts = savedFacts(saved)
    t.same(readSaved('V1', Object.fromEntries(facts)), saved)
    t.equal(readSaved('V1', Object.fromEntries(facts.slice(0, -1))), null)
  }
})

t.test('a node that keeps disks reports that it does not use a new directory', async t => {
  await cluster.stop()
  cluster = new Cluster('last', [], 7, { directory: join(directory, 'second-disk') })
  await cluster.node.settled()
  const { cause } = (await cluster.node.problems()).find(({ type }) => type === 'directory-unused') ?? {}
  t.equal(cause, `a does not use the new "directory" setting yet, because it has guests or kept disks in ${directory}`)
})
