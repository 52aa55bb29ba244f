/** Errors of a node: joining, leadership, recovery. Pure. */
import { defineErrors, errorFactory, sharedErrors } from '@hivemind/base'

export const errors = defineErrors({
  HIVE_DEGRADED: {
    about: 'The control plane has no quorum, so nothing can be changed; local data is still served.',
    hint: 'Start the missing voters (hivemind cp peers), then try again.',
    exit: 7,
    status: 503,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_NOT_LEADER: {
    about: 'The agent that received the request is not, or is no longer, the leader.',
    hint: 'Try again: the request is forwarded to the new leader.',
    exit: 7,
    status: 503,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_TRANSFER_FAILED: {
    about: 'Leadership was not transferred.',
    hint: 'Check that the target is an up-to-date voter: hivemind cp peers.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_NOT_MEMBER: {
    about: 'This agent has not joined a cluster yet.',
    hint: 'Wait for the join to finish: hivemind status.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_JOIN_WRONG_CLUSTER: {
    about: 'The two nodes belong to different clusters.',
    hint: 'Join through a node of the right cluster, or start again after hivemind agent reset.',
    exit: 9,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_JOIN_AMNESIA: {
    about: "A node tried to join with the identity of a voter, but without that voter's log.",
    hint: 'Remove the old voter (hivemind cp remove NAME, hivemind node remove NAME), then run hivemind agent reset and join again.',
    exit: 79,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_JOIN_UNTRUSTED: {
    about: 'No voter listed in the token vouches for the cluster.',
    hint: 'Check the peer address, and get a new token from the cluster that you want to join.',
    exit: 9,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_JOIN_VIA: {
    about: 'The leader has changed, so the join must go through a voter listed in the token.',
    hint: 'Start that voter, or create a new token: hivemind join-token create.',
    exit: 9,
    status: 409,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_JOIN_DIVERGED: {
    about:
      'The state that a joining node received differs from the state of the voter that approved it; it is not used.',
    hint:
      'Run hivemind debug state on the members in the message, repair or replace the member whose state differs, ' +
      'then join again.',
    exit: 79,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_JOIN_VERSION: {
    about: "The joining node runs a version that is not compatible with the cluster's.",
    hint: 'Install the version of the cluster, then join again. hivemind version shows the installed one.',
    exit: 9,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_JOIN_UNREACHABLE: {
    about: 'None of the given peers could be reached.',
    hint: 'Check the address, and check that the agent runs there: hivemind-lite status.',
    exit: 3,
    status: 503,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_EPOCH_STALE: {
    about: 'The node returned with the state of an earlier epoch.',
    hint: 'Run hivemind agent start --peer ADDRESS with the address of a voter: the node moves its log to archive/ and joins again. With members.stale=rejoin, nodes that are not voters do this automatically.',
    exit: 79,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_LOG_DIVERGED: {
    about: "This node's log conflicts with the cluster's log.",
    hint: 'Keep the data directory: its log is unchanged. Start the other voters, then this agent again. Without a majority of them, see: hivemind recover --help',
    exit: 79,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_DISK_RESTORED: {
    about: 'The disk of this voter was rolled back to an older copy, so it may have lost votes and entries.',
    hint: 'Keep the data directory: its log is unchanged. Start the other voters, then this agent again. Without a majority of them, see: hivemind recover --help',
    exit: 79,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_AGENT_CLONED: {
    about: 'The cluster has accepted another agent with the same identity, so this one stops.',
    hint:
      'If the data directory was copied, run hivemind agent stop --guests and hivemind agent reset on the copy, and ' +
      'join that node as a new one. To keep this agent instead, stop the other agent, delete any refused-copy file ' +
      'in this data directory, and restart this agent.',
    exit: 79,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_RECOVER_SURVIVORS: {
    about: 'The given nodes are not a valid set of survivors of one cluster.',
    hint: 'List each surviving node of this cluster once. Inspect one with: hivemind recover inspect DIR.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_RECOVER_QUORUM: {
    about: 'A majority of the voters survives, so no forced recovery is needed.',
    hint: 'Start their agents so that they can elect a leader. Then remove the lost voter: hivemind cp remove NAME.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_RECOVER_DIVERGED: {
    about: "The survivors' logs conflict, so none of them can be chosen safely.",
    hint: 'Keep all data directories and report this. Meanwhile, use only survivors whose logs agree.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_MEMBER_CUT: {
    about: 'The node was removed from the cluster, which now ignores its identity.',
    hint: 'To rejoin, run hivemind agent reset, and join with a new token.',
    exit: 79,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_MEMBER_LEFT: {
    about: 'The node has left the cluster.',
    hint: 'To rejoin, run hivemind agent reset, then join the cluster.',
    exit: 79,
    status: 409,
    changed: 'no',
    retry: 'no'
  }
})

export const errorOf = errorFactory({ ...sharedErrors, ...errors })
