/**
 * One tick of the kernel simulation: links, network, disks, the clock of each node, operator and clients.
 *
 * Pure but for the promises of disks.
 */

import type { NodeId } from '@hivemind/base'
import { arrivals } from '../network.ts'
import { advance } from '../simulated-file-system.ts'
import { guarded, tally } from '../simulation.ts'
import { runClient } from './clients.ts'
import { linkFor, updateLinks } from './connections.ts'
import { resumePaused } from './fault-injection.ts'
import { forgeMessages } from './forged-messages.ts'
import { tickNode } from './idle-ticks.ts'
import { checkLiveness } from './liveness-checks.ts'
import { continuePull } from './log-replication.ts'
import { deliver, type KernelNode } from './node.ts'
import { runOperator } from './operator.ts'
import type { Frame, KernelSimulation } from './simulation.ts'
import { runSubscriber } from './subscribers.ts'
import { runTasks } from './task-execution.ts'
import { updateWrongClocks } from './wrong-clocks.ts'

/** Run one tick, then let all promises settle that do not wait for a later one. */
export async function runTick (sim: KernelSimulation): Promise<void> {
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
    runOperator(sim)
    if (sim.tasks !== null) runTasks(sim, sim.tasks)
    for (const one of sim.clients) runClient(sim, one)
    for (const one of sim.subscribers) runSubscriber(sim, one)
  })
  await settledPromises()
}

/** Finish disk operations that are due, and let the node's time pass; its clock may be fast or slow. */
function advanceNode (sim: KernelSimulation, node: KernelNode): void {
  if (node.disk.mounted !== null) advance(node.disk.mounted, sim.tick)
  if (node.kernel === null || sim.tick < node.disk.pausedUntil) return
  continuePull(sim, node)
  for (node.tickRemainder += node.rate; node.tickRemainder >= 100; node.tickRemainder -= 100)
    tickNode(sim, node)
  checkLiveness(sim, node)
}

/** Resolves when all promises have settled that do not wait for a later tick. */
const settledPromises = (): Promise<void> => new Promise(resolve => { setImmediate(resolve) })

function receiveFrame (sim: KernelSimulation, from: NodeId, to: NodeId, { stamp, framed, connection }: Frame): void {
  const node = sim.nodes.get(to)
  if (node?.kernel == null) return
  if (linkFor(sim, from, to).connection !== connection) return tally(sim, 'frames lost with their connection')
  deliver(sim, node, { type: 'frame', from, stamp, framed })
}
