/**
 * How a node starts and restarts, as agent/storage/startup-recovery.ts does it.
 *
 * Pure but for the promise of a disk that opens.
 */

import { index as toIndex } from '@hivemind/base'
import { startKernel } from '@hivemind/kernel'
import { marksOf } from '../marks.ts'
import { between, seedFor } from '../random.ts'
import { fail, guarded, note, observe, tally } from '../simulation.ts'
import { toolsOf } from './kernel-tools.ts'
import { deliver, type KernelNode, timeOf } from './node.ts'
import { handleEffects, stepInputs } from './node-effects.ts'
import { REOPEN_TICKS, stopNode } from './node-shutdown.ts'
import { removedMemberIn } from './removed-members.ts'
import type { KernelSimulation } from './simulation.ts'
import { drain, newStorage, open } from './storage.ts'

/** Start a node from its disk. */
export function bootNode(sim: KernelSimulation, node: KernelNode): void {
  node.boot++
  node.opening = true
  node.effectsLeft = 0
  const { boot } = node
  open(sim, node.disk, node.founding, () => deliver(sim, node, { type: 'flushed' })).then(
    opening => {
      if (node.boot !== boot || !node.opening) return
      node.opening = false
      if (opening === 'opened')
        guarded(sim, () => {
          startNode(sim, node)
        })
      else openingFailed(sim, node, opening)
    },
    (error: unknown) => {
      fail(sim, 'invariants', `${node.id} cannot open its disk: ${String(error)}`)
    }
  )
}

/** Empty the disk of a node and start it again with its old name and key, as people do when an agent does not start. */
export function wipeDisk(sim: KernelSimulation, node: KernelNode): void {
  tally(sim, 'disks emptied')
  note(sim, `${node.id}'s disk is emptied, and the node joins as if it were new`)
  observe(sim, { type: 'crashed', node: node.id })
  observe(sim, { type: 'wiped', node: node.id })
  node.wiped = true
  stopNode(sim, node, sim.tick + between(sim, 1, sim.faults.downTicksMax), false)
  node.disk = newStorage(node.id)
  node.fenced = null
}

/** An agent that lost its vote stops for good; after another error it tries again later. */
function openingFailed(sim: KernelSimulation, node: KernelNode, opening: 'amnesia' | 'failed'): void {
  if (opening === 'failed') return stopNode(sim, node, sim.tick + REOPEN_TICKS, false)
  node.fenced = { code: 'HIVE_AGENT_AMNESIA', message: `${node.id} lost its term or vote` }
  stopNode(sim, node, Number.POSITIVE_INFINITY, false)
}

function startNode(sim: KernelSimulation, node: KernelNode): void {
  const { id, disk } = node
  const { hard, log, commit, saved, repair } = disk
  node.clock = null
  node.wrongMs = 0
  observe(sim, { type: 'started', node: id, hard, log: marksOf(log), lost: repair !== null })
  const started = startKernel({
    self: id,
    name: id,
    version: sim.release,
    listen: [node.address],
    seed: seedFor(sim),
    now: timeOf(sim, node),
    tools: toolsOf(id),
    hard,
    snapshot: saved?.snapshot ?? null,
    entries: log.slice(saved?.index ?? 0),
    commit,
    repair,
    knownPeers: disk.acquainted,
    quarantined: disk.quarantined,
    plan: node.plan,
    boot: node.boot,
    leaseReads: sim.workload.leaseReads
  })
  if ('code' in started) return fail(sim, 'invariants', `${id} cannot start: ${started.message}`)
  node.kernel = started.kernel
  node.fenced = null
  node.appliedThrough = saved?.index ?? toIndex(0)
  node.values = [...(saved?.values ?? [])]
  node.pull = null
  node.lastStoppedPull = 0
  node.isolatedFrom = Number.POSITIVE_INFINITY
  node.inputs.length = 0
  node.skippedTicks = 0
  if (saved !== null) {
    observe(sim, { type: 'installed', node: id, index: saved.index, state: saved.snapshot.hash })
    const { tombstones, epoch } = saved.snapshot
    observe(sim, { type: 'removed-members', node: id, members: tombstones.map(removedMemberIn(epoch)) })
  }
  handleEffects(sim, node, started.kernel, started.effects, false)
}

/** Continue a stopped process and give it the inputs that waited. */
export function resume(sim: KernelSimulation, node: KernelNode): void {
  node.disk.pausedUntil = 0
  // The kernel must know of the pause before it handles any of them.
  if (sim.workload.leaseReads && node.kernel !== null) node.inputs.unshift({ type: 'clock-jumped' })
  drain(sim, node.disk)
  stepInputs(sim, node)
}
