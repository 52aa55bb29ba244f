/**
 * Goal: a node does nothing in its idle ticks, and letting them pass at once gives the same state as one by one.
 * Method: random stories of ticks, requests, lost frames and crashes in a small cluster. Before each tick of each node,
 * one copy of it gets the idle ticks one by one and another copy gets them at once; both must be equal afterwards.
 */
import { nodeId, ticks, wallMs } from '@hivemind/base'
import * as fc from 'fast-check'
import t from 'tap'
import { type Input, idleTicks, type Kernel, step } from '../src/index.ts'
import { Cluster, type Node } from './fixtures/cluster.ts'
import { clusterDisk, copyOf } from './fixtures/disk.ts'

const NAMES = ['a', 'b', 'c', 'd', 'e'].map(nodeId)
const VOTERS = NAMES.slice(0, 3)

/** A cluster that checks the idle ticks of every node. */
class CheckedCluster extends Cluster {
  idleTicks = 0
  override give(node: Node, input: Input): void {
    if (input.type === 'tick' && node.up) this.idleTicks += checkIdleTicks(node.kernel, this.now)
    super.give(node, input)
  }
}

/** @returns the number of idle ticks */
function checkIdleTicks(kernel: Kernel, now: number): number {
  const idle = idleTicks(kernel)
  if (idle === 0) return 0
  const one = cloneOf(kernel)
  const other = cloneOf(kernel)
  for (let left = idle; left > 0; left--) {
    const effects = step(one, { type: 'tick', now: wallMs(now) })
    if (effects.length > 0) throw new Error(`${kernel.self} is active ${left} ticks too early: ${effects[0]?.type}`)
    if (idleTicks(one) < left - 1) throw new Error(`${kernel.self} lowers its idle ticks without an input`)
  }
  if (step(other, { type: 'idle', ticks: idle, now: wallMs(now) }).length > 0) throw new Error('idle ticks had effects')
  const slow = plain(one)
  const fast = plain(other)
  if (slow !== fast) throw new Error(`${kernel.self} differs after ${idle} ticks at once: ${differenceOf(slow, fast)}`)
  return idle
}

/** A copy that shares nothing but its tools, which are pure. */
function cloneOf(kernel: Kernel): Kernel {
  const { tools, feed, topics, ...rest } = kernel
  const of = (one: typeof feed) => ({ ...structuredClone({ ...one, tools: null }), tools: one.tools })
  const own = new Map([...topics].map(([topic, one]) => [topic, of(one)]))
  return { ...structuredClone(rest), tools, feed: of(feed), topics: own }
}

const plain = (value: unknown): string =>
  JSON.stringify(value, (_, one: unknown) => {
    if (one instanceof Map) return ['map', ...one]
    if (one instanceof Set) return ['set', ...one]
    return one instanceof Uint8Array ? Buffer.from(one).toString('hex') : one
  })

function differenceOf(one: string, other: string): string {
  const at = [...one].findIndex((letter, place) => letter !== other[place])
  return `${one.slice(at - 40, at + 40)} | ${other.slice(at - 40, at + 40)}`
}

function newCluster(): CheckedCluster {
  const cluster = new CheckedCluster(() => undefined)
  const disk = clusterDisk(VOTERS, NAMES.slice(3), cluster.now)
  for (const id of NAMES) cluster.begin(id, copyOf(disk), null).kernel.raft.leaseGrantTicks = ticks(0)
  cluster.connectPeers()
  cluster.elect(cluster.at('a'))
  return cluster
}

const aName = fc.constantFrom(...NAMES)
const action = fc.oneof(
  { weight: 6, arbitrary: fc.record({ type: fc.constant('rounds'), count: fc.integer({ min: 1, max: 60 }) }) },
  fc.record({ type: fc.constant('ask'), of: aName }),
  fc.record({ type: fc.constant('look'), of: aName, at: aName }),
  fc.record({ type: fc.constant('publish'), of: aName, byte: fc.nat(3) }),
  fc.record({ type: fc.constant('crash'), of: aName }),
  fc.record({ type: fc.constant('restart'), of: aName }),
  fc.record({ type: fc.constant('lose'), share: fc.nat(2) })
)
type Action = typeof action extends fc.Arbitrary<infer One> ? One : never

function perform(cluster: Cluster, action: Action, id: number): void {
  switch (action.type) {
    case 'rounds':
      for (let left = action.count; left > 0; left--) cluster.tickAll()
      return
    case 'ask':
      return cluster.give(cluster.at(action.of), {
        type: 'request',
        id,
        deadlineTicks: 50,
        request: { type: 'read-index' }
      })
    case 'look':
      return cluster.give(cluster.at(action.of), { type: 'fetch-facts', member: action.at })
    case 'publish':
      return cluster.give(cluster.at(action.of), {
        type: 'publish',
        facts: [{ key: 'os', value: new Uint8Array([action.byte]) }]
      })
    case 'crash': {
      const node = cluster.at(action.of)
      return node.up ? cluster.crash(node) : undefined
    }
    case 'restart': {
      const node = cluster.at(action.of)
      if (!node.up) cluster.restart(node)
      return cluster.connectPeers()
    }
    case 'lose':
      cluster.network = cluster.network.filter((_, at) => at % 3 !== action.share)
  }
}

t.test('idle ticks have no effects, and the same result at once as one by one', async t => {
  let checked = 0
  await fc.assert(
    fc.property(fc.array(action, { minLength: 5, maxLength: 15 }), story => {
      const cluster = newCluster()
      for (const [at, one] of story.entries()) perform(cluster, one, at + 1)
      checked += cluster.idleTicks
    }),
    { numRuns: 15, endOnFailure: true }
  )
  t.ok(checked > 10_000, `${checked} idle ticks were checked`)
})
