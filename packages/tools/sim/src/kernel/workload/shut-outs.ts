/**
 * An admin who shuts out the nodes that are down or cut off, and approves them later. Now and then the roll call also
 * misses a node that is connected. No node obeys a refusal: it goes on dialling, pulling and asking for votes.
 *
 * Pure.
 */
import { index, type NodeId } from '@hivemind/base'
import { type Control, isShutOut, readmissionRequests } from '@hivemind/control'
import { NO_FAULTS } from '../../faults.ts'
import { percent, permille, pick } from '../../random.ts'
import { observe, tally } from '../../simulation.ts'
import { isOpen } from '../connections.ts'
import { type KernelNode, members } from '../node.ts'
import type { KernelSimulation } from '../simulation.ts'

const BUMP_PERMILLE = 6
const APPROVAL_PERMILLE = 3
const MISSED_PERCENT = 10

/** @param reported - the requests of which the checkers know */
export function runShutOuts(sim: KernelSimulation, reported: Set<string>): void {
  const [control] = members(sim)
    .flatMap(({ kernel }) => kernel?.control ?? [])
    .sort((one, other) => other.appliedIndex - one.appliedIndex)
  if (control === undefined) return
  const { commands } = sim.operator
  const isCalm = sim.faults === NO_FAULTS
  for (const {
    id,
    claim: { id: member },
    requestedIndex
  } of readmissionRequests(control)) {
    if (!reported.has(id) && reportShutOut(sim, control, member, requestedIndex)) reported.add(id)
    if (commands.length > 0 || !(isCalm || permille(sim, APPROVAL_PERMILLE))) continue
    reported.add(id)
    observe(sim, { type: 'readmitted', member })
    const body = { member, since: control.members.get(member)?.shutOutEpoch }
    commands.push({ type: 'member-readmitted', body, tries: 0 })
  }
  if (isCalm || commands.length > 0 || !permille(sim, BUMP_PERMILLE)) return
  const caller = pick(sim, control.voters)
  const absent = [...control.members.keys()].filter(
    id => id !== caller && (!isOpen(sim, caller, id) || percent(sim, MISSED_PERCENT))
  )
  commands.push({ type: 'epoch-bumped', body: { from: control.epoch, absent }, tries: 0 })
}

/**
 * A plain member does not even get the bump. Raft sends entries before they are committed, so a voter may get those
 * that are written until the other voters know of the commit.
 *
 * @returns whether the last entry that the member may get is known by now
 */
function reportShutOut(sim: KernelSimulation, control: Control, member: NodeId, bump: number): boolean {
  const nodes = [...sim.nodes.values()]
  const inRaft = [...control.voters, ...control.learners, ...control.outgoing]
  const votes = inRaft.includes(member) || sim.nodes.get(member)?.kernel?.mode === 'raft'
  const isUnaware = ({ id, disk }: KernelNode): boolean =>
    inRaft.includes(id) && !isShutOut(control, id) && disk.commit < bump
  if (votes && nodes.some(isUnaware)) return false
  const through = votes ? Math.max(...nodes.map(({ disk }) => disk.log.length)) : bump - 1
  observe(sim, { type: 'shut-out', member, through: index(through) })
  tally(sim, votes ? 'voters shut out' : 'plain members shut out')
  return true
}
