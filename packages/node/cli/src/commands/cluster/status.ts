/** `hivemind status`. */
import { EXIT, type ExitCode } from '@hivemind/base'
import { defineCommand, isWide } from '@hivemind/command'
import { readStatus } from '@hivemind/command/health'
import { showOrWatch } from '@hivemind/command/output'

export const status = defineCommand({
  name: 'status',
  about: 'Show a summary of the cluster.',
  details: 'HEALTHY means that nothing needs attention, WARNING that something does, and CRITICAL that users are ' +
    'affected or a voter is down. All three have exit code 0. ' +
    'Exit code 7 means that there is no quorum or no leader; the output is then the last ' +
    'known state. -o wide also shows how nodes are distributed over the voters. With --all-contexts, the exit ' +
    'code is 7 if any cluster has no quorum, 10 if some do not answer, and 3 if none does.',
  examples: [
    'hivemind status', 'hivemind status -w', 'hivemind status -o wide', 'hivemind status -o json',
    'hivemind status --all-contexts'
  ],
  operands: [],
  options: {
    'all-contexts': { kind: 'flag', about: 'Show a line for each context, and for the agent of this machine.' }
  },
  watches: true,
  async run ({ options }, context) {
    if (options['all-contexts']) return await (await import('./all-contexts.ts')).showAllContexts(context)
    let exit: ExitCode = EXIT.ok
    return await showOrWatch(context, async () => {
      const found = await readStatus(context, isWide(context))
      exit = found.exit
      return found.shown
    }, () => exit)
  }
})
