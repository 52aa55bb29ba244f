/**
 * Epochs: the first entry starts epoch 1. A bump starts the next one and collects old tombstones, requests and tokens.
 *
 * Pure.
 */
import { type ErrorDetails, type Index, epoch as toEpoch } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, EnvelopeOf } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import { copyClaim } from '../members/join-requests.ts'
import { isTokenSpent } from '../members/join-tokens.ts'
import { addMember } from '../members/members.ts'
import { checkShutOut, shutOut } from '../members/shut-out.ts'
import type { Control } from '../state.ts'
import { addEpoch, drop, setFields } from '../state-hash.ts'

export function applyClusterCreated(
  control: Control,
  entry: EnvelopeOf<'cluster-created'>,
  index: Index
): readonly Change[] {
  const {
    body: { cluster, name, founder },
    at,
    reason,
    actor
  } = entry
  setFields(control, { cluster: { id: cluster, name, createdAt: at }, voters: [founder.id], learners: [] })
  addEpoch(control, { epoch: toEpoch(1), index, at, reason: reason || 'the cluster was created', actor })
  const { epoch, voters, learners } = control
  addMember(control, {
    ...copyClaim(founder),
    wanted: 'voter',
    role: '',
    joinedIndex: index,
    joinedEpoch: epoch,
    joinedAt: at
  })
  return [{ type: 'cluster-created' }, { type: 'voters-changed', voters, learners }, { type: 'epoch-changed', epoch }]
}

/** A bump names the epoch that it ends, so two operators who bump at the same time bump once. */
export function checkEpochBumped(
  control: Control,
  { from, absent = [] }: EntryBodies['epoch-bumped']
): ErrorDetails | null {
  const { epoch } = control
  if (from !== epoch) return errorOf('HIVE_EPOCH_MISMATCH', `the epoch is ${epoch}, expected ${from}`)
  return checkShutOut(control, absent)
}

/** Tombstones are kept during the following epoch too, so that a removed node that returns gets a clear error. */
export function applyEpochBumped(control: Control, entry: EnvelopeOf<'epoch-bumped'>, index: Index): readonly Change[] {
  const {
    body: { absent = [] },
    at,
    reason,
    actor
  } = entry
  for (const { id, epoch } of [...control.tombstones.values()]) {
    if (epoch < control.epoch) drop(control, 'tombstones', id)
  }
  for (const { id, status } of [...control.requests.values()]) {
    if (status !== 'waiting') drop(control, 'requests', id)
  }
  for (const token of [...control.tokens.values()]) if (isTokenSpent(token, at)) drop(control, 'tokens', token.id)
  addEpoch(control, { epoch: toEpoch(control.epoch + 1), index, at, reason, actor })
  return [...absent.flatMap(id => shutOut(control, id)), { type: 'epoch-changed', epoch: control.epoch }]
}
