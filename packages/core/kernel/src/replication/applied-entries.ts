/**
 * Applies committed entries to the control state, in order and once each, and does what follows: answers requests,
 * updates peers, feeds and roles.
 *
 * Pure. Raft 5.3, section 8.
 */
import type { Epoch, ErrorDetails, Index } from '@hivemind/base'
import { type Change, type Envelope, type Outcome, step as stepControl } from '@hivemind/control'
import { type Entry, entriesBetween } from '@hivemind/raft'
import { recordEndedGrants } from '../assignments/ended-grants.ts'
import { clearProposedGrants } from '../assignments/role-assignment.ts'
import { recordSuccessions, successionsIn } from '../assignments/role-succession.ts'
import { envelopeOf } from '../consensus/in-flight-commands.ts'
import { type AppliedRow, type Effects, note } from '../effect.ts'
import { joinDecided } from '../join/join-admission.ts'
import { checkAppliedState } from '../join/state-hash-check.ts'
import { broadcastAddresses, forgetAddresses } from '../membership/advertised-addresses.ts'
import { fence, fenceIfRemoved, removalError } from '../membership/eviction.ts'
import { stepFailureDetector } from '../membership/failure-detector.ts'
import { returnKey } from '../membership/failure-reports.ts'
import { updateFeedMembers, updateTopics } from '../membership/feeds.ts'
import { keepLeavingPeer, updatePeers } from '../membership/peers.ts'
import { recordReturn } from '../membership/returns.ts'
import { answerFromLog } from '../proposals/answers.ts'
import { watchJoin } from '../proposals/never-ready.ts'
import { completeEntry } from '../proposals/proposals.ts'
import { recordResignation } from '../proposals/resigned-voters.ts'
import type { Kernel } from '../state.ts'
import { snapshotWhenDue } from './snapshot-trigger.ts'

/** Apply Raft's committed entries through an index. */
export function applyThrough(kernel: Kernel, through: Index, effects: Effects): void {
  if (through <= kernel.control.appliedIndex) return
  applyEntries(kernel, entriesBetween(kernel.raft, kernel.control.appliedIndex, through), effects)
}

/** Apply entries that are known to be committed and follow the applied index without a gap. */
export function applyEntries(kernel: Kernel, entries: readonly Entry[], effects: Effects): void {
  if (entries.length === 0) return
  const rows: AppliedRow[] = []
  let gone: ErrorDetails | null = null
  for (const entry of entries) {
    const envelope = envelopeOf(kernel, entry)
    const successions = successionsIn(kernel.control, envelope)
    const outcome = stepControl(kernel.control, { index: entry.index, term: entry.term, kind: entry.kind, envelope })
    rows.push({ entry, envelope, outcome })
    kernel.bytesSinceSnapshot += entry.payload.length
    if (outcome.error === null) {
      recordSuccessions(kernel, envelope, successions)
      recordResignation(kernel, envelope)
      recordReturn(kernel, envelope)
    }
    if (kernel.joining !== null) checkAppliedState(kernel, effects)
    completeEntry(kernel, entry, outcome, effects)
    for (const change of outcome.changes) handleChange(kernel, change, envelope, outcome, effects)
    // Check after each entry: a later epoch deletes old tombstones. Not while joining, because the log may contain an
    // earlier removal of this node.
    if (kernel.phase === 'member') gone ??= removalError(kernel, kernel.self)
  }
  effects.push({ type: 'applied', lane: kernel.mode === 'follow' ? 'early' : 'log', rows })
  const happened = (types: ReadonlySet<Change['type']>): boolean =>
    rows.some(({ outcome }) => outcome.changes.some(({ type }) => types.has(type)))
  const rolesChanged = happened(ROLE_CHANGES)
  // Once for all entries: a replay contains every member that ever existed.
  if (happened(DIRECTORY_CHANGES) || (rolesChanged && updateTopics(kernel))) updatePeers(kernel, effects)
  else if (rolesChanged) updateFeedMembers(kernel, effects)
  if (gone !== null && !kernel.control.members.has(kernel.self)) fence(kernel, gone, effects)
  else fenceIfRemoved(kernel, effects)
  snapshotWhenDue(kernel, effects)
}

/** Changes that affect the set of peers. */
const DIRECTORY_CHANGES: ReadonlySet<Change['type']> = new Set([
  'cluster-created',
  'member-joined',
  'member-changed',
  'member-gone',
  'member-failed',
  'member-returned',
  'voters-changed'
])

/** Changes that affect the publishers and replicas of topics. */
const ROLE_CHANGES: ReadonlySet<Change['type']> = new Set(['roles-changed'])

function handleChange(
  kernel: Kernel,
  change: Change,
  envelope: Envelope | null,
  outcome: Outcome,
  effects: Effects
): void {
  if (change.type === 'member-joined') watchJoin(kernel, change.member.id)
  if (change.type === 'request-opened' || change.type === 'roles-changed') kernel.reconcileSoon = true
  if (change.type === 'request-decided') joinDecided(kernel, change.request, effects)
  if (change.type === 'member-gone' && change.how === 'left') {
    if (change.id !== kernel.self) keepLeavingPeer(kernel, change.id, change.name)
    else {
      answerFromLog(kernel, envelope?.txid ?? '', outcome, effects)
      stepFailureDetector(kernel, { type: 'leave' }, effects)
    }
  }
  if (change.type === 'member-failed' || change.type === 'member-returned') recordFailureChange(kernel, change, effects)
  if (change.type === 'member-gone') forgetAddresses(kernel, change.id)
  if (change.type === 'roles-changed') clearProposedGrants(kernel)
  if (change.type === 'roles-changed' || change.type === 'member-gone') recordEndedGrants(kernel)
  if (change.type === 'epoch-changed') announceEpoch(kernel, change.epoch, effects)
}

/** Peers that knew the new epoch before us ignored our earlier frames, so send them our addresses again. */
function announceEpoch(kernel: Kernel, epoch: Epoch, effects: Effects): void {
  effects.push(note('info', 'new epoch', { epoch }))
  broadcastAddresses(kernel, effects)
}

/** The log has a member as failed or returned. From now on the view shows that. */
function recordFailureChange(
  kernel: Kernel,
  { type, failure }: Change & { type: 'member-failed' | 'member-returned' },
  effects: Effects
): void {
  const failed = type === 'member-failed'
  kernel.observing.proposedAt.delete(failed ? failure.id : returnKey(failure.id))
  kernel.conditions.set(failure.id, { condition: failed ? 'unreachable' : 'alive', since: kernel.tick })
  const fields = {
    member: failure.id,
    name: kernel.control.members.get(failure.id)?.name,
    observers: failure.observers,
    accusers: failure.accusers.map(({ id }) => kernel.control.members.get(id)?.name ?? id)
  }
  effects.push(note(failed ? 'warn' : 'info', `member ${failed ? 'is unreachable' : 'has returned'}`, fields))
}
