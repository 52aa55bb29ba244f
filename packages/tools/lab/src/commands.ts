/** `hivemind lab`: a test cluster of real agents on this machine, and four demos. A demo is loaded when it runs. */
import { EXIT, type ExitCode, HivemindError, LIMITS } from '@hivemind/base'
import { type Context, defineCommand, errorOf, pause, usageError } from '@hivemind/command'
import { stopAgents } from '@hivemind/command/local-agent'
import { formatDuration, showOrWatch } from '@hivemind/command/output'
import { sendSignal } from '@hivemind/system'
import { openLabConsole } from './cluster/console.ts'
import { demoText, enableDemoRoles } from './cluster/demo-roles.ts'
import {
  choosePorts,
  deleteLab,
  type Lab,
  type LabAgent,
  labDirOf,
  planLab,
  readLab,
  requireLab,
  runningOf
} from './cluster/lab-file.ts'
import { ISOLATIONS } from './cluster/own-network.ts'
import { restartLab, startLab } from './cluster/start.ts'
import { labCommand, nextCommands, showLab } from './cluster/status.ts'

const MEMBERS_MAX = 20
const STOP_MS = 10_000
const REFRESH_MS = 500

interface Hints {
  /** The commands to try, which may depend on the present state of the lab. */
  readonly text: () => Promise<string>
  /** An agent that these commands do not crash, and that can therefore serve the console. */
  readonly spared: LabAgent | undefined
}

export const labUp = defineCommand({
  name: 'lab up',
  about: 'Start a test cluster on this machine and show its status until Ctrl-C.',
  details:
    'The lab consists of real agents, started with init, join-token create and join. A stopped lab continues ' +
    'with its data, unless you use --fresh. With --detach, the lab runs until hivemind lab down.',
  examples: [
    'hivemind lab up',
    'hivemind lab up --demo',
    'hivemind lab up --voters 5 --members 3',
    'hivemind lab up --detach -o json'
  ],
  operands: [],
  options: {
    voters: { kind: 'count', value: 'N', default: '3', about: 'Number of voters.' },
    members: { kind: 'count', value: 'N', default: '1', about: 'Number of other nodes.' },
    dir: { kind: 'text', value: 'DIR', about: 'Directory of the lab. The default is ~/.hivemind/lab.' },
    'base-port': {
      kind: 'count',
      value: 'PORT',
      default: '0',
      about: 'First port. The agents use consecutive ports; 0 selects free ones.'
    },
    demo: {
      kind: 'flag',
      about: 'Enable the host and dns roles, and an example role that adds up orders from the log.'
    },
    fresh: { kind: 'flag', about: 'Delete the data of a stopped lab first.' },
    detach: { kind: 'flag', about: 'Keep the lab running in the background.' }
  },
  async run({ options }, context) {
    const dir = labDirOf(options.dir, context.io.env)
    const before = readLab(dir)
    assertStopped(dir, before, context.io.env)
    if (options.voters < 1 || options.voters > LIMITS.votersMax)
      throw usageError(`--voters must be 1 to ${LIMITS.votersMax}; found ${options.voters}`)
    if (options.members > MEMBERS_MAX)
      throw usageError(`--members must be 0 to ${MEMBERS_MAX}; found ${options.members}`)
    const again = !options.fresh && before?.whole === true ? before : null
    if (before !== null && again === null) deleteLab(dir, before)
    const began = performance.now()
    context.io.cleansUp = true
    const lab = again ?? {
      whole: false,
      startedAt: '',
      agents: planLab(
        dir,
        options.voters,
        options.members,
        await choosePorts(options['base-port'], options.voters + options.members)
      )
    }
    // A second Ctrl-C ends this process without waiting for the cleanup.
    const terminate = (): void => {
      for (const { pid } of runningOf(lab)) sendSignal(pid, 'SIGTERM')
    }
    process.on('exit', terminate)
    try {
      if (again !== null) await restartLab(context, again)
      const whole = again ?? (await startLab(context, dir, lab.agents))
      const note = again === null ? '' : ', with existing data (use --fresh to start over)'
      context.progress.done(`${whole.agents.length} agents up in ${formatDuration(performance.now() - began)}${note}`)
      if (options.demo) await enableDemoRoles(context, whole)
      context.io.stop.throwIfAborted()
      const [first, second = first] = whole.agents
      const hints: Hints = options.demo
        ? { text: () => demoText(context, whole), spared: first }
        : { text: async () => nextCommands(dir, whole, context.io.env), spared: second }
      return await (options.detach ? leaveRunning(context, dir, whole, hints) : watchLab(context, dir, whole, hints))
    } catch (error) {
      await stopAgents(context, runningOf(lab), STOP_MS, 'kill')
      if (!context.io.stop.aborted) throw error
      const hint = 'Run the same command to start it again.'
      throw new HivemindError(errorOf('HIVE_CLI_INTERRUPTED', 'the lab is stopped', { hint }), { cause: error })
    } finally {
      process.off('exit', terminate)
    }
  }
})

function assertStopped(dir: string, lab: Lab | null, env: NodeJS.ProcessEnv): void {
  const running = lab === null ? [] : runningOf(lab)
  if (running.length === 0) return
  throw new HivemindError(
    errorOf(
      'HIVE_CLI_LAB_RUNS',
      `${running.length} agents of a lab are running in ${dir}: pid ${running.map(({ pid }) => pid).join(', ')}`,
      { hint: `Stop it with: ${labCommand('down', dir, env)}` }
    )
  )
}

async function leaveRunning(context: Context, dir: string, lab: Lab, hints: Hints): Promise<ExitCode> {
  const { shown } = await showLab(context, dir, lab)
  context.output.show(shown)
  if (context.output.form === 'table') context.progress.print(`\n${await hints.text()}`)
  return EXIT.ok
}

/** Show the status of the lab until Ctrl-C, then stop it. */
async function watchLab(context: Context, dir: string, lab: Lab, hints: Hints): Promise<ExitCode> {
  const { output, progress, io } = context
  const address = await openLabConsole(context, hints.spared?.dataDir ?? '')
  const live = output.style.width !== null
  if (!live && output.form === 'table') progress.print(`\n${await hints.text()}\n\nCtrl-C stops the lab`)
  let before = ''
  while (!io.stop.aborted) {
    const { shown } = await showLab(context, dir, lab)
    const facts = importantFields(shown.item)
    if (live && output.form === 'table') {
      const footer = `${address}\n\n${await hints.text()}\n\nCtrl-C stops the lab`
      output.redraw({ ...shown, text: style => `${shown.text(style)}\n\n${footer}` })
    } else if (facts !== before) output.redraw(shown)
    before = facts
    await pause(REFRESH_MS, io.stop)
  }
  progress.print('')
  await stopAgents(context, runningOf(lab), STOP_MS, 'kill')
  progress.done(`the lab is stopped; continue with: ${labCommand('up', dir, io.env)}`)
  return EXIT.ok
}

/** The fields whose change is printed when the output is not a terminal: not memory, uptime or ages. */
function importantFields(item: unknown): string {
  const { agents, status } = item as {
    agents: ReadonlyArray<{ pid: number | null }>
    status: {
      health: string
      leader: unknown
      term: number
      appliedIndex: number
      members: unknown
      joinsWaiting: number
    } | null
  }
  return JSON.stringify([
    agents.map(({ pid }) => pid),
    status === null
      ? null
      : [status.health, status.leader, status.term, status.appliedIndex, status.members, status.joinsWaiting]
  ])
}

export const labDown = defineCommand({
  name: 'lab down',
  about: 'Stop the lab.',
  examples: ['hivemind lab down', 'hivemind lab down --wipe'],
  operands: [],
  options: {
    dir: { kind: 'text', value: 'DIR', about: 'Directory of the lab. The default is ~/.hivemind/lab.' },
    wipe: { kind: 'flag', about: 'Delete the data as well.' }
  },
  async run({ options }, context) {
    const dir = labDirOf(options.dir, context.io.env)
    const lab = requireLab(dir)
    const running = runningOf(lab)
    await stopAgents(context, running, STOP_MS, 'kill')
    if (options.wipe) deleteLab(dir, lab)
    const item = { dir, stopped: running.map(({ pid }) => pid), wiped: options.wipe }
    context.output.show({
      kind: 'LabStopped',
      item,
      text: () => `stopped agents: ${running.length}; ${options.wipe ? 'deleted the data' : `the data is in ${dir}`}`
    })
    return EXIT.ok
  }
})

export const labStatus = defineCommand({
  name: 'lab status',
  about: 'Show the agents of the lab and the status of its cluster.',
  examples: ['hivemind lab status', 'hivemind lab status -w'],
  operands: [],
  options: { dir: { kind: 'text', value: 'DIR', about: 'Directory of the lab. The default is ~/.hivemind/lab.' } },
  watches: true,
  async run({ options }, context) {
    const dir = labDirOf(options.dir, context.io.env)
    let exit: ExitCode = EXIT.ok
    return await showOrWatch(
      context,
      async () => {
        const found = await showLab(context, dir, requireLab(dir))
        exit = found.exit
        return found.shown
      },
      () => exit
    )
  }
})

export const labFleet = defineCommand({
  name: 'lab fleet',
  about: 'Demonstrate a fleet of ssh proxies on this machine that grows and shrinks with its clients.',
  details:
    'Starts a cluster whose fleet role creates machines (real agents, with the local provider), and real ssh clients ' +
    'that find them in DNS. Clients connect, stay a while and disconnect. Ctrl-C stops and deletes everything. Exit ' +
    'code 1 means that a client was refused, that its connection was cut, or that the fleet has lost track of a ' +
    'machine.',
  examples: [
    'hivemind lab fleet',
    'hivemind lab fleet --for 60s -o json',
    'hivemind lab fleet --clients 200 --capacity 25'
  ],
  operands: [],
  options: {
    clients: { kind: 'count', value: 'N', default: '60', minimum: 1, about: 'Number of ssh clients in each wave.' },
    capacity: {
      kind: 'count',
      value: 'N',
      default: '10',
      minimum: 1,
      about: 'Number of connections that one machine can handle.'
    },
    voters: { kind: 'count', value: 'N', default: '3', minimum: 1, about: 'Number of voters.' },
    spares: {
      kind: 'count',
      value: 'N',
      default: '0',
      minimum: 0,
      about: 'Number of spare machines that are ready but get no clients yet.'
    },
    faults: {
      kind: 'flag',
      about: 'Simulate a provider that is sold out of the first size and fails every third call.'
    },
    for: {
      kind: 'duration',
      value: 'TIME',
      minimum: 10_000,
      about: 'Run one wave of this length, then show the statistics. By default, 2-minute waves repeat.'
    },
    isolation: {
      kind: 'text',
      value: 'KIND',
      choices: ISOLATIONS,
      default: 'auto',
      about: 'Whether machines get their own network, /etc and host name; auto: only when run as root.'
    },
    dir: { kind: 'text', value: 'DIR', about: 'Directory for the data. The default is ~/.hivemind/lab-fleet.' }
  },
  run: async ({ options }, context) => await (await import('./demos/fleet.ts')).runFleetDemo(context, options)
})

export const labWeb = defineCommand({
  name: 'lab web',
  about: 'Demonstrate a web service on this machine whose nodes autoscale with the load.',
  details:
    'Starts a cluster with nginx on each voter, and a service whose machines (real agents, with the local provider) ' +
    'handle 80 requests per second each. Above that, the service slows down, and the fleet role adds machines. ' +
    'Ctrl-C stops and deletes everything. Exit code 1 means that a request failed.',
  examples: ['hivemind lab web', 'hivemind lab web --for 60s -o json', 'hivemind lab web --requests 400'],
  operands: [],
  options: {
    requests: {
      kind: 'count',
      value: 'N',
      default: '120',
      minimum: 1,
      about: 'Requests per second at the peak of a wave.'
    },
    voters: { kind: 'count', value: 'N', default: '3', minimum: 1, about: 'Number of voters, each with nginx.' },
    for: {
      kind: 'duration',
      value: 'TIME',
      minimum: 10_000,
      about: 'Run one wave of this length, then show the statistics. By default, 2-minute waves repeat.'
    },
    dir: { kind: 'text', value: 'DIR', about: 'Directory for the data. The default is ~/.hivemind/lab-web.' }
  },
  run: async ({ options }, context) => await (await import('./demos/web.ts')).runWebDemo(context, options)
})

export const labApp = defineCommand({
  name: 'lab app',
  about: 'Deploy a small application on this machine under load, update it, and try two bad versions.',
  details:
    'Starts a cluster of three real agents, each with a network of its own, and runs "hivemind apply" four ' +
    'times. The third version fails its test, and is rolled back. The fourth has a wrong price, and is stopped by its ' +
    "shadow. The containers use this machine's BusyBox. It needs root and Linux. Ctrl-C stops and deletes " +
    'everything. Exit code 1 means that a request failed, or that a bad version was not stopped.',
  examples: ['hivemind lab app', 'hivemind lab app --for 90s -o json'],
  operands: [],
  options: {
    for: {
      kind: 'duration',
      value: 'TIME',
      minimum: 10_000,
      about: 'Stop after this time, but not before the last version, and show the statistics.'
    },
    dir: { kind: 'text', value: 'DIR', about: 'Directory for the data. The default is ~/.hivemind/lab-app.' }
  },
  run: async ({ options }, context) => await (await import('./demos/app.ts')).runAppDemo(context, options)
})

export const labVm = defineCommand({
  name: 'lab vm',
  about: 'Boot two virtual machines on three nodes of this machine, and move one while it serves requests.',
  details:
    "Starts a cluster of three real agents, each with a network of its own, and guests that use this machine's " +
    'kernel and BusyBox. It needs root and Linux, and works without hardware virtualization, only slower. Ctrl-C ' +
    'stops and deletes everything. Exit code 1 means that a guest did not start or move.',
  examples: ['hivemind lab vm', 'hivemind lab vm --for 120s -o json'],
  operands: [],
  options: {
    for: {
      kind: 'duration',
      value: 'TIME',
      minimum: 10_000,
      about: 'Stop after this time, but not before a guest has moved, and show the statistics.'
    },
    dir: { kind: 'text', value: 'DIR', about: 'Directory for the data. The default is ~/.hivemind/lab-vm.' }
  },
  run: async ({ options }, context) => await (await import('./demos/vm.ts')).runVmDemo(context, options)
})
