/** Views that tell which resources changed since an earlier view. */
import * as fc from 'fast-check'
import t from 'tap'
import * as z from 'zod'
import { harness } from '../../src/harness.ts'
import {
  type ChangedResource,
  defineRole,
  type ResourceRow,
  type TrackedResources,
  trackResources
} from '../../src/index.ts'
import { site } from '../fixtures/roles.ts'

const NONE = { put: [], drop: [] }
const rowOf = (id: number, version: number): ResourceRow => ({ ...site(`s${id}`), id: `R${id}`, version })

t.test('changes since any earlier view are the difference between the rows then and now', async () => {
  const change = fc.record({
    id: fc.nat(5),
    isRemoved: fc.boolean(),
    /** Whether the state is complete after it, and which earlier view the role asks about. */
    isLast: fc.boolean(),
    asks: fc.nat(20)
  })
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 40 }), changes => {
      const tracker = trackResources()
      const state = { self: { id: 'a', name: 'a' }, degraded: false }
      const present = new Map<string, ResourceRow>()
      const views: Array<{ readonly view: TrackedResources; readonly rows: ReadonlyMap<string, ResourceRow> }> = []
      for (const [version, { id, isRemoved, isLast, asks }] of changes.entries()) {
        const row = rowOf(id, version)
        if (isRemoved) present.delete(row.id)
        else present.set(row.id, row)
        const resources = isRemoved ? { put: [], drop: [row.id] } : { put: [row], drop: [] }
        tracker.apply({ members: NONE, resources, feeds: NONE })
        if (!isLast) continue
        const view = tracker.view(state)
        views.push({ view, rows: new Map(present) })
        const earlier = views[asks % views.length]
        const found = view.changedSince(earlier?.view ?? null)
        const expected = [...new Set([...(earlier?.rows.keys() ?? []), ...present.keys()])]
          .map((id): ChangedResource => ({ id, now: present.get(id) ?? null, before: earlier?.rows.get(id) ?? null }))
          .filter(({ now, before }) => now !== before)
        const byId = (a: ChangedResource, b: ChangedResource): number => (a.id < b.id ? -1 : 1)
        if (JSON.stringify(found.toSorted(byId)) !== JSON.stringify(expected.toSorted(byId))) return false
        if (view.changedSince(null).length !== present.size || view.all.size !== present.size) return false
      }
      return true
    }),
    { numRuns: 500, seed: 1 }
  )
})

t.test('a role is told what changed since it last succeeded, also after a failure', async t => {
  const seen: unknown[] = []
  let fails = false
  const cluster = harness(
    defineRole({
      name: 'sites',
      version: '1.0.0',
      holders: 'one',
      config: z.object({}),
      watches: { resources: ['site'] },
      track: trackResources,
      reconcile(sites, { before }) {
        seen.push(sites.changedSince(before).map(({ now, before }) => [before?.name ?? null, now?.name ?? null]))
        if (fails) throw new Error('no')
      }
    })
  )
  cluster.apply({ resources: [site('a'), site('b')] }).grant()
  await cluster.settled()
  fails = true
  cluster.apply({ resources: [site('a')] })
  while (seen.length < 3) await new Promise(resolve => setImmediate(resolve))
  fails = false
  cluster.apply({ resources: [site('a'), site('c')] })
  await cluster.settled()
  t.same(seen[0], [
    [null, 'a'],
    [null, 'b']
  ])
  t.same(seen[2], [['b', null]])
  t.same(seen.at(-1), [
    ['b', null],
    [null, 'c']
  ])
  await cluster.stop()
})
