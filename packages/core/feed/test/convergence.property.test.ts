/**
 * Goal: after any loss, repetition, delay, partition and crash, every replica ends with the newest facts of every
 * member, and every other member with its own.
 * Method: simulated clusters from a seed, first with faults, then without. Replay with SEED=<n>.
 */
import t from 'tap'
import { FEED_LIMITS, factsOf } from '../src/index.ts'
import { FAULTS, NO_FAULTS, publication, Simulation } from './simulation.ts'

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
const KEYS = ['os', 'disks', 'memory']

/** Long enough for the backoffs from the phase with faults to end, and some rounds after them. */
const RECOVERY_TICKS = FEED_LIMITS.backoffTicks + 4 * FEED_LIMITS.roundTicksMax

/** Restart a node, which then publishes a fact. */
function restart(simulation: Simulation, name: string): void {
  simulation.restart(simulation.at(name))
  simulation.publish(name, publication('os', name))
}

function injectFault(simulation: Simulation): void {
  const nodes = [...simulation.nodes.values()]
  const node = nodes[simulation.roll(nodes.length)]
  if (node === undefined) return
  switch (simulation.roll(8)) {
    case 0:
      return simulation.partition()
    case 1:
      return simulation.heal()
    case 2:
      return node.up ? simulation.crash(node) : restart(simulation, node.id)
    case 3:
      return simulation.updateMembers(['a', 'b', ...['c', 'd'].filter(() => simulation.roll(2) === 0)])
    case 4:
      return simulation.publish(node.id, publication(KEYS[simulation.roll(KEYS.length)] ?? '', null))
    default:
      return simulation.publish(node.id, publication(KEYS[simulation.roll(KEYS.length)] ?? '', `${simulation.now}`))
  }
}

function run(seed: number): Simulation {
  const simulation = new Simulation(seed, NAMES, ['a', 'b', 'c'])
  for (const name of NAMES) simulation.publish(name, publication('os', name))
  simulation.faults = FAULTS
  for (let left = 1_500; left > 0; left--) {
    if (simulation.roll(40) === 0) injectFault(simulation)
    simulation.tick()
  }
  simulation.faults = NO_FAULTS
  simulation.heal()
  for (const { id, up } of simulation.nodes.values()) if (!up) restart(simulation, id)
  simulation.run(RECOVERY_TICKS)
  return simulation
}

/** The first difference after a phase without faults, or null. */
function difference(simulation: Simulation): string | null {
  for (const node of simulation.nodes.values()) {
    const isHolder = node.feed.replicas.has(node.id)
    for (const { id, feed } of simulation.nodes.values()) {
      const own = feed.own.seq === 0 ? null : feed.stored.get(id)?.version
      const here = node.feed.stored.get(id)?.version ?? null
      const wants = isHolder || node.id === id ? own : null
      if (JSON.stringify(wants) !== JSON.stringify(here))
        return `${node.id} has ${JSON.stringify(here)} of ${id}, expected ${JSON.stringify(wants)}`
    }
  }
  return null
}

const only = process.env['SEED']
const seeds =
  only === undefined ? Array.from({ length: Number(process.env['SEEDS'] ?? 60) }, (_, seed) => seed) : [Number(only)]

t.test('replicas agree after a phase of faults', async t => {
  for (const seed of seeds) {
    const problem = difference(run(seed))
    if (problem !== null) t.fail(`seed ${seed}: ${problem}; replay with SEED=${seed}`)
  }
  t.pass(`${seeds.length} seeds`)
})

t.test('the same seed has the same history', async t => {
  const one = run(3)
  const other = run(3)
  t.same(one.sent, other.sent)
  t.same([...one.at('a').feed.stored.values()], [...other.at('a').feed.stored.values()])
})

t.test('deleted facts are gone on every replica, and the newest values remain', async t => {
  const simulation = new Simulation(1, NAMES, ['a', 'b', 'c'])
  simulation.publish('d', publication('os', 'one'), publication('disks', 'two'))
  simulation.run(20)
  simulation.publish('d', publication('os', 'three'))
  simulation.publish('d', publication('disks', null))
  simulation.run(20)
  for (const name of ['a', 'b', 'c']) {
    const seen = factsOf(simulation.at(name).feed, simulation.at('d').id)
    t.same(
      [...(seen?.facts ?? [])].map(([key, value]) => [key, Buffer.from(value).toString()]),
      [['os', 'three']],
      name
    )
    t.same([seen?.boot, seen?.seq], [1, 4])
  }
})
