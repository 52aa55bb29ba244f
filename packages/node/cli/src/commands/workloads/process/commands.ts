/** `hivemind process`: manages the processes that agents run or watch for roles. */
import type { Process } from '@hivemind/api'
import { EXIT } from '@hivemind/base'
import { defineCommand, pause, usageError } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import {
  dryRunOption,
  printable,
  reasonOf,
  reasonOption,
  resultOf,
  showOrWatch,
  yesOption
} from '@hivemind/command/output'
import {
  changeProcessState,
  processOperand,
  processPositionText,
  processTable,
  processText,
  settingsOf,
  showProcessWritten,
  stateOptions,
  waitForProcesses,
  waitOptions
} from '../../../cluster/processes.ts'
import { removeAll, startAll, stopAll } from './all.ts'
import { changeProcesses, isControlled, type Outcome, outcome, reasonFor, showOutcomes } from './batch.ts'
import { configurationOf, configurationText } from './configuration-text.ts'
import { nameOrAll, optionalProcessOperand, selectionOptions, selectProcesses } from './selection.ts'
import { updateProcesses } from './update.ts'

export const processList = defineCommand({
  name: 'process list',
  about: 'List processes with their desired and actual state.',
  details:
    'STATE is UNKNOWN while the node of a process is unreachable. PROBLEM also shows if its role has changed or ' +
    'removed its template.',
  examples: ['hivemind process list', 'hivemind process list -w', 'hivemind process list --on b -l role=pages'],
  operands: [],
  options: {
    on: { kind: 'text', value: 'NODE', about: 'Show only processes of this node.' },
    role: { kind: 'text', value: 'ROLE', about: 'Show only processes of this role.' },
    selector: {
      kind: 'text',
      short: 'l',
      value: 'SELECTOR',
      repeats: ',',
      about: 'Filter by tags of the node, or by node, role or template: zone=ams,template!=worker.'
    }
  },
  watches: true,
  async run({ options: { on: node, role, selector } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const query = { node, role, selector }
      const reply = await client.call('process-list', { query })
      return resultOf(reply, style => processTable(reply.items, style, query))
    })
  }
})

export const processShow = defineCommand({
  name: 'process show',
  about: 'Show details of a process.',
  examples: ['hivemind process show b.web-1', 'hivemind process show b.web-1 --json'],
  operands: [processOperand],
  options: {},
  watches: true,
  async run({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('process-show', { params: { name } })
      return resultOf(reply, style => processText(style, reply.item))
    })
  }
})

export const processAdd = defineCommand({
  name: 'process add',
  about: 'Add processes of a role to a node and allocate their ports, all or nothing.',
  details:
    'Processes are created from the templates of the role. Each port is the first free one in the range of ' +
    'the template; if none is free, nothing changes and the error names the holders. The role is enabled on the node ' +
    'if necessary. To get the configuration of the new processes, use -o env, -o systemd or, later, hivemind process ' +
    'configuration.',
  examples: [
    'hivemind process add pages --on b',
    'hivemind process add pages --on b --template worker --set instances=4 --set level=debug',
    'hivemind process add pages --on b --dry-run',
    'hivemind process add pages --on b -o env'
  ],
  operands: [{ name: 'ROLE', about: 'Name of an enabled role with process templates.' }],
  options: {
    on: { kind: 'text', value: 'NODE', about: 'Node to run on. The default is this node.' },
    template: { kind: 'text', value: 'NAME', about: 'Use only this template. The default is all templates.' },
    set: { kind: 'text', value: 'KEY=VALUE', repeats: true, about: 'A setting of the template.' },
    output: {
      kind: 'text',
      short: 'o',
      value: 'FORMAT',
      choices: ['table', 'wide', 'json', 'ndjson', 'env', 'systemd'],
      about: 'Output format: table, wide, json or ndjson, or the configuration as env or systemd.'
    },
    'dry-run': dryRunOption,
    ...waitOptions,
    reason: reasonOption
  },
  async run({ operands: [role = ''], options }, context) {
    const { on, template, set, output: form, reason, wait, detach } = options
    const client = await context.client(on === undefined ? 'this-agent' : 'cluster')
    const node = on ?? (await client.status()).name
    const reply = await client.call('process-add', {
      body: {
        node,
        dryRun: options['dry-run'],
        ...reasonOf(reason),
        roles: [{ role, settings: settingsOf(set), ...(template === undefined ? {} : { template }) }]
      }
    })
    const { place: position, processes, enabled } = reply.item
    for (const name of enabled) context.progress.hint(`(enabled role ${name} on ${node})`)
    if (form === 'env' || form === 'systemd') context.output.writeFile(configurationText(processes, form))
    else {
      context.output.show(
        resultOf(reply, style => `${processTable(processes, style)}\n${processPositionText(style, position)}`)
      )
    }
    if (detach || position === null) return EXIT.ok
    return await waitForProcesses(
      context,
      processes.map(({ id }) => id),
      wait
    )
  }
})

export const processConfiguration = defineCommand({
  name: 'process configuration',
  about: 'Print the configuration of processes as environment variables, JSON or systemd units.',
  details: 'This is the configuration with which the agent starts the process.',
  examples: [
    'hivemind process configuration b.web-1',
    'hivemind process configuration b.web-1 -o systemd > /etc/systemd/system/web-1.service',
    'hivemind process configuration b.web-1 b.web-2 -o json'
  ],
  operands: [{ name: 'NAME', about: 'Name or ID of a process.', many: true }],
  options: {
    output: {
      kind: 'text',
      short: 'o',
      value: 'FORMAT',
      choices: ['env', 'json', 'systemd', 'table', 'wide', 'ndjson'],
      about: 'Output format: env (default), json, ndjson or systemd.'
    }
  },
  async run({ operands: names, options: { output: form } }, context) {
    const client = await context.client()
    const replies = await Promise.all(names.map(async name => await client.call('process-show', { params: { name } })))
    const processes = replies.map(({ item }) => item)
    if (context.output.form === 'table')
      context.output.writeFile(configurationText(processes, form === 'systemd' ? form : 'env'))
    else {
      const items = processes.map(configurationOf)
      context.output.show({ kind: 'ProcessConfigurationList', items, meta: replies[0]?.meta, text: () => '' })
    }
    return EXIT.ok
  }
})

export const processStart = defineCommand({
  name: 'process start',
  about: 'Start a process or all of them, or retry one that failed.',
  details:
    'If the node of the process is unreachable, its agent starts the process when it is back. Exit code 1 ' +
    'means that the process failed. --all starts what process stop --all has stopped and retries what has failed, ' +
    'each role after those that it requires; exit code 10 means that not all of them are ONLINE. ' +
    'An unfinished process is pending (its node has not acted yet), failed or blocked (the request could not be ' +
    'made). With -o json, items lists the result for each process, and complete shows whether all are done. The same ' +
    'goes for process stop --all.',
  examples: [
    'hivemind process start b.web-1',
    'hivemind process start b.web-1 --detach',
    'hivemind process start --all'
  ],
  operands: [optionalProcessOperand],
  options: {
    ...selectionOptions,
    stopped: { kind: 'flag', about: 'With --all: also start processes that were stopped in another way.' },
    ...stateOptions
  },
  async run({ operands: [given], options }, context) {
    const name = nameOrAll('process start', given, options)
    if (name === null) return await startAll(context, options)
    if (options.stopped) throw usageError('--stopped needs --all', 'A process given by name is always started.')
    return await changeProcessState(context, name, 'online', 'starting', options)
  }
})

export const processStop = defineCommand({
  name: 'process stop',
  about: 'Stop a process, or all of them.',
  details:
    'The process gets its stop signal and, if its template allows it, is killed after a timeout. If it still ' +
    'does not stop, it is FAILED: exit code 1. Unmanaged processes cannot be stopped. --all asks first, and stops ' +
    'each role before those that it requires; exit code 10 means that not all managed processes are known to be ' +
    'OFFLINE. Roles and agents keep running.',
  examples: [
    'hivemind process stop b.web-1',
    'hivemind process stop b.web-1 --reason "new disk" --wait 2m',
    'hivemind process stop --all --dry-run',
    'hivemind process stop --all --yes --reason "power work"'
  ],
  operands: [optionalProcessOperand],
  options: { ...selectionOptions, ...stateOptions, yes: yesOption },
  async run({ operands: [given], options }, context) {
    const name = nameOrAll('process stop', given, options)
    if (name === null) return await stopAll(context, options)
    return await changeProcessState(context, name, 'offline', 'stopping', options)
  }
})

export const processRestart = defineCommand({
  name: 'process restart',
  about: 'Restart a process, or start one that is offline or failed.',
  details:
    'If the node of the process is unreachable, its agent restarts the process when it is back. Exit code 1 ' +
    'means that the process failed. Unmanaged processes cannot be restarted. The process keeps its template; see ' +
    'hivemind process update.',
  examples: [
    'hivemind process restart b.web-1',
    'hivemind process restart b.web-1 --reason "new certificate" --detach'
  ],
  operands: [processOperand],
  options: stateOptions,
  run: ({ operands: [name = ''], options }, context) =>
    changeProcessState(context, name, 'restarted', 'restarting', options)
})

export const processUpdate = defineCommand({
  name: 'process update',
  about: 'Update processes to the current template of their role, one at a time.',
  details:
    'A process keeps its name, its ports, its files and the values of the settings that the template exposes. A ' +
    'running process is restarted, and must stay ONLINE for --steady before the next one follows. Unless --steady is ' +
    '0, the services on its ports must also not fail their health checks. A stopped process stays stopped. The ' +
    'update stops at the first process that fails, and skips unreachable nodes. Exit code 10 means that some ' +
    'processes are left. Run the command again to continue, also after Ctrl-C. To go back, run hivemind role update ' +
    'ROLE --rollback, and then this command again.',
  examples: [
    'hivemind process update --all --role pages',
    'hivemind process update b.web-1',
    'hivemind process update --all --dry-run'
  ],
  operands: [optionalProcessOperand],
  options: {
    ...selectionOptions,
    steady: { kind: 'duration', value: 'TIME', default: '10s', about: 'How long each process must stay ONLINE.' },
    wait: { kind: 'duration', value: 'TIME', default: '1m', about: 'Maximum time for each process to become ONLINE.' },
    'dry-run': dryRunOption,
    reason: reasonOption
  },
  run: ({ operands: [given], options }, context) =>
    updateProcesses(context, nameOrAll('process update', given, options), options)
})

export const processReset = defineCommand({
  name: 'process reset',
  about: 'Clear the FAILED state of a process, without starting it.',
  details:
    'The process becomes OFFLINE, its exit count is reset, and its problem is cleared. To try it again instead, use ' +
    'hivemind process start. A process that failed because it did not stop gets its stop signal again. Exit code 10 ' +
    'means that a process is still FAILED, or that its node is unreachable.',
  examples: ['hivemind process reset b.web-1', 'hivemind process reset --all', 'hivemind process reset --all --on b'],
  operands: [optionalProcessOperand],
  options: { ...selectionOptions, ...stateOptions },
  async run({ operands: [given], options }, context) {
    const name = nameOrAll('process reset', given, options)
    const client = await context.client()
    const all = await selectProcesses(client, options)
    const selected = name === null ? all : [(await client.call('process-show', { params: { name } })).item]
    const failed = selected.filter(process => isControlled(process) && process.state === 'FAILED')
    const batch = { ...options, wanted: 'offline', reason: reasonFor('process reset', options.reason) } as const
    const outcomes = await changeProcesses(context, failed, { ...batch, retries: true })
    const others = selected
      .filter(process => !failed.includes(process))
      .map(leftAlone)
      .filter(({ result }) => name !== null || result !== 'unchanged')
    return showOutcomes(context, 'reset', [...outcomes, ...others], options['dry-run'])
  }
})

/** A process on an unreachable node is not touched: the node may have started it again, and would stop it. */
function leftAlone(process: Process): Outcome {
  const { state, node, managed } = process
  if (node === '') return outcome(process, 'unchanged', 'its node was removed')
  if (state === 'UNKNOWN') return outcome(process, 'blocked', `${node} does not report whether the process has failed`)
  return state === 'FAILED' && !managed
    ? outcome(process, 'blocked', `not managed: start it on ${node}, or delete its pid file`)
    : outcome(process, 'unchanged', 'it has not failed')
}

export const processRemove = defineCommand({
  name: 'process remove',
  about: 'Remove a stopped process, or all of a node, and release their ports.',
  details:
    'The process must be OFFLINE or FAILED; stop it first with hivemind process stop. With --force and ' +
    '--reason, any process is removed: its node stops it if it is managed, and an unmanaged process keeps running ' +
    'unknown to the cluster. --all --on NODE stops the managed processes of the node first; the node and its roles ' +
    'stay. Exit code 10 means that some processes are left.',
  examples: [
    'hivemind process remove b.web-1 --yes',
    'hivemind process remove b.backup-1 --force --reason "the machine is gone"',
    'hivemind process remove --all --on b --dry-run'
  ],
  operands: [optionalProcessOperand],
  options: {
    ...selectionOptions,
    all: { kind: 'flag', about: 'All processes on the node given by --on, instead of NAME.' },
    force: { kind: 'flag', about: 'Remove it even if it may be running. Requires --reason.' },
    'dry-run': dryRunOption,
    wait: waitOptions.wait,
    reason: reasonOption,
    yes: yesOption
  },
  async run({ operands: [given], options }, context) {
    const name = nameOrAll('process remove', given, options)
    const { force, reason, yes } = options
    const dryRun = options['dry-run']
    if (force && (reason ?? '') === '')
      throw usageError('--force requires --reason TEXT', 'The reason is recorded in the log.')
    if (name === null) return await removeAll(context, options)
    if (!dryRun) await confirm(context, yes, name, `remove process ${name} and release its ports`)
    const client = await context.client()
    const { item: process } = await client.call('process-show', { params: { name } })
    // The cluster refuses to remove a process whose desired state is online, even if the process has FAILED.
    if (!force && process.settled && process.state === 'FAILED' && process.managed && process.wanted === 'online') {
      const body = { wanted: 'offline' as const, dryRun, ...reasonOf(reason) }
      const stopped = await client.call('process-want', { params: { name: process.id }, body })
      if (dryRun) {
        showProcessWritten(context, { ...stopped, kind: 'ProcessRemoved' }, `${process.name} would be removed`)
        return EXIT.ok
      }
      await waitForProcesses(context, [process.id], options.wait)
    }
    const word = (is: boolean) => (is ? ('true' as const) : ('false' as const))
    const reply = await client.call('process-remove', {
      params: { name },
      query: { force: word(force), dryRun: word(dryRun), ...reasonOf(reason) }
    })
    const {
      place: position,
      process: { name: called }
    } = reply.item
    showProcessWritten(context, reply, position === null ? `${called} would be removed` : `removed ${called}`)
    return EXIT.ok
  }
})

const POLL_MS = 500

export const processLogs = defineCommand({
  name: 'process logs',
  about: 'Show the output of a process.',
  details:
    'Each node stores the output of its own processes, the latest 4 to 8 MiB. On a node that does not ' +
    'vote, you must be signed in to read output from another node.',
  examples: ['hivemind process logs b.web-1 -n 500', 'hivemind process logs b.web-1 -f'],
  operands: [processOperand],
  options: {
    number: { kind: 'count', minimum: 1, short: 'n', value: 'N', default: '100', about: 'Number of lines.' },
    follow: { kind: 'flag', short: 'f', about: 'Keep running and show new output.' }
  },
  async run({ operands: [name = ''], options: { number, follow } }, context) {
    const client = await context.client()
    const {
      output,
      io: { stop }
    } = context
    const last = async (lines: number) => await client.call('process-lines', { params: { name }, query: { lines } })
    const first = await last(number)
    if (!follow) {
      output.show(resultOf(first, () => first.item.lines.map(printable).join('\n')))
      return EXIT.ok
    }
    let shown: readonly string[] = []
    for (let next = first.item.lines; !stop.aborted; next = (await last(FOLLOWED_LINES)).item.lines) {
      for (const line of next.slice(overlap(shown, next))) output.write(`${printable(line)}\n`)
      shown = next
      await pause(POLL_MS, stop)
    }
    return EXIT.ok
  }
})

/** Lines per request while following. Faster output is shown incompletely. */
const FOLLOWED_LINES = 2_000

/** The index of the first new line in `now`. */
export function overlap(before: readonly string[], now: readonly string[]): number {
  for (let length = Math.min(before.length, now.length); length > 0; length--) {
    const from = before.length - length
    if (now.slice(0, length).every((line, at) => line === before[from + at])) return length
  }
  return 0
}
