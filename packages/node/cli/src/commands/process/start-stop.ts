/** `hivemind process start`, `stop` and `restart`. */
import { defineCommand, usageError } from '@hivemind/command'
import { yesOption } from '@hivemind/command/output'
import { changeProcessState, processOperand, stateOptions } from './process-options.ts'
import { nameOrAll, optionalProcessOperand, selectionOptions } from './selection.ts'
import { startAll, stopAll } from './start-stop-all.ts'

export const processStart = defineCommand({
  name: 'process start',
  about: 'Start a process or all of them, or retry one that failed.',
  details: 'If the node of the process is unreachable, its agent starts the process when it is back. Exit code 1 ' +
    'means that the process failed. --all starts what process stop --all has stopped and retries what has failed, ' +
    'each role after those that it requires; exit code 10 means that not all of them are ONLINE. ' +
    'A process that is not done is pending (its node has yet to act), failed or blocked (the request could not be ' +
    'made). With -o json, items has the result for each process, and complete tells whether all are done. The same ' +
    'goes for process stop --all.',
  examples: [
    'hivemind process start b.web-1', 'hivemind process start b.web-1 --detach', 'hivemind process start --all'
  ],
  operands: [optionalProcessOperand],
  options: {
    ...selectionOptions,
    stopped: { kind: 'flag', about: 'With --all: also start processes that were stopped in another way.' },
    ...stateOptions
  },
  async run ({ operands: [given], options }, context) {
    const name = nameOrAll('process start', given, options)
    if (name === null) return await startAll(context, options)
    if (options.stopped) throw usageError('--stopped needs --all', 'A process that is named is always started.')
    return await changeProcessState(context, name, 'online', 'starting', options)
  }
})

export const processStop = defineCommand({
  name: 'process stop',
  about: 'Stop a process, or all of them.',
  details: 'The process gets its stop signal and, if its template allows it, is killed after a timeout. If it still ' +
    'does not stop, it is FAILED: exit code 1. Unmanaged processes cannot be stopped. --all asks first, and stops ' +
    'each role before those that it requires; exit code 10 means that not all managed processes are known to be ' +
    'OFFLINE. Roles and agents keep running.',
  examples: [
    'hivemind process stop b.web-1', 'hivemind process stop b.web-1 --reason "new disk" --wait 2m',
    'hivemind process stop --all --dry-run', 'hivemind process stop --all --yes --reason "power work"'
  ],
  operands: [optionalProcessOperand],
  options: { ...selectionOptions, ...stateOptions, yes: yesOption },
  async run ({ operands: [given], options }, context) {
    const name = nameOrAll('process stop', given, options)
    if (name === null) return await stopAll(context, options)
    return await changeProcessState(context, name, 'offline', 'stopping', options)
  }
})

export const processRestart = defineCommand({
  name: 'process restart',
  about: 'Restart a process, or start one that is offline or failed.',
  details: 'If the node of the process is unreachable, its agent restarts the process when it is back. Exit code 1 ' +
    'means that the process failed. Unmanaged processes cannot be restarted.',
  examples: [
    'hivemind process restart b.web-1', 'hivemind process restart b.web-1 --reason "new certificate" --detach'
  ],
  operands: [processOperand],
  options: stateOptions,
  run: ({ operands: [name = ''], options }, context) =>
    changeProcessState(context, name, 'restarted', 'restarting', options)
})
