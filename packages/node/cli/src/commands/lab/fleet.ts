/** `hivemind lab fleet`. */
import { Resolver } from 'node:dns/promises'
import { EXIT, type ExitCode, LIMITS } from '@hivemind/base'
import { type Context, defineCommand, usageError } from '@hivemind/command'
import { lastExplained } from './demo/explanations.ts'
import { countOrphans } from './demo/machines.ts'
import { requirePrograms } from './demo/programs.ts'
import { type DemoFigures, inDemoDirectory, runDemo } from './demo/run-demo.ts'
import { type DemoCluster, PROGRAMS, startDemoCluster } from './fleet/demo-cluster.ts'
import { clientsAt, type DemoPlan, poolFor } from './fleet/demo-plan.ts'
import { clientsText } from './fleet/demo-text.ts'
import { enterNetwork, ISOLATIONS, type IsolationOption, networkText } from './fleet/own-network.ts'
import { SshClients } from './fleet/ssh-clients.ts'

const CLIENTS_MAX = 500
/** The provider `local` creates at most 50. */
const MACHINES_MAX = 45
const WAVE_MS = 120_000

export const labFleet = defineCommand({
  name: 'lab fleet',
  about: 'Show a fleet of ssh proxies on this machine that grows and shrinks with its clients.',
  details: 'Starts a cluster whose role fleet creates machines (real agents, with the provider local), and real ssh ' +
    'clients that find them in DNS. They come, stay a while and leave. Ctrl-C stops and deletes everything. Exit code 1 ' +
    'means that a client was refused, that its connection was cut, or that the fleet has lost track of a machine.',
  examples: [
    'hivemind lab fleet', 'hivemind lab fleet --for 60s -o json', 'hivemind lab fleet --clients 200 --capacity 25'
  ],
  operands: [],
  options: {
    clients: { kind: 'count', value: 'N', default: '60', minimum: 1, about: 'Number of ssh clients in each wave.' },
    capacity: { kind: 'count', value: 'N', default: '10', minimum: 1, about: 'Connections that fit on a machine.' },
    voters: { kind: 'count', value: 'N', default: '3', minimum: 1, about: 'Number of voters.' },
    spares: { kind: 'count', value: 'N', default: '0', minimum: 0, about: 'Ready machines that get no clients yet.' },
    faults: { kind: 'flag', about: 'The provider is sold out of the first size, and fails every third call.' },
    for: {
      kind: 'duration', value: 'TIME', minimum: 10_000,
      about: 'Show one wave of that length, then the figures. Without it, a wave takes 2 minutes, and another follows.'
    },
    isolation: {
      kind: 'text', value: 'KIND', choices: ISOLATIONS, default: 'auto',
      about: 'Whether machines have a network, an /etc and a host name of their own; auto: if this runs as root.'
    },
    dir: { kind: 'text', value: 'DIR', about: 'Directory for the data. The default is ~/.hivemind/lab-fleet.' }
  },
  async run ({ options }, context) {
    const { clients, capacity, voters, spares, faults: hasFaults, for: endMs } = options
    const plan = { clients, capacity, spares, hasFaults, waveMs: endMs ?? WAVE_MS }
    if (clients > CLIENTS_MAX) throw usageError(`--clients must be 1 to ${CLIENTS_MAX}; found ${clients}`)
    if (voters > LIMITS.votersMax) throw usageError(`--voters must be 1 to ${LIMITS.votersMax}; found ${voters}`)
    if (poolFor(plan).maximum > MACHINES_MAX)
      throw usageError(`${clients} clients need more than ${MACHINES_MAX} machines with --capacity ${capacity}`)
    requirePrograms(PROGRAMS)
    const network = enterNetwork(options.isolation as IsolationOption, context.io.env) // One of the choices.
    context.progress.print(networkText(network))
    return await inDemoDirectory(context, 'fleet', options.dir, async dir =>
      await showFleet(context, await startDemoCluster(context, dir, voters, plan, network), plan, endMs ?? Infinity))
  }
})

async function showFleet (context: Context, cluster: DemoCluster, plan: DemoPlan, endMs: number): Promise<ExitCode> {
  const resolver = new Resolver({ timeout: 2_000, tries: 3 })
  resolver.setServers(cluster.dnsServers)
  const clients = new SshClients({ ...cluster.ssh, resolver })
  await clients.listen()
  const wanted = Math.ceil(Number(poolFor(plan)['freeLow']) / plan.capacity)
  return await runDemo(context, cluster.dataDir, endMs, {
    kind: 'FleetDemo', load: 'CONNECTIONS', wanted,
    isReady: async () => (await resolver.resolve4(cluster.ssh.host).catch(() => [])).length >= wanted,
    move (ms) {
      const { arrived, left } = clientsAt(plan, ms)
      while (clients.figures.arrived < arrived) clients.arrive()
      while (clients.figures.left < left && clients.leave());
    },
    clientsText: style => clientsText(clients.figures, style),
    finish: async (figures, client) => showFigures(context, figures, clients, cluster, await countOrphans(client)),
    stop: async () => await clients.stop()
  })
}

function showFigures (
  context: Context, { seconds, machines, why }: DemoFigures, { figures }: SshClients, { isolation }: DemoCluster,
  orphans: number | null
): ExitCode {
  const { created, deleted, most } = machines
  const load = `at most ${most} at a time, with up to ${figures.mostOnOneMachine} connections; ${orphans ?? 'unknown'} orphans`
  context.output.show({
    kind: 'FleetDemo', item: { seconds, clients: figures, machines: { ...machines, isolation, orphans }, why },
    text: style => [
      ...lastExplained(why, style),
      '', clientsText(figures, style), `machines: ${created} created, ${deleted} deleted, ${load}`,
      ...figures.problems
    ].join('\n')
  })
  return figures.refused + figures.cut === 0 && (orphans ?? 0) === 0 ? EXIT.ok : EXIT.failure
}
