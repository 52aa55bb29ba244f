/**
 * What a cluster of the supported size must get through, one step after the other, each within a limit of simulated
 * time: `npm run sim -- size`.
 *
 * Pure. The nodes start from a log in which all have joined; one more joins later.
 */
import { clusterId, type NodeId, nodeId, prng, index as toIndex, term as toTerm, wallMs } from '@hivemind/base'
import { exportState, isUnreachable, start, step } from '@hivemind/control'
import { bootstrapEntries, clusterStatus, type Kernel } from '@hivemind/kernel'
import type { Entry } from '@hivemind/raft'
import { decodeEnvelope, toolsOf } from '../kernel/kernel-tools.ts'
import {
  addNode,
  addressOf,
  type Cluster,
  type Disk,
  killNode,
  type Node,
  RELEASE,
  runTick,
  send,
  startNode,
  TICK_MS
} from './cluster.ts'

export interface StepResult {
  readonly step: string
  readonly ms: number
  readonly limitMs: number
  readonly isMet: boolean
}

const VOTERS = ['a', 'b', 'c'].map(nodeId)
const HEADER = { version: 1, txid: '7a', actor: 'operator', cause: '', reason: '', trace: '', session: '', sequence: 0 }
/** One member in so many freezes. */
const FROZEN_EACH = 20

function foundingLog(ids: readonly NodeId[]): Entry[] {
  const claimOf = (id: NodeId) => ({ id, name: id, addresses: [addressOf(id)], version: RELEASE })
  const [founder = nodeId('a'), ...others] = ids
  const tools = toolsOf(founder)
  const at = wallMs(1)
  const log = [
    ...bootstrapEntries(tools, { prng: prng(1) }, clusterId('c-sim'), 'sim', claimOf(founder), at, 'account:root@a')
  ]
  const next = (type: string, body: unknown) => ({
    index: toIndex(log.length + 1),
    term: toTerm(1),
    payload: tools.encodeEnvelope({ ...HEADER, at, type, body })
  })
  for (const id of others) {
    const request = { request: `J-${id}`, claim: claimOf(id), voter: VOTERS.includes(id), token: null, via: founder }
    log.push({ ...next('join-requested', request), kind: 'command' })
    log.push({ ...next('join-approved', { request: `J-${id}`, by: 'operator' }), kind: 'command' })
  }
  const configuration = { voters: VOTERS, learners: [] }
  return [...log, { ...next('voters-changed', configuration), kind: 'configuration', configuration }]
}

function startCluster(seed: number, members: number): Cluster {
  const ids = [...VOTERS, ...Array.from({ length: members - VOTERS.length }, (_, at) => nodeId(`m${at}`))]
  const log = foundingLog(ids)
  const control = start()
  for (const { index, term, kind, payload } of log)
    step(control, { index, term, kind, envelope: decodeEnvelope(payload) })
  const disk = {
    hard: { term: toTerm(1), votedFor: null },
    commit: control.appliedIndex,
    snapshot: exportState(control)
  }
  const cluster: Cluster = {
    seed,
    tick: 0,
    nodes: new Map(),
    inFlight: [],
    greetings: new Map(),
    answers: new Map(),
    nextId: 1,
    fenced: []
  }
  for (const id of ids) addNode(cluster, id, { ...disk, log: [...log] })
  return cluster
}

const running = ({ nodes }: Cluster): readonly Node[] => [...nodes.values()].filter(one => one.kernel && !one.isFrozen)
const all = (cluster: Cluster, holds: (kernel: Kernel) => boolean): boolean =>
  running(cluster).every(({ kernel }) => kernel !== null && holds(kernel))
const leaderOf = (cluster: Cluster): Node | undefined => running(cluster).find(({ kernel }) => kernel?.leadsFrom !== 0)
const failedIn = ({ control }: Kernel): readonly NodeId[] =>
  [...control.failures.keys()].filter(id => isUnreachable(control, id))
const isHealthy = (kernel: Kernel): boolean => clusterStatus(kernel).leader !== null && failedIn(kernel).length === 0

function propose(cluster: Cluster, node: Node | undefined, type: string, body: unknown): number {
  const id = cluster.nextId++
  const request = { type: 'propose', drafts: [{ ...HEADER, txid: id.toString(16), type, body }] } as const
  if (node !== undefined) send(cluster, node, { type: 'request', id, deadlineTicks: 500, request })
  return id
}

/** Write through a voter that does not lead. @returns whether all running nodes have applied the write */
function write(cluster: Cluster): () => boolean {
  const through = running(cluster).find(({ kernel }) => kernel?.leadsFrom === 0)
  const id = propose(cluster, through, 'event-appended', { event: 'sim.size', payload: '1' })
  return () => {
    const answer = cluster.answers.get(id)
    const result = answer?.type === 'proposed' ? answer.results[0] : undefined
    return result?.type === 'applied' && all(cluster, ({ control }) => control.appliedIndex >= result.index)
  }
}

/** A step does something, and returns the condition that ends it. */
type Step = readonly [name: string, limitMs: number, begin: (cluster: Cluster) => () => boolean]

const STEPS: readonly Step[] = [
  ['all start at once, and know the leader', 10_000, cluster => () => all(cluster, isHealthy)],
  ['all have a write', 1_000, write],
  [
    'each voter has the facts of all',
    10_000,
    cluster => {
      for (const node of running(cluster))
        send(cluster, node, { type: 'publish', facts: [{ key: 'sim', value: new Uint8Array(8) }] })
      return () => all(cluster, ({ self, feed }) => !VOTERS.includes(self) || feed.stored.size >= cluster.nodes.size)
    }
  ],
  [
    'ten idle seconds add no entry: no election, no failure',
    10_000,
    cluster => {
      const end = cluster.tick + 10_000 / TICK_MS
      const index = leaderOf(cluster)?.kernel?.control.appliedIndex
      return () => cluster.tick >= end && all(cluster, ({ control }) => control.appliedIndex === index)
    }
  ],
  [
    'the leader is killed, and all have a new write',
    3_000,
    cluster => {
      const leader = leaderOf(cluster)
      if (leader !== undefined) killNode(cluster, leader)
      const isWritten = write(cluster)
      return () => isWritten() && all(cluster, kernel => failedIn(kernel).join() === leader?.id)
    }
  ],
  [
    'it starts again, and all know',
    5_000,
    cluster => {
      for (const node of cluster.nodes.values()) if (node.kernel === null) startNode(cluster, node)
      return () => all(cluster, isHealthy)
    }
  ],
  [
    '5 % of the members freeze, and all know exactly which',
    15_000,
    cluster => {
      const frozen = running(cluster).filter((_, at) => at % FROZEN_EACH === VOTERS.length)
      for (const node of frozen) node.isFrozen = true
      return () =>
        all(
          cluster,
          kernel =>
            failedIn(kernel).length === frozen.length && frozen.every(({ id }) => isUnreachable(kernel.control, id))
        )
    }
  ],
  [
    'they continue, and all know',
    10_000,
    cluster => {
      for (const node of cluster.nodes.values()) node.isFrozen = false
      return () => all(cluster, isHealthy)
    }
  ],
  ['one more joins, and all know it', 5_000, joinOne],
  [
    'all have the same state',
    1_000,
    cluster => {
      const isWritten = write(cluster)
      return () =>
        isWritten() && new Set(running(cluster).map(({ kernel }) => JSON.stringify(kernel?.control.hash))).size === 1
    }
  ]
]

function joinOne(cluster: Cluster): () => boolean {
  const id = nodeId('new')
  const disk: Disk = { hard: { term: toTerm(0), votedFor: null }, log: [], commit: toIndex(0), snapshot: null }
  const plan = { addresses: VOTERS.map(addressOf), name: id, listen: [addressOf(id)], version: RELEASE, voter: false }
  const node = addNode(cluster, id, disk, { ...plan, token: null })
  let isApproved = false
  return () => {
    const request = node.kernel?.joining?.request ?? ''
    if (request !== '' && !isApproved) propose(cluster, leaderOf(cluster), 'join-approved', { request, by: 'operator' })
    isApproved ||= request !== ''
    return all(cluster, ({ phase, control }) => phase === 'member' && control.members.has(id))
  }
}

/** Run the steps, until one misses its limit or a node stops. */
export function* runSize(seed: number, members: number): Generator<StepResult, void, void> {
  const cluster = startCluster(seed, members)
  for (const [name, limitMs, begin] of STEPS) {
    const from = cluster.tick
    const isDone = begin(cluster)
    const ms = (): number => (cluster.tick - from) * TICK_MS
    let isMet = false
    while (!isMet && ms() < limitMs && cluster.fenced.length === 0) {
      runTick(cluster)
      isMet = isDone()
    }
    yield { step: [name, ...cluster.fenced.slice(0, 1)].join('; '), ms: ms(), limitMs, isMet }
    if (!isMet) return
  }
}
