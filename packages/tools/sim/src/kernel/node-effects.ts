/**
 * Steps the kernel of a node and performs its effects, as agent/runtime does, and reports both to the checkers.
 *
 * Pure.
 */

import { fingerprintText, type HivemindError, type Index, type NodeId } from '@hivemind/base'
import { exportState } from '@hivemind/control'
import {
  type AppliedRow,
  type Effect,
  type HashAt,
  type Input,
  idleTicks,
  type Kernel,
  stamp,
  step,
  withOwnHash,
  withPrevHash
} from '@hivemind/kernel'
import { checkInvariants, type Raft, status, termAt } from '@hivemind/raft'
import { markOf, marksOf } from '../marks.ts'
import { post } from '../network.ts'
import { percent } from '../random.ts'
import { fail, guarded, hasFailed, note, observe, tally } from '../simulation.ts'
import { joinReplied, linkFor, sendJoinRequest } from './connections.ts'
import { beginPull } from './log-replication.ts'
import { deliver, type KernelNode, NO_TERM, writeTerm } from './node.ts'
import { checkIdleTick } from './node-checks.ts'
import { crash, diskFailed, fenced } from './node-shutdown.ts'
import { observeRemovedMembers } from './removed-members.ts'
import type { KernelSimulation } from './simulation.ts'
import { afterWrites, type Saved, write } from './storage.ts'
import { answered } from './workload/clients.ts'
import { observeTaskEntry } from './workload/task-observations.ts'

/** Feed the waiting inputs to the kernel. */
export function stepInputs(sim: KernelSimulation, node: KernelNode): void {
  node.stepping = true
  for (let next = node.inputs.shift(); next !== undefined; next = node.inputs.shift()) {
    if (node.kernel === null || hasFailed(sim)) break
    stepNode(sim, node, node.kernel, next)
  }
  node.stepping = false
}

function stepNode(sim: KernelSimulation, node: KernelNode, kernel: Kernel, input: Input): void {
  const { raft, control, self: id } = kernel
  const { role, term, commit, persisted } = raft
  const before = { raft, role, term, commit, persisted }
  try {
    // Missed ticks bring a deadline forward.
    const promised = input.type === 'tick' && input.missed === undefined ? idleTicks(kernel) : 0
    const effects = step(kernel, withOwnHash(input, hashAt(node)))
    checkIdleTick(sim, node, kernel, promised, effects)
    if (kernel.mode === 'raft') checkInvariants(kernel.raft)
    if (input.type === 'persisted' && kernel.raft === raft && raft.persisted !== before.persisted)
      observe(sim, { type: 'counted', node: id, index: raft.persisted, term: termAt(raft, raft.persisted) ?? NO_TERM })
    const leads = before.role === 'leader' && raft.role === 'leader' && before.term === raft.term
    if (kernel.control !== control) observeRemovedMembers(sim, node, kernel)
    handleEffects(sim, node, kernel, effects, leads, before)
    if (node.kernel !== kernel) return
    if (kernel.control !== control) observeInstalledState(sim, node, kernel)
  } catch (error) {
    fail(sim, 'invariants', `${node.id} stopped on ${input.type}: ${(error as Error).message}`)
  }
}

/** The node installed a state from elsewhere, which replaces everything up to its index. */
function observeInstalledState(sim: KernelSimulation, node: KernelNode, { control }: Kernel): void {
  const state = fingerprintText(control.hash)
  const { appliedIndex } = control
  const values = [...(node.disk.saved?.values ?? [])]
  afterWrites(node.disk, () => {
    node.appliedThrough = appliedIndex
    node.values = values
    observe(sim, { type: 'installed', node: node.id, index: appliedIndex, state })
  })
}

interface Before {
  readonly raft: Raft
  readonly role: string
  readonly term: number
  readonly commit: number
}

/** Report what the step changed in log and role, then perform its effects. */
export function handleEffects(
  sim: KernelSimulation,
  node: KernelNode,
  kernel: Kernel,
  effects: readonly Effect[],
  leads: boolean,
  before?: Before
): void {
  // A leader learns of a commit before it appends; a follower appends first.
  const stand = (): void => {
    if (before === undefined) return
    if (kernel.mode === 'raft') return observeRole(sim, node, kernel, before)
    if (before.role !== 'leader') return
    // A leader that commits its own removal follows the log from the same step on.
    observe(sim, { type: 'role-changed', node: node.id, role: 'follower', term: before.raft.term })
    if (before.raft.commit > before.commit) observeCommit(sim, node, before.raft, true)
  }
  if (leads) stand()
  for (const effect of effects) {
    if (effect.type !== 'persist') continue
    const { truncateFrom, entries } = effect
    observe(sim, {
      type: 'wrote',
      node: node.id,
      term: writeTerm(kernel),
      leads,
      truncateFrom,
      entries: marksOf(entries)
    })
  }
  if (!leads) stand()
  const last = kernel.control.appliedIndex
  const state = effects.some(({ type }) => type === 'applied') ? hashOf(kernel) : ''
  for (const effect of effects) {
    if (node.effectsLeft > 0 && --node.effectsLeft === 0) {
      tally(sim, 'crashes between two effects')
      crash(sim, node, percent(sim, sim.faults.machine.powerPercent))
    }
    if (node.kernel !== kernel) return
    handleEffect(sim, node, effect, last, state)
  }
}

function observeRole(sim: KernelSimulation, node: KernelNode, { raft }: Kernel, before: Before): void {
  const same = raft === before.raft
  if (!same || raft.role !== before.role || raft.term !== before.term) {
    observe(sim, { type: 'role-changed', node: node.id, role: raft.role, term: raft.term })
    if (raft.role === 'leader') tally(sim, 'leaders elected')
  }
  if (same && raft.commit === before.commit) return
  // A leader that commits its own removal did count votes; one that learns of the commit from a later leader did not.
  const led = before.role === 'leader' && raft.term === before.term
  observeCommit(sim, node, raft, same && (led || raft.role === 'leader'))
}

function observeCommit(sim: KernelSimulation, { id }: KernelNode, raft: Raft, leads: boolean): void {
  const { voters, outgoing = [] } = status(raft).configuration
  observe(sim, { type: 'committed', node: id, index: raft.commit, term: raft.term, leads, voters, outgoing })
}

const hashOf = ({ control }: Kernel): string => fingerprintText(control.hash)

function handleEffect(sim: KernelSimulation, node: KernelNode, effect: Effect, last: Index, state: string): void {
  if (effect.type === 'applied' && effect.lane === 'early') return observeApplied(sim, node, effect.rows, last, state)
  if (effect.type === 'applied')
    return afterWrites(node.disk, () => observeApplied(sim, node, effect.rows, last, state), effect)
  if (effect.lane === 'early') return perform(sim, node, effect)
  if (effect.type !== 'persist') return afterWrites(node.disk, () => perform(sim, node, effect), effect)
  const { hard, truncateFrom, entries } = effect
  if (truncateFrom !== null && truncateFrom <= node.disk.log.length) tally(sim, 'logs truncated')
  const end = entries.at(-1)
  write(
    sim,
    node.disk,
    effect,
    () => {
      observe(sim, { type: 'synced', node: node.id, hard, truncateFrom, entries: marksOf(entries) })
      if (end !== undefined) deliver(sim, node, { type: 'persisted', index: end.index, term: end.term })
    },
    error => {
      diskFailed(sim, node, error)
    }
  )
}

function perform(sim: KernelSimulation, node: KernelNode, effect: Effect): void {
  switch (effect.type) {
    case 'persist':
    case 'applied':
      return // Done in handleEffect.
    case 'send':
      return send(sim, node, effect)
    case 'answer':
      return answered(sim, node, effect.id, effect.answer)
    case 'take-snapshot':
      saveSnapshot(node, { index: effect.index, snapshot: effect.snapshot, values: [...node.values] })
      tally(sim, 'snapshots taken')
      return deliver(sim, node, { type: 'snapshot-taken', index: effect.index })
    case 'peers':
      node.peers = effect.peers
      savePeers(node)
      // Reported after the entries that caused it, which wait for the disk.
      return afterWrites(node.disk, () => {
        observe(sim, { type: 'admits', node: node.id, members: effect.peers.map(({ id }) => id) })
      })
    case 'join-request':
      return sendJoinRequest(sim, node, effect)
    case 'join-reply':
      return joinReplied(sim, node, effect.id, effect.reply)
    case 'pull':
      return beginPull(sim, node, effect)
    case 'stop-pull':
      node.lastStoppedPull = effect.pull
      if (node.pull?.id === effect.pull) node.pull = null
      return
    case 'repaired':
      return repaired(sim, node)
    case 'fence':
      return fenced(sim, node, effect)
    case 'handed-over':
      return
    case 'note':
      return note(sim, `${node.id}: ${effect.message} ${JSON.stringify(effect.fields)}`)
  }
}

const hashAt =
  ({ disk: { wal } }: KernelNode): HashAt =>
  index =>
    wal?.hashAt(index) ?? 0

function repaired(sim: KernelSimulation, node: KernelNode): void {
  const {
    disk,
    disk: { wal, repair }
  } = node
  if (repair !== null) observe(sim, { type: 'repaired', node: node.id, lost: repair })
  disk.repair = null
  tally(sim, 'damaged logs repaired')
  wal?.setRepaired().catch((error: HivemindError) => {
    if (disk.wal === wal)
      guarded(sim, () => {
        diskFailed(sim, node, error)
      })
  })
}

/** Saved beside the log, as long as the log is intact. */
function savePeers({ kernel, disk, peers }: KernelNode): void {
  const cluster = kernel?.control.cluster
  if (cluster != null && disk.repair === null) disk.acquainted = { cluster: cluster.id, peers }
}

function send(sim: KernelSimulation, node: KernelNode, { to, framed }: Effect & { type: 'send' }): void {
  const { connection } = linkFor(sim, node.id, to)
  if (node.kernel === null || connection === 0) return tally(sim, 'frames without a connection')
  if (framed.protocol === 'raft') observe(sim, { type: 'sent', node: node.id, to, message: framed.message })
  post(sim, sim.net, node.id, to, { stamp: stamp(node.kernel), framed: withPrevHash(framed, hashAt(node)), connection })
}

function observeApplied(
  sim: KernelSimulation,
  node: KernelNode,
  rows: readonly AppliedRow[],
  last: Index,
  state: string
): void {
  for (const { entry, envelope, outcome } of rows) {
    const { index } = entry
    observe(sim, { type: 'applied', node: node.id, mark: markOf(entry), state: index === last ? state : '' })
    if (envelope !== null && envelope.session !== '' && outcome.error === null) {
      const command = `${envelope.session}#${envelope.sequence}`
      if (envelope.actor.startsWith('client:') && outcome.repeats === null) node.values.push(command)
      observe(sim, { type: outcome.repeats === null ? 'effect' : 'repeated', node: node.id, command, index })
    }
    if (sim.tasks !== null && envelope !== null && outcome.error === null && outcome.repeats === null)
      observeTaskEntry(sim, node, index, envelope)
    for (const change of outcome.changes) {
      if (change.type === 'member-gone') {
        sim.removed.add(change.id)
        observe(sim, { type: 'member-removed', node: node.id, member: change.id })
      }
      if (change.type === 'epoch-changed') observe(sim, { type: 'epoch-rose', node: node.id })
      if (change.type === 'member-joined') observeJoined(sim, node, change.member.id, change.request)
    }
    if (node.appliedThrough < index) node.appliedThrough = index
  }
}

function observeJoined(sim: KernelSimulation, node: KernelNode, member: NodeId, request: string): void {
  const token = sim.nodes.get(member)?.plan?.token
  const forged = token?.secretHash === 'guessed' ? `forged ${token.id}` : (token?.id ?? '')
  observe(sim, { type: 'joined', node: node.id, member, token: forged })
  tally(sim, 'joins applied')
  note(sim, `${member} joined by ${request}`)
}

/** A newer snapshot may have been installed while this one waited for the disk. */
function saveSnapshot({ disk }: KernelNode, saved: Saved): void {
  if (saved.index > (disk.saved?.index ?? 0)) disk.saved = saved
}

/** Take a snapshot, and save it after all pending writes. */
export function saveState(sim: KernelSimulation, node: KernelNode): void {
  if (node.kernel === null || node.kernel.control.cluster === null) return
  const { appliedIndex: index } = node.kernel.control
  const snapshot = exportState(node.kernel.control)
  afterWrites(node.disk, () => {
    saveSnapshot(node, { index, snapshot, values: [...node.values] })
    tally(sim, 'snapshots taken')
  })
}
