/** `hivemind lab up`. */
import { EXIT, type ExitCode, HivemindError, LIMITS } from '@hivemind/base'
import { type Context, defineCommand, errorOf, pause, usageError } from '@hivemind/command'
import { stopAgents } from '@hivemind/command/local-agent'
import { formatDuration } from '@hivemind/command/output'
import { openLabConsole } from './lab-console.ts'
import { choosePorts, deleteLab, type Lab, labDirOf, planLab, readLab, runningOf } from './lab-file.ts'
import { nextCommands, showLab } from './lab-text.ts'
import { restartLab, startLab } from './start-lab.ts'

const MEMBERS_MAX = 20
const STOP_MS = 10_000
const LOOK_AGAIN_MS = 500
const PID_WRITTEN_MS = 1_000

export const labUp = defineCommand({
  name: 'lab up',
  about: 'Start a test cluster on this machine and show its status until Ctrl-C.',
  details: 'The lab consists of real agents, started with init, join-token create and join. A stopped lab continues ' +
    'with its data, unless you use --fresh. With --detach, the lab runs until hivemind lab down.',
  examples: ['hivemind lab up', 'hivemind lab up --voters 5 --members 3', 'hivemind lab up --detach -o json'],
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
    fresh: { kind: 'flag', about: 'Delete the data of a stopped lab first.' },
    detach: { kind: 'flag', about: 'Keep the lab running in the background.' }
  },
  async run ({ options }, context) {
    const dir = labDirOf(options.dir, context.io.env)
    const before = readLab(dir)
    assertStopped(dir, before)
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
    try {
      if (again !== null) await restartLab(context, again)
      const whole = again ?? await startLab(context, dir, lab.agents)
      const note = again === null ? '' : ', with existing data (use --fresh to start over)'
      context.progress.done(`${whole.agents.length} agents up in ${formatDuration(performance.now() - began)}${note}`)
      return await (options.detach ? leaveRunning(context, dir, whole) : watchLab(context, dir, whole))
    } catch (error) {
      // An agent may not have written its pid yet, so stop the agents twice.
      await stopAgents(context, runningOf(lab), STOP_MS, 'kill')
      await pause(PID_WRITTEN_MS, new AbortController().signal)
      await stopAgents(context, runningOf(lab), STOP_MS, 'kill')
      throw error
    }
  }
})

function assertStopped (dir: string, lab: Lab | null): void {
  const running = lab === null ? [] : runningOf(lab)
  if (running.length === 0) return
  throw new HivemindError(
    errorOf(
      'HIVE_CLI_LAB_RUNS',
      `${running.length} agents of a lab are running in ${dir}: pid ${running.map(({ pid }) => pid).join(', ')}`
    )
  )
}

async function leaveRunning (context: Context, dir: string, lab: Lab): Promise<ExitCode> {
  const { shown } = await showLab(context, dir, lab)
  context.output.show(shown)
  if (context.output.form === 'table')
    context.progress.print(`\n${nextCommands(dir, lab, context.io.env)}`)
  return EXIT.ok
}

/** Show the status of the lab until Ctrl-C, then stop it. */
async function watchLab (context: Context, dir: string, lab: Lab): Promise<ExitCode> {
  const { output, progress, io } = context
  // The hints suggest to crash the first agent.
  const { dataDir = '' } = lab.agents[1] ?? lab.agents[0] ?? {}
  const address = await openLabConsole(context, dataDir)
  const hints = nextCommands(dir, lab, io.env)
  const live = output.style.width !== null
  if (!live && output.form === 'table') progress.print(`\n${hints}\n\nCtrl-C stops the lab`)
  let before = ''
  while (!io.stop.aborted) {
    const { shown } = await showLab(context, dir, lab)
    const facts = importantFields(shown.item)
    if (live && output.form === 'table')
      output.redraw({ ...shown, text: style => `${shown.text(style)}\n\n${address}\n\n${hints}\n\nCtrl-C stops the lab` })
    else if (facts !== before) output.redraw(shown)
    before = facts
    await pause(LOOK_AGAIN_MS, io.stop)
  }
  progress.print('')
  await stopAgents(context, runningOf(lab), STOP_MS, 'kill')
  progress.done('the lab is stopped; continue with: hivemind lab up')
  return EXIT.ok
}

/** The fields whose change is printed when the output is not a terminal: not memory, uptime or ages. */
function importantFields (item: unknown): string {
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
