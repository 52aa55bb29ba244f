/**
 * An operator with a list of commands: first join tokens, then now and then a change of voters, a removal or a new
 * epoch.
 *
 * Pure. Commands go through any member; a refused one is retried a few times.
 */
import { invariant, type NodeId, wallMs } from '@hivemind/base'
import type { Answer } from '@hivemind/kernel'
import { percent, permille, pick } from '../../random.ts'
import { note, tally } from '../../simulation.ts'
import { proofHash } from '../kernel-tools.ts'
import { deliver, type KernelNode, members } from '../node.ts'
import type { KernelSimulation } from '../simulation.ts'

export interface OperatorCommand {
  readonly type: string
  readonly body: unknown
  tries: number
}

export interface Operator {
  readonly commands: OperatorCommand[]
  /** The pending request and its deadline. */
  pending: { readonly id: number; readonly until: number } | null
  sequence: number
}

const TRIES_MAX = 40
const TIMEOUT_TICKS = 150

export const createToken = (id: string, uses: number, voter: boolean): OperatorCommand => ({
  type: 'token-created',
  tries: 0,
  body: { id, secretHash: proofHash(`secret of ${id}`), role: '', uses, expiresAt: wallMs(1e12), voter }
})

export const newOperator = (): Operator => ({
  commands: [createToken('voters', 5, true), createToken('members', 3, false), createToken('single', 1, false)],
  pending: null,
  sequence: 0
})

export function runOperator(sim: KernelSimulation): void {
  const { operator, faults } = sim
  if (sim.tick > 150 && permille(sim, faults.changePermille / 4)) addCommand(sim)
  if (sim.tick > 150 && permille(sim, faults.transferPermille / 2)) transfer(sim)
  if (operator.pending !== null && sim.tick >= operator.pending.until) operator.pending = null
  const next = operator.commands[0]
  const up = members(sim)
  if (operator.pending !== null || next === undefined || up.length === 0) return
  if (++next.tries > TRIES_MAX) return void operator.commands.shift()
  const id = sim.nextNumber++
  operator.pending = { id, until: sim.tick + TIMEOUT_TICKS }
  const draft = {
    type: next.type,
    version: 1,
    txid: `wish-${id}`,
    actor: 'operator',
    cause: '',
    reason: '',
    trace: '',
    session: '',
    sequence: 0,
    body: next.body
  }
  deliver(sim, pick(sim, up), {
    type: 'request',
    id,
    deadlineTicks: TIMEOUT_TICKS,
    request: { type: 'propose', drafts: [draft] }
  })
}

function addCommand(sim: KernelSimulation): void {
  const known = members(sim)
  if (known.length === 0) return
  const { control } = pick(sim, known).kernel ?? {}
  if (control === undefined || sim.operator.commands.length > 3) return
  const candidates = [...control.members.values()]
  if (candidates.length === 0) return
  const lost = candidates.find(({ id }) => hasLostState(sim.nodes.get(id)))
  if (lost !== undefined) return replaceLostNode(sim, lost.id, candidates)
  const { id, wanted } = pick(sim, candidates)
  const body = { member: id }
  const commands: OperatorCommand[] = []
  if (percent(sim, 30)) commands.push({ type: 'epoch-bumped', body: { from: control.epoch }, tries: 0 })
  else if (wanted === 'member')
    commands.push({ type: percent(sim, 25) ? 'member-removed' : 'voter-wanted', body, tries: 0 })
  else if (percent(sim, 25)) replaceVoter(sim, id, candidates)
  // Keep two or more voters: entries that a single voter's disk loses are lost for good.
  else if (votersLeft(sim, known) > sim.votersMin) commands.push({ type: 'voter-unwanted', body, tries: 0 })
  for (const { type } of commands) note(sim, `operator: ${type} ${id}`)
  sim.operator.commands.push(...commands)
}

/** A node that lost its vote, or was emptied and is not admitted again, cannot come back. */
const hasLostState = (node: KernelNode | undefined): boolean =>
  node !== undefined && (node.wiped || node.fenced?.code === 'HIVE_AGENT_AMNESIA')

/** Replace a voter by a member in one change. */
function replaceVoter(
  sim: KernelSimulation,
  voter: NodeId,
  known: ReadonlyArray<{ id: NodeId; wanted: string }>
): void {
  const spares = known.filter(({ wanted }) => wanted === 'member')
  if (spares.length === 0) return
  const by = pick(sim, spares).id
  note(sim, `operator: replace ${voter} by ${by}`)
  sim.operator.commands.push({ type: 'voter-replaced', body: { member: voter, by }, tries: 0 })
}

/** Remove a voter that will never vote again; replace it first if there would be too few. */
function replaceLostNode(
  sim: KernelSimulation,
  lost: NodeId,
  known: ReadonlyArray<{ id: NodeId; wanted: string }>
): void {
  const voters = known.filter(({ wanted }) => wanted === 'voter')
  const spare = known.find(({ id, wanted }) => wanted === 'member' && id !== lost)
  const spared = Math.min(voters.length, votersLeft(sim, members(sim)))
  if (voters.some(({ id }) => id === lost) && spared <= sim.votersMin && spare === undefined) return
  note(sim, `operator: replace the lost node ${lost}`)
  tally(sim, 'replacements requested')
  const { commands } = sim.operator
  if (spare === undefined) commands.push({ type: 'voter-unwanted', body: { member: lost }, tries: 0 })
  else commands.push({ type: 'voter-replaced', body: { member: lost, by: spare.id }, tries: 0 })
  commands.push({ type: 'member-removed', body: { member: lost }, tries: 0 })
}

/** The smallest number that any member knows, without pending removals: a single member may be behind. */
function votersLeft({ operator }: KernelSimulation, known: readonly KernelNode[]): number {
  const wanted = known.flatMap(({ kernel }) =>
    kernel === null ? [] : [[...kernel.control.members.values()].filter(({ wanted }) => wanted === 'voter').length]
  )
  return Math.min(...wanted) - operator.commands.filter(({ type }) => type === 'voter-unwanted').length
}

function transfer(sim: KernelSimulation): void {
  const up = members(sim)
  if (up.length === 0) return
  const node = pick(sim, up)
  tally(sim, 'transfers requested')
  deliver(sim, node, {
    type: 'request',
    id: sim.nextNumber++,
    deadlineTicks: 60,
    request: { type: 'transfer', to: null }
  })
}

export function operatorAnswered(sim: KernelSimulation, id: number, answer: Answer): void {
  const { operator } = sim
  if (operator.pending?.id !== id) return
  operator.pending = null
  const result = answer.type === 'proposed' ? answer.results[0] : undefined
  if (result === undefined) return // The whole request was refused: retry it.
  const done = operator.commands.shift()
  invariant(done !== undefined, 'a command is kept until it is answered')
  // The member does not vote, and may not write this: try another one.
  if (result.type === 'refused' && result.error.code === 'HIVE_WRITE_DENIED')
    return void operator.commands.unshift({ ...done, tries: 0 })
  if (result.type === 'refused') note(sim, `the operator's ${done.type} is refused: ${result.error.message}`)
  tally(
    sim,
    result.type === 'applied' ? `operator commands applied: ${done.type}` : `operator commands refused: ${done.type}`
  )
}
