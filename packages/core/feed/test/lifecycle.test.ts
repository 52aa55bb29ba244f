/** Nodes join, restart, leave, become a replica or subscribe, in a small simulated cluster. */
import { nodeId } from '@hivemind/base'
import t from 'tap'
import { FEED_LIMITS, factsOf, step } from '../src/index.ts'
import { publication, Simulation } from './simulation.ts'

const NAMES = ['a', 'b', 'c', 'd', 'e']

function grown(names: readonly string[] = NAMES): Simulation {
  const simulation = new Simulation(1, names, ['a', 'b', 'c'])
  for (const name of names) simulation.publish(name, publication('os', name))
  simulation.run(20)
  return simulation
}
const valueAt = (simulation: Simulation, name: string, origin: string, key = 'os'): string | undefined => {
  const value = factsOf(simulation.at(name).feed, nodeId(origin))?.facts.get(key)
  return value === undefined ? undefined : Buffer.from(value).toString()
}

t.test('all replicas have the facts of a member within a few ticks, and other members do not', async t => {
  const simulation = grown()
  for (const name of ['a', 'b', 'c']) t.equal(valueAt(simulation, name, 'd'), 'd', name)
  t.equal(valueAt(simulation, 'e', 'd'), undefined)
  t.equal(valueAt(simulation, 'e', 'e'), 'e')
})

t.test('a replica that restarts empty gets everything again', async t => {
  const simulation = grown()
  simulation.crash(simulation.at('a'))
  simulation.run(50)
  simulation.restart(simulation.at('a'))
  simulation.publish('a', publication('os', 'a again'))
  simulation.run(20)
  t.same(
    NAMES.map(name => valueAt(simulation, 'a', name)),
    ['a again', 'b', 'c', 'd', 'e']
  )
  t.equal(valueAt(simulation, 'b', 'a'), 'a again', 'the higher boot wins, though its numbers start again')
})

t.test('a restarted replica that has not published yet does not pull its own old facts', async t => {
  const simulation = grown()
  simulation.restart(simulation.at('a'))
  simulation.run(2 * FEED_LIMITS.roundTicksMax)
  const before = simulation.sent.messages
  simulation.run(2 * FEED_LIMITS.roundTicksMax)
  const sent = simulation.sent.messages - before
  t.ok(sent < 20, `${sent} messages in two of the longest rounds`)
  t.same(
    NAMES.slice(1).map(name => valueAt(simulation, 'a', name)),
    ['b', 'c', 'd', 'e']
  )
})

t.test('a node whose boot count went back is accepted again', async t => {
  const simulation = grown()
  for (const boot of [2, 3]) {
    simulation.restart(simulation.at('d'), boot)
    simulation.publish('d', publication('os', `life ${boot}`))
    simulation.run(20)
  }
  simulation.restart(simulation.at('d'), 1)
  simulation.publish('d', publication('os', 'restored'))
  simulation.run(20)
  t.equal(valueAt(simulation, 'a', 'd'), 'restored')
  t.match(simulation.at('a').feed.stored.get(nodeId('d'))?.version, { boot: 4, seq: 1 })
})

t.test('two processes with one identity do not race each other', async t => {
  const simulation = grown()
  const { feed } = simulation.at('d')
  const copy = structuredClone({ ...feed, tools: null })
  const other = { ...copy, tools: feed.tools }
  step(other, { type: 'publish', facts: [publication('os', 'copy')], at: copy.own.at })
  let outbids = 0
  for (let tick = 0; tick < 10 * FEED_LIMITS.supersedeTicks; tick++) {
    for (const [one, theirs] of [
      [feed, other],
      [other, feed]
    ] as const) {
      step(one, { type: 'tick' })
      const held = theirs.stored.get(one.self)
      if (held === undefined) continue
      const versions = [{ origin: one.self, ...held.version }]
      step(one, { type: 'message', from: nodeId('a'), message: { type: 'heads', versions, buckets: [] } })
      const feeds = [{ ...held.contents, after: 0, signature: held.signature }]
      const effects = step(one, { type: 'message', from: nodeId('a'), message: { type: 'give', feeds } })
      outbids += effects.filter(({ type }) => type === 'outbid').length
    }
  }
  t.ok(outbids >= 2 && outbids <= 20, `${outbids} in ten intervals`)
})

t.test('the facts of a removed member are dropped everywhere', async t => {
  const simulation = grown()
  simulation.remove('d')
  simulation.run(2 * FEED_LIMITS.roundTicksMax)
  for (const name of ['a', 'b', 'c']) t.notOk(simulation.at(name).feed.stored.has(nodeId('d')), name)
})

t.test('a new replica gets everything, and a former replica keeps only its own facts', async t => {
  const simulation = grown()
  simulation.updateMembers(['a', 'b', 'd'])
  simulation.connect()
  simulation.run(2 * FEED_LIMITS.roundTicksMax)
  t.same([...simulation.at('d').feed.stored.keys()].sort(), NAMES)
  t.same([...simulation.at('c').feed.stored.keys()], ['c'])
})

t.test('a subscriber gets the facts and their changes until the subscription ends', async t => {
  const simulation = grown()
  simulation.give(simulation.at('e'), { type: 'look', origin: nodeId('d') })
  simulation.run(5)
  t.equal(valueAt(simulation, 'e', 'd'), 'd')
  simulation.publish('d', publication('os', 'new'))
  simulation.run(2 * FEED_LIMITS.roundTicksMax)
  t.equal(valueAt(simulation, 'e', 'd'), 'new')
  t.equal(simulation.at('e').feed.backoffs.size, 0, 'no peer announced anything')
  simulation.run(FEED_LIMITS.subscriptionTicks)
  t.same([...simulation.at('e').feed.stored.keys()], ['e'])
})

t.test('facts published while no replica is up are not lost', async t => {
  const simulation = grown()
  for (const name of ['a', 'b', 'c']) simulation.crash(simulation.at(name))
  simulation.publish('d', publication('os', 'unheard'))
  simulation.run(500)
  for (const name of ['a', 'b', 'c']) simulation.restart(simulation.at(name))
  simulation.run(FEED_LIMITS.roundTicksMax)
  t.equal(valueAt(simulation, 'b', 'd'), 'unheard')
})

t.test('a new replica gets the facts of 2,000 nodes within two rounds', async t => {
  const names = Array.from({ length: 2_000 }, (_, at) => `m${at}`)
  const simulation = new Simulation(1, ['a', 'b'], ['a'])
  const { feed } = simulation.at('a')
  const members = new Set([...names, 'a', 'b'].map(nodeId))
  const replicas = new Set(['a', 'b'].map(nodeId))
  const cluster = feed.cluster
  if (cluster === null) throw new Error('no cluster')
  simulation.give(simulation.at('a'), { type: 'members', cluster, members, replicas })
  for (const name of names) learn(simulation, name)
  t.equal(feed.stored.size, 2_000)
  simulation.give(simulation.at('b'), { type: 'members', cluster, members, replicas })
  simulation.run(2 * FEED_LIMITS.roundTicksMax)
  t.equal(simulation.at('b').feed.stored.size, 2_000)
  t.ok(simulation.sent.messages < ((3 * 2_000) / FEED_LIMITS.pullMax) * 4, `in ${simulation.sent.messages} messages`)
})

/** Let node a learn the facts of another node from that node. */
function learn(simulation: Simulation, name: string): void {
  const origin = new Simulation(2, [name], []).at(name)
  origin.feed = Object.assign(origin.feed, { members: new Set([origin.id]) })
  step(origin.feed, { type: 'publish', facts: [publication('os', name)], at: origin.feed.own.at })
  const held = origin.feed.stored.get(origin.id)
  if (held === undefined) throw new Error(`${name} has published nothing`)
  const versions = [{ origin: origin.id, ...held.version }]
  const { feed } = simulation.at('a')
  step(feed, { type: 'message', from: origin.id, message: { type: 'heads', versions, buckets: [] } })
  const feeds = [{ ...held.contents, after: 0, signature: held.signature }]
  step(feed, { type: 'message', from: origin.id, message: { type: 'give', feeds } })
}

t.test('without changes a node sends one message in a round, and no versions', async t => {
  const simulation = grown()
  simulation.run(4 * FEED_LIMITS.roundTicksMax)
  const before = simulation.sent.messages
  simulation.run(10 * FEED_LIMITS.roundTicksMax)
  const said = simulation.sent.messages - before
  t.ok(said <= 10 * NAMES.length + NAMES.length, `${said} messages of ${NAMES.length} nodes in ten rounds`)
  const silent = new Simulation(1, ['a', 'b'], ['a', 'b'])
  silent.run(5 * FEED_LIMITS.roundTicksMax)
  t.equal(silent.sent.versions, 0)
})

for (const [title, boot, expected] of [
  ['a node that raises its boot count keeps its facts, and replicas get the new count', 7, 7],
  ['a node ignores a boot count below its own', 2, 3]
] as const) {
  t.test(title, async t => {
    const simulation = grown()
    simulation.restart(simulation.at('d'), 3)
    simulation.publish('d', publication('os', 'kept'))
    simulation.run(20)
    simulation.give(simulation.at('d'), { type: 'renumbered', boot })
    simulation.run(20)
    for (const name of ['a', 'b', 'c', 'd']) {
      t.equal(simulation.at(name).feed.stored.get(nodeId('d'))?.version.boot, expected, name)
      t.equal(valueAt(simulation, name, 'd'), 'kept', name)
    }
  })
}
