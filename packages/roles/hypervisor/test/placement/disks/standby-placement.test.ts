/** `placement` gives volumes standbys, guards them, tells what is wrong with them, and promotes them. */

import { setTimeout as delay } from 'node:timers/promises'
import { ADMIN_ONLY_MARK, PROTECTED_VOLUMES } from '@hivemind/contracts'
import t, { type Test } from 'tap'
import { lossBeginOf } from '../../../src/placement/standbys/promotion.ts'
import { factName } from '../../../src/shared/facts.ts'
import { FENCE_KIND } from '../../../src/shared/fence.ts'
import { isStandby, type PublishedVm, type Standby } from '../../../src/shared/vm.ts'
import { PROTECTION_FEATURE } from '../../../src/shared/volume.ts'
import { Cluster } from '../placement-cluster.ts'

const YEAR_MS = 365 * 86_400_000
const OFFER = { features: [PROTECTION_FEATURE], keptDisks: 0 }

class StandbyCluster extends Cluster {
  /** The moment of the data that standbys report. */
  receivedAt = Date.now()

  get standbys(): readonly PublishedVm[] {
    return this.rows.map(({ name }) => this.vm(name)).filter(isStandby)
  }
  /** The nodes of the standbys, with a question mark for an incomplete one. */
  get sites(): string {
    return this.standbys.map(({ parent, made }) => (made ? parent : `${parent}?`)).join()
  }

  set(node: string, state: object): void {
    Object.assign(this.nodes.find(({ id }) => id === node) ?? {}, state)
    this.update()
  }

  /** Let the nodes make their transfers. */
  async until(isSo: () => boolean): Promise<void> {
    const endMs = performance.now() + 60_000
    do {
      if (performance.now() > endMs) throw new Error(`never: ${isSo}\n${JSON.stringify(this.rows)}`)
      const vms = this.rows.map(({ name }) => this.vm(name)).filter(vm => vm.installed && (vm.follows ?? vm.removed))
      for (const { id: node } of this.nodes) {
        this.more[node] = Object.fromEntries(
          vms
            .filter(({ parent }) => parent === node)
            .map(({ id, follows }) => {
              const received = { at: this.receivedAt, handover: follows?.handover }
              return [factName(id), { state: 'stopped', install: 1, ...(follows ? { received } : { mayExpire: true }) }]
            })
        )
      }
      this.update()
      await delay(5)
    } while (!isSo())
  }

  async runsOn(node: string): Promise<void> {
    await this.until(
      () =>
        ['db', 'volume.data', 'volume.logs'].every(name =>
          this.rows.some(row => row.name === name && row.parent === node && !row.definition['moveTo'])
        ) && this.vm('db').wanted === 'running'
    )
  }

  async problems(): Promise<readonly unknown[]> {
    return (await this.role.problems()).filter(({ type }) => type !== 'not-as-ordered' && type !== 'drain-pause')
  }
}

/** The container `db` runs on b with two volumes. Only c is in another zone. */
async function running(t: Test, offerOfC: object = {}): Promise<StandbyCluster> {
  const cluster = new StandbyCluster()
  t.teardown(async () => await cluster.role.stop())
  Object.assign(cluster.offers, { a: OFFER, b: OFFER, c: { ...OFFER, ...offerOfC } })
  await t.rejects(cluster.role.ask('volume-define', { name: 'data', standby: '1h' }), /upgrade finish/)
  cluster.role.apply({ capabilities: [PROTECTED_VOLUMES] })
  cluster.set('c', { tags: { zone: 'fra' } })
  await cluster.role.ask('volume-define', { name: 'data', standby: '1h', backup: 'daily' })
  await cluster.role.ask('volume-define', { name: 'logs', standby: '2h' })
  await cluster.run('define', { name: 'db', driver: 'container', volume: ['data:/data', 'logs:/logs'], hint: 'b' })
  await cluster.run('start', { names: ['db'] })
  await cluster.until(() => /^(.),\1$/.test(cluster.sites))
  return cluster
}

t.test('placement sleeps only while all guests are as ordered and no standby ages', async t => {
  const sleeps = async ({ role }: Cluster): Promise<boolean> => {
    await role.settled()
    return (await role.sleepsUntil()) > 0
  }
  t.notOk(await sleeps(await running(t)))
  const plain = new StandbyCluster()
  t.teardown(async () => await plain.role.stop())
  await plain.role.ask('volume-define', { name: 'data' })
  await plain.run('define', { name: 'db', driver: 'container', volume: ['data:/data'], hint: 'b' })
  await plain.run('start', { names: ['db'] })
  t.ok(await sleeps(plain))
  plain.set('b', { reachable: false })
  t.notOk(await sleeps(plain))
})

t.test('standbys go to another zone, unless only a node of the same zone has room for the container', async t => {
  const cluster = await running(t)
  const standby = { node: 'c', receivedAt: cluster.receivedAt, everySeconds: 3_600, isBehind: false }
  const listed = (await cluster.role.ask('volume-list', {})) as ReadonlyArray<{ standby: unknown }>
  t.same(
    listed.map(one => one.standby),
    [standby, standby]
  )
  t.same(await cluster.problems(), [])
  t.equal((await running(t, { memoryMiB: 100 })).sites, 'a,a')
})

t.test('nobody can mount, order or remove a standby, and it ends with its setting', async t => {
  const cluster = await running(t)
  const [{ name, volumeName }] = cluster.standbys as [PublishedVm & Standby]
  await t.rejects(
    cluster.run('define', { name: 'x', driver: 'container', volume: [`${volumeName}:/x`] }),
    /is a standby/
  )
  await t.rejects(cluster.run('migrate', { names: [name] }), /is a standby/)
  await t.rejects(cluster.role.ask('volume-remove', { name: volumeName }), /is a standby/)
  await t.rejects(cluster.role.ask('volume-define', { name: volumeName, backup: 'daily' }), /is a standby/)
  await t.rejects(cluster.role.ask('volume-define', { name: 'data', standby: '1s' }), /from 5s to 1d/)
  await cluster.role.ask('volume-define', { name: 'logs', standby: 'none' })
  await cluster.until(() => cluster.sites === 'c')
  t.match(await cluster.problems(), [{ type: 'standby-unusable', remedy: /volume define logs --standby 3600s/ }])
  await t.rejects(cluster.role.ask('volume-promote', { name: 'data' }), /logs, which has no standby/)
})

t.test('a standby that is behind is a problem, and its age a metric', async t => {
  const cluster = await running(t)
  cluster.receivedAt -= 40_000_000
  await cluster.until(() => true)
  t.match(await cluster.problems(), [{ type: 'standby-behind', cause: /on c is behind/ }])
  t.match(JSON.stringify(await cluster.role.metrics()), /standby_age_seconds.*"data".*\b4\d{4}\b/)
})

t.test('the problem of a lost node suggests a promotion, which reinstalls the container at the standbys', async t => {
  const cluster = await running(t)
  const { id } = cluster.vm('volume.data')
  cluster.set('b', { reachable: false })
  t.match(await cluster.problems(), [
    {
      type: 'volume-lost',
      cause: /volume (data|logs), together with (logs|data), is on b/,
      remedy: /written after .*Z: hivemind volume promote/
    }
  ])
  await t.rejects(cluster.role.ask('volume-promote', { name: 'data', lossless: true }), /would be lost/)
  const plan = { from: 'b', to: 'c', losesAfter: cluster.receivedAt, reinstalls: ['db'] }
  t.match(await cluster.role.ask('volume-promote', { name: 'data' }, { dryRun: true }), plan)
  t.match(await cluster.role.ask('volume-promote', { name: 'data' }), plan)
  await cluster.runsOn('c')
  t.match(cluster.vm('volume.data'), { backup: 'daily', replaced: { last: { id, node: 'b' } } })
  t.equal(cluster.vm('volume.logs').standbySeconds, 7_200)
  await cluster.until(() => cluster.sites === 'a,a')
})

t.test('an operator drops the last changes of an admin-only volume only if its node is away', async t => {
  const cluster = await running(t)
  const resources = cluster.role.resources.map(row =>
    row.name === 'volume.logs' ? { ...row, version: row.version + 1, tags: { ...row.tags, ...ADMIN_ONLY_MARK } } : row
  )
  cluster.role.apply({ resources })
  const promote = async (force: boolean, permission: 'operator' | 'admin' = 'operator'): Promise<unknown> =>
    await cluster.role.ask('volume-promote', { name: 'data', force }, { dryRun: true, asker: { permission } })
  await t.rejects(promote(true), /volume.logs is admin-only/)
  await t.resolves(promote(true, 'admin'))
  await t.resolves(promote(false), 'a switchover loses nothing')
  cluster.set('b', { reachable: false })
  await t.resolves(promote(false))
})

t.test('a promoted standby has the host names of its volume, and so will the old disk after an undo', async t => {
  const cluster = await running(t)
  const hostNames = [{ service: 'db', name: '0123456789ab' }]
  const resources = cluster.role.resources.map(row =>
    row.name === 'volume.data'
      ? { ...row, version: row.version + 1, definition: { ...row.definition, hostNames } }
      : row
  )
  cluster.role.apply({ resources })
  cluster.set('b', { reachable: false })
  await cluster.role.ask('volume-promote', { name: 'data' })
  await cluster.runsOn('c')
  t.has(cluster.vm('volume.data'), { hostNames, replaced: { last: { fields: { hostNames } } } })
})

t.test('a promotion does not date its loss by a clock that was a year ahead', async t => {
  const cluster = await running(t)
  cluster.receivedAt += YEAR_MS
  await cluster.until(() => true)
  cluster.set('b', { reachable: false })
  t.match(await cluster.role.ask('volume-promote', { name: 'data' }, { dryRun: true }), { losesAfter: 0 })
  const view = { members: new Map([['b', { failedAt: Date.now() }]]) } as never
  t.equal(lossBeginOf(cluster.receivedAt, 'b', view, cluster.receivedAt), 0, 'even if the role has the same clock')
})

t.test('a failover from a node that the cluster has switched off names each volume and the lost period', async t => {
  const cluster = await running(t)
  cluster.set('b', { reachable: false })
  const definition = { node: 'b', isOff: true, reason: 'it is off', verified: 1 }
  const fence = { id: 'Rfence', kind: FENCE_KIND, name: 'b', parent: '', tags: {}, keys: [], version: 1, definition }
  // An earlier restore under a wrong clock moves the stamps of all later sets into the future.
  const replaced = { set: 'earlier', at: Date.now() + YEAR_MS, ids: [] }
  const rows = cluster.role.resources.map(row =>
    row.name === 'volume.data' ? { ...row, version: row.version + 1, definition: { ...row.definition, replaced } } : row
  )
  cluster.role.apply({ resources: [...rows, fence] })
  await cluster.role.ask('volume-promote', { name: 'data' })
  await cluster.runsOn('c')
  const from = new Date(cluster.receivedAt).toISOString().replace(/\.\d+/, '')
  const losses = (await cluster.role.problems()).filter(({ type }) => type === 'writes-lost')
  t.same(
    losses.map(({ cause }) => cause.replace(/ and \S+Z$/, '')),
    ['data', 'logs'].map(
      name => `the volume ${name} has failed over to its standby, and has lost what was written between ${from}`
    )
  )
})

t.test('a drain promotes the standbys, and the container moves there with its own disk', async t => {
  const cluster = await running(t)
  const ids = [cluster.vm('db'), ...cluster.standbys].map(({ id }) => id)
  cluster.set('b', { isDraining: true })
  await cluster.runsOn('c')
  await cluster.until(() => cluster.sites === 'a,a')
  t.same(
    cluster.rows
      .filter(({ parent }) => parent !== 'a')
      .map(({ id }) => id)
      .sort(),
    ids.sort()
  )
  t.equal(cluster.vm('volume.data').move, 0)
  t.match(
    (await cluster.role.problems()).find(({ type }) => type === 'drain-pause'),
    { object: 'vm/db' }
  )
})

t.test('a drain moves the volumes while their standbys are away', async t => {
  const cluster = await running(t)
  cluster.set('c', { reachable: false })
  await t.rejects(cluster.role.ask('volume-promote', { name: 'data' }), /c, which has its standby, is unreachable/)
  cluster.set('b', { isDraining: true })
  await cluster.runsOn('a')
  t.equal(cluster.sites, 'c,c')
})

t.test('standbys leave a drained node only when others are complete', async t => {
  const cluster = await running(t)
  for (const node of ['a', 'c']) cluster.set(node, { isDraining: true })
  t.match(await cluster.problems(), [{ object: /standby-/, cause: /cannot leave: a: it is drained/ }])
  cluster.set('a', { isDraining: false })
  await cluster.until(() => cluster.sites.includes('a?'))
  t.ok(cluster.standbys.every(({ installed }) => installed))
  await cluster.until(() => cluster.sites === 'a,a')
})
t.test('a standby leaves a node with another processor, and the advice names the right one', async t => {
  const sha256 = 'ab'.repeat(32)
  const cluster = await running(t, { architecture: 'arm64', images: [sha256] })
  cluster.set('a', { isDraining: true })
  await cluster.role.ask('image-add', { name: 'db', sha256, bytes: 1, format: 'rootfs', architecture: 'amd64' })
  await cluster.run('define', { name: 'db', image: 'db' })
  await t.rejects(cluster.role.ask('volume-promote', { name: 'data' }), /processor is arm64.*node with an amd64 CPU/s)
  cluster.set('a', { isDraining: false })
  await cluster.until(() => cluster.sites === 'a,a')
})

t.test('a switchover says what it takes away, and that of a drain waits for the upload of a snapshot', async t => {
  const cluster = await running(t)
  cluster.snapshot('taken')
  t.match(await cluster.role.lossesOfAsk('volume-promote', { name: 'data' }), [
    'interrupts the guest db while it moves',
    { kind: 'deletes', name: 'snapshots/shop', text: /^drops the snapshot of shop/ }
  ])
  cluster.set('b', { isDraining: true })
  await cluster.role.settled()
  t.same(
    cluster.standbys.map(({ replaces }) => replaces),
    [undefined, undefined]
  )
  cluster.snapshot('saved')
  await cluster.runsOn('c')
})

t.test('the forecast of a drain needs no space for a switchover, and names standbys that must stay', async t => {
  const cluster = await running(t)
  for (const node of ['a', 'c']) cluster.offers[node] = { ...OFFER, storages: { local: { freeMiB: 2_000 } } }
  cluster.update()
  await cluster.role.settled()
  t.match(await cluster.role.ask('drain-forecast', { node: 'b' }), { stranded: { length: 0 }, interrupted: ['db'] })
  t.match(await cluster.role.ask('drain-forecast', { node: 'c' }), { stranded: { length: 2, 0: { name: /standby/ } } })
})

t.test('a standby that NAT separates from its volume is neither switched to nor chosen', async t => {
  const cluster = await running(t)
  cluster.set('b', { observedAddress: '203.0.113.2' })
  await cluster.role.settled()
  const reason = /it cannot fetch data from b: b is behind NAT/
  await t.rejects(cluster.role.ask('volume-promote', { name: 'data' }), { message: reason })
  t.match(await cluster.role.ask('drain-forecast', { node: 'b' }), { stranded: [{ name: 'db', reason }] })
  t.match(await cluster.role.ask('drain-forecast', { node: 'c' }), { stranded: [{ name: /standby/, reason }] })
})
