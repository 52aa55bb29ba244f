/**
 * Goal: every member has K distinct observers, the graph stays connected when many members fail, and a change is local.
 *
 * Method: random identities, in clusters of sizes around FULL_MESH_MAX and up to a thousand members.
 */
import { type NodeId, nodeId } from '@hivemind/base'
import * as fc from 'fast-check'
import { test } from 'tap'
import { emptyRings, FULL_MESH_MAX, OBSERVERS, observersOf, probeSetOf, type Rings, updateRings } from '../src/index.ts'

const id = fc.string({ unit: fc.constantFrom(...'abcdefghijkmnopqrstuvwxyz123456789'), minLength: 8, maxLength: 8 })
const ids = (most: number) => fc.uniqueArray(id.map(nodeId), { minLength: 2, maxLength: most, size: 'max' })

function ringsOf(members: Iterable<NodeId>): Rings {
  const rings = emptyRings()
  updateRings(rings, members)
  return rings
}

const named = (count: number): readonly NodeId[] => Array.from({ length: count }, (_, at) => nodeId(`m${at * 7919}`))

test('each member has five distinct observers, or all others in a small cluster', async () => {
  await fc.assert(
    fc.property(ids(60), members => {
      const rings = ringsOf(members)
      const wanted = members.length <= FULL_MESH_MAX ? members.length - 1 : OBSERVERS
      return members.every(member => {
        const observers = new Set(observersOf(rings, member))
        return observers.size === wanted && !observers.has(member) && observersOf(rings, member).length === wanted
      })
    }),
    { numRuns: 200 }
  )
})

test('the probe set of a member has exactly those whose observer it is', async () => {
  await fc.assert(
    fc.property(ids(60), members => {
      const rings = ringsOf(members)
      return members.every(self => {
        const observed = probeSetOf(rings, self)
        return (
          new Set(observed).size === observed.length &&
          members.every(one => observed.includes(one) === (one !== self && observersOf(rings, one).includes(self)))
        )
      })
    }),
    { numRuns: 100 }
  )
})

test('the rings depend on the members only, not on earlier ones', async t => {
  await fc.assert(
    fc.property(ids(40), ids(40), (before, after) => {
      const rings = ringsOf(before)
      updateRings(rings, after)
      t.same(rings.rings, ringsOf(after.toReversed()).rings)
      t.same(new Set(rings.places.keys()), new Set(after))
    }),
    { numRuns: 50 }
  )
})

test('the probe set does not grow with the cluster', t => {
  for (const count of [100, 1_000]) {
    const rings = ringsOf(named(count))
    const sizes = named(count).map(one => probeSetOf(rings, one).length)
    t.ok(Math.max(...sizes) <= 3 * OBSERVERS, `at most ${Math.max(...sizes)} of ${count}`)
    t.equal(
      sizes.reduce((sum, size) => sum + size, 0),
      count * OBSERVERS
    )
  }
  t.end()
})

test('a join changes the observers of a few members only, in any size of cluster', t => {
  for (const count of [100, 1_000]) {
    const [comer = nodeId(''), ...members] = named(count + 1)
    const small = ringsOf(members)
    const large = ringsOf([comer, ...members])
    const observers = (rings: Rings, one: NodeId): string => [...observersOf(rings, one)].sort().join()
    const changed = members.filter(one => observers(small, one) !== observers(large, one))
    t.ok(changed.length <= 2 * OBSERVERS, `${changed.length} of ${count}`)
  }
  t.end()
})

/** How many of the remaining members the first one reaches over the connections of the probe sets. */
function reached(rings: Rings, left: ReadonlySet<NodeId>): number {
  const [first] = left
  const found = new Set<NodeId>(first === undefined ? [] : [first])
  for (const one of found) {
    for (const other of [...observersOf(rings, one), ...probeSetOf(rings, one)]) if (left.has(other)) found.add(other)
  }
  return found.size
}

test('the probe sets connect all members', async () => {
  await fc.assert(fc.property(ids(60), members => reached(ringsOf(members), new Set(members)) === members.length))
})

test('the remaining members are still connected when a quarter of them fail at once', t => {
  for (const count of [17, 100, 1_000]) {
    const members = named(count)
    for (let seed = 0; seed < 10; seed++) {
      const left = new Set(members.filter((_, at) => ((at * 31 + seed * 17) % 97) % 4 !== 0))
      t.equal(reached(ringsOf(members), left), left.size, `${left.size} of ${count}`)
    }
  }
  t.end()
})
