/** State updates: a role gets all rows that it watches, then only those that changed, whatever else is written. */
import { epoch, type Index, nodeId, wallMs } from '@hivemind/base'
import { type Control, type Resource, type Role, recordChange, start } from '@hivemind/control'
import type { ResourceRow } from '@hivemind/role/protocol'
import * as fc from 'fast-check'
import t from 'tap'
import { StateUpdates } from '../../../src/roles/process/state-updates.ts'

const WATCHES = { members: false, resources: ['site'] }
const resource = (id: string, kind: string, version = 1): Resource => ({
  id,
  kind,
  name: id,
  definition: {},
  tags: {},
  parent: '',
  keys: [],
  version,
  createdIndex: 1 as Index,
  createdAt: wallMs(0),
  changedIndex: 1 as Index,
  changedAt: wallMs(0)
})
function put(control: Control, one: Resource): void {
  control.resources.set(one.id, one)
  recordChange(control, one.id)
}
function remove(control: Control, id: string): void {
  if (control.resources.delete(id)) recordChange(control, id)
}

/** Apply all messages to what the role has. @returns the number of rows in them */
function receive(updates: StateUpdates, control: Control, rows: Map<string, ResourceRow>): number {
  let count = 0
  for (let next = updates.next(control, () => new Map(), WATCHES); next !== null;) {
    for (const id of next.resources.drop) rows.delete(id)
    for (const row of next.resources.put) rows.set(row.id, row)
    count += next.resources.put.length + next.resources.drop.length
    next = updates.next(control, () => new Map(), WATCHES)
  }
  return count
}

t.test('a write of something else does not look at the watched resources', async t => {
  const control = start()
  for (let at = 0; at < 1_000; at++) put(control, resource(`R${at}`, 'site'))
  const updates = new StateUpdates()
  const rows = new Map<string, ResourceRow>()
  t.equal(receive(updates, control, rows), 1_000)
  let looked = 0
  const { get } = control.resources
  control.resources.get = id => {
    looked++
    return get.call(control.resources, id)
  }
  put(control, resource('V1', 'vm'))
  t.equal(receive(updates, control, rows), 0)
  t.equal(looked, 1)
})

t.test('after any writes, and after a snapshot, the role has exactly the watched resources', async () => {
  const id = fc.integer({ min: 0, max: 7 }).map(at => `R${at}`)
  const write = fc.oneof(
    fc.record({ id, kind: fc.constantFrom('site', 'vm'), version: fc.nat(99) }),
    id,
    fc.constant('snapshot')
  )
  await fc.assert(
    fc.property(fc.array(fc.array(write)), batches => {
      let control = start()
      const updates = new StateUpdates()
      const rows = new Map<string, ResourceRow>()
      return batches.every(batch => {
        for (const one of batch) {
          if (one === 'snapshot') control = { ...start(), resources: new Map(control.resources) }
          else if (typeof one === 'string') remove(control, one)
          else put(control, resource(one.id, one.kind, one.version))
        }
        receive(updates, control, rows)
        const wanted = [...control.resources.values()].filter(({ kind }) => kind === 'site')
        return rows.size === wanted.length && wanted.every(one => rows.get(one.id)?.version === one.version)
      })
    }),
    { seed: 3, numRuns: 500 }
  )
})

t.test('a role that has missed more writes than the journal keeps still learns of a removal', async t => {
  const control = start()
  put(control, resource('R1', 'site'))
  const updates = new StateUpdates()
  const rows = new Map<string, ResourceRow>()
  receive(updates, control, rows)
  remove(control, 'R1')
  for (let at = 0; at < 5_000; at++) put(control, resource(`V${at}`, 'vm'))
  receive(updates, control, rows)
  t.strictSame([...rows.keys()], [])
})

t.test('a recovery begins another log, and a new epoch does not', async t => {
  const control = start()
  const updates = new StateUpdates()
  const next = (change: Partial<Control>) => updates.next({ ...control, ...change }, () => new Map(), WATCHES)
  t.equal(next({})?.lineage, '0')
  t.equal(next({ epoch: epoch(7) }), null)
  t.equal(next({ lineage: 5 })?.lineage, '5')
})

t.test('a role learns of a capability once, when the update that brings it is complete', async t => {
  const control = start()
  const updates = new StateUpdates()
  const next = (role: object): unknown => {
    control.roles.set('shop', role as Role)
    return updates.next(control, () => new Map(), WATCHES)?.capabilities
  }
  const old = { performs: ['shop/1'] }
  const updated = { performs: ['shop/1', 'shop/2'] }
  t.same(next(old), old.performs)
  t.equal(next({ ...old, update: { to: updated } }), undefined)
  t.same(next(updated), updated.performs)
  t.same(next({ performs: [] }), [])
})

t.test('a role learns of each failure of a member, also if it has missed the return between two', async t => {
  const control = start()
  const updates = new StateUpdates()
  const id = nodeId('12D3KooWb')
  control.members.set(id, { id, name: 'b', addresses: [] } as never)
  const rowAfter = (failure: object): unknown => {
    control.failures.set(id, { id, returned: null, ...failure } as never)
    return updates.next(control, () => new Map(), { members: true, resources: [] })?.members.put[0]
  }
  t.match(rowAfter({ index: 5, at: 50, stopped: true }), { failedIndex: 5, failedAt: 50, isStopped: true })
  t.match(rowAfter({ index: 9, at: 90 }), { failedIndex: 9, failedAt: 90, isStopped: undefined })
  t.match(rowAfter({ stopped: true, returned: {} }), { reachable: true, failedAt: undefined, isStopped: undefined })
})

t.test('a role learns that a member is behind NAT, and each new address of its router', async t => {
  const control = start()
  const updates = new StateUpdates()
  const id = nodeId('12D3KooWb')
  control.members.set(id, { id, name: 'b', addresses: [] } as never)
  const rowsAfter = (...routers: string[]): unknown =>
    updates
      .next(control, () => new Map(), { members: true, resources: [] }, new Map(routers.map(one => [id, one])))
      ?.members.put.map(({ isBehindNat, observedAddress }) => [isBehindNat, observedAddress])
  t.strictSame(rowsAfter('203.0.113.7'), [[true, '203.0.113.7']])
  t.equal(rowsAfter('203.0.113.7'), undefined)
  t.strictSame(rowsAfter('203.0.113.8'), [[true, '203.0.113.8']])
  t.strictSame(rowsAfter(), [[undefined, undefined]])
})
