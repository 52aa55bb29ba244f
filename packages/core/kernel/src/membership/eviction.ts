/**
 * Eviction: how this agent learns that it is not a member any more, whose message counts, and how it stops (fencing).
 *
 * Pure. The applied log always counts. A message counts from a voter, from a member that an operator vouches for, or
 * from two other members that agree: a single non-voter may be wrong or lie, and must not be able to stop others.
 */

import type { ErrorDetails, NodeId } from '@hivemind/base'
import { stalePolicy } from '@hivemind/control'
import { appliedVoters, isInRaftLog } from '../consensus/applied-configuration.ts'
import { type Effects, note, type Peer } from '../effect.ts'
import { errorOf } from '../errors.ts'
import { failPendingRequests } from '../proposals/answers.ts'
import type { Kernel } from '../state.ts'
import { admittedPeers } from './peers.ts'

/**
 * Whether to act on a message that says that this node must stop.
 *
 * @param code - the reported error; a second member must report the same one
 */
export function isEvictionTrusted(kernel: Kernel, from: NodeId, code: string, effects: Effects): boolean {
  const { control, evictionNotice } = kernel
  if (appliedVoters(control).includes(from) || kernel.vouchedPeers.has(from)) return true
  const isRepeated = evictionNotice?.code === code
  if (isRepeated && evictionNotice.from !== from) return true
  kernel.evictionNotice = { from, code, at: kernel.tick }
  if (isRepeated) return false
  const name = control.members.get(from)?.name
  const message = 'a member that is not a voter reports that this node must stop; waiting for a second one'
  effects.push(note('warn', message, { from, name, code }))
  return false
}

/**
 * Whether this node may have started with the state of an earlier epoch: only the leader knows that for certain. The
 * member that answered the first greeting may have been cut off itself.
 */
export const mayHaveOldEpoch = ({ mode, epochConfirmed }: Kernel): boolean => mode === 'follow' && !epochConfirmed

/** The error for a node that left or was removed; null for any other. */
export function removalError(kernel: Kernel, id: NodeId): ErrorDetails | null {
  const tombstone = kernel.control.tombstones.get(id)
  if (tombstone === undefined) return null
  const when = `at index ${tombstone.index} in epoch ${tombstone.epoch}`
  if (tombstone.how === 'left') return errorOf('HIVE_MEMBER_LEFT', `"${tombstone.name}" left the cluster ${when}`)
  const why = tombstone.reason === '' ? '' : `: ${tombstone.reason}`
  return errorOf('HIVE_MEMBER_CUT', `"${tombstone.name}" was removed from the cluster ${when}${why}`)
}

const REJOIN_ADDRESSES_MAX = 16

/** Stop if the applied state says that this node left or was removed. */
export function fenceIfRemoved(kernel: Kernel, effects: Effects): void {
  const error = removalError(kernel, kernel.self)
  if (error !== null) fence(kernel, error, effects)
}

/** Stop being a member: answer all pending requests, then tell the runtime to stop the agent. */
export function fence(kernel: Kernel, error: ErrorDetails, effects: Effects, laterBoot?: number): void {
  if (kernel.phase === 'fenced') return
  kernel.phase = 'fenced'
  failPendingRequests(kernel, error, effects)
  const rejoin = error.code === 'HIVE_EPOCH_STALE' || error.code === 'HIVE_LOG_DIVERGED' ? rejoinAddresses(kernel) : []
  const quarantine = QUARANTINES[error.code]
  effects.push({
    type: 'fence',
    lane: 'early',
    error,
    ...(laterBoot === undefined ? {} : { laterBoot }),
    ...(rejoin.length === 0 ? {} : { rejoin }),
    ...(quarantine === undefined || !isOneOfSeveralVoters(kernel) ? {} : { quarantine })
  })
}

/** Errors after which a voter may have forgotten votes or entries (quarantine.ts). */
const QUARANTINES: Readonly<Record<string, 'now' | 'later'>> = {
  HIVE_LOG_DIVERGED: 'now',
  HIVE_DISK_RESTORED: 'now',
  HIVE_AGENT_CLONED: 'later'
}

/** A single voter has promised nothing to anybody. */
const isOneOfSeveralVoters = (kernel: Kernel): boolean =>
  isInRaftLog(kernel) && appliedVoters(kernel.control).some(id => id !== kernel.self)

/**
 * Addresses through which a node of an earlier epoch joins again, voters first; none if `members.stale` is `stop`. A
 * voter always stops: its log may hold acknowledged entries and votes, so only an operator may archive it.
 */
function rejoinAddresses(kernel: Kernel): readonly string[] {
  return stalePolicy(kernel.control) === 'stop' || isInRaftLog(kernel) ? [] : memberAddresses(kernel)
}

/** Whether a member has the log of a recovery that this node lacks, as far as it says. */
export const isRecovered = ({ otherLineages, control }: Kernel, id: NodeId): boolean =>
  (otherLineages.get(id) ?? 0) > control.lineage

/**
 * Addresses of the other members, for a node that joins again and believes the first that answers: those that an
 * operator vouches for, then the voters. Any member can claim a recovery, so that only orders each group.
 */
export function memberAddresses(kernel: Kernel): readonly string[] {
  const { control } = kernel
  const rank = ({ id }: Peer): number =>
    kernel.vouchedPeers.has(id) ? 0 : (control.voters.includes(id) ? 1 : 3) + (isRecovered(kernel, id) ? 0 : 1)
  const peers = [...admittedPeers(kernel)].sort((one, other) => rank(one) - rank(other))
  return peers.flatMap(({ addresses }) => addresses).slice(0, REJOIN_ADDRESSES_MAX)
}

/** An upstream member rejected our log. If the cluster was recovered without this node, our history is over. */
export function fenceIfSuperseded(
  kernel: Kernel,
  from: NodeId,
  { code, message }: ErrorDetails,
  effects: Effects
): void {
  if (code !== 'HIVE_PULL_DIVERGED' || kernel.highestLineage <= kernel.control.lineage) return
  if (!isEvictionTrusted(kernel, from, 'HIVE_EPOCH_STALE', effects)) return
  const why = `the cluster was recovered without this node and has another log now: ${message}`
  fence(kernel, errorOf('HIVE_EPOCH_STALE', why), effects)
}
