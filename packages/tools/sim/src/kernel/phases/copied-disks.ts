/**
 * A copied data directory that is started beside the original, as people do with cloned disks. Peers have one
 * connection to an identity, so one of the two processes is cut off at a time, which is here a frozen one.
 *
 * Pure. Draws from its own generator, so that the other simulations keep their random draws.
 */
import { type Prng, prng } from '@hivemind/base'
import { between, pick } from '../../random.ts'
import { fail, hasFailed, note, tally } from '../../simulation.ts'
import { runTick } from '../clock.ts'
import { deliver, type KernelNode, members, newNode } from '../node.ts'
import { bootNode, resume } from '../node-lifecycle.ts'
import type { KernelSimulation } from '../simulation.ts'
import { newStorage } from '../storage.ts'
import { copyOf } from './restored-disks.ts'

interface Chance {
  prng: Prng
}

/** Long enough for the copy to be known, and for some writes. */
const PHASE_TICKS = [100, 400] as const
/** Connected to a node that knows better, the original stops within this time. */
const NOTICE_TICKS = 50
const TOGETHER_TICKS = 600

/** Start a copy of a member while that is frozen. The member then continues, and must stop. */
export async function copyDisks(sim: KernelSimulation): Promise<void> {
  const chance: Chance = { prng: prng(sim.seed ^ 0x636f_7079) }
  const running = members(sim)
  if (running.length < 3 || hasFailed(sim)) return
  const original = pick(chance, running)
  const copy = {
    ...newNode({ ...newStorage(original.id), ...copyOf(original.disk) }, original.plan, original.founding),
    address: original.address,
    boot: original.boot
  }
  tally(sim, 'disks that were copied')
  note(sim, `a copy of ${original.id}'s disk is started beside it`)
  freeze(sim, original)
  sim.nodes.set(copy.id, copy)
  bootNode(sim, copy)
  await runTicks(sim, between(chance, ...PHASE_TICKS))
  freeze(sim, copy)
  sim.nodes.set(original.id, original)
  resume(sim, original)
  await untilNoticed(sim, original)
}

/** Its connections are lost meanwhile. */
function freeze(sim: KernelSimulation, node: KernelNode): void {
  node.disk.pausedUntil = Number.POSITIVE_INFINITY
  for (const peer of node.kernel?.open ?? []) deliver(sim, node, { type: 'closed', peer })
}

async function untilNoticed(sim: KernelSimulation, original: KernelNode): Promise<void> {
  const { id, boot, kernel } = original
  const knowsBetter = (peer: KernelNode): boolean =>
    peer.id !== id &&
    peer.kernel?.phase === 'member' &&
    peer.kernel.open.has(id) &&
    kernel?.open.has(peer.id) === true &&
    (peer.kernel.advertised.get(id)?.advertised.boot ?? 0) > boot
  let reached = 0
  for (const end = sim.tick + TOGETHER_TICKS; sim.tick < end && !hasFailed(sim); await runTick(sim)) {
    if (original.kernel !== kernel) return tally(sim, 'copied disks that were noticed')
    reached = [...sim.nodes.values()].some(knowsBetter) ? reached + 1 : 0
    if (reached > NOTICE_TICKS)
      return fail(sim, 'copies-are-noticed', `an agent stops when a peer knows a later start of it; ${id} continues`)
  }
}

async function runTicks(sim: KernelSimulation, ticks: number): Promise<void> {
  for (const end = sim.tick + ticks; sim.tick < end && !hasFailed(sim);) await runTick(sim)
}
