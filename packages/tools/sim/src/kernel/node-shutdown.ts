/**
 * How a node stops: crashes, power cuts, disk errors, and errors after which it must not continue.
 *
 * Pure.
 */
import type { HivemindError } from '@hivemind/base'
import type { Effect } from '@hivemind/kernel'
import { between } from '../random.ts'
import { fail, note, observe, tally } from '../simulation.ts'
import type { KernelNode } from './node.ts'
import type { KernelSimulation } from './simulation.ts'
import { closeDisk, newStorage } from './storage.ts'

export const REOPEN_TICKS = 60

/** Stop the process. Only the disk remains. */
export function stopNode(sim: KernelSimulation, node: KernelNode, upAt: number, power: boolean): void {
  closeDisk(sim, node.disk, power)
  node.kernel = null
  node.opening = false
  node.upAt = upAt
  node.peers = []
  node.pull = null
  node.inputs.length = 0
  node.skippedTicks = 0
}

/** Stop without warning, and restart after a while. */
export function crash(sim: KernelSimulation, node: KernelNode, power: boolean): void {
  observe(sim, { type: 'crashed', node: node.id })
  const cut = power && !node.disk.hadFault
  tally(sim, cut ? 'power cuts' : 'processes killed')
  stopNode(sim, node, sim.tick + between(sim, 1, sim.faults.downTicksMax), cut)
}

/** The agent stops and is restarted. With a faulty disk the log may also find damage when it truncates. */
export function diskFailed(sim: KernelSimulation, node: KernelNode, { code, message }: HivemindError): void {
  const expected = ['HIVE_WAL_FAILED', 'HIVE_WAL_FULL', ...(node.disk.hadFault ? ['HIVE_WAL_DAMAGED'] : [])]
  if (!expected.includes(code))
    return fail(sim, 'invariants', `${node.id} wrote something that its log refuses: ${message}`)
  tally(sim, `stopped by ${code}`)
  observe(sim, { type: 'crashed', node: node.id })
  stopNode(sim, node, sim.tick + REOPEN_TICKS, false)
}

const RETRY_TICKS = 100
/** After these errors a node archives its disk, once it has no vote any more. */
const RETURNING: readonly string[] = ['HIVE_LOG_DIVERGED', 'HIVE_DISK_RESTORED', 'HIVE_AGENT_CLONED']
/** An agent with one of these errors is not started again. */
const FINAL: readonly string[] = ['HIVE_MEMBER_CUT', 'HIVE_MEMBER_LEFT']

/** As agent/storage/rejoin.ts: the node keeps its identity, and joins again. */
function archiveDisk(sim: KernelSimulation, node: KernelNode, addresses: readonly string[]): void {
  const { id } = node
  tally(sim, 'disks archived')
  observe(sim, { type: 'wiped', node: id })
  node.wiped = true
  stopNode(sim, node, sim.tick + REOPEN_TICKS, false)
  node.disk = newStorage(id)
  node.founding = []
  node.plan = { addresses, name: id, listen: [node.address], version: sim.release, voter: false, token: null }
}

/**
 * The agent exits with code 79. A node that failed to join tries again; a removed one does not. One in quarantine
 * starts again at once, and joins with an empty disk when it may.
 */
export function fenced(
  sim: KernelSimulation,
  node: KernelNode,
  { error, quarantine, rejoin }: Effect & { type: 'fence' }
): void {
  observe(sim, { type: 'crashed', node: node.id })
  note(sim, `${node.id} is fenced: ${error.code} ${error.message}`)
  tally(sim, `fenced with ${error.code}`)
  if (quarantine !== undefined) {
    node.disk.quarantined = error
    return stopNode(sim, node, sim.tick + REOPEN_TICKS, false)
  }
  if (rejoin !== undefined && RETURNING.includes(error.code)) return archiveDisk(sim, node, rejoin)
  const failedToJoin = node.kernel?.phase === 'joining' && !FINAL.includes(error.code)
  node.fenced = error
  stopNode(sim, node, failedToJoin ? sim.tick + RETRY_TICKS : Number.POSITIVE_INFINITY, false)
}
