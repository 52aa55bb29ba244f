/**
 * Faults of one tick in the kernel simulation.
 *
 * Pure.
 */
import { draw } from '@hivemind/base'
import { cut, drawCuts, heal } from '../network.ts'
import { between, percent, permille, pick } from '../random.ts'
import { note, tally } from '../simulation.ts'
import type { KernelNode } from './node.ts'
import { saveState } from './node-effects.ts'
import { bootNode, resume, wipeDisk } from './node-lifecycle.ts'
import { crash } from './node-shutdown.ts'
import { type KernelSimulation, schedule } from './simulation.ts'
import { flipSomeBit, mayHaveDiskFault, mayLose } from './storage.ts'

export function injectFaults(sim: KernelSimulation): void {
  injectNodeFaults(sim)
  injectPartitions(sim)
  if (permille(sim, sim.faults.blackoutPermille / 2)) blackout(sim)
  if (sim.workload.wipes && permille(sim, 2)) wipeSomeDisk(sim)
}

export function injectNodeFaults(sim: KernelSimulation): void {
  for (const node of sim.nodes.values()) {
    if (sim.withoutPower.delete(node.id)) cutPower(sim, node)
    else if (node.opening) continue
    else if (node.kernel !== null) injectNodeFault(sim, node)
    else if (sim.tick >= node.upAt) restart(sim, node)
  }
}

function blackout(sim: KernelSimulation): void {
  tally(sim, 'blackouts')
  for (const node of sim.nodes.values()) if (node.kernel !== null) crash(sim, node, true)
}

/** Empty the disk of a node that joined, if the other voters can do without it. */
function wipeSomeDisk(sim: KernelSimulation): void {
  const joined = [...sim.nodes.values()].filter(
    ({ id, plan, kernel }) => plan !== null && id !== sim.faultyDisk && kernel?.phase === 'member'
  )
  if (joined.length === 0 || sim.faultyDisk !== null || sim.operator.commands.length > 0) return
  if ([...sim.nodes.values()].some(({ wiped, fenced }) => wiped || fenced !== null)) return
  const node = pick(sim, joined)
  if (mayLose(sim, node.id)) wipeDisk(sim, node)
}

const HOUR_MS = 3_600_000

/** At most one fault for each node and tick. */
function injectNodeFault(sim: KernelSimulation, node: KernelNode): void {
  const { faults } = sim
  const { machine } = faults
  if (permille(sim, faults.crashPermille / 2)) return crashSoon(sim, node)
  if (permille(sim, faults.diskHangPermille)) return hangDisk(sim, node)
  if (permille(sim, faults.compactPermille / 4)) return saveState(sim, node)
  if (permille(sim, machine.pausePermille)) return pause(sim, node)
  if (permille(sim, machine.diskFullPermille)) return fillDisk(sim, node)
  if (!permille(sim, machine.clockJumpPermille)) return
  node.clockMs = draw(sim, 2 * HOUR_MS) - HOUR_MS
  tally(sim, 'clock jumps')
}

/** Crash now, or after a few more effects, or after a few more disk operations. */
function crashSoon(sim: KernelSimulation, node: KernelNode): void {
  const { boundaryPercent, powerPercent } = sim.faults.machine
  tally(sim, 'crashes')
  if (!percent(sim, boundaryPercent)) crash(sim, node, percent(sim, powerPercent))
  else if (percent(sim, 50)) node.effectsLeft = between(sim, 1, 12)
  else node.disk.operationsLeft = draw(sim, 10)
}

/** The power went during a disk operation; unsynced writes are torn. */
function cutPower(sim: KernelSimulation, node: KernelNode): void {
  tally(sim, node.opening ? 'power cuts while a disk opens' : 'power cuts while a disk writes')
  crash(sim, node, true)
}

/** Now and then for 30 seconds: longer than any timeout. */
function hangDisk(sim: KernelSimulation, node: KernelNode): void {
  const long = percent(sim, 10)
  if (node.disk.mounted !== null) node.disk.mounted.hangsUntil = sim.tick + (long ? 1_500 : between(sim, 5, 60))
  tally(sim, long ? 'disks that hung for 30 s' : 'disks that hung')
}

function pause(sim: KernelSimulation, node: KernelNode): void {
  if (sim.tick < node.disk.pausedUntil) return
  node.disk.pausedUntil = sim.tick + between(sim, 5, sim.faults.machine.pauseTicksMax)
  tally(sim, 'processes paused')
  note(sim, `${node.id} is paused until ${node.disk.pausedUntil}`)
}

/** Leave no room for another segment, for a while. */
function fillDisk(sim: KernelSimulation, node: KernelNode): void {
  const { device } = node.disk
  if (device.capacityBytes === 0) return
  device.capacityBytes = 0
  tally(sim, 'disks that filled up')
  note(sim, `${node.id}'s disk is full`)
  schedule(sim, between(sim, 50, 500), () => {
    device.capacityBytes = Number.POSITIVE_INFINITY
  })
}

/** Continue the processes whose pause is over. */
export function resumePaused(sim: KernelSimulation): void {
  for (const node of sim.nodes.values())
    if (node.disk.pausedUntil > 0 && sim.tick >= node.disk.pausedUntil) resume(sim, node)
}

/** Restart a node, sometimes with a flipped bit on its disk. */
export function restart(sim: KernelSimulation, node: KernelNode): void {
  const { bitFlipPercent } = sim.faults.machine
  if (sim.faultyDisk === node.id && percent(sim, bitFlipPercent) && mayHaveDiskFault(sim)) flipSomeBit(sim, node.disk)
  bootNode(sim, node)
}

function injectPartitions(sim: KernelSimulation): void {
  const { faults, net } = sim
  const whole = permille(sim, faults.cutPermille / 2)
  const oneWay = !whole && permille(sim, faults.oneWayPermille / 2)
  if (whole || oneWay) {
    const leader = [...sim.nodes.values()].find(({ kernel }) => kernel !== null && kernel.leadsFrom > 0)
    cut(sim, net, drawCuts(sim, [...sim.nodes.keys()], leader?.id, oneWay))
    tally(sim, oneWay ? 'one-way partitions' : 'two-way partitions')
    sim.halfOpen = oneWay && percent(sim, faults.machine.halfOpenPercent)
    if (sim.halfOpen) tally(sim, 'one-way partitions with open connections')
  } else if (net.cuts.size > 0 && permille(sim, 1_000 / faults.cutTicksMax)) {
    heal(sim, net)
  }
}
