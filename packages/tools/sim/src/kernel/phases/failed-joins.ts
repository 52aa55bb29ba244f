/**
 * Joins that fail: a node dies between its approval and its readiness, and the leader may change. Its member is
 * removed, and the next node joins with the same token, which has one use.
 *
 * Pure. Draws from its own generator, so that the other simulations keep their random draws.
 */
import { type NodeId, nodeId, type Prng, prng } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import type { JoinPlan } from '@hivemind/kernel'
import { NO_FAULTS } from '../../faults.ts'
import { between } from '../../random.ts'
import { fail, hasFailed, note, observe, tally } from '../../simulation.ts'
import { runTick } from '../clock.ts'
import { deliver, homeOf, type KernelNode, members, newNode } from '../node.ts'
import { bootNode } from '../node-lifecycle.ts'
import { stopNode } from '../node-shutdown.ts'
import type { KernelSimulation } from '../simulation.ts'
import { newStorage } from '../storage.ts'
import { createToken, type OperatorCommand } from '../workload/operator.ts'

interface Chance {
  prng: Prng
}

const ROUNDS = 2
/** Voters know for certain who was never ready when they have known a leader for ten seconds before. */
const WATCHING_TICKS = 600
const LIMIT_TICKS = 3_000
const REMOVE_SOON: OperatorCommand = {
  type: 'setting-changed',
  body: { key: 'members.failed', value: 'remove-after=5s' },
  tries: 0
}

export async function failJoins(sim: KernelSimulation): Promise<void> {
  const chance: Chance = { prng: prng(sim.seed ^ 0x6a6f_696e) }
  sim.faults = NO_FAULTS // A disk that fails restarts its voter, which then does not know who was ready.
  for (const { disk } of sim.nodes.values()) disk.device.capacityBytes = Number.POSITIVE_INFINITY
  sim.operator.commands.push(REMOVE_SOON)
  for (let round = 1; round <= ROUNDS && !hasFailed(sim); round++) {
    const token = `once-${round}`
    sim.operator.commands.push(createToken(token, 1, false))
    await runUntil(sim, 'the token is created', () => stateOf(sim)?.tokens.has(token) === true)
    await runTicks(sim, WATCHING_TICKS)
    const failed = join(sim, `x${round}`, token)
    await runUntil(sim, 'the join is approved', () => stateOf(sim)?.members.has(failed.id) === true)
    if (failed.kernel?.phase !== 'joining') return fail(sim, 'invariants', `${failed.id} was ready too soon`)
    tally(sim, 'nodes that died while joining')
    observe(sim, { type: 'crashed', node: failed.id })
    stopNode(sim, failed, Number.POSITIVE_INFINITY, false)
    if (between(chance, 0, 1) === 1) transfer(sim)
    await runUntil(sim, 'the failed join is removed', () => stateOf(sim)?.members.has(failed.id) === false)
    const next = join(sim, `y${round}`, token)
    await runUntil(sim, 'another node joins with the token', () => next.kernel?.phase === 'member')
    const late = join(sim, `z${round}`, token)
    await runUntil(sim, 'a third one is refused', () => late.fenced?.code === 'HIVE_TOKEN_USED')
    late.upAt = Number.POSITIVE_INFINITY
  }
}

/** The latest applied state. */
const stateOf = (sim: KernelSimulation): Control | undefined =>
  members(sim)
    .flatMap(({ kernel }) => (kernel === null ? [] : [kernel.control]))
    .sort((one, other) => other.appliedIndex - one.appliedIndex)[0]

function join(sim: KernelSimulation, name: string, token: string): KernelNode {
  const voters = stateOf(sim)?.voters ?? []
  const cluster = stateOf(sim)?.cluster?.id
  if (cluster === undefined) throw new Error('the cluster was founded long ago')
  const id: NodeId = nodeId(name)
  const plan: JoinPlan = {
    addresses: voters.map(homeOf),
    name,
    listen: [homeOf(id)],
    version: sim.release,
    voter: false,
    token: { id: token, secretHash: `secret of ${token}`, cluster, voters }
  }
  const node = newNode(newStorage(id), plan, [])
  note(sim, `${name} joins with ${token}`)
  sim.nodes.set(id, node)
  bootNode(sim, node)
  return node
}

function transfer(sim: KernelSimulation): void {
  const leader = members(sim).find(({ kernel }) => (kernel?.leadsFrom ?? 0) > 0)
  if (leader === undefined) return
  tally(sim, 'leaders that changed after a failed join')
  deliver(sim, leader, {
    type: 'request',
    id: sim.nextNumber++,
    deadlineTicks: 60,
    request: { type: 'transfer', to: null }
  })
}

const runTicks = (sim: KernelSimulation, ticks: number): Promise<void> => {
  const end = sim.tick + ticks
  return runUntil(sim, 'time passes', () => sim.tick >= end)
}

async function runUntil(sim: KernelSimulation, what: string, holds: () => boolean): Promise<void> {
  for (const end = sim.tick + LIMIT_TICKS; !hasFailed(sim); await runTick(sim)) {
    for (const node of sim.nodes.values())
      if (sim.tick >= node.upAt && node.kernel === null && !node.opening && node.fenced === null) bootNode(sim, node)
    if (holds()) return
    if (sim.tick >= end) return fail(sim, 'liveness', `${what} within ${LIMIT_TICKS} ticks`)
  }
}
