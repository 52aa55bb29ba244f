/** A simulated clock and applied state: when may a node work for a role that one node holds? */
import { index, type NodeId, wallMs } from '@hivemind/base'
import { type Control, type Role, start } from '@hivemind/control'
import type { EndedGrant } from '@hivemind/kernel'
import t from 'tap'
import { LEASE_MS, RoleLeases } from '../../../src/roles/supervision/role-leases.ts'

const [SELF, OTHER] = ['a', 'b'] as unknown as [NodeId, NodeId]

const role = (over: Partial<Role> = {}): Role => ({
  id: 'lead',
  version: '1.0.0',
  source: { type: 'path', at: '/lead' },
  holders: 1,
  members: [],
  performs: [],
  requires: [],
  bootstrapRequires: [],
  degraded: 'stop',
  watches: { members: false, resources: [] },
  proposes: { events: [], resources: [], keys: [] },
  config: {},
  revision: 1,
  changedIndex: index(5),
  changedAt: wallMs(0),
  grantedIndex: index(5),
  ...over
})

function makeNode({ lastFence = 0, startedMs = 1_000_000, holder = null as NodeId | null, fence = 10 } = {}) {
  const control: Control = start()
  for (const id of [SELF, OTHER]) control.members.set(id, { id, name: String(id) } as never)
  control.roles.set('lead', role())
  const grant = (member: NodeId, at: number): void => {
    control.grants.clear()
    control.grants.set(`lead/${member}`, { id: '', role: 'lead', member, fence: index(at), at: wallMs(0) })
  }
  if (holder !== null) grant(holder, fence)
  const world = {
    now: 1_000_000,
    quorum: true as boolean | Promise<boolean>,
    released: 0,
    silentMs: null as number | null,
    ended: [] as EndedGrant[]
  }
  const leases = new RoleLeases({
    self: SELF,
    control: () => control,
    endedGrants: () => world.ended,
    catchUp: async () => world.quorum,
    silentMs: async () => world.silentMs,
    releasedFence: () => world.released,
    lastFence: () => lastFence,
    startedMs,
    changed: () => {},
    now: () => world.now
  })
  /** Let time pass as the agent does: it looks every 250 ms. */
  const pass = async (ms: number): Promise<void> => {
    for (let at = 0; at < ms; at += 250) {
      world.now += Math.min(250, ms - at)
      leases.update()
      await new Promise(setImmediate)
    }
  }
  const works = (): boolean => leases.untilMs(control.roles.get('lead') as Role) > world.now
  return { control, world, leases, grant, pass, works }
}

t.test('the first holder works as soon as it has confirmed its grant', async t => {
  const { grant, pass, works } = makeNode()
  await pass(250)
  grant(SELF, 20)
  t.notOk(works(), 'not before')
  await pass(250)
  t.ok(works())
})

t.test('a holder without a quorum stops when its lease has expired', async t => {
  const { world, grant, pass, works } = makeNode()
  grant(SELF, 20)
  await pass(500)
  world.quorum = false
  await pass(LEASE_MS)
  t.notOk(works())
  world.quorum = true
  await pass(250)
  t.ok(works(), 'it works again with a quorum')
})

t.test('a slow renewal neither delays the next ones, nor shortens the lease when it ends', async t => {
  const { world, grant, pass, works } = makeNode()
  const slow = Promise.withResolvers<boolean>()
  grant(SELF, 20)
  world.quorum = slow.promise
  await pass(250)
  world.quorum = true
  await pass(LEASE_MS)
  t.ok(works())
  slow.resolve(true)
  await pass(250)
  t.ok(works())
})

t.test('a new holder waits for the lease of the one before it', async t => {
  const { world, grant, pass, works } = makeNode({ holder: OTHER })
  world.ended = [{ role: 'lead', member: OTHER, fence: index(10), endedIndex: index(30) }]
  grant(SELF, 30)
  await pass(LEASE_MS)
  t.notOk(works())
  await pass(1_000)
  t.ok(works())
})

t.test('a new holder waits for less when the one before it has been silent for a while', async t => {
  const { world, grant, pass, works } = makeNode({ holder: OTHER })
  world.ended = [{ role: 'lead', member: OTHER, fence: index(10), endedIndex: index(30) }]
  world.silentMs = 2_000
  grant(SELF, 30)
  await pass(1_000)
  t.notOk(works())
  await pass(750)
  t.ok(works())
})

t.test('a new holder starts at once when the process of the one before it has ended', async t => {
  const { world, grant, pass, works } = makeNode({ holder: OTHER })
  world.ended = [{ role: 'lead', member: OTHER, fence: index(10), endedIndex: index(30) }]
  grant(SELF, 30)
  world.released = 9
  await pass(500)
  t.notOk(works(), 'it released an earlier grant')
  world.released = 10
  await pass(250)
  t.ok(works())
})

t.test('a restarted agent waits, unless it had worked under the same fence', async t => {
  const unknown = makeNode({ holder: SELF, lastFence: 9 })
  await unknown.pass(1_000)
  t.notOk(unknown.works())
  const known = makeNode({ holder: SELF, lastFence: 10 })
  await known.pass(250)
  t.ok(known.works())
})

t.test('an agent that has run for a while works at once for the first role that it loads', async t => {
  const { pass, works } = makeNode({ holder: SELF, startedMs: 0 })
  await pass(250)
  t.ok(works())
})

t.test('roles that every node holds, or that work without a quorum, need no lease', async t => {
  const { leases } = makeNode()
  t.equal(leases.untilMs(role({ holders: 0 })), Infinity)
  t.equal(leases.untilMs(role({ degraded: 'continue' })), Infinity)
})

t.test('a lease counts from the request for its confirmation, however late the answer comes', async t => {
  const { world, grant, pass, works } = makeNode()
  const slow = Promise.withResolvers<boolean>()
  grant(SELF, 20)
  world.quorum = slow.promise
  await pass(250)
  world.quorum = false
  await pass(1_500)
  slow.resolve(true)
  await pass(LEASE_MS - 1_500 - 1)
  t.ok(works())
  await pass(1)
  t.notOk(works())
})

t.test('a confirmation does not count for a later grant', async t => {
  const { grant, pass, works } = makeNode()
  grant(SELF, 20)
  await pass(250)
  t.ok(works())
  grant(SELF, 30)
  t.notOk(works())
})
