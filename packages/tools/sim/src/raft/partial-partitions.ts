/**
 * Partial partitions: directed links drop messages, and no node is told (bug class RF18; Cloudflare, November 2020).
 *
 * Pure. If some node can exchange messages with a quorum, the cluster must commit within three seconds and keep its
 * leader.
 */
import { draw, nodeId } from '@hivemind/base'
import { allCheckers } from '../checkers/index.ts'
import { NO_FAULTS } from '../faults.ts'
import type { Failure } from '../history.ts'
import { hasFailed, newSimulation } from '../simulation.ts'
import { leaderOf } from './fault-injection.ts'
import { newRaftSimulation, type RaftSimulation, runTick } from './simulation.ts'
import { PLAIN_WORKLOAD } from './workload.ts'

/** A directed link between two nodes, by their numbers. */
export type Link = readonly [from: number, to: number]

/** All directed links of a cluster. */
export const linksOf = (size: number): readonly Link[] =>
  Array.from({ length: size * size }, (_, at): Link => [Math.floor(at / size), at % size]).filter(
    ([from, to]) => from !== to
  )

/** Whether some node can exchange messages with a quorum. */
export function someNodeReachesQuorum(size: number, cuts: readonly Link[]): boolean {
  const isCut = (from: number, to: number): boolean => cuts.some(([one, other]) => one === from && other === to)
  return Array.from({ length: size }, (_, node) => node).some(node => {
    const reached = Array.from({ length: size }, (_, other) => other).filter(
      other => other === node || (!isCut(node, other) && !isCut(other, node))
    )
    return reached.length * 2 > size
  })
}

/** Each link is cut with a probability of one half. */
export function randomCuts(seed: number, size: number): readonly Link[] {
  const base = newSimulation(seed, [], false)
  return linksOf(size).filter(() => draw(base, 2) === 0)
}

export interface Progress {
  /** Ticks until a command was committed that was proposed after the cut; null if none was. */
  readonly ticks: number | null
  readonly leaderChanges: number
  readonly failure: Failure | null
}

const SETTLING_TICKS = 200
/** Three seconds. */
export const PROGRESS_TICKS = 150
/** Ten seconds. */
const WATCHED_TICKS = 500

/** Cut links of a healthy cluster and measure its progress. */
export function runWithCuts(seed: number, size: number, cuts: readonly Link[]): Progress {
  const base = newSimulation(seed, allCheckers(), false)
  const sim = newRaftSimulation({ ...base, faults: NO_FAULTS }, { ...PLAIN_WORKLOAD, voters: size }, 0, size)
  for (let tick = 0; tick < SETTLING_TICKS; tick++) runTick(sim)
  const names = [...sim.nodes.keys()]
  for (const [from, to] of cuts) sim.net.cuts.add(`${names[from] ?? nodeId('')}>${names[to] ?? nodeId('')}`)
  const before = committed(sim)
  let [ticks, changes, leader]: [number | null, number, string] = [null, 0, leaderIn(sim)]
  for (let tick = 1; tick <= WATCHED_TICKS && !hasFailed(sim); tick++) {
    runTick(sim)
    // Messages that were sent before the cut do not count.
    if (ticks === null && tick > 2 && committed(sim) > before + 2) ticks = tick
    const now = leaderIn(sim)
    if (now !== '' && now !== leader) {
      changes++
      leader = now
    }
  }
  return { ticks, leaderChanges: changes, failure: sim.history.failure }
}

const committed = ({ nodes }: RaftSimulation): number =>
  Math.max(...[...nodes.values()].map(({ raft }) => raft?.commit ?? 0))

function leaderIn(sim: RaftSimulation): string {
  const leader = leaderOf(sim)
  return leader === undefined ? '' : `${leader.id} ${leader.raft?.term}`
}
