/** What the role sees of its node and of the other proxies. */
import type { ResourceRow, StateChanges } from '@hivemind/role'
import t from 'tap'
import { chooseCandidates } from '../../src/ssh-proxy/discovery/candidates.ts'
import { trackView } from '../../src/ssh-proxy/view.ts'

const none = { put: [], drop: [] }
const NOTHING: StateChanges = { members: none, resources: none, feeds: none }
const member = (id: string, isVoter: boolean, isDraining = false): StateChanges['members']['put'][number] => ({
  id,
  name: `px-${id}`,
  addresses: [],
  reachable: true,
  isVoter,
  isDraining,
  joinedIndex: 1
})
const resource = (kind: string, name: string, definition: ResourceRow['definition']): ResourceRow => ({
  id: `${kind}/${name}`,
  kind,
  name,
  definition,
  tags: {},
  parent: '',
  keys: [],
  version: 1
})
const sessions = (origin: string, used: number): StateChanges['feeds']['put'][number] => ({
  topic: 'ssh-sessions',
  origin,
  boot: 1,
  seq: 1,
  at: 0,
  facts: { sessions: { used, capacity: 10, accepting: used < 10 } }
})

t.test('a machine has the capacity of its pool, and drains when the fleet or an operator says so', t => {
  const tracker = trackView()
  const view = (): unknown[] => {
    const { poolCapacity, isDraining } = tracker.view({ self: { id: '1', name: 'px-1' }, degraded: false })
    return [poolCapacity, isDraining]
  }
  const change = (...put: readonly ResourceRow[]): void => tracker.apply({ ...NOTHING, resources: { put, drop: [] } })
  tracker.apply({ ...NOTHING, members: { put: [member('1', false)], drop: [] } })
  t.same(view(), [undefined, false])
  change(resource('machine', 'px-1', { pool: 'ams', state: 'ready' }), resource('pool', 'ams', { connections: 80 }))
  t.same(view(), [80, false])
  change(resource('machine', 'px-1', { pool: 'ams', state: 'draining' }), resource('pool', 'ams', { connections: 90 }))
  t.same(view(), [90, true])
  for (const state of ['deleting', 'failed']) {
    change(resource('machine', 'px-1', { pool: 'ams', state }))
    t.same(view(), [90, true], `clients of a machine that is ${state} would be cut off`)
  }
  change(resource('machine', 'px-1', { pool: 'ams', state: 'ready' }))
  t.same(view(), [90, false])
  tracker.apply({ ...NOTHING, members: { put: [member('1', false, true)], drop: [] } })
  t.same(view(), [90, true])
  t.end()
})

t.test('the address of a node is the first IP that it advertises', t => {
  const tracker = trackView()
  const address = (...addresses: readonly string[]): string | undefined => {
    tracker.apply({ ...NOTHING, members: { put: [{ ...member('1', false), addresses }], drop: [] } })
    return tracker.view({ self: { id: '1', name: 'px-1' }, degraded: false }).address
  }
  t.equal(address('px-1.example:7946', '203.0.113.5:7946', '10.0.0.5:7946'), '203.0.113.5')
  t.equal(address('px-1.example:7946'), undefined)
  t.end()
})

t.test('a voter gets new clients only while no other node has room', t => {
  const tracker = trackView()
  const order = { order: 'any', room: 10 } as const
  const chosen = (): string[] => {
    const { candidates } = tracker.view({ self: { id: '1', name: 'px-1' }, degraded: false })
    return [...chooseCandidates(candidates({ used: 0, capacity: 10, accepting: true }), order)]
  }
  tracker.apply({ ...NOTHING, members: { put: [member('1', true), member('2', false)], drop: [] } })
  t.same(chosen(), ['1'], 'nothing is known about the other one')
  tracker.apply({ ...NOTHING, feeds: { put: [sessions('2', 9)], drop: [] } })
  t.same(chosen(), ['2'])
  tracker.apply({ ...NOTHING, feeds: { put: [sessions('2', 10)], drop: [] } })
  t.same(chosen(), ['1'])
  t.end()
})

t.test('a node behind NAT gets new clients only while no public proxy runs that is not drained', async t => {
  const tracker = trackView()
  const chosen = (voter: StateChanges['members']['put'][number], load = sessions('2', 0)): string => {
    const members = { put: [{ ...member('1', false), isBehindNat: true }, voter], drop: [] }
    tracker.apply({ ...NOTHING, members, feeds: { put: [sessions('1', 0), load], drop: [] } })
    const { candidates } = tracker.view({ self: { id: '1', name: 'px-1' }, degraded: false })
    return [
      ...chooseCandidates(candidates({ used: 0, capacity: 10, accepting: true }), { order: 'any', room: 10 })
    ].join()
  }
  t.equal(chosen(member('2', true)), '2')
  t.equal(chosen(member('2', true), sessions('2', 10)), '', 'a full one still takes clients')
  t.equal(chosen(member('2', true, true), sessions('2', 10)), '1')
  t.equal(chosen(member('2', true), { ...sessions('2', 0), facts: {} }), '1', 'its role has stopped')
  t.equal(chosen({ ...member('2', true), reachable: false }), '1')
  t.equal(chosen({ ...member('2', true), isBehindNat: true }), '1')
})

t.test('a zone counts only if all name servers name it', async t => {
  const zoneOf = (...zones: readonly string[]): string | undefined => {
    const tracker = trackView()
    const put = zones.map((zone, index) => ({
      ...sessions(String(index), 0),
      topic: 'dns',
      facts: { server: { host: '::', port: 53 }, zones: [zone] }
    }))
    const members = { put: put.map(({ origin }) => member(origin, false)), drop: [] }
    tracker.apply({ ...NOTHING, members, feeds: { put, drop: [] } })
    return tracker.view({ self: { id: '0', name: 'px-0' }, degraded: false }).zone()
  }
  t.equal(zoneOf('our.example', 'our.example'), 'our.example')
  t.equal(zoneOf('other.example', 'our.example'), undefined)
})
