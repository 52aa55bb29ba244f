/** `hivemind agent`: runs, starts, stops and resets the agent of a data directory, and opens its HTTPS port. */

import { existsSync, mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Https } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError, shellWord } from '@hivemind/base'
import { type Context, chosen, defineCommand, errorOf, isLocal, usageError } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import {
  type AgentSettings,
  addPeers,
  assertNotRemoved,
  changeAddresses,
  newArchive,
  readSettings,
  rejoinIfStale,
  runningPid,
  runOffline,
  stopAgents,
  waitingPid
} from '@hivemind/command/local-agent'
import { fields, type Style, showReply, yesOption } from '@hivemind/command/output'
import { renameDurably } from '@hivemind/system'
import { assertHasAgent } from '../../agent/absence.ts'
import { addressOptions, addressSettings, checkedAddresses, checkFree } from '../../agent/address-options.ts'
import { presentName, waitUntilAnswering } from '../../agent/first-start.ts'
import { requireLinux } from '../../agent/linux.ts'
import { runAgent, startAgent } from '../../agent/start.ts'
import { ROLE_CLIENTS } from '../../generated/role-clients.ts'

export const agentRun = defineCommand({
  name: 'agent run',
  about: 'Run the agent in the foreground.',
  details:
    'Use this in a service unit or a container. The data directory comes from hivemind init or hivemind join. ' +
    'SIGTERM stops the agent cleanly, and SIGHUP opens its log file again. If an address cannot be used yet, the ' +
    'agent waits for it. Do not restart the agent after exit code 78 (invalid configuration) or 79 (removed, or from ' +
    'an old epoch); in a systemd unit, set Type=notify, NotifyAccess=all and RestartPreventExitStatus=2 78 79.',
  examples: ['hivemind agent run --data-dir /var/lib/hivemind', 'hivemind agent run --standby'],
  operands: [],
  isLocal: true,
  options: {
    standby: {
      kind: 'flag',
      about:
        'If the data directory has no settings yet, wait for hivemind join or hivemind init. This is useful for ' +
        'machine images.'
    },
    trace: {
      kind: 'text',
      value: 'FILE',
      about: 'Write all Raft state transitions to FILE as NDJSON, for the checkers in docs/internals/checking.md.'
    }
  },
  async run({ options: { standby, trace } }, { location, io }) {
    const { dataDir } = location
    if (trace === '-') throw usageError('a trace cannot go to stdout', 'Name a file: --trace FILE.')
    if (!standby) {
      assertHasAgent(location, io.env)
      readSettings(dataDir)
    }
    assertNotRemoved(dataDir)
    return runAgent(dataDir, { trace, standby })
  }
})

export const agentStart = defineCommand({
  name: 'agent start',
  about: 'Start the agent in the background.',
  details:
    'If the hivemind systemd service is set up for the data directory, this starts the service. Otherwise the ' +
    'agent logs to agent.log in the data directory, and keeps three older files of 16 MiB. If it is ' +
    'already running, only --peer has an effect. With --listen or --advertise, it gets new addresses and announces ' +
    'them to the other nodes.',
  examples: [
    'hivemind agent start --data-dir ./b',
    'hivemind agent start --listen 10.0.0.9:7400',
    'hivemind agent start --peer 10.0.0.7:7400,10.0.0.8:7400'
  ],
  operands: [],
  isLocal: true,
  options: {
    ...addressOptions,
    peer: {
      kind: 'text',
      value: 'ADDR',
      repeats: ',',
      about:
        'Addresses of other members, as host:port[,host:port], after a recovery or when several voters have moved or ' +
        'were replaced. You vouch for these members: until it has caught up with a leader, this node trusts their ' +
        'view of the cluster. This also works on a running agent. An agent that exited with HIVE_EPOCH_STALE ' +
        'archives its log, and joins again through them.'
    },
    wait: { kind: 'duration', value: 'TIME', default: '30s', about: 'Maximum time to wait until the agent answers.' }
  },
  async run({ options: { wait, listen, advertise, peer } }, context) {
    const { dataDir } = context.location
    assertHasAgent(context.location, context.io.env)
    const { name: firstName } = readSettings(dataDir)
    const running = runningPid(dataDir)
    if (running === null) assertNotRemoved(dataDir)
    if (listen !== undefined || advertise !== undefined)
      await moveAgent(dataDir, addressSettings({ listen, advertise }), running)
    if (peer !== undefined) addPeers(dataDir, checkedAddresses(peer, '--peer'))
    const archive =
      peer === undefined || running !== null ? null : rejoinIfStale(dataDir, checkedAddresses(peer, '--peer'))
    if (archive !== null)
      context.progress.hint(
        `${firstName} has a log from an earlier epoch; it will move the log to ${archive} and join again`
      )
    const pid = running ?? (await startAndWait(context, dataDir, wait))
    const name = (await presentName(dataDir)) ?? firstName
    const told =
      peer === undefined || running === null
        ? ''
        : `\nyou vouched for ${checkedAddresses(peer, '--peer').join(', ')}: if ${name} has no leader, it contacts ` +
          'them now'
    context.output.show({
      kind: 'AgentStarted',
      item: { name, pid, dataDir, already: running !== null },
      text: () => `agent ${name} ${running === null ? 'started' : 'is already running'}, pid ${pid}${told}`
    })
    return EXIT.ok
  }
})

/** @throws {HivemindError} HIVE_CLI_USAGE, HIVE_CLI_TAKEN; nothing was changed */
async function moveAgent(
  dataDir: string,
  addresses: Pick<AgentSettings, 'listen' | 'advertise'>,
  running: number | null
): Promise<void> {
  if (running !== null) {
    const hint = `Stop it first: hivemind agent stop --data-dir ${shellWord(dataDir)}`
    throw new HivemindError(errorOf('HIVE_CLI_TAKEN', `the agent in ${dataDir} is running, pid ${running}`, { hint }))
  }
  await checkFree(addresses.listen ?? [])
  changeAddresses(dataDir, addresses)
}

async function startAndWait(context: Context, dataDir: string, waitMs: number): Promise<number> {
  const started = await startAgent(dataDir)
  await waitUntilAnswering(context, dataDir, started, waitMs)
  return started.pid
}

export const agentStop = defineCommand({
  name: 'agent stop',
  about: 'Stop the agent. The node remains a member of the cluster.',
  details:
    'A leader first transfers leadership. Roles stop with the agent. Managed processes and guests keep running, ' +
    'unless you add --processes or --guests; the next agent starts them again. systemd then shows the hivemind ' +
    'service as inactive, and starts it again at the next boot or with hivemind agent start. A service manager that ' +
    'restarts after every exit must stop the agent itself. To remove the node from the cluster, use hivemind leave.',
  examples: ['hivemind agent stop --data-dir ./b', 'hivemind agent stop --processes'],
  operands: [],
  options: {
    processes: { kind: 'flag', about: 'Also stop the managed processes on this node.' },
    guests: { kind: 'flag', about: 'Also shut down the virtual machines and containers on this node.' },
    wait: {
      kind: 'duration',
      value: 'TIME',
      default: '15s',
      about: 'Maximum time to wait until the agent has stopped.'
    }
  },
  async run({ options }, context) {
    const { dataDir } = context.location
    const more = (['processes', 'guests'] as const).find(name => options[name])
    if (more !== undefined && !isLocal(context.location))
      throw usageError(`--${more} needs the data directory of the agent`, 'Run the command on that node.')
    if (isLocal(context.location)) requireLinux('agent stop')
    const pid = isLocal(context.location) ? runningPid(dataDir) : null
    if (pid !== null || !isLocal(context.location))
      await (await import('../../roles/interruptions.ts')).announceAgentStop(context)
    if (pid !== null) await stopAgents(context, [{ dataDir, pid }], options.wait, 'fail')
    if (more !== undefined) return await stopMore(context, pid, options)
    if (pid === null) return await stopOverApi(context)
    context.output.show({ kind: 'AgentStopped', item: { pid, dataDir }, text: () => `agent stopped, pid ${pid}` })
    return EXIT.ok
  }
})

/** Stop what the agent left running. Guests come first, because they may use a process. */
async function stopMore(
  context: Context,
  pid: number | null,
  wanted: { readonly processes: boolean; readonly guests: boolean }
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
interface StoppedProcesses {
  readonly stopped: readonly number[]
  readonly running: readonly number[]
}

/** Stop an agent that cannot be signalled, because it runs on another node or as another user. */
async function stopOverApi(context: Context): Promise<ExitCode> {
  const {
    location: { dataDir, addr },
    output
  } = context
  try {
    const client = await context.client('this-agent')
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

/**
 * What makes a data directory that of one member. Without `agent.json` no agent starts, and with `member.json` no new
 * one is made, so an interrupted reset leaves nothing that could be used.
 */
const MEMBER_FILES = [
  'agent.json',
  'wal',
  'db',
  'identity.key',
  'secrets.key',
  'role-code',
  'roles/.outcomes',
  'roles/.worked',
  'boots',
  'join-token',
  'join-tags.json',
  'rejoin.json',
  'peers.json',
  'failures.json',
  'repair.json',
  'quarantine.json',
  'problems',
  'problem-history.json',
  'https.json',
  'https.off',
  'https-certificate.pem',
  'https-key.pem',
  'last-error.json',
  'refused-copy',
  'disk-stamp',
  'rolled-back',
  'nat.json',
  'address-device',
  'roles/.instances',
  'leader-contact',
  'member.json'
] as const

export const agentReset = defineCommand({
  name: 'agent reset',
  about: 'Reset the data directory of a stopped agent for use as a new node, keeping guest disks.',
  details:
    'Identity, settings and log move to archive/ in the data directory; nothing is deleted. Data stored by roles is ' +
    'kept, and guests keep running. Managed processes and the programs of roles, such as sshd and nginx, are ' +
    'stopped. Then use hivemind join, init or backup restore. The cluster is not told: if the node is still a ' +
    'member, join with --replace NAME.',
  examples: ['hivemind agent reset', 'hivemind agent reset --data-dir ./b --yes'],
  operands: [],
  isLocal: true,
  options: { yes: yesOption },
  async run({ options }, context) {
    const { dataDir } = context.location
    expectStopped(dataDir)
    const names = MEMBER_FILES.filter(name => existsSync(join(dataDir, name)))
    const archive = names.length === 0 ? null : join(dataDir, newArchive())
    if (archive !== null) {
      await confirm(
        context,
        options.yes,
        'reset',
        `archive the identity and the log in ${dataDir}, and stop its processes`
      )
      expectStopped(dataDir)
      mkdirSync(join(archive, 'roles'), { recursive: true, mode: 0o700 })
      for (const name of names) renameDurably(join(dataDir, name), join(archive, name))
    }
    const isComplete = await stopOrphans(context, dataDir)
    context.output.show({
      kind: 'AgentReset',
      item: { dataDir, archive },
      text: () =>
        archive === null ? `${dataDir} belongs to no node` : `moved identity, settings and log to ${archive}`
    })
    return isComplete ? EXIT.ok : EXIT.partial
  }
})

/**
 * Programs outlive their agent. Without a cluster, an ssh proxy would admit the users that it knew for ever.
 *
 * @returns whether all have stopped
 */
async function stopOrphans(context: Context, directory: string): Promise<boolean> {
  if (!existsSync(join(directory, 'processes'))) return true
  const { stopped, running } = await runOffline<StoppedProcesses>(context, { type: 'processes-stop', directory })
  if (stopped.length > 0) context.progress.done(`processes stopped: ${stopped.length}`)
  for (const pid of running) context.progress.failed(`the process with pid ${pid} still runs: end it yourself`)
  return running.length === 0
}

function expectStopped(dataDir: string): void {
  const pid = runningPid(dataDir)
  if (pid === null || pid === waitingPid(dataDir)) return
  throw new HivemindError(
    errorOf('HIVE_CLI_TAKEN', `an agent is running in ${dataDir}, pid ${pid}`, {
      hint: `Stop it first: hivemind agent stop --data-dir ${shellWord(dataDir)}`
    })
  )
}

export const agentHttps = defineCommand({
  name: 'agent https',
  about: 'Open or close the HTTPS port of an agent, or show it. It is closed by default.',
  details:
    'Other machines then use this cluster with access tokens. The settings apply to this node only, and persist ' +
    'until you change them. The agent creates a self-signed certificate, which the link identifies. To use a ' +
    'certificate from a CA, specify its files; renewed files are loaded within a minute.',
  examples: [
    'hivemind agent https on',
    'hivemind agent https on --listen 10.0.0.1:7443 --monitors 10.0.9.0/24',
    'hivemind agent https on --certificate /etc/ssl/hive.pem --key /etc/ssl/hive.key',
    'hivemind agent https off'
  ],
  operands: [{ name: 'STATE', about: 'on or off. Omit it to show the current state.', optional: true }],
  options: {
    listen: {
      kind: 'text',
      value: 'ADDR',
      about:
        'Address to listen on, as host[:port]. The default is port 7443 on the address that the agent uses for other ' +
        'nodes.'
    },
    certificate: { kind: 'text', value: 'FILE', about: 'Path of the PEM certificate on the node.' },
    pem: { kind: 'flag', about: 'Print the certificate, for clients such as Prometheus.' },
    key: { kind: 'text', value: 'FILE', about: 'Private key of the certificate, in PEM format.' },
    monitors: {
      kind: 'text',
      value: 'NETWORKS',
      repeats: ',',
      about: 'Networks that may read metrics and health without a token, such as 10.0.9.0/24,10.0.8.7; "" for none.'
    }
  },
  async run({ operands: [state], options }, context) {
    const { listen, certificate, key, monitors, pem } = options
    if (state === undefined) {
      if ([listen, certificate, key, monitors].some(value => value !== undefined))
        throw usageError('these options require the HTTPS port to be on', 'Add "on": hivemind agent https on.')
      return await showPort(context, pem)
    }
    if ((certificate === undefined) !== (key === undefined)) throw usageError('--certificate and --key belong together')
    const on = chosen('the state', state, ['on', 'off']) === 'on'
    const client = await context.client('this-agent')
    const reply = await client.call('https-set', {
      body: {
        on,
        ...(listen === undefined ? {} : { listen }),
        ...(monitors === undefined
          ? {}
          : {
              monitors: monitors
                .split(',')
                .map(one => one.trim())
                .filter(Boolean)
            }),
        ...(certificate === undefined || key === undefined ? {} : { files: filesOf(certificate, key) })
      }
    })
    showReply(context, reply, style => httpsText(reply.item, style))
    return EXIT.ok
  }
})

async function showPort(context: Context, pem: boolean): Promise<ExitCode> {
  const reply = await (await context.client('this-agent')).call('https-show')
  const { certificate } = reply.item
  if (!pem) showReply(context, reply, style => httpsText(reply.item, style))
  else if (certificate !== '') context.output.writeFile(certificate)
  else throw usageError('the HTTPS port is closed, so it has no certificate', 'Open it with: hivemind agent https on.')
  return EXIT.ok
}

/** The certificate files for the request. Two empty names make the agent use its own certificate again. */
const filesOf = (certificate: string, key: string) =>
  certificate === '' && key === '' ? null : { certificateFile: resolve(certificate), keyFile: resolve(key) }

function httpsText({ on, listen, url, pin, certificateFile, monitors, problem }: Https, style: Style): string {
  if (!on) return 'the HTTPS port is off; open it with: hivemind agent https on'
  return fields(style, [
    ['listen', problem === '' ? listen : `${listen}, closed: ${problem}`],
    ['link', pin === '' ? url : `${url}/#${pin}`],
    ['certificate', certificateFile === '' ? 'made by the agent' : certificateFile],
    ['monitors', monitors.join(', ') || '-']
  ])
}
