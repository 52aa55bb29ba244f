/**
 * A small simulated cluster with random faults: lost, repeated and reordered messages, slow and damaged disks, crashes,
 * membership changes, snapshots, transfers. packages/tools/sim does the same at length; this fails fast during
 * development.
 *
 * Pure: all randomness comes from one seed. Throws as soon as two nodes disagree on a committed entry, a term has two
 * leaders, or a read is stale.
 */
import {
  draw, type Index, index, type NodeId, nodeId, type Prng, prng, type RandomSource, term, ticks
} from '@hivemind/base'
import {
  type Configuration, checkInvariants, type Effect, type Entry, entriesBetween, type HardState, type Input,
  type Message, type Raft, type Repair, type SnapshotPoint, start, status, step, stepToward, termAt
} from '../src/index.ts'
import { configurationAt } from '../src/log.ts'

export const TIMES = { heartbeatTicks: ticks(2), electionTicksMin: ticks(10), quorumTimeoutTicks: ticks(10) }

interface Install { readonly type: 'install', readonly point: SnapshotPoint }
type Pending = Effect | Install

interface Disk { hard: HardState, snapshot: SnapshotPoint, entries: Entry[], repair: Repair | null }

export interface Node {
  readonly id: NodeId
  raft: Raft
  disk: Disk
  lane: Pending[]
  fetching: { from: NodeId, index: Index } | null
  reportedCommit: Index
}

export interface Cluster extends RandomSource {
  prng: Prng
  readonly nodes: Map<NodeId, Node>
  network: Array<{ readonly from: NodeId, readonly to: NodeId, readonly message: Message }>
  /** Committed entries by index, as text. */
  readonly committed: Map<number, string>
  committedLast: number
  readonly leaders: Map<number, NodeId>
  readonly reads: Map<number, number>
  /** How often each event happened, so that a test can check its coverage. */
  readonly counts: Record<string, number>
  nextId: number
  /** Whether disks lose entries. The voters never change then: a single voter with a damaged disk cannot recover. */
  readonly damagesDisks: boolean
  /** Whether the leader uses leases. All clocks run evenly then, since leases depend on them. */
  readonly leases: boolean
  links: (from: NodeId, to: NodeId) => boolean
}

const NAMES = ['a', 'b', 'c', 'd', 'e'].map(nodeId)

export function newCluster (seed: number, voters: number, leases = seed % 4 > 1): Cluster {
  const cluster: Cluster = {
    prng: prng(seed), nodes: new Map(), network: [], committed: new Map(), committedLast: 0, leaders: new Map(),
    reads: new Map(), counts: {}, nextId: 1,
    damagesDisks: voters > 2 && seed % 2 === 0, leases, links: () => true
  }
  const configuration = { voters: NAMES.slice(0, voters), learners: [] }
  for (const [at, id] of NAMES.entries()) {
    const empty = { voters: [], learners: [] }
    const snapshot = { index: index(0), term: term(0), configuration: at < voters ? configuration : empty }
    const disk: Disk = { hard: { term: term(0), votedFor: null }, snapshot, entries: [], repair: null }
    const raft = boot(cluster, id, disk)
    cluster.nodes.set(id, { id, raft, disk, lane: [], fetching: null, reportedCommit: index(0) })
  }
  return cluster
}

const boot = (cluster: Cluster, self: NodeId, { entries, ...disk }: Disk): Raft => start({
  self, seed: prng(draw(cluster, 2 ** 31)), times: { ...TIMES, leaseTicks: ticks(cluster.leases ? 5 : 0) },
  ...disk, entries: [...entries], commit: index(0)
})

const count = (cluster: Cluster, what: string): void => { cluster.counts[what] = (cluster.counts[what] ?? 0) + 1 }
const pick = <T>(cluster: Cluster, choices: readonly T[]): T => choices[draw(cluster, choices.length)] as T

export function give (cluster: Cluster, node: Node, input: Input): void {
  const effects = step(node.raft, input)
  checkInvariants(node.raft)
  for (const effect of effects) {
    if (effect.lane === 'early') perform(cluster, node, effect)
    else node.lane.push(effect)
  }
  checkNode(cluster, node)
}

/** Check that a term has one leader, and that committed entries never change. */
function checkNode (cluster: Cluster, node: Node): void {
  const { role, term: at, commit, firstIndex } = status(node.raft)
  if (role === 'leader') {
    const known = cluster.leaders.get(at) ?? node.id
    if (known !== node.id) throw new Error(`term ${at} has two leaders, ${known} and ${node.id}`)
    cluster.leaders.set(at, node.id)
  }
  if (commit <= node.reportedCommit) return
  for (const entry of entriesBetween(node.raft, index(Math.max(node.reportedCommit, firstIndex - 1)), commit)) {
    const row = `${entry.term} ${entry.kind} ${Buffer.from(entry.payload).toString()}`
    const known = cluster.committed.get(entry.index) ?? row
    if (known !== row) throw new Error(`${node.id} commits ${entry.index} as "${row}", it was "${known}"`)
    cluster.committed.set(entry.index, row)
    cluster.committedLast = Math.max(cluster.committedLast, entry.index)
  }
  node.reportedCommit = commit
}

function perform (cluster: Cluster, node: Node, effect: Pending): void {
  count(cluster, effect.type)
  switch (effect.type) {
    case 'persist': return write(cluster, node, effect)
    case 'install': return install(node, effect.point)
    case 'send':
      count(cluster, effect.message.type)
      cluster.network.push({ from: node.id, to: effect.to, message: effect.message })
      return
    case 'read-ready': {
      const floor = cluster.reads.get(effect.id) ?? 0
      if (effect.index < floor) throw new Error(`read ${effect.id} served at ${effect.index}, asked at ${floor}`)
      return
    }
    case 'leave-joint': // Sometimes ignored, since the effect is repeated.
      if (draw(cluster, 3) > 0) proposeConfiguration(cluster, node, effect.configuration)
      return
    case 'fetch-snapshot': node.fetching ??= { from: effect.from, index: effect.index }; return
    case 'repaired': node.disk.repair = null
  }
}

function write (cluster: Cluster, node: Node, { hard, truncateFrom, entries }: Effect & { type: 'persist' }): void {
  const { disk } = node
  if (hard !== null) disk.hard = hard
  if (truncateFrom !== null) {
    const at = disk.entries.findIndex(entry => entry.index >= truncateFrom)
    if (at !== -1) disk.entries.length = at
    count(cluster, 'truncation')
  }
  for (const entry of entries) {
    const last = disk.entries.at(-1)?.index ?? disk.snapshot.index
    if (entry.index !== last + 1) throw new Error(`${node.id} writes ${entry.index} after ${last}`)
    disk.entries.push(entry)
  }
  const last = entries.at(-1)
  if (last !== undefined) give(cluster, node, { type: 'persisted', index: last.index, term: last.term })
}

function install ({ disk }: Node, point: SnapshotPoint): void {
  if (point.index <= disk.snapshot.index) return
  const at = disk.entries.findIndex(entry => entry.index === point.index)
  disk.entries = at !== -1 && disk.entries[at]?.term === point.term ? disk.entries.slice(at + 1) : []
  disk.snapshot = point
}

/** Let one random event happen. */
export function randomEvent (cluster: Cluster, hostile: boolean): void {
  const node = pick(cluster, [...cluster.nodes.values()])
  const dice = draw(cluster, 10_000)
  if (dice < 5_500) return deliver(cluster, hostile)
  if (dice < 7_200) return completeWrite(cluster, node)
  if (dice < 8_800) return tick(cluster, node)
  if (dice < 9_400) return propose(cluster, node)
  if (dice < 9_500) return read(cluster, node)
  if (dice < 9_600) return fetchSnapshot(cluster, node)
  if (!hostile) return
  if (dice < 9_700) return cluster.damagesDisks ? undefined : change(cluster, node)
  if (dice < 9_770) return compact(cluster, node)
  if (dice < 9_788) return crash(cluster, node, false)
  if (dice < 9_796) return crash(cluster, node, cluster.damagesDisks)
  if (dice < 9_810) return give(cluster, node, { type: 'transfer', to: pick(cluster, [null, ...NAMES]) })
  if (dice < 9_835) {
    return give(cluster, node, {
      type: pick(cluster, ['peer-closed', 'peer-opened', 'peer-gone'] as const),
      peer: pick(cluster, NAMES)
    })
  }
  if (dice < 9_855) cutLinks(cluster)
}

function deliver (cluster: Cluster, hostile: boolean): void {
  if (cluster.network.length === 0) return
  // Mostly in order, as over one connection.
  const at = hostile && draw(cluster, 4) === 0 ? draw(cluster, cluster.network.length) : 0
  const packet = cluster.network[at]
  if (packet === undefined) return
  const repeated = hostile && draw(cluster, 20) === 0
  if (!repeated) cluster.network.splice(at, 1)
  if (hostile && (draw(cluster, 30) === 0 || !cluster.links(packet.from, packet.to))) return
  const node = cluster.nodes.get(packet.to)
  if (node === undefined || (node.fetching !== null && packet.message.type === 'append-request')) return
  give(cluster, node, { type: 'message', from: packet.from, message: packet.message })
}

/** Complete the next pending write, and perform the effects that waited for it. */
export function completeWrite (cluster: Cluster, node: Node): void {
  let written = false
  while (node.lane.length > 0) {
    const next = node.lane[0]
    if (next === undefined || (next.type === 'persist' && written)) return
    node.lane.shift()
    if (next.type === 'persist') written = true
    perform(cluster, node, next)
  }
}

/** One clock ticks. With leases all do, or one jumps. */
function tick (cluster: Cluster, node: Node): void {
  if (!cluster.leases) return give(cluster, node, { type: 'tick' })
  if (draw(cluster, 5) > 0) return
  const paused = draw(cluster, 20) === 0 ? node : null
  for (const one of cluster.nodes.values()) give(cluster, one, { type: one === paused ? 'clock-jumped' : 'tick' })
}

export function propose (cluster: Cluster, node: Node): void {
  const payload = Buffer.from(`c${cluster.nextId}`)
  give(cluster, node, { type: 'propose', id: cluster.nextId++, proposals: [{ kind: 'command', payload }] })
}

export function read (cluster: Cluster, node: Node): void {
  cluster.reads.set(cluster.nextId, cluster.committedLast)
  give(cluster, node, { type: 'read', id: cluster.nextId++ })
}

function change (cluster: Cluster, node: Node): void {
  const before = status(node.raft).configuration
  const { voters, learners } = before
  if (draw(cluster, 2) === 0) return proposeConfiguration(cluster, node, stepToward(before, anyConfiguration(cluster)))
  const who = pick(cluster, NAMES)
  proposeConfiguration(cluster, node, voters.includes(who)
    ? {
        voters: voters.filter(id => id !== who),
        learners: draw(cluster, 2) === 0 ? [...learners, who].sort() : learners
      }
    : { voters: [...voters, who].sort(), learners: learners.filter(id => id !== who) })
}

/** A random configuration. */
function anyConfiguration (cluster: Cluster): Configuration {
  const dice = NAMES.map(id => ({ id, part: draw(cluster, 4) }))
  const voters = dice.filter(({ part }) => part < 2).map(({ id }) => id)
  return { voters, learners: dice.filter(({ part }) => part === 2).map(({ id }) => id) }
}

function proposeConfiguration (cluster: Cluster, node: Node, configuration: Configuration): void {
  if (configuration.outgoing !== undefined) count(cluster, 'joint')
  const payload = Buffer.from(JSON.stringify(configuration))
  const proposal = { kind: 'configuration' as const, payload, configuration }
  give(cluster, node, { type: 'propose', id: cluster.nextId++, proposals: [proposal] })
}

/** Make the applied state durable at or below the commit index, and drop earlier entries. */
function compact (cluster: Cluster, node: Node): void {
  const { commit, persisted, firstIndex } = status(node.raft)
  const at = index(Math.min(commit, persisted) - draw(cluster, 3))
  const of = termAt(node.raft, at)
  if (at < firstIndex || of === null || node.lane.length > 0) return
  install(node, { index: at, term: of, configuration: configurationAt(node.raft.log, at) })
  give(cluster, node, { type: 'compact', index: at, trailing: draw(cluster, 3) })
  count(cluster, 'compaction')
}

/** Complete a snapshot fetch, if the source still has the entries. */
export function fetchSnapshot (cluster: Cluster, node: Node): void {
  const source = node.fetching === null ? undefined : cluster.nodes.get(node.fetching.from)
  if (node.fetching === null || source === undefined) return
  const at = source.raft.commit
  const of = termAt(source.raft, at)
  const { from, index: wanted } = node.fetching
  node.fetching = null
  if (of === null || at < wanted) return
  const point = { index: at, term: of, configuration: configurationAt(source.raft.log, at) }
  if (at > node.raft.commit) node.lane.push({ type: 'install', point })
  give(cluster, node, { type: 'snapshot-installed', from, point })
}

/** Crash and restart a node. With `rot` its disk has lost acknowledged entries and knows it. */
export function crash (cluster: Cluster, node: Node, rot: boolean): void {
  const { disk } = node
  if (rot && disk.entries.length > 0 && ![...cluster.nodes.values()].some(other => other.disk.repair !== null)) {
    const last = disk.entries.at(-1)
    disk.repair = { index: last?.index ?? index(0), term: last?.term ?? term(0) }
    disk.entries.length = draw(cluster, disk.entries.length)
    count(cluster, 'rot')
  }
  node.lane = []
  node.fetching = null
  node.reportedCommit = disk.snapshot.index
  node.raft = boot(cluster, node.id, disk)
  count(cluster, 'crash')
}

/** Cut all links from the leader or random ones, or restore all. */
function cutLinks (cluster: Cluster): void {
  const leader = [...cluster.nodes.values()].find(node => node.raft.role === 'leader')?.id
  const kind = draw(cluster, 3)
  const gone = new Set<string>()
  for (const from of NAMES) {
    for (const to of NAMES) if (kind === 1 ? from === leader : kind === 2 && draw(cluster, 4) === 0) gone.add(from + to)
  }
  cluster.links = (from, to) => !gone.has(from + to)
}
