/**
 * Membership changes: when a leader may propose a new configuration, and how it leaves a joint one. Thesis chapter 4.
 *
 * Pure. A configuration is in force as soon as its entry is in the log, and no longer when the entry is truncated. A
 * leader may propose one only after the previous one is committed and the leader has committed an entry of its own
 * term. Otherwise two leaders could be in the middle of different changes whose majorities do not overlap. One voter
 * may change in one step. Several change through a joint configuration, which any leader leaves once it is committed.
 */
import { LIMITS } from '@hivemind/base'
import { configurationIndexOf, configurationOf } from '../log.ts'
import type { Ready, Reason } from '../ready.ts'
import type { Configuration, LeaderState, Raft } from '../state.ts'
import {
  formatConfiguration,
  isConfiguration,
  sameIds,
  votersChanged,
  votesIn,
  withoutOutgoing
} from './configuration.ts'

/** Whether the configuration in force is not committed yet. */
export const changePending = (raft: Raft): boolean => configurationIndexOf(raft.log) > raft.commit

export const isVoter = (raft: Raft): boolean => votesIn(configurationOf(raft.log), raft.self)

/** Why a leader may not propose a configuration now; null if it may. */
export function changeError(raft: Raft, next: Configuration | undefined): Reason | null {
  if (next === undefined || !isConfiguration(next)) {
    const found = next === undefined ? 'none given' : formatConfiguration(next)
    return invalid(`invalid configuration: ${found}; expected sorted, distinct ids and 1 to ${LIMITS.votersMax} voters`)
  }
  return pendingChangeError(raft) ?? transitionError(configurationOf(raft.log), next)
}

function pendingChangeError(raft: Raft): Reason | null {
  if (raft.leaderState !== null && raft.commit < raft.leaderState.firstIndex)
    return pending(`the leader has committed nothing in term ${raft.term} yet`)
  if (!changePending(raft)) return null
  return pending(`the change at index ${configurationIndexOf(raft.log)} is not committed; commit index ${raft.commit}`)
}

/** Why one step may not lead from a configuration to the next; null if it may. */
function transitionError(before: Configuration, next: Configuration): Reason | null {
  if (before.outgoing !== undefined) {
    const leaves =
      next.outgoing === undefined && votersChanged(before, next) === 0 && sameIds(before.learners, next.learners)
    if (leaves) return null
    return pending(`leave the joint configuration ${formatConfiguration(before)} first`)
  }
  if (next.outgoing !== undefined) {
    if (sameIds(next.outgoing, before.voters)) return null
    return invalid(`${formatConfiguration(next)}: the outgoing voters must be those of ${formatConfiguration(before)}`)
  }
  const changed = votersChanged(before, next)
  if (changed <= 1) return null
  const step = `from ${formatConfiguration(before)} to ${formatConfiguration(next)}`
  return {
    code: 'HIVE_RAFT_CHANGE_TOO_LARGE',
    message: `${changed} voters would change in one step ${step}; use a joint configuration to change more than 1`
  }
}

const pending = (message: string): Reason => ({ code: 'HIVE_RAFT_CHANGE_PENDING', message })
const invalid = (message: string): Reason => ({ code: 'HIVE_RAFT_CHANGE_INVALID', message })

/**
 * Ask the caller to propose the configuration that leaves a committed joint one. Raft cannot append it itself, since
 * only the caller knows how to write the payload. The effect is repeated with each heartbeat until the entry is in the
 * log.
 */
export function proposeLeavingJoint(raft: Raft, ready: Ready, leaderState: LeaderState): void {
  const configuration = configurationOf(raft.log)
  if (configuration.outgoing === undefined || leaderState.transfer !== null || pendingChangeError(raft) !== null) return
  ready.effects.push({ type: 'leave-joint', lane: 'early', configuration: withoutOutgoing(configuration) })
}
