/**
 * Log replication: a node pulls what another one has applied, in batches. As agent/replication/log-client.ts and
 * log-server.ts. Signatures are not computed: where the kernel asks for them, what a relay makes up ends the pull.
 *
 * Pure.
 */
import { type ErrorDetails, type Index, type NodeId, index as toIndex, term as toTerm } from '@hivemind/base'
import { isShutOut } from '@hivemind/control'
import { type Effect, nextHop, view } from '@hivemind/kernel'
import type { Entry } from '@hivemind/raft'
import { marksOf } from '../marks.ts'
import { isCut } from '../network.ts'
import { historyWrite } from '../raft/snapshot-fetch.ts'
import { between, percent } from '../random.ts'
import { observe, tally } from '../simulation.ts'
import { unreachable } from './connections.ts'
import { drawRelayFault, forgedEntry, type RelayFault } from './forged-messages.ts'
import { deliver, type KernelNode, writeTerm } from './node.ts'
import { diskFailed } from './node-shutdown.ts'
import type { KernelSimulation } from './simulation.ts'
import { afterWrites, readableEntries, type Saved, write } from './storage.ts'

export interface Pull {
  readonly id: number
  readonly from: NodeId
  /** `from` and the nodes behind it, each with its boot; the last one answers. Empty if a relay knows no way. */
  readonly route: ReadonlyArray<{ readonly id: NodeId; readonly boot: number }>
  readonly isSigned: boolean
  readonly fault: RelayFault
  readonly wantState: boolean
  readonly through: Index
  at: Index
  begun: boolean
  nextAt: number
  nextStatusAt: number
  heardAt: number
}

const STATUS_TICKS = 20
/** A source that was silent for this long is given up. */
const DEAD_TICKS = 250

export function beginPull(
  sim: KernelSimulation,
  node: KernelNode,
  { pull, from, after, wantState, through, signers }: Effect & { type: 'pull' }
): void {
  if (pull <= node.lastStoppedPull) return
  const route = signers === null ? [from] : routeOf(sim, [node.id, from], signers)
  if (route.length > 1) tally(sim, 'pulls through relays')
  node.pull = {
    id: pull,
    from,
    wantState,
    through,
    at: after,
    begun: false,
    isSigned: signers !== null,
    route: route.map(id => ({ id, boot: sim.nodes.get(id)?.boot ?? 0 })),
    fault: drawRelayFault(sim, [from, ...route]),
    nextAt: sim.tick + between(sim, 1, 4),
    nextStatusAt: 0,
    heardAt: sim.tick
  }
}

/** Follow a relayed request to its signer. @param path - the nodes that had it so far, the member first */
function routeOf(sim: KernelSimulation, path: readonly NodeId[], signers: readonly NodeId[]): readonly NodeId[] {
  const [asker, asked] = path.slice(-2) as [NodeId, NodeId]
  const kernel = sim.nodes.get(asked)?.kernel
  const next = kernel == null ? null : nextHop(kernel, asker, { signers, hops: path.length - 2 })
  if (next === null) return []
  return next === asked ? path.slice(1) : routeOf(sim, [...path, next], signers)
}

const isRouteOpen = (sim: KernelSimulation, node: KernelNode, { route }: Pull): boolean =>
  route.every(({ id, boot }, at) => {
    const before = route[at - 1]?.id ?? node.id
    const hop = sim.nodes.get(id)
    return (
      hop?.kernel != null &&
      hop.boot === boot &&
      !isCut(sim.net, before, id) &&
      !isCut(sim.net, id, before) &&
      (admits(hop, before) || !isShutOut(hop.kernel.control, before))
    )
  })

/** A relay passes on only what it has applied. */
const relayedThrough = (sim: KernelSimulation, { route }: Pull): number =>
  Math.min(...route.slice(0, -1).map(({ id }) => sim.nodes.get(id)?.appliedThrough ?? 0))

/** A relay makes up the next entry, or sends nothing. */
function lie(sim: KernelSimulation, node: KernelNode, pull: Pull): void {
  pull.nextAt = sim.tick + DEAD_TICKS
  if (pull.begun) return endPull(sim, node, pull)
  pull.begun = true
  tally(sim, pull.fault === 'forges' ? 'forged logs' : 'logs withheld')
  if (pull.fault !== 'forges') return
  if (pull.isSigned) return endPull(sim, node, pull, { ...unreachable(pull.from), code: 'HIVE_PULL_FORGED' })
  const entry = forgedEntry(toIndex(pull.at + 1), node.kernel?.control.appliedTerm ?? toTerm(1))
  deliver(sim, node, { type: 'pulled', pull: pull.id, entries: [entry] })
}

/** One tick of a pull. Backpressure: nothing arrives while the node's disk is busy. */
export function continuePull(sim: KernelSimulation, node: KernelNode): void {
  const { pull } = node
  if (pull === null || sim.tick < pull.nextAt || node.disk.lane.length > 0) return
  if (pull.fault !== 'none') return lie(sim, node, pull)
  const source = sim.nodes.get(pull.route.at(-1)?.id ?? node.id)
  if (source === undefined || pull.route.length === 0 || !isRouteOpen(sim, node, pull)) return endPull(sim, node, pull)
  if (sim.tick < source.disk.pausedUntil)
    return sim.tick - pull.heardAt > DEAD_TICKS ? endPull(sim, node, pull) : undefined
  pull.heardAt = sim.tick
  if (!pull.begun) {
    pull.begun = true
    if (pull.at > source.appliedThrough || !admits(source, pull.route.at(-2)?.id ?? node.id))
      return endPull(sim, node, pull)
    if (differs(node, source, pull.at)) return endPull(sim, node, pull, diverged(pull))
    const { saved } = source.disk
    if (
      pull.wantState &&
      saved !== null &&
      saved.index > pull.at &&
      saved.index <= relayedThrough(sim, pull) &&
      percent(sim, 70)
    )
      return takeState(sim, node, pull, saved, source)
  }
  if (pull.at < source.appliedThrough && pull.at >= relayedThrough(sim, pull)) return tally(sim, 'waits for a relay')
  sendEntries(sim, node, pull, source)
}

const admits = ({ peers }: KernelNode, id: NodeId): boolean => peers.some(peer => peer.id === id)

const differs = (node: KernelNode, source: KernelNode, at: Index): boolean =>
  node.disk.wal?.hashAt(at) !== source.disk.wal?.hashAt(at)

const diverged = ({ from, at }: Pull): ErrorDetails => ({
  ...unreachable(from),
  code: 'HIVE_PULL_DIVERGED',
  message: `the logs differ at or before entry ${at}`
})

function endPull(sim: KernelSimulation, node: KernelNode, pull: Pull, error = unreachable(pull.from)): void {
  node.pull = null
  tally(sim, 'pulls interrupted')
  deliver(sim, node, { type: 'pull-ended', pull: pull.id, error })
}

/** Write the history up to a snapshot without applying it, then install the snapshot. */
function takeState(sim: KernelSimulation, node: KernelNode, pull: Pull, saved: Saved, source: KernelNode): void {
  const { index, snapshot } = saved
  pull.nextAt = Number.POSITIVE_INFINITY
  const lacks = historyWrite(node.disk, source.disk.log.slice(0, index))
  const done = (): void => {
    node.disk.saved = saved
    pull.at = index
    pull.nextAt = sim.tick + 1
    tally(sim, 'snapshots installed')
    deliver(sim, node, { type: 'state-installed', pull: pull.id, snapshot, index, term: snapshot.appliedTerm })
  }
  if (lacks === null) return afterWrites(node.disk, done)
  const { truncateFrom, entries } = lacks
  const term = node.kernel === null ? toTerm(0) : writeTerm(node.kernel)
  observe(sim, { type: 'wrote', node: node.id, term, leads: false, truncateFrom, entries: marksOf(entries) })
  write(
    sim,
    node.disk,
    lacks,
    () => {
      observe(sim, { type: 'synced', node: node.id, hard: null, truncateFrom, entries: marksOf(entries) })
      done()
    },
    error => {
      diskFailed(sim, node, error)
    }
  )
}

function sendEntries(sim: KernelSimulation, node: KernelNode, pull: Pull, source: KernelNode): void {
  const end = Math.min(
    source.appliedThrough,
    relayedThrough(sim, pull),
    pull.through === 0 ? Number.POSITIVE_INFINITY : pull.through,
    pull.at + 40
  )
  const entries = readableEntries(source.disk, pull.at, end)
  pull.nextAt = sim.tick + between(sim, 1, 3)
  pull.at = toIndex(pull.at + entries.length)
  if (entries.length > 0) deliver(sim, node, { type: 'pulled', pull: pull.id, entries: entriesToSend(sim, entries) })
  if (node.pull !== pull || source.kernel === null) return
  if (entries.length > 0 || sim.tick >= pull.nextStatusAt) {
    pull.nextStatusAt = sim.tick + STATUS_TICKS
    const { leader, ageTicks, degraded, lagTicks, stalled } = view(source.kernel)
    const commit = source.appliedThrough
    deliver(sim, node, {
      type: 'upstream-status',
      pull: pull.id,
      commit,
      leader: leader?.id ?? null,
      ageTicks,
      degraded,
      lagTicks,
      stalled
    })
  }
  if (node.pull !== pull || pull.through === 0 || pull.at < pull.through) return
  node.pull = null
  deliver(sim, node, { type: 'pull-ended', pull: pull.id, error: null })
}

/** A faulty source leaves out the first entry now and then. */
function entriesToSend(sim: KernelSimulation, entries: readonly Entry[]): readonly Entry[] {
  if (entries.length < 2 || !percent(sim, sim.faults.machine.faultySourcePercent)) return entries
  tally(sim, 'entries left out by a faulty source')
  return entries.slice(1)
}
