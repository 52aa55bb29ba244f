/**
 * Disks that go back in time: a copy of a voter's disk is put back while only voters run that know no better, as people
 * do with snapshots of virtual machines and copied data directories.
 *
 * Pure. Draws from its own generator, so that the other simulations keep their random draws.
 */
import { type NodeId, type Prng, prng } from '@hivemind/base'
import { view } from '@hivemind/kernel'
import { between, pick } from '../../random.ts'
import { copyDisk, type SimulatedDisk } from '../../simulated-disk.ts'
import { hasFailed, note, observe, tally } from '../../simulation.ts'
import { runTick } from '../clock.ts'
import type { KernelNode } from '../node.ts'
import { bootNode } from '../node-lifecycle.ts'
import { stopNode } from '../node-shutdown.ts'
import type { KernelSimulation } from '../simulation.ts'
import { newStorage, type Storage } from '../storage.ts'

interface Chance {
  prng: Prng
}

/** A disk as it was: the files, and the state beside the log. */
type Copy = Pick<Storage, 'saved' | 'acquainted'> & { readonly device: SimulatedDisk }

/** Time for a restored voter to be noticed, to give up its vote, and to return as a learner. */
const RETURN_TICKS = 1_500
/** Long enough for an election, some writes and a role change. */
const PHASE_TICKS = [60, 200] as const
const ROUNDS = 3

/** After the cluster has three voters: put a disk back several times, then let everybody run. */
export async function restoreDisks(sim: KernelSimulation): Promise<void> {
  const chance = { prng: prng(sim.seed ^ 0x7265_7374) }
  for (let round = 0; round < ROUNDS && !hasFailed(sim); round++) {
    const voters = [...sim.nodes.values()].filter(
      ({ id, kernel }) => kernel?.phase === 'member' && kernel.control.voters.includes(id)
    )
    if (voters.length < 3) break
    await restoreOne(sim, chance, voters)
    await pass(sim, chance, 4)
  }
  for (const node of sim.nodes.values()) start(sim, node)
  await runTicks(sim, RETURN_TICKS)
  observe(sim, { type: 'ended', members: followers(sim) })
}

/** One voter forgets what only the others know, and these are down when it returns. */
async function restoreOne(sim: KernelSimulation, chance: Chance, voters: readonly KernelNode[]): Promise<void> {
  const forgetful = pick(chance, voters)
  const late = pick(
    chance,
    voters.filter(node => node !== forgetful)
  )
  const knowing = voters.filter(node => node !== forgetful && node !== late)
  stop(sim, late)
  const copy = copyOf(forgetful.disk)
  if (between(chance, 0, 1) === 1) {
    stop(sim, forgetful)
    await pass(sim, chance)
    start(sim, forgetful)
  }
  await pass(sim, chance)
  for (const node of [forgetful, ...knowing]) stop(sim, node)
  forgetful.disk = { ...newStorage(forgetful.id), ...copy }
  tally(sim, 'disks that went back in time')
  note(sim, `${forgetful.id} has an older copy of its disk; ${late.id} knows no better`)
  start(sim, forgetful)
  start(sim, late)
  await pass(sim, chance)
  for (const node of knowing) start(sim, node)
}

export const copyOf = ({ device, saved, acquainted }: Storage): Copy => ({
  device: copyDisk(device),
  saved,
  acquainted
})

function stop(sim: KernelSimulation, node: KernelNode): void {
  if (node.kernel === null && !node.opening) return
  observe(sim, { type: 'crashed', node: node.id })
  stopNode(sim, node, Number.POSITIVE_INFINITY, false)
}

function start(sim: KernelSimulation, node: KernelNode): void {
  if (node.kernel === null && !node.opening && node.fenced === null) bootNode(sim, node)
}

const pass = (sim: KernelSimulation, chance: Chance, phases = 1): Promise<void> =>
  runTicks(sim, phases * between(chance, ...PHASE_TICKS))

async function runTicks(sim: KernelSimulation, ticks: number): Promise<void> {
  for (const end = sim.tick + ticks; sim.tick < end && !hasFailed(sim);) {
    for (const node of sim.nodes.values()) if (sim.tick >= node.upAt) start(sim, node)
    await runTick(sim)
  }
}

/** Members that believe to work: they have a leader. */
const followers = ({ nodes }: KernelSimulation): NodeId[] =>
  [...nodes.values()].flatMap(({ id, kernel }) => {
    if (kernel?.phase !== 'member') return []
    const { degraded, leader } = view(kernel)
    return degraded || leader === null ? [] : [id]
  })
