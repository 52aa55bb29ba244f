/** Errors of the command line. Errors of the agent keep their own codes. */
import { defineErrors, errorFactory } from '@hivemind/base'

export const errors = defineErrors({
  HIVE_CLI_USAGE: {
    about: 'The command line is invalid.',
    hint: 'Add --help to see how to use the command.',
    exit: 2,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_ROLE: {
    about: 'A role that may provide the command is not responding.',
    hint: 'Try again in a few seconds. If that does not help: hivemind role doctor ROLE.',
    exit: 3,
    status: 503,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_CLI_PACK: {
    about: 'The code of a role cannot be packed.',
    hint: 'Fix the reported problem, and try again.',
    exit: 2,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_BUILD: {
    about: 'The image of a service cannot be built.',
    hint: 'Read the output of the build above. To use a different build tool, add --builder.',
    exit: 1,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_FILES: {
    about: 'Files that a service mounts cannot be packed.',
    hint: 'Fix the reported problem. Large files belong in the image, and data in a named volume.',
    exit: 2,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_ROLES_OFF: {
    about: 'An application needs roles that are not enabled.',
    hint: 'As an admin, enable them with: hivemind apply --yes',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_REFUSED: {
    about: 'The cluster cannot run the application as it is defined.',
    hint: 'Fix the reported problem; hivemind plan checks it again.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_IMAGE_DISPUTED: {
    about: 'Two non-voting hypervisors produced different images from the same pull or upload.',
    hint:
      'Try again: a tag may just have moved. If the error persists, they have different CPU architectures, or one is ' +
      'damaged or compromised. A hypervisor on a voter is not cross-checked.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_OPEN_CODE: {
    about: 'Other accounts of this machine can change the code of a role, which would run on your nodes.',
    hint: 'Run the commands shown in the message, or accept it with --ignore-permissions.',
    exit: 2,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_TAKEN: {
    about: 'The data directory, or the file to write, is already in use.',
    hint: 'Start the existing agent with: hivemind agent start --data-dir DIR; or reset it: hivemind agent reset.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_UNCONFIRMED: {
    about: 'A destructive command was not confirmed.',
    hint: 'Add --yes, or type the name when asked.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_IN_USE: {
    about: 'Something that apply --prune would remove is still in use.',
    hint: 'Follow the advice in the message, or add the object back to the file.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_OUTDATED: {
    about: 'A role or a cron job has changed since apply made its plan.',
    hint: 'See what differs now with: hivemind plan.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_PARTLY_APPLIED: {
    about: 'A configuration was only partly applied. The command lists what was done.',
    hint: 'Fix the reported problem, and apply the configuration again to make the remaining changes.',
    exit: 10,
    status: 409,
    changed: 'unknown',
    retry: 'no'
  },
  HIVE_CLI_MIXED_RELEASES: {
    about: 'The command cannot work while some nodes run an older release.',
    hint: 'Upgrade the listed nodes, or remove those that are gone: hivemind upgrade status.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_LAB_RUNS: {
    about: 'A lab is already running in the directory.',
    hint: 'Show it with: hivemind lab status; stop it with: hivemind lab down.',
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_NO_LAB: {
    about: 'There is no lab in the directory.',
    hint: 'Start one with: hivemind lab up.',
    exit: 5,
    status: 404,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_PROGRAM: {
    about: 'A program that the command needs is not installed.',
    hint: 'Install the package named in the message.',
    exit: 78,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_WAIT_OVER: {
    about: 'The command stopped waiting after --wait; the operation continues.',
    hint: 'Check its progress with: hivemind status.',
    exit: 8,
    status: 504,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_CLI_LACKS: {
    about:
      'The node has joined, but no other node provides the capabilities that its roles need to start ' +
      '(bootstrapRequires).',
    hint: 'Enable a role with that capability on another node, or start the node that has one: hivemind role list.',
    exit: 8,
    status: 504,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_CLI_AGENT_DIED: {
    about: 'The agent exited while the command was waiting for it.',
    hint: 'Read the end of agent.log in its data directory.',
    exit: 1,
    status: 500,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_CLI_CONFIGURATION: {
    about: 'The data directory has no valid agent.json.',
    hint: 'Create a cluster with: hivemind init; or join one with: hivemind join PEER.',
    exit: 78,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_WAITING: {
    about: 'The agent is on standby: it runs, but this node has not joined or created a cluster yet.',
    hint: 'Join a cluster with: hivemind join PEER; or create one with: hivemind init.',
    exit: 3,
    status: 503,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_TEMPORARY: {
    about: 'There is no directory for temporary files.',
    hint: 'Set TMPDIR to a directory that you can write to.',
    exit: 1,
    status: 500,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_CLI_OUTPUT: {
    about: 'The output could not be written completely, to stdout or to a file.',
    hint: 'Discard the partial output. Check the program that reads it, or the free space, and run the command again.',
    exit: 1,
    status: 500,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_CLI_COPY: {
    about: 'A copy into or out of a replica has failed. Each file is either unchanged or completely replaced.',
    hint: 'Fix the reported problem, and run the command again. No file was partly overwritten.',
    exit: 1,
    status: 500,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_CLI_UNPACK: {
    about: 'A file or folder did not arrive completely, or could not be written. No partial copy remains.',
    hint: 'Fix the reported problem, and run the command again.',
    exit: 1,
    status: 500,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_CLI_REPOSITORY: {
    about: 'The backup of the cluster cannot be read from the repository.',
    hint: 'Check its address and keys, and use the most recent recovery key.',
    exit: 1,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_VERIFY: {
    about: 'The test cluster that was restored from the backup does not match the backup.',
    hint: 'Use another backup, and report this one.',
    exit: 1,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_INTERRUPTED: {
    about: 'Ctrl-C ended the wait; the operation continues.',
    hint: 'Check its progress with: hivemind status.',
    exit: 130,
    status: 499,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_CLI_NODE: {
    about: 'Node.js is too old, and no newer version is installed next to hivemind.',
    hint: 'Run npm ci in a checkout, or npm install node@26 in the project that has hivemind.',
    exit: 78,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_SYSTEM: {
    about:
      'The command needs Linux. macOS supports only commands that go through a context or ssh; on Windows, use WSL.',
    hint: 'Run it on a Linux machine. To set up Linux machines as nodes from here: hivemind setup root@HOST.',
    exit: 78,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_CLI_UNEXPECTED: {
    about: 'Unexpected error, probably a bug.',
    hint: 'Run the command again with HIVEMIND_DEBUG=1 for a stack trace, and report it.',
    exit: 1,
    status: 500,
    changed: 'unknown',
    retry: 'yes'
  }
})

export const errorOf = errorFactory(errors)
