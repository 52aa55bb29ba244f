/** `hivemind agent stop`. */
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, defineCommand, isLocal, usageError } from '@hivemind/command'
import { runningPid, runOffline, stopAgents } from '@hivemind/command/local-agent'
import { ROLE_CLIENTS } from '../../generated/role-clients.ts'

export const agentStop = defineCommand({
  name: 'agent stop',
  about: 'Stop the agent. The node remains a member of the cluster.',
  details: 'A leader first transfers leadership. Roles stop with the agent. Managed processes and guests go on, unless ' +
    'you add --processes or --guests; the next agent starts them again. systemd then shows the service hivemind as ' +
    'inactive, and starts it again at the next boot or with hivemind agent start. A service manager that ' +
    'restarts after every exit must stop the agent itself. To remove the node from the cluster, use hivemind leave.',
  examples: ['hivemind agent stop --data-dir ./b', 'hivemind agent stop --processes'],
  operands: [],
  options: {
    processes: { kind: 'flag', about: 'Also stop the managed processes on this node.' },
    guests: { kind: 'flag', about: 'Also shut down the virtual machines and containers on this node.' },
    wait: {
      kind: 'duration', value: 'TIME', default: '15s',
      about: 'Maximum time to wait until the agent has stopped.'
    }
  },
  async run ({ options }, context) {
    const { dataDir } = context.location
    const more = (['processes', 'guests'] as const).find(name => options[name])
    if (more !== undefined && !isLocal(context.location))
      throw usageError(`--${more} needs the data directory of the agent`, 'Run the command on that node.')
    const pid = isLocal(context.location) ? runningPid(dataDir) : null
    if (pid !== null) await stopAgents(context, [{ dataDir, pid }], options.wait, 'fail')
    if (more !== undefined) return await stopMore(context, pid, options)
    if (pid === null) return await stopOverApi(context)
    context.output.show({ kind: 'AgentStopped', item: { pid, dataDir }, text: () => `agent stopped, pid ${pid}` })
    return EXIT.ok
  }
})

/** Stop what the agent left running. Guests come first, because they may use a process. */
async function stopMore (
  context: Context, pid: number | null, wanted: { readonly processes: boolean, readonly guests: boolean }
): Promise<ExitCode> {
  const { dataDir } = context.location
  if (wanted.guests) context.progress.step('shutting down the guests')
  const guests = wanted.guests ? await (await ROLE_CLIENTS.soleExtensionOf('agent stop --guests'))(dataDir) : undefined
  if (wanted.processes) context.progress.step('stopping the processes')
  const processes = wanted.processes
    ? await runOffline<StoppedProcesses>(context, { type: 'processes-stop', directory: dataDir })
    : undefined
  context.progress.clear()
  const failed = guests?.filter(({ problem }) => problem !== '') ?? []
  const pids = processes?.running.map(running => `pid ${running}`).join(', ') ?? ''
  const lines = [
    pid === null ? `no agent runs in ${dataDir}` : `agent stopped, pid ${pid}`,
    guests && `guests shut down: ${guests.length - failed.length}`,
    ...failed.map(({ name, problem }) => `${name}: ${problem}`),
    processes && `processes stopped: ${processes.stopped.length}${pids === '' ? '' : `; still running: ${pids}`}`
  ].filter(line => line !== undefined)
  context.output.show({ kind: 'AgentStopped', item: { pid, dataDir, processes, guests }, text: () => lines.join('\n') })
  return pids === '' && failed.length === 0 ? EXIT.ok : EXIT.failure
}

/** Pids, as the agent's program reports them. */
interface StoppedProcesses { readonly stopped: readonly number[], readonly running: readonly number[] }

/** Stop an agent that cannot be signalled, because it runs on another node or as another user. */
async function stopOverApi (context: Context): Promise<ExitCode> {
  const { location: { dataDir, addr }, output } = context
  try {
    const client = await context.client()
    const reply = await client.call('agent-stop', { body: {} })
    output.show({
      kind: 'AgentStopping',
      item: reply.item,
      text: () => `agent at ${addr} is stopping, pid ${reply.item.pid}`
    })
  } catch (error) {
    const gone = error instanceof HivemindError && error.details.exit === EXIT.unreachable && isLocal(context.location)
    if (!gone) throw error
    output.show({ kind: 'AgentStopped', item: { pid: null, dataDir }, text: () => `no agent runs in ${dataDir}` })
  }
  return EXIT.ok
}
