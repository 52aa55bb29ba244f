/**
 * The errors of Raft, reported in `refused` effects.
 *
 * Pure. docs/errors.md is made from this table.
 */
import { defineErrors, EXIT, errorFactory, sharedErrors } from '@hivemind/base'

export const errors = defineErrors({
  HIVE_RAFT_NOT_LEADER: {
    about: 'The node is not the leader, or it is transferring leadership.',
    hint: 'Ask the current leader. During an election, try again within a second.',
    exit: EXIT.degraded,
    status: 503,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_RAFT_CHANGE_PENDING: {
    about: 'The previous change of voters or learners is not committed yet, or the leader has just been elected.',
    hint: 'Try again once the previous change is committed.',
    exit: EXIT.conflict,
    status: 409,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_RAFT_CHANGE_TOO_LARGE: {
    about: 'The change adds or removes several voters in one step, so two majorities might not overlap.',
    hint: 'Change one voter at a time, or several through a joint configuration.',
    exit: EXIT.conflict,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_RAFT_CHANGE_INVALID: {
    about: 'The proposed configuration is invalid or does not follow the current one.',
    hint: 'List sorted, distinct ids, each as a voter or a learner, with at least one voter.',
    exit: EXIT.usage,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_RAFT_TRANSFER_TARGET: {
    about: 'Leadership cannot be transferred: the target is not a voter, or no other voter is active.',
    hint: 'Choose a voter; "hivemind cp peers" lists them.',
    exit: EXIT.conflict,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_RAFT_ENTRY_TOO_LARGE: {
    about: 'An entry is larger than the limit.',
    hint: 'Store large data elsewhere and write only a reference to the log.',
    exit: EXIT.usage,
    status: 413,
    changed: 'no',
    retry: 'no'
  }
})

export const errorOf = errorFactory({ ...sharedErrors, ...errors })
