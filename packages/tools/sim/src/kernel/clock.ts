/**
 * One tick of the kernel simulation: links, network, disks, the clock of each node, operator and clients. Pure but for
 * the promises of disks.
 *
 * Wall clocks may be wrong by hours or days for a while, and are then corrected. That must not remove or postpone
 * anything (kernel/steady-clock.ts). These errors have their own random numbers, so that known seeds keep their
 * meaning.
 */
import { draw, type NodeId, type Prng, prng } from '@hivemind/base'
import { arrivals } from '../network.ts'
import { advance } from '../simulated-file-system.ts'
import { fail, guarded, tally } from '../simulation.ts'
import { linkFor, updateLinks } from './connections.ts'
import { resumePaused } from './fault-injection.ts'
import { forgeMessages } from './forged-messages.ts'
import { continuePull } from './log-replication.ts'
import { deliver, type KernelNode, timeOf, trueTime } from './node.ts'
import { checkLiveness, tickNode } from './node-checks.ts'
import type { Frame, KernelSimulation } from './simulation.ts'
import { runClient } from './workload/clients.ts'
import { runOperator } from './workload/operator.ts'
import { runShutOuts } from './workload/shut-outs.ts'
import { runSubscriber } from './workload/subscribers.ts'
import { runTasks } from './workload/task-execution.ts'

/** Run one tick, then let all promises settle that do not wait for a later one. */
export async function runTick(sim: KernelSimulation): Promise<void> {
  guarded(sim, () => {
    sim.tick++
    resumePaused(sim)
    updateWrongClocks(sim)
    if (sim.forger !== null) forgeMessages(sim, sim.forger)
    updateLinks(sim)
    arrivals(sim, sim.net, (from, to, frame) => receiveFrame(sim, from, to, frame))
    const due = sim.scheduled.get(sim.tick)
    sim.scheduled.delete(sim.tick)
    for (const act of due ?? []) act()
    for (const node of sim.nodes.values()) advanceNode(sim, node)
    if (sim.shutOuts !== null) runShutOuts(sim, sim.shutOuts)
    runOperator(sim)
    if (sim.tasks !== null) runTasks(sim, sim.tasks)
    for (const one of sim.clients) runClient(sim, one)
    for (const one of sim.subscribers) runSubscriber(sim, one)
  })
  await settledPromises()
}

/** Finish disk operations that are due, and let the node's time pass; its clock may be fast or slow. */
function advanceNode(sim: KernelSimulation, node: KernelNode): void {
  if (node.disk.mounted !== null) advance(node.disk.mounted, sim.tick)
  const isPaused = sim.tick < node.disk.pausedUntil
  if (sim.reportsPauses) node.missedTicks = node.kernel === null ? 0 : node.missedTicks + Number(isPaused)
  if (node.kernel === null || isPaused) return
  if (node.missedTicks > 0) reportPause(sim, node)
  continuePull(sim, node)
  for (node.tickRemainder += node.rate; node.tickRemainder >= 100; node.tickRemainder -= 100) tickNode(sim, node)
  checkLiveness(sim, node)
}

/** As in the agent, the first tick after a pause follows the inputs that have waited. */
function reportPause(sim: KernelSimulation, node: KernelNode): void {
  const missed = node.missedTicks
  node.missedTicks = 0
  deliver(sim, node, { type: 'tick', now: timeOf(sim, node), missed })
}

/** Resolves when all promises have settled that do not wait for a later tick. */
const settledPromises = (): Promise<void> =>
  new Promise(resolve => {
    setImmediate(resolve)
  })

function receiveFrame(sim: KernelSimulation, from: NodeId, to: NodeId, { stamp, framed, connection }: Frame): void {
  const node = sim.nodes.get(to)
  if (node?.kernel == null) return
  if (linkFor(sim, from, to).connection !== connection) return tally(sim, 'frames lost with their connection')
  deliver(sim, node, { type: 'frame', from, stamp, framed })
}

const HOUR_MS = 3_600_000
const WRONG_PERMILLE = 3
const WRONG_HOURS_MAX = 24 * 30
const WRONG_TICKS_MIN = 20

export const wrongClocks = (seed: Prng): { prng: Prng } => ({ prng: prng(seed ^ 0x636c6f63) })

export function updateWrongClocks(sim: KernelSimulation): void {
  for (const node of sim.nodes.values()) {
    if (node.wrongUntil > sim.tick || node.kernel === null || node.clock === null) continue
    node.wrongMs = 0
    if (draw(sim.wrongClocks, 1_000) >= WRONG_PERMILLE || node.clock.other !== null) continue
    const steadyTicks = sim.tick - node.clock.offset.since / 20
    if (steadyTicks < 2 * WRONG_TICKS_MIN) continue
    const hours = 2 + draw(sim.wrongClocks, WRONG_HOURS_MAX)
    node.wrongMs = (draw(sim.wrongClocks, 3) === 0 ? -1 : 1) * hours * HOUR_MS
    node.wrongUntil = sim.tick + WRONG_TICKS_MIN + draw(sim.wrongClocks, Math.floor(steadyTicks / 2))
    tally(sim, 'clocks wrong by hours or days')
  }
}

/** Clocks may be an hour ahead, and jobs with them. */
export function checkPostponedJobs(sim: KernelSimulation): void {
  for (const { id, kernel } of sim.nodes.values()) {
    for (const job of kernel?.control.jobs.values() ?? []) {
      const aheadMs = job.tickedAt - trueTime(sim.tick)
      if (aheadMs > 1.1 * HOUR_MS)
        return fail(sim, 'liveness', `${id}: job ${job.id} was postponed by ${Math.round(aheadMs / HOUR_MS)} hours`)
    }
  }
}
