/**
 * Changed addresses: a node restarts at another address while the others only know the old one, or all voters do at
 * once, and an operator tells some of them where another one is.
 *
 * Pure. Draws from its own generator, so that the other simulations keep their random draws.
 */
import { type Prng, prng } from '@hivemind/base'
import { view } from '@hivemind/kernel'
import { between, pick } from '../../random.ts'
import { fail, hasFailed, note, observe, tally } from '../../simulation.ts'
import { runTick } from '../clock.ts'
import { type KernelNode, members } from '../node.ts'
import { bootNode } from '../node-lifecycle.ts'
import { stopNode } from '../node-shutdown.ts'
import type { KernelSimulation } from '../simulation.ts'

interface Chance {
  prng: Prng
}

const ROUNDS = 3
/** Time to connect, to elect a leader, and to write the new addresses to the log. */
const SETTLED_TICKS = 1_000

/** After the cluster has voters: move nodes several times. */
export async function moveNodes(sim: KernelSimulation): Promise<void> {
  const chance = { prng: prng(sim.seed ^ 0x6d6f_7665) }
  for (const { disk } of sim.nodes.values()) disk.device.capacityBytes = Number.POSITIVE_INFINITY
  for (let round = 0; round < ROUNDS && !hasFailed(sim); round++) {
    await runUntil(sim, 'all nodes run', () =>
      [...sim.nodes.values()].every(({ kernel, fenced }) => kernel !== null || fenced !== null)
    )
    const before = members(sim)
    if (between(chance, 0, 1) === 0) await moveOne(sim, chance)
    else await moveVoters(sim)
    await runUntil(sim, 'the log has the present address of every member', () => areAddressesKnown(before))
  }
}

async function moveOne(sim: KernelSimulation, chance: Chance): Promise<void> {
  const node = pick(chance, members(sim))
  tally(sim, 'nodes that moved alone')
  move(sim, node)
  start(sim, node)
}

/** Some voters are told where the first one is: enough for a quorum at first, then the others. */
async function moveVoters(sim: KernelSimulation): Promise<void> {
  // A voter that lags may not know the latest voters yet.
  const latest = members(sim)
    .flatMap(({ kernel }) => (kernel === null ? [] : [kernel.control]))
    .reduce((one, other) => (other.appliedIndex > one.appliedIndex ? other : one))
  const appliedBy = ({ kernel }: KernelNode): number => kernel?.control.appliedIndex ?? 0
  // The one that others are told of must know them all, or it would not accept them.
  const voters = members(sim)
    .filter(({ id }) => latest.voters.includes(id))
    .sort((one, other) => appliedBy(other) - appliedBy(one))
  const [first, ...others] = voters
  const needed = Math.floor(latest.voters.length / 2)
  if (first === undefined || others.length < needed) return
  tally(sim, 'clusters whose voters all moved')
  for (const node of voters) move(sim, node)
  for (const node of voters) start(sim, node)
  for (const node of others.slice(0, needed)) node.toldAddresses = [first.address]
  await runUntil(sim, 'a quorum of moved voters elects a leader', () =>
    voters.some(({ kernel }) => (kernel?.leadsFrom ?? 0) > 0)
  )
  for (const node of others.slice(needed)) node.toldAddresses = [first.address]
}

/** Stop a node, and give it an address that it never had. */
function move(sim: KernelSimulation, node: KernelNode): void {
  observe(sim, { type: 'crashed', node: node.id })
  stopNode(sim, node, Number.POSITIVE_INFINITY, false)
  node.address = `${node.id}:${sim.tick}`
  note(sim, `${node.id} moves to ${node.address}`)
}

const start = (sim: KernelSimulation, node: KernelNode): void => {
  bootNode(sim, node)
}

const hasLeader = ({ kernel }: KernelNode): boolean => {
  if (kernel === null) return false
  const { leader, degraded } = view(kernel)
  return leader !== null && !degraded
}

/** Whether all nodes that are still members follow a leader, and their logs have all present addresses. */
function areAddressesKnown(before: readonly KernelNode[]): boolean {
  const all = before.filter(({ fenced }) => fenced === null)
  return all.every(
    node =>
      hasLeader(node) &&
      all.every(({ id, address }) => {
        const known = node.kernel?.control.members.get(id)
        return known === undefined || known.addresses.join() === address
      })
  )
}

async function runUntil(sim: KernelSimulation, what: string, holds: () => boolean): Promise<void> {
  for (const end = sim.tick + SETTLED_TICKS; !hasFailed(sim); await runTick(sim)) {
    for (const node of sim.nodes.values())
      if (sim.tick >= node.upAt && node.kernel === null && !node.opening && node.fenced === null) start(sim, node)
    if (holds()) return
    if (sim.tick >= end) return fail(sim, 'liveness', `${what} within ${SETTLED_TICKS} ticks`)
  }
}
