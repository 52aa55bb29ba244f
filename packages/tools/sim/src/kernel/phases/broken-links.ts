/**
 * Links that stay broken, in one direction or both, and nodes that can only dial, as behind NAT. Nodes crash and pause
 * meanwhile. The links are not repaired before every role has a working holder, if one of its nodes reaches the leader.
 *
 * Pure.
 */
import type { NodeId } from '@hivemind/base'
import { fenceOf, grantsOf, isUnreachable, type Role, runsOn } from '@hivemind/control'
import { brokenLinks, cutOffFrom, type Kernel, linkFact } from '@hivemind/kernel'
import { NO_FAULTS } from '../../faults.ts'
import { cut, heal, type Link } from '../../network.ts'
import { percent, pick } from '../../random.ts'
import { fail, guarded, hasFailed, note, tally } from '../../simulation.ts'
import { runTick } from '../clock.ts'
import { isOpen } from '../connections.ts'
import { injectNodeFaults } from '../fault-injection.ts'
import { deliver, members } from '../node.ts'
import type { KernelSimulation } from '../simulation.ts'
import { ROLE } from '../workload/task-execution.ts'
import { runLivenessPhase } from './liveness-phase.ts'

const ROUNDS = 2
/** The network closes a connection that has lost one direction within 12 s. */
const KEEPALIVE_TICKS = 600
/** The monitor of an agent publishes its links every 5 s. */
const MONITOR_TICKS = 250
/** Time for an election, for the 15 s that a new leader waits, and for a handover with the same wait: a minute. */
const SETTLED_TICKS = 3_000
const STEP_TICKS = 150

const UNREST = {
  ...NO_FAULTS,
  crashPermille: 2,
  transferPermille: 4,
  machine: { ...NO_FAULTS.machine, pausePermille: 1, pauseTicksMax: 100 }
}

export async function breakLinks(sim: KernelSimulation): Promise<void> {
  enableRoles(sim)
  await runFor(sim, STEP_TICKS)
  for (let round = 0; round < ROUNDS && !hasFailed(sim); round++) {
    drawLinks(sim)
    sim.faults = percent(sim, 50) ? UNREST : NO_FAULTS
    sim.halfOpen = true
    await runFor(sim, KEEPALIVE_TICKS)
    sim.faults = NO_FAULTS
    sim.halfOpen = false
    await settle(sim)
  }
  sim.dialOnly.clear()
  if (!hasFailed(sim)) await runLivenessPhase(sim)
}

const kernelsOf = (sim: KernelSimulation): readonly Kernel[] => members(sim).flatMap(({ kernel }) => kernel ?? [])
const leaderOf = (sim: KernelSimulation): Kernel | undefined => kernelsOf(sim).find(({ leadsFrom }) => leadsFrom > 0)

/** Roles with and without a lease, each for some of the nodes. */
function enableRoles(sim: KernelSimulation): void {
  for (const degraded of ['stop', 'continue']) {
    const chosen = members(sim)
      .map(({ id }) => id)
      .filter(() => percent(sim, 60))
    const body = { ...ROLE, role: `some-${degraded}`, holders: 1, degraded, members: chosen }
    sim.operator.commands.push({ type: 'role-enabled', body, tries: 0 })
  }
}

/** The links between the leader and holders break most often. */
function drawLinks(sim: KernelSimulation): void {
  const ids = members(sim).map(({ id }) => id)
  const leader = leaderOf(sim)
  const holders = [...(leader?.control.grants.values() ?? [])].map(({ member }) => member)
  const matters = (one: NodeId, other: NodeId): boolean => one === leader?.self && holders.includes(other)
  const pairs = ids
    .flatMap((one, at) => ids.slice(at + 1).map((other): Link => [one, other]))
    .filter(([one, other]) => percent(sim, matters(one, other) || matters(other, one) ? 45 : 8))
  heal(sim, sim.net)
  cut(
    sim,
    sim.net,
    pairs.flatMap(([one, other]) => {
      const links = pick<readonly Link[]>(sim, [
        [[one, other]],
        [[other, one]],
        [
          [one, other],
          [other, one]
        ]
      ])
      tally(sim, links.length === 1 ? 'links broken in one direction' : 'links broken in both directions')
      return links
    })
  )
  sim.dialOnly.clear()
  for (const id of ids.filter(id => percent(sim, leader?.control.voters.includes(id) ? 20 : 60))) {
    sim.dialOnly.add(id)
    tally(sim, 'nodes that can only dial')
    note(sim, `${id} can only dial`)
  }
}

async function runFor(sim: KernelSimulation, ticks: number): Promise<void> {
  for (const end = sim.tick + ticks; sim.tick < end && !hasFailed(sim); await runTick(sim)) {
    guarded(sim, () => {
      injectNodeFaults(sim)
      if (sim.tick % MONITOR_TICKS !== 0) return
      for (const node of members(sim))
        if (node.kernel !== null) deliver(sim, node, { type: 'publish', facts: [linkFact(node.kernel)] })
    })
  }
}

async function settle(sim: KernelSimulation): Promise<void> {
  for (const end = sim.tick + SETTLED_TICKS; !hasFailed(sim);) {
    await runFor(sim, STEP_TICKS)
    const [unmet] = unmetPromises(sim)
    if (unmet === undefined) return tally(sim, `broken links ${leaderOf(sim) ? 'with' : 'without'} a leader`)
    if (sim.tick >= end) return fail(sim, 'liveness', `while links are broken, ${unmet} within ${SETTLED_TICKS} ticks`)
  }
}

const reaches = (sim: KernelSimulation, one: NodeId, other: NodeId): boolean => one === other || isOpen(sim, one, other)

function* unmetPromises(sim: KernelSimulation): Generator<string> {
  const leader = leaderOf(sim)
  if (leader === undefined) {
    const couldLead = ({ self, control: { voters } }: Kernel): boolean =>
      voters.includes(self) && voters.filter(id => reaches(sim, self, id)).length > voters.length / 2
    if (kernelsOf(sim).some(couldLead)) yield 'a voter that reaches a majority leads'
    return
  }
  const following = leader.control.voters.filter(id => reaches(sim, leader.self, id))
  const informed = kernelsOf(sim).filter(({ self }) => following.some(id => reaches(sim, self, id)))
  for (const role of leader.control.roles.values()) if (role.holders > 0) yield* unmetFor(sim, role, leader, informed)
  const named = cutOffFrom(brokenLinks(leader), leader.self)
  for (const { self } of informed.filter(({ self }) => !isUnreachable(leader.control, self)))
    if (named.includes(self) === reaches(sim, leader.self, self)) yield `the leader knows its link to ${self}`
}

/** @param informed - the nodes that reach the leader or one of its voters */
function* unmetFor(
  sim: KernelSimulation,
  role: Role,
  { self: leader, control }: Kernel,
  informed: readonly Kernel[]
): Generator<string> {
  const able = informed.map(({ self }) => self).filter(id => runsOn(control, role, id) && reaches(sim, leader, id))
  if (able.length > 0 && !grantsOf(control, role.id).some(({ member }) => able.includes(member)))
    yield `role ${role.id} gets a holder that reaches the leader ${leader}`
  for (const { self, control: own } of informed)
    if (fenceOf(own, role.id, self) !== fenceOf(control, role.id, self)) yield `${self} learns who holds ${role.id}`
}
