/** `hivemind agent run`. */
import { defineCommand, usageError } from '@hivemind/command'
import { assertNotRemoved, readSettings } from '@hivemind/command/local-agent'
import { runAgent } from '../../agent/start.ts'

export const agentRun = defineCommand({
  name: 'agent run',
  about: 'Run the agent in the foreground.',
  details: 'Use this in a service unit or a container. The data directory comes from hivemind init or hivemind join. ' +
    'SIGTERM stops the agent cleanly, and SIGHUP opens its log file again. If an address cannot be used yet, the ' +
    'agent waits for it. Do not restart the agent after exit code 78 (invalid configuration) or 79 (removed, or from ' +
    'an old epoch); in a systemd unit, set Type=notify, NotifyAccess=all and RestartPreventExitStatus=2 78 79.',
  examples: ['hivemind agent run --data-dir /var/lib/hivemind', 'hivemind agent run --standby'],
  operands: [],
  isLocal: true,
  options: {
    standby: {
      kind: 'flag',
      about: 'If the data directory has no settings yet, wait for hivemind join or hivemind init. This is useful for ' +
        'machine images.'
    },
    trace: {
      kind: 'text', value: 'FILE',
      about: 'Write all Raft state transitions to FILE as NDJSON, for the checkers in docs/internals/checking.md.'
    }
  },
  async run ({ options: { standby, trace } }, { location: { dataDir } }) {
    if (trace === '-') throw usageError('a trace cannot go to stdout', 'Name a file: --trace FILE.')
    if (!standby) readSettings(dataDir)
    assertNotRemoved(dataDir)
    return runAgent(dataDir, { trace, standby })
  }
})
