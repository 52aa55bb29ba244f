/**
 * Checks of single nodes at each tick. Pure.
 *
 * Every request ends by its deadline, an isolated node reports that it is degraded, and a node that lost its votes does
 * not join as a voter (bug classes C3, C4, RF29).
 *
 * A node also does nothing before its next deadline. Half of the nodes skip these idle ticks, as the agent's clock
 * does, so that all checkers cover the skipping as well.
 */
import { type NodeId, TIMES } from '@hivemind/base'
import { type Effect, idleTicks, type Kernel, view } from '@hivemind/kernel'
import { status, votesIn } from '@hivemind/raft'
import { fail, tally } from '../simulation.ts'
import { deliver, type KernelNode, timeOf } from './node.ts'
import type { KernelSimulation } from './simulation.ts'

/** Pending requests are swept every few ticks. */
const SWEEP_TICKS = 10
/** Time to give up a silent leader, or to step down with a disk that hangs; then the node is degraded. */
const ISOLATED_TICKS = TIMES.degradedTicks + TIMES.diskTimeoutTicks + TIMES.quorumTimeoutTicks
const CHECK_TICKS = 16

export function checkLiveness(sim: KernelSimulation, node: KernelNode): void {
  const { kernel, id } = node
  if (node.wiped && kernel?.phase === 'member') checkRejoin(sim, node, kernel)
  if (kernel === null || kernel.phase !== 'member') return
  const lonely = kernel.open.size === 0 && !followsLog(sim, node) && !isOnlyVoter(kernel)
  node.isolatedFrom = lonely ? Math.min(node.isolatedFrom, kernel.tick) : Number.POSITIVE_INFINITY
  if (kernel.tick % CHECK_TICKS !== 0) return
  for (const { deadlineAt } of kernel.pendingRequests.values()) {
    if (kernel.tick <= deadlineAt + SWEEP_TICKS) continue
    return fail(
      sim,
      'requests-end-by-deadline',
      `every request ends by its deadline; at tick ${kernel.tick} one of ${id} waits since ${deadlineAt}`
    )
  }
  if (kernel.tick - node.isolatedFrom < ISOLATED_TICKS) return
  const { degraded, leader } = view(kernel)
  if (degraded && leader === null) return
  fail(
    sim,
    'isolated-is-degraded',
    `an isolated node is degraded and has no leader; ${id} is isolated since ` +
      `tick ${node.isolatedFrom} and reports ${degraded ? 'degraded' : 'healthy'}, leader ${leader?.id ?? 'none'}`
  )
}

/** Log replication has its own connection: the source need not be a peer, and it names the leader. */
const followsLog = ({ tick }: KernelSimulation, { pull }: KernelNode): boolean =>
  pull?.begun === true && tick - pull.heardAt <= CHECK_TICKS

/** A single voter needs no other node, even before it has applied that it is the only one. */
const isOnlyVoter = ({ self, control, raft }: Kernel): boolean =>
  [control.voters, status(raft).configuration.voters].some(voters => voters.length === 1 && voters[0] === self)

/**
 * A node with an empty disk may join only when no configuration counts it as a voter. A leader of an older term may
 * still count it, but cannot commit by that.
 */
function checkRejoin(sim: KernelSimulation, node: KernelNode, { raft }: Kernel): void {
  node.wiped = false
  for (const { kernel } of sim.nodes.values()) {
    if (kernel === null || kernel.leadsFrom === 0 || !counts(kernel, node.id)) continue
    if (status(kernel.raft).term < status(raft).term) continue
    fail(
      sim,
      'no-voter-without-votes',
      `a voter does not join with an empty disk; ${node.id} did, and ${kernel.self} counts it`
    )
  }
}

/** By its log, or by its applied state once that has caught up with the log at its election. */
const counts = ({ raft, control, leadsFrom }: Kernel, id: NodeId): boolean =>
  votesIn(status(raft).configuration, id) || (control.appliedIndex >= leadsFrom && control.voters.includes(id))

/** One tick of the node's own clock. */
export function tickNode(sim: KernelSimulation, node: KernelNode): void {
  if (node.kernel === null) return
  if (skipsIdleTicks(sim, node) && node.skippedTicks < idleTicks(node.kernel)) {
    node.skippedTicks++
    return
  }
  deliver(sim, node, { type: 'tick', now: timeOf(sim, node) })
}

/** Every second node of every second seed. */
const skipsIdleTicks = ({ seed }: KernelSimulation, { id }: KernelNode): boolean =>
  (seed + (id.codePointAt(0) ?? 0)) % 2 === 0

/** A tick before the deadline must have no effect and must not bring the deadline forward. */
export function checkIdleTick(
  sim: KernelSimulation,
  { id }: KernelNode,
  kernel: Kernel,
  promised: number,
  effects: readonly Effect[]
): void {
  if (promised === 0) return
  tally(sim, 'ticks before the next deadline')
  const [first] = effects
  const left = idleTicks(kernel)
  if (first === undefined && left >= promised - 1) return
  const broke = first === undefined ? `has ${left} idle ticks left` : `has an effect, ${first.type}`
  fail(
    sim,
    'idle-until-deadline',
    `a node is idle until its next deadline; ${id} had ${promised} idle ticks at tick ${kernel.tick - 1}, and ${broke}`
  )
}
