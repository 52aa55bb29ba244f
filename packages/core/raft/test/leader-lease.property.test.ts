/**
 * Reads with a leader lease are never stale, whatever fails except the clocks; RF11, RF13.
 *
 * In each round leaders are isolated, their peers see the connection close at once, nodes restart within a tick,
 * TimeoutNow arrives late, processes pause. Some voters' clocks run twice as fast as the others'. Each leader gets a
 * read in every round, and cluster.ts checks that the answer has everything committed before the request.
 */
import { draw, type NodeId } from '@hivemind/base'
import * as fc from 'fast-check'
import t from 'tap'
import { type Cluster, completeWrite, crash, give, type Node, newCluster, propose, read } from './fixtures/cluster.ts'

const RUNS = Number(process.env['RUNS'] ?? 150)
const ROUNDS = 250

interface Scenario {
  readonly cluster: Cluster
  readonly nodes: readonly Node[]
  /** Nodes whose clock runs twice as fast. */
  readonly fastClocks: ReadonlySet<NodeId>
  readonly late: Cluster['network']
  isolated: NodeId | null
  paused: { readonly id: NodeId; rounds: number } | null
}

const oneIn = (cluster: Cluster, of: number): boolean => draw(cluster, of) === 0

function runRound(scenario: Scenario): void {
  const { cluster, nodes } = scenario
  injectFaults(scenario)
  for (let hop = 0; hop < 5; hop++) deliverAll(scenario)
  for (const node of nodes) {
    if (scenario.paused?.id === node.id) continue
    if (node.raft.role === 'leader' && oneIn(cluster, 8)) propose(cluster, node)
    if (node.raft.role === 'leader' || oneIn(cluster, 10)) read(cluster, node)
    give(cluster, node, { type: 'tick' })
    if (scenario.fastClocks.has(node.id)) give(cluster, node, { type: 'tick' })
  }
}

function injectFaults(scenario: Scenario): void {
  const { cluster, nodes } = scenario
  const leader = nodes.find(({ raft }) => raft.role === 'leader') ?? nodes[0]
  const any = nodes[draw(cluster, nodes.length)]
  if (leader === undefined || any === undefined) return
  if (oneIn(cluster, 15)) isolate(scenario, oneIn(cluster, 4) ? any : leader)
  else if (oneIn(cluster, 10)) scenario.isolated = null
  if (oneIn(cluster, 40)) crash(cluster, any, false)
  if (oneIn(cluster, 60)) give(cluster, leader, { type: 'transfer', to: any.id })
  if (oneIn(cluster, 20)) cluster.network.push(...scenario.late.splice(0))
  if (scenario.paused !== null && --scenario.paused.rounds === 0) resume(scenario)
  else if (scenario.paused === null && oneIn(cluster, 40))
    scenario.paused = { id: leader.id, rounds: 1 + draw(cluster, 30) }
}

/**
 * Cut the links from a node, mostly also those to it, to all peers or to one. Peers may notice the closed connections,
 * and one of them may restart at that moment.
 */
function isolate(scenario: Scenario, { id }: Node): void {
  const { cluster, nodes } = scenario
  const bothWays = !oneIn(cluster, 3)
  const only = oneIn(cluster, 2) ? nodes[draw(cluster, nodes.length)]?.id : undefined
  const isAffected = (from: NodeId, to: NodeId): boolean => only === undefined || from === only || to === only
  scenario.isolated = id
  cluster.links = (from, to) => !isAffected(from, to) || (from !== id && (to !== id || !bothWays))
  const others = nodes.filter(node => node.id !== id)
  for (const node of oneIn(cluster, 2) ? others : []) give(cluster, node, { type: 'peer-closed', peer: id })
  const restarted = others[draw(cluster, others.length)]
  if (restarted !== undefined && oneIn(cluster, 3)) crash(cluster, restarted, false)
}

/** A resumed process first learns that its clock jumped, and then reads the messages that waited. */
function resume(scenario: Scenario): void {
  const node = scenario.nodes.find(({ id }) => id === scenario.paused?.id)
  scenario.paused = null
  if (node !== undefined) give(scenario.cluster, node, { type: 'clock-jumped' })
}

/** Deliver all messages. Those over cut links are lost, those to a paused node wait, and TimeoutNow may be late. */
function deliverAll(scenario: Scenario): void {
  const { cluster, nodes } = scenario
  for (const packet of cluster.network.splice(0)) {
    const { from, to, message } = packet
    if (scenario.paused?.id === to) {
      scenario.late.push(packet)
      continue
    }
    if (scenario.isolated !== null && !cluster.links(from, to)) continue
    if (message.type === 'timeout-now' && oneIn(cluster, 2)) {
      scenario.late.push(packet)
      continue
    }
    const node = nodes.find(({ id }) => id === to)
    if (node !== undefined) give(cluster, node, { type: 'message', from, message })
  }
  for (const node of nodes)
    if (scenario.paused?.id !== node.id) while (node.lane.length > 0) completeWrite(cluster, node)
}

t.test('a read with a lease has everything that was committed before it', async t => {
  const total: Record<string, number> = {}
  await fc.assert(
    fc.property(fc.noBias(fc.nat()), fc.constantFrom(3, 3, 5), (seed, voters) => {
      const cluster = newCluster(seed, voters, true)
      const nodes = [...cluster.nodes.values()].slice(0, voters)
      const leaderFast = oneIn(cluster, 2)
      const fast = new Set(nodes.filter(() => !leaderFast && oneIn(cluster, 2)).map(({ id }) => id))
      const scenario: Scenario = { cluster, nodes, fastClocks: fast, late: [], isolated: null, paused: null }
      for (let done = 0; done < ROUNDS; done++) runRound(scenario)
      for (const [what, times] of Object.entries(cluster.counts)) total[what] = (total[what] ?? 0) + times
      total['committed'] = (total['committed'] ?? 0) + cluster.committedLast
      total['terms'] = (total['terms'] ?? 0) + cluster.leaders.size
    }),
    { numRuns: RUNS }
  )
  for (const what of ['committed', 'terms', 'read-ready', 'crash', 'timeout-now'])
    t.ok((total[what] ?? 0) > RUNS, `covered: ${what} ${total[what]} times`)
})
