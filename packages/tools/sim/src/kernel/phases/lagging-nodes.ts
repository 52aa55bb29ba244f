/**
 * Nodes that fall behind for longer than any timeout: disks hang, are full or slow, a process is frozen, or a node is
 * down and returns to a backlog. Two laws say what their answers may claim:
 *
 *  - An answer that is not marked stale reflects every entry that was committed more than ten seconds earlier.
 *  - Ten seconds after it has caught up, no node is stale, also in an idle cluster.
 *
 * Pure.
 */
import { isStale, view } from '@hivemind/kernel'
import { between, percent, permille, pick } from '../../random.ts'
import { fail, guarded, hasFailed, note, tally } from '../../simulation.ts'
import { runTick } from '../clock.ts'
import { injectFaults } from '../fault-injection.ts'
import { type KernelNode, members } from '../node.ts'
import { crash } from '../node-shutdown.ts'
import { type KernelSimulation, schedule } from '../simulation.ts'
import { slowDown } from '../storage.ts'
import { membersOf, runLivenessPhase } from './liveness-phase.ts'

/** Ten seconds. */
const LAW_TICKS = 500
const FAULT_PERMILLE = 2
/** A slow flush takes 100 ms to 3 s. */
const SLOW_TICKS = [5, 150] as const

type LongFault = (sim: KernelSimulation, node: KernelNode, ticks: number) => void

const LONG_FAULTS: Readonly<Record<string, LongFault>> = {
  'disks that hung for long'({ tick }, { disk }, ticks) {
    if (disk.mounted !== null) disk.mounted.hangsUntil = tick + ticks
  },
  'disks that were full for long'(sim, { disk: { device } }, ticks) {
    device.capacityBytes = 0
    schedule(sim, ticks, () => {
      device.capacityBytes = Number.POSITIVE_INFINITY
    })
  },
  'disks that were slow for long'(sim, node, ticks) {
    const disks = (percent(sim, 50) ? [node] : members(sim)).map(({ disk }) => disk)
    const slowTicks = between(sim, ...SLOW_TICKS)
    for (const disk of disks) slowDown(disk, slowTicks)
    schedule(sim, ticks, () => {
      for (const disk of disks) slowDown(disk, 0)
    })
  },
  'processes that were frozen for long'({ tick }, { disk }, ticks) {
    disk.pausedUntil = Math.max(disk.pausedUntil, tick + ticks)
  },
  'nodes that were down for long'(sim, node, ticks) {
    crash(sim, node, false)
    node.upAt = sim.tick + ticks
  }
}

export async function letNodesLag(sim: KernelSimulation, ticks: number): Promise<void> {
  /** The last committed entry at each tick. */
  const committed = [0]
  while (sim.tick < ticks && !hasFailed(sim)) {
    guarded(sim, () => {
      injectFaults(sim)
      injectLongFault(sim)
    })
    await runTick(sim)
    const applied = members(sim).map(({ kernel }) => kernel?.control.appliedIndex ?? 0)
    committed.push(Math.max(committed.at(-1) ?? 0, ...applied))
    checkAnswers(sim, committed[sim.tick - LAW_TICKS] ?? 0)
  }
  if (!hasFailed(sim) && (await runLivenessPhase(sim))) await checkIdleCluster(sim)
}

function injectLongFault(sim: KernelSimulation): void {
  if (!permille(sim, FAULT_PERMILLE) || members(sim).length === 0) return
  const node = pick(sim, members(sim))
  const [name, begin] = pick(sim, Object.entries(LONG_FAULTS))
  note(sim, `${node.id} is one of the ${name}`)
  tally(sim, name)
  begin(sim, node, between(sim, LAW_TICKS, 3 * LAW_TICKS))
}

/** @param old - the last entry that was committed ten seconds ago */
function checkAnswers(sim: KernelSimulation, old: number): void {
  for (const { id, kernel, appliedThrough, disk } of members(sim)) {
    if (kernel === null || appliedThrough >= old || sim.tick < disk.pausedUntil) continue
    const status = view(kernel)
    if (status.leader !== null) tally(sim, 'outdated answers of nodes that know a leader')
    if (isStale(status)) continue
    const found = `${id} has entry ${appliedThrough}, and entry ${old} was committed ${LAW_TICKS} ticks ago`
    return fail(sim, 'current-means-applied', `an answer that is not stale is recent; ${found}`)
  }
}

async function checkIdleCluster(sim: KernelSimulation): Promise<void> {
  const caughtUpAt = sim.tick
  tally(sim, membersOf(sim).length === 1 ? 'idle clusters of one node' : 'idle clusters of several nodes')
  while (sim.tick < caughtUpAt + 2 * LAW_TICKS && !hasFailed(sim)) {
    await runTick(sim)
    if (sim.tick < caughtUpAt + LAW_TICKS) continue
    for (const { id, kernel } of members(sim)) {
      if (kernel === null || !isStale(view(kernel))) continue
      const found = `${id} is stale ${sim.tick - caughtUpAt} ticks after it has caught up`
      return fail(sim, 'applied-means-current', `a node that has caught up is not stale; ${found}`)
    }
  }
}
