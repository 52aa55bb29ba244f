/**
 * Goal: a standby is promoted by itself only after `placement` has seen the right machine off. Method: the role in a
 * harness, with local servers that imitate the providers.
 *
 * Roles: hypervisor.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { PROTECTED_VOLUMES } from '@hivemind/contracts'
import type { MemberRow, ResourceRow } from '@hivemind/role'
import { type Harness, harness } from '@hivemind/role/harness'
import t, { type Test } from 'tap'
import { checkConfig, config } from '../../packages/roles/hypervisor/src/placement/config.ts'
import { role } from '../../packages/roles/hypervisor/src/placement/index.ts'
import { factName, GUESTS, HYPERVISORS } from '../../packages/roles/hypervisor/src/shared/facts.ts'
import { PROTECTION_FEATURE, resourceNameOf } from '../../packages/roles/hypervisor/src/shared/volume.ts'
import { OFFER } from '../../packages/roles/hypervisor/test/placement/placement-cluster.ts'
import { FAKED, type FakedName, FakeProvider, TOKEN } from '../../packages/sdk/clouds/test/fake-provider.ts'
import { until } from '../rig/until.ts'

/** The clock moves only when a test moves it. */
let now = Date.now()
Date.now = () => now
const startedAt = now
const elapsedMs = performance.now.bind(performance)
performance.now = () => elapsedMs() + now - startedAt
let lastIndex = 100

const row = (kind: string, name: string, parent: string, definition: ResourceRow['definition']): ResourceRow => ({
  id: name,
  kind,
  name,
  parent,
  definition,
  tags: {},
  keys: [],
  version: 1
})
const DISK = { driver: 'hivemind-volume', diskMiB: 64, installed: true, install: 1, placed: 1, made: 1 }
const VOLUME = row('vm', resourceNameOf('data'), 'b', { ...DISK, standbySeconds: 10 })
const STANDBY = row('vm', resourceNameOf('copy'), 'c', {
  ...DISK,
  follows: { id: VOLUME.id, install: 1, group: [VOLUME.id] }
})

/** A volume on `b`, whose standby on `c` has just followed it. */
class Site {
  readonly role: Harness
  readonly provider: FakeProvider
  readonly #members = new Map<string, Partial<MemberRow>>([
    ['a', {}],
    ['b', {}],
    ['c', {}]
  ])
  readonly #receivedAt = now

  constructor(role: Harness, provider: FakeProvider) {
    this.role = role
    this.provider = provider
  }

  get isPromoted(): boolean {
    return this.role.written.some(({ reason }) => reason?.includes('verified to be off'))
  }
  get fence(): unknown {
    return this.role.resources.find(({ kind }) => kind === 'fence')?.definition
  }
  get cuts(): number {
    return this.provider.requests.filter(one => one.startsWith('POST')).length
  }

  async set(node: string, member: Partial<MemberRow>): Promise<void> {
    this.#members.set(node, member)
    await this.pass(0)
  }

  async lose(node: string, more: Partial<MemberRow> = {}): Promise<void> {
    await this.set(node, { reachable: false, failedIndex: ++lastIndex, failedAt: now, ...more })
  }

  async pass(seconds: number): Promise<void> {
    now += seconds * 1_000
    const members = [...this.#members].map(([id, member], at) => ({
      id,
      name: id,
      reachable: true,
      addresses: [`127.0.0.${at + 1}:7400`],
      ...member
    }))
    const stopped = { state: 'stopped', install: 1, isProtected: true }
    const guests: Record<string, Record<string, unknown>> = {
      b: { [factName(VOLUME.id)]: stopped },
      c: { [factName(STANDBY.id)]: { ...stopped, received: { at: this.#receivedAt } } }
    }
    const feeds = members.flatMap(({ id: origin }) =>
      [
        { topic: HYPERVISORS, facts: { node: { ...OFFER, features: [PROTECTION_FEATURE] } } },
        { topic: GUESTS, facts: guests[origin] ?? {} }
      ].map(feed => ({ ...feed, origin, boot: 1, seq: ++lastIndex, at: now }))
    )
    await this.role.apply({ members, feeds }).settled()
  }

  async problem(type: string): Promise<string | undefined> {
    const found = (await this.role.problems()).find(one => one.type === type)
    return found && `${found.severity}: ${found.cause}. ${found.remedy}`
  }

  /** Waits a minute beyond the loss, and for the result. @returns `promoted`, or the problem */
  async outcome(): Promise<string> {
    await this.pass(60)
    return await until(async () =>
      this.isPromoted ? 'promoted' : ((await this.problem('fence-fails')) ?? (await this.problem('failover-withheld')))
    )
  }
}

async function open(t: Test, settings: object = {}, name: FakedName = 'hetzner'): Promise<Site> {
  now += 3_600_000
  const provider = await new FakeProvider(name).listen()
  const machines = { b: `${name}:${provider.add('127.0.0.2')}` }
  const site = new Site(
    harness(role, {
      self: { id: 'a', name: 'a' },
      secrets: { [`hivemind-voters-${name}-token`]: TOKEN },
      config: { fence: { promote: true, providers: { [name]: { url: provider.url } }, machines, ...settings } }
    }),
    provider
  )
  t.teardown(async () => {
    await site.role.stop()
    await provider[Symbol.asyncDispose]()
  })
  await site.pass(0)
  await site.role
    .apply({ resources: [VOLUME, STANDBY], capabilities: [PROTECTED_VOLUMES] })
    .grant()
    .settled()
  return site
}

for (const name of FAKED) {
  t.test(`${name}: the promotion waits until the machine is reported off`, async t => {
    const site = await open(t, { timeoutSeconds: 600 }, name)
    const off = Promise.withResolvers<void>()
    site.provider.powerOff = async () => await off.promise
    await site.pass(30)
    await site.lose('b')
    await site.pass(60)
    await until(() => site.provider.requests.length > 2)
    t.match([site.cuts, site.fence, site.isPromoted], [1, { isOff: false }, false])
    off.resolve()
    await until(() => site.role.resources.some(({ name, parent }) => name === VOLUME.name && parent === 'c'))
    t.ok(site.isPromoted, 'three intervals at the time of the loss are not too many')
  })
}

t.test('a node stays on if a person should decide', async t => {
  const cases: ReadonlyArray<readonly [RegExp, (site: Site) => Promise<void>]> = [
    [/stopped in order/, async site => await site.lose('b', { isStopped: true })],
    [/data was more than 3 intervals behind/, async site => await site.pass(31).then(() => site.lose('b'))],
    [/a time in the future/, async site => await site.pass(-100).then(() => site.lose('b'))],
    [/most hypervisors/, async site => await site.lose('a').then(() => site.lose('b'))],
    [/10 minutes overdue/, async site => await site.lose('b').then(() => site.pass(661))]
  ]
  for (const [reason, happen] of cases) {
    await t.test(reason.source, async t => {
      const site = await open(t)
      await happen(site)
      t.match(await site.outcome(), reason)
      t.same([site.provider.requests, site.fence], [[], undefined])
    })
  }
})

t.test('a command promotes only after the whole wait, which each new failure begins again', async t => {
  const directory = t.testdir()
  const site = await open(t, { machines: {}, command: ['touch', join(directory, '{name}')] })
  await site.lose('b')
  await site.pass(20)
  await site.lose('b')
  await site.pass(59)
  t.equal(site.fence, undefined)
  t.equal(await site.outcome(), 'promoted')
  t.ok(existsSync(join(directory, 'b')))
})

t.test('without fence.promote, a node is switched off only for a guest on a shared storage', async t => {
  const site = await open(t, { promote: undefined, providers: undefined, machines: undefined, command: ['true'] })
  await site.lose('b')
  await site.pass(60)
  t.equal(site.fence, undefined)
  const guest = row('vm', 'web', 'b', { storage: 'san', whenLost: 'restart', wanted: 'running', installed: true })
  await site.role.apply({ resources: [...site.role.resources, guest], lineage: '1000000007' }).settled()
  await site.pass(60)
  await until(() => site.role.resources.some(({ name, parent }) => name === 'web' && parent !== 'b'))
  t.notOk(site.isPromoted)
})

t.test('neither vm fence nor the power-off of an earlier failure promotes while the provider fails', async t => {
  const site = await open(t)
  await site.lose('b')
  site.role.apply({ resources: [...site.role.resources, row('fence', 'b', '', { node: 'b', verified: 7 })] })
  await site.role.ask('vm-fence', { node: 'b', reason: 'it looks dead' })
  site.provider.faults.push({ status: 503 })
  t.match(await site.outcome(), /^critical: b cannot be switched off: .* 503/)
  await site.pass(30)
  await until(() => site.isPromoted)
  t.equal(site.cuts, 1)
})

for (const [name, action, expected] of [
  ['hetzner', { status: 'error', error: { message: 'host is down' } }, '"running"; action 3 has failed: host is down.'],
  ['hetzner', undefined, '"running"; GET /actions/3: 404'],
  ['digitalocean', { status: 'in-progress' }, '"active"; action 3 is still running.'],
  ['vultr', undefined, '"running".']
] as const) {
  t.test(`${name}: a machine that stays on is no reason to promote, and the problem says ${expected}`, async t => {
    const site = await open(t, { timeoutSeconds: 1 }, name)
    site.provider.powerOff = async () => await new Promise(() => {})
    site.provider.catalogue['/actions/3'] = action && { action: { id: 3, ...action } }
    await site.lose('b')
    t.match(await site.outcome(), `${name}:100 is still on after 1 seconds, with the status ${expected}`)
  })
}

t.test('a node that returns at the last moment stays on', async t => {
  const site = await open(t)
  site.provider.interrupt = async () => await site.set('b', {})
  await site.lose('b')
  await site.pass(60)
  await until(() => site.role.written.some(({ reason }) => reason?.startsWith('its node is back')))
  await site.role.run('every.fences')
  t.same([site.cuts, site.isPromoted], [0, false])
})

t.test('a holder that crashes after the power-off leaves the promotion to the next', async t => {
  const site = await open(t)
  site.provider.powerOff = async () => site.role.crash()
  await site.lose('b')
  await site.pass(60)
  await until(() => site.provider.off.size > 0)
  await site.role.grant().settled()
  await site.pass(60)
  await until(() => site.isPromoted)
  t.equal(site.cuts, 1)
})

t.test('a wrong machine is a problem in advance, and is never switched off', async t => {
  for (const [machines, reason] of [
    [{ b: 'hetzner:101' }, 'has the address of c'],
    [{ b: 'hetzner:7' }, '404'],
    [{}, 'nor fence.machines.b is set']
  ] as const) {
    await t.test(reason, async t => {
      const site = await open(t, { machines })
      site.provider.add('127.0.0.3')
      await site.role.run('every.fences')
      t.match(await site.problem('fence-fails'), new RegExp(`^warning: .*${reason}`))
      await site.lose('b')
      t.match(await site.outcome(), new RegExp(`^critical: .*${reason}`))
      t.equal(site.cuts, 0)
    })
  }
})

t.test('the check notices a machine that is off beside its running node, and asks rarely', async t => {
  const site = await open(t)
  site.provider.off.add('100')
  for (const expected of [/the ID of the machine is wrong/, /^none$/, /^none$/]) {
    await site.role.run('every.fences')
    t.match((await site.problem('fence-fails')) ?? 'none', expected)
    site.provider.off.clear()
    await site.pass(60)
  }
  t.equal(site.provider.requests.length, 2)
})

t.test('the machine of a pool needs its labels, and its node the tag of the pool', async t => {
  for (const [cluster, machine, pool, expected] of [
    ['C1', 'b', 'db', /^promoted/],
    ['C2', 'b', 'db', /lacks the labels/],
    ['C1', 'c', 'db', /lacks the labels/],
    ['C1', 'b', 'web', /nor fence.machines.b is set/]
  ] as const) {
    await t.test(`${cluster}, ${machine}, ${pool}`, async t => {
      const site = await open(t, { machines: {} })
      const labels = { 'hivemind-cluster': cluster, 'hivemind-machine': machine }
      site.provider.machines.set('5', { id: '5', body: { labels } })
      const record = row('machine', 'b', '', { pool: 'db', provider: 'hetzner', instance: '5', state: 'ready' })
      site.role.apply({ resources: [...site.role.resources, record] })
      await site.lose('b', { tags: { pool } })
      t.match(await site.outcome(), expected)
      t.same([...site.provider.off], site.isPromoted ? ['5'] : [])
    })
  }
})

t.test('a restored cluster leaves the provider alone until its own lineage is confirmed', async t => {
  const site = await open(t, { lineage: 1_000_000_007 })
  site.role.apply({ lineage: '2000000003' })
  await site.role.run('every.fences')
  await site.lose('b')
  await site.pass(60)
  t.match(await site.problem('fence-unconfirmed'), /--set fence.lineage=2000000003$/)
  t.same(site.provider.requests, [])
  await site.role.apply({ lineage: '1000000007' }).settled()
  t.equal(await site.outcome(), 'promoted')
})

t.test('settings that cannot work are refused, and the defaults are those of release 0.1.2', async t => {
  const providers = { vultr: { url: 'http://127.0.0.1:1' } }
  for (const [fence, reason] of [
    [{ promote: true }, /needs a way to switch nodes off/],
    [{ providers, machines: { b: 'vultr:1' } }, /expected the ID of a node/],
    [{ providers, machines: { '12D3KooWb': 'hetzner:1' } }, /needs fence.providers.hetzner.url/],
    [{ providers, machines: { '12D3KooWb': 'vultr:1', '12D3KooWc': 'vultr:1' } }, /to two nodes/]
  ] as const)
    t.match(checkConfig(config.parse({ fence })), reason)
  t.throws(() => config.parse({ fence: { machines: { '12D3KooWb': 'vultr:../1' } } }), /expected PROVIDER:ID/)
  t.strictSame(config.parse({}).fence, { command: [], seconds: 60, timeoutSeconds: 30 })
})
