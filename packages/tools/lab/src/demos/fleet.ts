/** `hivemind lab fleet`: waves of real ssh clients use a pool of ssh proxies, which grows and shrinks with them. */
import { Resolver } from 'node:dns/promises'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { EXIT, type ExitCode, LIMITS } from '@hivemind/base'
import { type Context, usageError } from '@hivemind/command'
import { formatDuration, paint, type Style } from '@hivemind/command/output'
import { HOST_KEY_SECRET, type InputOf, USER } from '@hivemind/contracts'
import { runSync } from '@hivemind/system'
import { type ClientFigures, SshClients, type SshClientsOptions } from '../clients/ssh-clients.ts'
import { choosePorts, planLab } from '../cluster/lab-file.ts'
import { type DemoNetwork, enterNetwork, type IsolationOption, networkText } from '../cluster/own-network.ts'
import { runCommand, startLab } from '../cluster/start.ts'
import { type DemoOptions, inDemoDirectory, machinesOf } from '../harness/directory.ts'
import { lastExplained } from '../harness/explanations.ts'
import { countOrphans } from '../harness/machines.ts'
import { type DemoFigures, runDemo } from '../harness/pool-demo.ts'
import { poolOptions } from '../harness/pool-options.ts'
import { type Program, requirePrograms } from '../harness/programs.ts'
import { clientsAt, type DemoPlan, poolFor } from './fleet-plan.ts'

const CLIENTS_MAX = 500
/** The provider `local` creates at most 50. */
const MACHINES_MAX = 45
const WAVE_MS = 120_000

interface FleetOptions extends DemoOptions {
  readonly clients: number
  readonly capacity: number
  readonly voters: number
  readonly spares: number
  readonly faults: boolean
  readonly isolation: string
}

export async function runFleetDemo(context: Context, options: FleetOptions): Promise<ExitCode> {
  const { clients, capacity, voters, spares, faults: hasFaults, for: endMs } = options
  const plan = { clients, capacity, spares, hasFaults, waveMs: endMs ?? WAVE_MS }
  if (clients > CLIENTS_MAX) throw usageError(`--clients must be 1 to ${CLIENTS_MAX}; found ${clients}`)
  if (voters > LIMITS.votersMax) throw usageError(`--voters must be 1 to ${LIMITS.votersMax}; found ${voters}`)
  if (poolFor(plan).maximum > MACHINES_MAX)
    throw usageError(`${clients} clients need more than ${MACHINES_MAX} machines with --capacity ${capacity}`)
  requirePrograms(PROGRAMS)
  const network = enterNetwork(options.isolation as IsolationOption, context.io.env) // One of the choices.
  context.progress.print(networkText(network))
  return await inDemoDirectory(
    context,
    'fleet',
    options.dir,
    async dir =>
      await showFleet(context, await startDemoCluster(context, dir, voters, plan, network), plan, endMs ?? Infinity)
  )
}

async function showFleet(context: Context, cluster: DemoCluster, plan: DemoPlan, endMs: number): Promise<ExitCode> {
  const resolver = new Resolver({ timeout: 2_000, tries: 3 })
  resolver.setServers(cluster.dnsServers)
  const clients = new SshClients({ ...cluster.ssh, resolver })
  await clients.listen()
  const wanted = Math.ceil(Number(poolFor(plan)['freeLow']) / plan.capacity)
  return await runDemo(context, cluster.dataDir, endMs, {
    kind: 'FleetDemo',
    load: 'CONNECTIONS',
    wanted,
    isReady: async () => (await resolver.resolve4(cluster.ssh.host).catch(() => [])).length >= wanted,
    move(ms) {
      const { arrived, left } = clientsAt(plan, ms)
      while (clients.figures.arrived < arrived) clients.arrive()
      while (clients.figures.left < left && clients.leave());
    },
    clientsText: style => clientsText(clients.figures, style),
    finish: async (figures, client) => showFigures(context, figures, clients, cluster, await countOrphans(client)),
    stop: async () => await clients.stop()
  })
}

function showFigures(
  context: Context,
  { seconds, machines, why }: DemoFigures,
  { figures }: SshClients,
  { isolation }: DemoCluster,
  orphans: number | null
): ExitCode {
  const { created, deleted, most } = machines
  const load = `at most ${most} at a time, with up to ${figures.mostOnOneMachine} connections; ${orphans ?? 'unknown'} orphans`
  context.output.show({
    kind: 'FleetDemo',
    item: { seconds, clients: figures, machines: { ...machines, isolation, orphans }, why },
    text: style =>
      [
        ...lastExplained(why, style),
        '',
        clientsText(figures, style),
        `machines: ${created} created, ${deleted} deleted, ${load}`,
        ...figures.problems
      ].join('\n')
  })
  return figures.refused + figures.cut === 0 && (orphans ?? 0) === 0 ? EXIT.ok : EXIT.failure
}

function clientsText({ arrived, connected, refused, cut, longestWaitMs }: ClientFigures, style: Style): string {
  const bad = paint(style, refused + cut > 0 ? 'red' : 'green', `${refused} refused, ${cut} cut`)
  return (
    `ssh clients: ${arrived} arrived, ${connected} connected, ${bad}; longest wait ` +
    `${formatDuration(longestWaitMs)}`
  )
}

const POOL = 'px'
const LOGIN = 'ada'
/** A pool of the provider `local` has the size `process`. */
const FAULTS = { soldOut: ['process'], failEvery: 3 }
/** What the demo needs besides hivemind, and the Debian packages with them. */
const PROGRAMS: readonly Program[] = [
  ['/usr/sbin/sshd', 'openssh-server'],
  ['/usr/bin/ssh', 'openssh-client']
]

interface DemoCluster {
  /** Data directory of the first voter. */
  readonly dataDir: string
  readonly dnsServers: readonly string[]
  readonly isolation: DemoNetwork['isolation']
  readonly ssh: Omit<SshClientsOptions, 'resolver'>
}

/** Start the voters, and enable everything with the commands that a user would type. */
async function startDemoCluster(
  context: Context,
  dir: string,
  voters: number,
  plan: DemoPlan,
  { isolation, host }: DemoNetwork
): Promise<DemoCluster> {
  const [sshPort = 0, ...ports] = await choosePorts(0, 1 + 2 * voters)
  const agents = planLab(dir, voters, 0, ports, host)
  await startLab(context, dir, agents)
  const dataDir = agents[0]?.dataDir ?? ''
  const names = agents.map(({ name }) => name)
  const dns = Object.fromEntries(names.map((name, at) => [name, `127.0.0.1:${ports[voters + at]}`]))
  const keys = createKeys(join(dir, 'keys'))
  const run = async (...words: readonly string[]): Promise<unknown> =>
    await runCommand(context, [...words, '--data-dir', dataDir])
  const enable = async (role: string, where: readonly string[], settings: object): Promise<unknown> =>
    await run('role', 'enable', role, ...where, '--config', JSON.stringify(settings))
  const machines = { directory: machinesOf(dir), command: [process.execPath, process.argv[1] ?? ''], isolation }
  // Only machines with an /etc of their own may get accounts.
  const accounts = isolation === 'namespaces' ? 'system' : 'shared'
  await enable('dns', ['--on', names.join()], { listen: dns })
  await run('secret', 'set', HOST_KEY_SECRET, '--file', keys.host, '--roles', 'ssh-proxy')
  await enable('ssh-proxy', ['-l', `pool=${POOL}`], {
    port: sshPort,
    address: 'node',
    capacity: plan.capacity,
    hysteresis: 1,
    targets: [`${host}:*`],
    accounts,
    sessionsPerUser: plan.clients,
    sessionsPerSource: plan.clients,
    pendingPerSource: 100 // All clients are one user.
  })
  const user: InputOf<typeof USER> = { keys: [readFileSync(`${keys.user}.pub`, 'utf8').trim()] }
  await run('resource', 'create', USER.name, LOGIN, '-d', JSON.stringify(user))
  await enable('fleet', ['--on', names.join()], {
    providers: { local: { ...machines, ...(plan.hasFaults && FAULTS) } }
  })
  await run('pool', 'add', POOL, ...poolOptions(poolFor(plan)))
  const { uid, username } = userInfo()
  return {
    dataDir,
    isolation,
    dnsServers: Object.values(dns),
    ssh: {
      host: 'ssh-proxy.service.hive.internal',
      port: sshPort,
      targetHost: host,
      login: accounts === 'system' ? LOGIN : uid === 0 ? 'nobody' : username,
      keyFile: keys.user,
      knownHostsFile: keys.knownHosts
    }
  }
}

/** A key for the clients, and one host key for all machines, which the clients know. */
function createKeys(dir: string): { readonly user: string; readonly host: string; readonly knownHosts: string } {
  mkdirSync(dir, { mode: 0o700 })
  const user = join(dir, 'user')
  const host = join(dir, 'host')
  const knownHosts = join(dir, 'known_hosts')
  for (const path of [user, host]) runSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', 'lab', '-f', path])
  writeFileSync(knownHosts, `* ${readFileSync(`${host}.pub`, 'utf8')}`)
  return { user, host, knownHosts }
}
