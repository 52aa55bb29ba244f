/**
 * Forced configuration: recovery after the quorum was lost for ever, and restore from a backup.
 *
 * Pure. The entry is written without a quorum, so it raises the lineage: members that continue without it have another
 * history from here on, and Raft ignores their messages. Lost members do not come back.
 */
import { type ErrorDetails, type Index, type NodeId, epoch as toEpoch } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, Envelope } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import { addMember, checkName, removeMember } from '../members/members.ts'
import { endSetup } from '../members/setup.ts'
import { readmit } from '../members/shut-out.ts'
import { recordUnfinishedTeardown } from '../members/teardown.ts'
import { setWanted } from '../members/voters.ts'
import { suspendConsumers } from '../roles/consumers.ts'
import type { Control } from '../state.ts'
import { addEpoch, drop, setFields } from '../state-hash.ts'

type Body = EntryBodies['cluster-recovered']

/** A recovery names the epoch that it ends and a higher lineage, so none applies twice or after a newer one. */
export function checkClusterRecovered(control: Control, { from, lineage, survivor, lost }: Body): ErrorDetails | null {
  if (from !== control.epoch) {
    return errorOf('HIVE_EPOCH_MISMATCH', `the epoch is ${control.epoch}, expected ${from}`)
  }
  if (lineage <= control.lineage) {
    return errorOf('HIVE_EPOCH_MISMATCH', `the lineage is ${control.lineage}, expected one below ${lineage}`)
  }
  const holder = control.names.get(survivor.name)
  return holder !== undefined && lost.includes(holder) ? null : checkName(control, survivor.name, survivor.id)
}

export function applyClusterRecovered(
  control: Control,
  entry: Envelope<'cluster-recovered', Body>,
  index: Index
): readonly Change[] {
  const { body, at, reason, actor } = entry
  const { how, lineage, voters, lost } = body
  // A backup may have been in many hands, so the tokens in it must not admit anyone.
  if (how === 'restore') dropInvitations(control)
  // The nodes in a backup may still serve the original cluster, so a restore asks nobody to clean up after them.
  else for (const id of lost) recordUnfinishedTeardown(control, id, entry, index)
  setFields(control, { lineage })
  suspendConsumers(control, index)
  addEpoch(control, { epoch: toEpoch(control.epoch + 1), index, at, reason, actor })
  return [
    ...lost.flatMap(id => [...removeMember(control, id, 'removed', reason, index)]),
    ...addSurvivor(control, body, at, index),
    ...voters.flatMap(id => [...setWanted(control, id, 'voter')]),
    // The admin has chosen these voters, and without them there may be no quorum for an approval.
    ...voters.flatMap(id => readmit(control, id)),
    ...[body.survivor.id, ...voters].flatMap(id => endSetup(control, id)),
    { type: 'epoch-changed', epoch: control.epoch }
  ]
}

function addSurvivor(control: Control, { survivor }: Body, at: Envelope['at'], index: Index): readonly Change[] {
  if (control.members.has(survivor.id)) return []
  const member = {
    ...survivor,
    addresses: [...survivor.addresses],
    wanted: 'voter' as const,
    role: '',
    joinedIndex: index,
    joinedEpoch: control.epoch,
    joinedAt: at
  }
  addMember(control, member)
  return [{ type: 'member-joined', member, request: '' }]
}

function dropInvitations(control: Control): void {
  for (const id of [...control.tokens.keys()]) drop(control, 'tokens', id)
  for (const id of [...control.requests.keys()]) drop(control, 'requests', id)
}

/** Lineages rise, and two recoveries of the same history get different ones. */
export const LINEAGE_STEP = 1_000_000_000

/**
 * The lineage that a recovery starts.
 *
 * @param mark - a hash of the recovery plan
 */
export const nextLineage = (lineage: number, mark: number): number =>
  (Math.floor(lineage / LINEAGE_STEP) + 1) * LINEAGE_STEP + (mark % LINEAGE_STEP)

/** Members of the configuration that are lost when only the named ones continue. */
export const lostMembers = (
  { voters, learners }: Pick<Control, 'voters' | 'learners'>,
  named: readonly NodeId[]
): NodeId[] => [...voters, ...learners].filter(id => !named.includes(id)).sort()
