/** Error codes of the agent: settings, data directory, disk, join preflight, recovery, backups. */
import { defineErrors, errorFactory } from '@hivemind/base'

export const errors = defineErrors({
  HIVE_AGENT_SETTINGS: {
    about: "The agent's settings are invalid.",
    hint: 'Correct agent.json in the data directory, or recreate it with hivemind init or hivemind join.',
    exit: 78,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_AGENT_RUNNING: {
    about: 'Another agent uses the data directory.',
    hint: 'Stop it with hivemind agent stop, or choose another --data-dir.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_AGENT_KEY_OPEN: {
    about: 'Other accounts can read the identity key.',
    hint: 'Run chmod 600 on the file. If the key may have been read, remove the node and join it again.',
    exit: 78,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_SECRET_LOCKED: {
    about: 'A secret cannot be decrypted, because no reachable voter has its key.',
    hint: 'Start the other voters, or use the recovery key: hivemind secret unlock. Without it, set the secret again.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_SECRET_DENIED: {
    about: 'The role or node may not read the secret.',
    hint: 'See who can read it: hivemind secret list.',
    exit: 9,
    status: 403,
    changed: 'no',
    retry: 'no'
  },
  HIVE_SECRET_NO_VOTER: {
    about: 'No voter can be reached, and only voters can decrypt secrets.',
    hint: 'Check the connection to the voters: hivemind cp peers.',
    exit: 3,
    status: 503,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_SECRET_RECOVERY_KEY: {
    about: 'The recovery key is invalid, or does not belong to these secrets.',
    hint: 'Use the most recent key printed by hivemind init, secret set or secret rotate.',
    exit: 2,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_PROCESS_ELSEWHERE: {
    about: 'The process has not started yet, or its node needs an upgrade to send process output to other nodes.',
    hint: "Connect to that node's agent with --addr or --data-dir; hivemind process list shows the node.",
    exit: 5,
    status: 404,
    changed: 'no',
    retry: 'no'
  },
  HIVE_MEMBER_DATA: {
    about: 'The node to be removed holds the only copy of some data, such as guest disks.',
    hint: 'Move it first: hivemind node drain NAME. If the node is permanently gone, add --force --reason TEXT.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_MEMBER_LEAVING: {
    about: 'The node has stopped serving, and its teardown has not ended yet.',
    hint: 'Try again to wait longer, or add --force to go on without it. To keep the node: hivemind node drain NAME --undo.',
    exit: 8,
    status: 409,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_MEMBER_STAYS: {
    about: 'Somebody ended the drain of a node during its teardown, so the node stays in the cluster.',
    hint: 'Find out who did: hivemind why node/NAME.',
    exit: 6,
    status: 409,
    changed: 'unknown',
    retry: 'no'
  },
  HIVE_MEMBER_PROCESSES: {
    about: 'The node to be removed still has processes.',
    hint: 'Remove the node with hivemind node remove NAME, which removes them first.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_LOOK_NAME: {
    about: 'The name of a peer does not resolve to an address.',
    hint: 'Correct the name, or use an IP address: hivemind join 10.0.0.5:7400.',
    exit: 3,
    status: 503,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_LOOK_CONNECT: {
    about: "The peer's address does not accept connections.",
    hint: 'Start the agent on that node (hivemind agent start), correct the port, or open it in the firewall.',
    exit: 3,
    status: 503,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_LOOK_ANSWER: {
    about: "The program at the peer's address is not a hivemind agent, or runs an incompatible version.",
    hint: 'Run hivemind status on that node, and compare the output of hivemind version.',
    exit: 3,
    status: 503,
    changed: 'no',
    retry: 'no'
  },
  HIVE_AGENT_AMNESIA: {
    about: 'The log or the vote of this member is lost. It must not vote again under this identity.',
    hint: 'On another node: hivemind cp remove NAME, hivemind node remove NAME. Then here: hivemind agent reset, and join again.',
    exit: 79,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_AGENT_DISK: {
    about: 'The disk failed. An agent that cannot persist its state must stop.',
    hint: 'Repair the disk or free some space, then start the agent again.',
    exit: 1,
    status: 500,
    changed: 'unknown',
    retry: 'no'
  },
  HIVE_AGENT_TRACE: {
    about: 'The trace file cannot be opened.',
    hint: 'Choose a file in a directory that the agent can write to, or start it without --trace.',
    exit: 78,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_RECOVER_UNUSABLE: {
    about: "The directory does not contain a member's readable log and state.",
    hint: 'Use the data directory of a stopped agent that was a member, or leave this node out.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_RECOVER_REPORT: {
    about: 'The file is not a report from hivemind recover inspect.',
    hint: 'On the node with the data directory, run hivemind recover inspect DIR -o json > FILE.',
    exit: 2,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_RECOVER_MOVED: {
    about: 'The given plan does not match the current state of the survivors.',
    hint: 'Run hivemind recover plan again, read the new plan, and apply that one.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_RECOVER_ELSEWHERE: {
    about: "The plan needs a survivor's data directory, which is on another node. Only its report is available here.",
    hint: 'Run the same command on that node, with its data directory in place of the report.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_BACKUP_FORMAT: {
    about: 'The file is not a hivemind backup, or this release does not support its format.',
    hint: 'Check the file name. A backup made by a later release needs that release.',
    exit: 2,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_BACKUP_DAMAGED: {
    about: 'The backup is incomplete, modified or inconsistent.',
    hint: 'Use another backup. Nothing was restored from this one.',
    exit: 1,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_BACKUP_TARGET: {
    about: 'The directory to restore into is not empty, or cannot be used.',
    hint:
      "Choose a new --data-dir, or clear an old node's directory with hivemind agent reset, which keeps guest " +
      'disks. A restore never overwrites files.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_NODE_BEHIND: {
    about: 'This node is behind the leader, so it cannot decide on a change, or could not verify the access token.',
    hint: 'Try again, or use another node.',
    exit: 8,
    status: 503,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_READ_TIMEOUT: {
    about: 'This node did not catch up in time to serve the read.',
    hint: 'Read from another node, or allow stale reads.',
    exit: 8,
    status: 504,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_PULL_DIVERGED: {
    about: 'Two members have different entries at the same log index.',
    hint: 'Stop both agents, keep their data directories, and report this bug.',
    exit: 1,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_PULL_FORGED: {
    about: 'A member that relays the log sent data that no voter signed. The data was ignored.',
    hint:
      'Upgrade that member if it runs an older release. Otherwise that member or an upstream relay is running ' +
      'modified software.',
    exit: 1,
    status: 500,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_PULL_NO_VOTER: {
    about: 'A member that relays the log cannot reach any voter known to this node, or reaches them too slowly.',
    hint: 'None. The agent tries another peer.',
    exit: 1,
    status: 500,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_PULL_ORDER: {
    about: 'A peer sent log entries or a snapshot that do not continue the local log.',
    hint: 'None. The agent tries another peer.',
    exit: 1,
    status: 500,
    changed: 'no',
    retry: 'yes'
  }
})

export const errorOf = errorFactory(errors)

const TRANSIENT = new Set([
  'EDQUOT',
  'EIO',
  'EMFILE',
  'ENFILE',
  'ENOMEM',
  'ENOSPC',
  'EROFS',
  'ESTALE',
  'ETIMEDOUT',
  'EADDRINUSE'
])

/** Whether a system error is transient, so that a restart of the agent may help without a change of its settings. */
export const isTransient = (error: unknown): boolean => TRANSIENT.has((error as NodeJS.ErrnoException).code ?? '')
