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
interface Scene {
  readonly role: Harness
  readonly provider: FakeProvider
  readonly members: Record<string, Partial<MemberRow>>
  readonly receivedAt: number
}

const isPromoted = ({ role }: Scene): boolean =>
  role.written.some(({ reason }) => reason?.includes('verified to be off'))
const fenceOf = ({ role }: Scene): unknown => role.resources.find(({ kind }) => kind === 'fence')?.definition
const cutsOf = ({ provider }: Scene): number => provider.requests.filter(one => one.startsWith('POST')).length

async function setMember(scene: Scene, node: string, member: Partial<MemberRow>): Promise<void> {
  scene.members[node] = member
  await pass(scene, 0)
}

async function lose(scene: Scene, node: string, more: Partial<MemberRow> = {}): Promise<void> {
  await setMember(scene, node, { reachable: false, failedIndex: ++lastIndex, failedAt: now, ...more })
}

async function pass(scene: Scene, seconds: number): Promise<void> {
  now += seconds * 1_000
  const members = Object.entries(scene.members).map(([id, member], at) => ({
    id,
    name: id,
    reachable: true,
    addresses: [`127.0.0.${at + 1}:7400`],
    ...member
  }))
  const stopped = { state: 'stopped', install: 1, isProtected: true }
  const guests: Record<string, Record<string, unknown>> = {
    b: { [factName(VOLUME.id)]: stopped },
    c: { [factName(STANDBY.id)]: { ...stopped, received: { at: scene.receivedAt } } }
  }
  const feeds = members.flatMap(({ id: origin }) =>
    [
      { topic: HYPERVISORS, facts: { node: { ...OFFER, features: [PROTECTION_FEATURE] } } },
      { topic: GUESTS, facts: guests[origin] ?? {} }
    ].map(feed => ({ ...feed, origin, boot: 1, seq: ++lastIndex, at: now }))
  )
  await scene.role.apply({ members, feeds }).settled()
}

async function problem(scene: Scene, type: string): Promise<string | undefined> {
  const found = (await scene.role.problems()).find(one => one.type === type)
  return found && `${found.severity}: ${found.cause}. ${found.remedy}`
}

/** Waits a minute beyond the loss, and for the result. @returns `promoted`, or the problem */
async function outcome(scene: Scene): Promise<string> {
  await pass(scene, 60)
  return await until(async () =>
    isPromoted(scene)
      ? 'promoted'
      : ((await problem(scene, 'fence-fails')) ?? (await problem(scene, 'failover-withheld')))
  )
}

async function open(t: Test, settings: object = {}, name: FakedName = 'hetzner'): Promise<Scene> {
  now += 3_600_000
  const provider = await new FakeProvider(name).listen()
  const machines = { b: `${name}:${provider.add('127.0.0.2')}` }
  const scene: Scene = {
    role: harness(role, {
      self: { id: 'a', name: 'a' },
      secrets: { [`hivemind-voters-${name}-token`]: TOKEN },
      config: { fence: { promote: true, providers: { [name]: { url: provider.url } }, machines, ...settings } }
    }),
    provider,
    members: { a: {}, b: {}, c: {} },
    receivedAt: now
  }
  t.teardown(async () => {
    await scene.role.stop()
    await provider[Symbol.asyncDispose]()
  })
  await pass(scene, 0)
  await scene.role
    .apply({ resources: [VOLUME, STANDBY], capabilities: [PROTECTED_VOLUMES] })
    .grant()
    .settled()
  return scene
}

for (const name of FAKED) {
  t.test(`${name}: the promotion waits until the machine is reported off`, async t => {
    const scene = await open(t, { timeoutSeconds: 600 }, name)
    const off = Promise.withResolvers<void>()
    scene.provider.powerOff = async () => await off.promise
    await pass(scene, 30)
    await lose(scene, 'b')
    await pass(scene, 60)
    await until(() => scene.provider.requests.length > 2)
    t.match([cutsOf(scene), fenceOf(scene), isPromoted(scene)], [1, { isOff: false }, false])
    off.resolve()
    await until(() => scene.role.resources.some(({ name, parent }) => name === VOLUME.name && parent === 'c'))
    t.ok(isPromoted(scene), 'three intervals at the time of the loss are not too many')
  })
}

t.test('a node stays on if a person should decide', async t => {
  const cases: ReadonlyArray<readonly [RegExp, (scene: Scene) => Promise<void>]> = [
    [/stopped cleanly/, async scene => await lose(scene, 'b', { isStopped: true })],
    [/data was more than 3 intervals behind/, async scene => await pass(scene, 31).then(() => lose(scene, 'b'))],
    [/a timestamp in the future/, async scene => await pass(scene, -100).then(() => lose(scene, 'b'))],
    [/most hypervisors/, async scene => await lose(scene, 'a').then(() => lose(scene, 'b'))],
    [/10 minutes overdue/, async scene => await lose(scene, 'b').then(() => pass(scene, 661))]
  ]
  for (const [reason, happen] of cases) {
    await t.test(reason.source, async t => {
      const scene = await open(t)
      await happen(scene)
      t.match(await outcome(scene), reason)
      t.same([scene.provider.requests, fenceOf(scene)], [[], undefined])
    })
  }
})

t.test('a command promotes only after the whole wait, which each new failure begins again', async t => {
  const directory = t.testdir()
  const scene = await open(t, { machines: {}, command: ['touch', join(directory, '{name}')] })
  await lose(scene, 'b')
  await pass(scene, 20)
  await lose(scene, 'b')
  await pass(scene, 59)
  t.equal(fenceOf(scene), undefined)
  t.equal(await outcome(scene), 'promoted')
  t.ok(existsSync(join(directory, 'b')))
})

t.test('without fence.promote, a node is switched off only for a guest on a shared storage', async t => {
  const scene = await open(t, { promote: undefined, providers: undefined, machines: undefined, command: ['true'] })
  await lose(scene, 'b')
  await pass(scene, 60)
  t.equal(fenceOf(scene), undefined)
  const guest = row('vm', 'web', 'b', { storage: 'san', whenLost: 'restart', wanted: 'running', installed: true })
  await scene.role.apply({ resources: [...scene.role.resources, guest], lineage: '1000000007' }).settled()
  await pass(scene, 60)
  await until(() => scene.role.resources.some(({ name, parent }) => name === 'web' && parent !== 'b'))
  t.notOk(isPromoted(scene))
})

t.test('neither vm fence nor the power-off of an earlier failure promotes while the provider fails', async t => {
  const scene = await open(t)
  await lose(scene, 'b')
  scene.role.apply({ resources: [...scene.role.resources, row('fence', 'b', '', { node: 'b', verified: 7 })] })
  await scene.role.ask('vm-fence', { node: 'b', reason: 'it looks dead' })
  scene.provider.faults.push({ status: 503 })
  t.match(await outcome(scene), /^critical: b cannot be switched off: .* 503/)
  await pass(scene, 30)
  await until(() => isPromoted(scene))
  t.equal(cutsOf(scene), 1)
})

for (const [name, action, expected] of [
  ['hetzner', { status: 'error', error: { message: 'host is down' } }, '"running"; action 3 has failed: host is down.'],
  ['hetzner', undefined, '"running"; GET /actions/3: 404'],
  ['digitalocean', { status: 'in-progress' }, '"active"; action 3 is still running.'],
  ['vultr', undefined, '"running".']
] as const) {
  t.test(`${name}: a machine that stays on is no reason to promote, and the problem says ${expected}`, async t => {
    const scene = await open(t, { timeoutSeconds: 1 }, name)
    scene.provider.powerOff = async () => await new Promise(() => {})
    scene.provider.catalogue['/actions/3'] = action && { action: { id: 3, ...action } }
    await lose(scene, 'b')
    t.match(await outcome(scene), `${name}:100 is still on after 1 seconds, with the status ${expected}`)
  })
}

t.test('a node that returns at the last moment stays on', async t => {
  const scene = await open(t)
  scene.provider.interrupt = async () => await setMember(scene, 'b', {})
  await lose(scene, 'b')
  await pass(scene, 60)
  await until(() => scene.role.written.some(({ reason }) => reason?.startsWith('its node is back')))
  await scene.role.run('every.fences')
  t.same([cutsOf(scene), isPromoted(scene)], [0, false])
})

t.test('a holder that crashes after the power-off leaves the promotion to the next', async t => {
  const scene = await open(t)
  scene.provider.powerOff = async () => scene.role.crash()
  await lose(scene, 'b')
  await pass(scene, 60)
  await until(() => scene.provider.off.size > 0)
  await scene.role.grant().settled()
  await pass(scene, 60)
  await until(() => isPromoted(scene))
  t.equal(cutsOf(scene), 1)
})

t.test('a wrong machine is a problem in advance, and is never switched off', async t => {
  for (const [machines, reason] of [
    [{ b: 'hetzner:101' }, 'has the address of c'],
    [{ b: 'hetzner:7' }, '404'],
    [{}, 'nor fence.machines.b is set']
  ] as const) {
    await t.test(reason, async t => {
      const scene = await open(t, { machines })
      scene.provider.add('127.0.0.3')
      await scene.role.run('every.fences')
      t.match(await problem(scene, 'fence-fails'), new RegExp(`^warning: .*${reason}`))
      await lose(scene, 'b')
      t.match(await outcome(scene), new RegExp(`^critical: .*${reason}`))
      t.equal(cutsOf(scene), 0)
    })
  }
})

t.test('the check notices a machine that is off beside its running node, and asks rarely', async t => {
  const scene = await open(t)
  scene.provider.off.add('100')
  for (const expected of [/the ID of the machine is wrong/, /^none$/, /^none$/]) {
    await scene.role.run('every.fences')
    t.match((await problem(scene, 'fence-fails')) ?? 'none', expected)
    scene.provider.off.clear()
    await pass(scene, 60)
  }
  t.equal(scene.provider.requests.length, 2)
})

t.test('the machine of a pool needs its labels, and its node the tag of the pool', async t => {
  for (const [cluster, machine, pool, expected] of [
    ['C1', 'b', 'db', /^promoted/],
    ['C2', 'b', 'db', /lacks the labels/],
    ['C1', 'c', 'db', /lacks the labels/],
    ['C1', 'b', 'web', /nor fence.machines.b is set/]
  ] as const) {
    await t.test(`${cluster}, ${machine}, ${pool}`, async t => {
      const scene = await open(t, { machines: {} })
      const labels = { 'hivemind-cluster': cluster, 'hivemind-machine': machine }
      scene.provider.machines.set('5', { id: '5', body: { labels } })
      const record = row('machine', 'b', '', { pool: 'db', provider: 'hetzner', instance: '5', state: 'ready' })
      scene.role.apply({ resources: [...scene.role.resources, record] })
      await lose(scene, 'b', { tags: { pool } })
      t.match(await outcome(scene), expected)
      t.same([...scene.provider.off], isPromoted(scene) ? ['5'] : [])
    })
  }
})

t.test('a restored cluster leaves the provider alone until its own lineage is confirmed', async t => {
  const scene = await open(t, { lineage: 1_000_000_007 })
  scene.role.apply({ lineage: '2000000003' })
  await scene.role.run('every.fences')
  await lose(scene, 'b')
  await pass(scene, 60)
  t.match(await problem(scene, 'fence-unconfirmed'), /--set fence.lineage=2000000003$/)
  t.same(scene.provider.requests, [])
  await scene.role.apply({ lineage: '1000000007' }).settled()
  t.equal(await outcome(scene), 'promoted')
})

t.test('settings that cannot work are refused, and the defaults are those of release 0.1.2', async t => {
  const providers = { vultr: { url: 'http://127.0.0.1:1' } }
  for (const [fence, reason] of [
    [{ promote: true }, /needs a way to switch nodes off/],
    [{ providers, machines: { b: 'vultr:1' } }, /expected a node ID/],
    [{ providers, machines: { '12D3KooWb': 'hetzner:1' } }, /needs fence.providers.hetzner.url/],
    [{ providers, machines: { '12D3KooWb': 'vultr:1', '12D3KooWc': 'vultr:1' } }, /to two nodes/]
  ] as const)
    t.match(checkConfig(config.parse({ fence })), reason)
  t.throws(() => config.parse({ fence: { machines: { '12D3KooWb': 'vultr:../1' } } }), /expected PROVIDER:ID/)
  t.strictSame(config.parse({}).fence, { command: [], seconds: 60, timeoutSeconds: 30 })
})
