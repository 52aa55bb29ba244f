/**
 * Checks after the faults end: a leader is elected, every command is answered, and all members reach the same state.
 *
 * Pure but for the promises of disks.
 */
import { fingerprintText, type NodeId } from '@hivemind/base'
import { isUnreachable } from '@hivemind/control'
import { view } from '@hivemind/kernel'
import { NO_FAULTS } from '../../faults.ts'
import { heal } from '../../network.ts'
import { fail, guarded, hasFailed, note, observe, tally } from '../../simulation.ts'
import { checkPostponedJobs, runTick } from '../clock.ts'
import { restart } from '../fault-injection.ts'
import type { KernelNode } from '../node.ts'
import { crash } from '../node-shutdown.ts'
import type { KernelSimulation } from '../simulation.ts'
import { slowDown } from '../storage.ts'
import type { Client } from '../workload/clients.ts'
import { isIdle, observeTasks } from '../workload/task-execution.ts'
import { needsManualRecovery } from './manual-recovery.ts'

/** Ten of the longest election timeouts. */
const COMMIT_TICKS = 400
const SETTLED_TICKS = 3_000

/** @returns whether the cluster has recovered */
export async function runLivenessPhase(sim: KernelSimulation): Promise<boolean> {
  sim.faults = NO_FAULTS
  note(sim, 'calm')
  heal(sim, sim.net)
  for (const node of sim.nodes.values()) endFaults(sim, node)
  for (const one of sim.clients) retryNow(one)
  const before = Math.max(...[...sim.nodes.values()].map(appliedBy))
  const progress = (): boolean => appliedBy(leaderOf(sim)) > before
  if (!(await runUntil(sim, COMMIT_TICKS, progress))) {
    if (!needsManualRecovery(sim)) return failLiveness(sim, `an entry is committed within ${COMMIT_TICKS} ticks`)
    tally(sim, 'clusters that need manual recovery')
    return false
  }
  const answered = sim.clients.map(({ sequence }) => sequence + 1)
  const busy = (): boolean => sim.clients.some(({ sequence }, at) => sequence <= (answered[at] ?? 0))
  if (!(await runUntil(sim, SETTLED_TICKS, () => !busy())))
    return failLiveness(sim, `new commands are answered within ${SETTLED_TICKS} ticks`)
  for (const one of sim.clients) one.nextAt = Number.POSITIVE_INFINITY
  if (sim.tasks !== null) sim.tasks.over = true
  const quiet = (): boolean =>
    sim.operator.commands.length === 0 && sim.clients.every(({ attempt }) => attempt === null)
  if (!(await runUntil(sim, SETTLED_TICKS, () => quiet() && hasConverged(sim) && isIdle(sim, membersOf(sim)))))
    return failLiveness(sim, `all members have the same state within ${SETTLED_TICKS} ticks`)
  if (hasFailed(sim)) return false
  checkRemovals(sim)
  checkPostponedJobs(sim)
  finalRead(sim)
  observeTasks(sim, leaderOf(sim)?.kernel?.control, membersOf(sim))
  observe(sim, { type: 'ended', members: membersOf(sim) })
  return true
}

/** The answer may be lost: retry at once. */
function retryNow(one: Client): void {
  if (one.attempt !== null) one.unknown = true
  one.attempt = null
}

const appliedBy = (node: KernelNode | undefined): number => node?.kernel?.control.appliedIndex ?? 0

/** End all faults of a node. */
function endFaults(sim: KernelSimulation, node: KernelNode): void {
  if (node.disk.mounted !== null) node.disk.mounted.hangsUntil = 0
  slowDown(node.disk, 0)
  node.disk.device.capacityBytes = Number.POSITIVE_INFINITY
  node.disk.pausedUntil = Math.min(node.disk.pausedUntil, sim.tick)
  node.rate = 100
  node.effectsLeft = 0
  node.disk.operationsLeft = Number.POSITIVE_INFINITY
  if (!node.opening && node.kernel === null && node.upAt < Number.POSITIVE_INFINITY) restart(sim, node)
}

async function runUntil(sim: KernelSimulation, ticks: number, holds: () => boolean): Promise<boolean> {
  for (const end = sim.tick + ticks; sim.tick < end && !hasFailed(sim);) {
    guarded(sim, () => {
      startStoppedNodes(sim)
    })
    await runTick(sim)
    if (sim.tick % 10 === 0 && holds()) return true
  }
  return hasFailed(sim)
}

/** Start nodes that join late or were stopped. */
function startStoppedNodes(sim: KernelSimulation): void {
  for (const node of sim.nodes.values()) {
    if (sim.withoutPower.delete(node.id)) crash(sim, node, true)
    if (!node.opening && node.kernel === null && sim.tick >= node.upAt) restart(sim, node)
  }
}

/** One last read, when no other request is pending. */
function finalRead(sim: KernelSimulation): void {
  const operation = sim.nextNumber++
  observe(sim, { type: 'invoked', operation, wrote: null })
  observe(sim, { type: 'returned', operation, read: [...(leaderOf(sim)?.values ?? [])] })
}

function leaderOf(sim: KernelSimulation): KernelNode | undefined {
  const leaders = [...sim.nodes.values()].filter(({ kernel }) => kernel !== null && kernel.leadsFrom > 0)
  return leaders.length === 1 ? leaders[0] : undefined
}

/** Members that can still take part: a node that was fenced for an old epoch stays a member, but is gone. */
export const membersOf = (sim: KernelSimulation): readonly NodeId[] =>
  [...(leaderOf(sim)?.kernel?.control.members.keys() ?? [])].filter(id => !isLost(sim, id))

function isLost(sim: KernelSimulation, id: NodeId): boolean {
  const node = sim.nodes.get(id)
  return node === undefined || node.fenced !== null || hasNoJoinAddress(sim, node)
}

/** The node was admitted without learning of it, and no member listens at its join addresses any more. */
function hasNoJoinAddress(sim: KernelSimulation, { kernel, plan }: KernelNode): boolean {
  if (kernel?.phase !== 'joining' || kernel.joining?.digest !== null) return false
  const opens = (address: string): boolean =>
    [...sim.nodes.values()].some(({ id, kernel: other }) => address === `${id}:1` && other?.phase === 'member')
  return plan?.addresses.some(opens) !== true
}

/**
 * The voters are those that the log wants, all members have applied the same state, no running node is marked
 * unreachable, and no other node believes to be a member.
 */
function hasConverged(sim: KernelSimulation): boolean {
  const leader = leaderOf(sim)?.kernel
  if (leader == null) return false
  const { control } = leader
  if (control.learners.some(id => !isLost(sim, id))) return false
  const isStray = ({ id, kernel }: KernelNode): boolean => kernel?.phase === 'member' && !control.members.has(id)
  if ([...sim.nodes.values()].some(isStray)) return false
  if (membersOf(sim).some(id => isUnreachable(control, id))) return false
  return (
    control.appliedIndex === view(leader).lastIndex &&
    membersOf(sim).every(id => {
      const node = sim.nodes.get(id)
      const { kernel } = node ?? {}
      return (
        kernel != null &&
        kernel.phase === 'member' &&
        kernel.control.appliedIndex === control.appliedIndex &&
        fingerprintText(kernel.control.hash) === fingerprintText(control.hash) &&
        node?.appliedThrough === control.appliedIndex
      )
    })
  )
}

/** Only removed members may be told that they were removed. */
function checkRemovals(sim: KernelSimulation): void {
  for (const { id, fenced } of sim.nodes.values()) {
    if (fenced?.code !== 'HIVE_MEMBER_CUT' && fenced?.code !== 'HIVE_MEMBER_LEFT') continue
    if (!sim.removed.has(id))
      fail(sim, 'removed-cannot-rejoin', `only removed members are told so; ${id} was told "${fenced.message}"`)
  }
}

function failLiveness(sim: KernelSimulation, promise: string): false {
  const shown = [...sim.nodes.values()].map(({ id, kernel, fenced }) => {
    if (kernel === null) return `${id} down${fenced === null ? '' : ` (${fenced.code})`}`
    const { phase, source, term, appliedIndex, repair } = view(kernel)
    return (
      `${id} ${phase} ${source.mode} ${source.standing} term ${term} applied ${appliedIndex}` +
      (repair === null ? '' : ' repair')
    )
  })
  fail(sim, 'liveness', `after the faults end, ${promise}; ${shown.join('; ')}`)
  return false
}
