/**
 * Decides from the surveys what `setup` does on each machine, or why it does nothing. A run that was interrupted needs
 * no case of its own: the machines that it has finished are members, and the others get the same plan again. Pure.
 */
import { isIP } from 'node:net'
import { formatSize, isOlder } from '@hivemind/base'
import { hostsOf, isDialable, isUp, type Member, machineOf } from '../cluster.ts'
import { ARCHITECTURES, type PackageFacts, sourceFor } from '../debian-package.ts'
import type { Shortage } from '../machine/apt.ts'
import type { Surveyed } from '../machine/machine.ts'
import { AGENT_PORT, type Link } from '../machine/reachability.ts'
import { API_PORT, WEB_PORTS } from './firewall.ts'

/** What containers, their networks and volumes, backups and load balancers need. */
export const APPLICATION_PACKAGES: readonly string[] = [
  'runc',
  'conmon',
  'tini',
  'apparmor',
  'e2fsprogs',
  'btrfs-progs',
  'restic',
  'iproute2',
  'nftables',
  'dnsmasq-base',
  'wireguard-tools',
  'wireguard-go',
  'nginx',
  'libnginx-mod-http-lua',
  'libnginx-mod-stream',
  'lua-cjson',
  'openssl',
  'ca-certificates',
  'curl'
]
const SYSTEMS = ['debian 12', 'debian 13']
/** What is left of 512 MiB beside the kernel. */
const MEMORY_BYTES_MIN = 400 * 2 ** 20
/** With less, the default reserve of the hypervisor leaves no room for two containers. */
const APPLICATIONS_BYTES_MIN = 880 * 2 ** 20
export const DISK_BYTES_MIN: number = 2 ** 30
/** Tokens and certificates expire by the clock. */
const CLOCK_OFFSET_MS_MAX = 30_000
/** A DNS label has 63 characters, and a name may need a number at its end. */
const NAME_LENGTH_MAX = 58

/** Everything that was found out about the machines and their cluster, from which the plan is made. */
export interface Inventory<One extends Surveyed = Surveyed> {
  /** The machines of the command line, in its order. */
  readonly named: readonly One[]
  readonly cluster: {
    readonly id: string
    readonly members: readonly Member[]
    readonly machines: readonly One[]
  } | null
  readonly links: readonly Link[]
  /** Packages of hivemind, the preferred ones first. */
  readonly sources: readonly PackageFacts[]
  /** What apt cannot install, by the destination of the machine. */
  readonly shortages: ReadonlyMap<string, Shortage>
  /** Packages of other roles than those of applications. */
  readonly packages: readonly string[]
  readonly needsContext: boolean
}

export interface NodePlan<One extends Surveyed = Surveyed> {
  readonly machine: One
  readonly action: 'create' | 'join' | 'keep'
  readonly name: string
  readonly address: string
  readonly isVoter: boolean
  readonly source: PackageFacts | null
  readonly needsHivemind: boolean
  readonly packages: readonly string[]
}

export interface SetupPlan<One extends Surveyed = Surveyed> {
  /** The reasons against the setup. If there is any, no machine is changed. */
  readonly refusals: readonly string[]
  readonly warnings: readonly string[]
  readonly notes: readonly string[]
  readonly nodes: ReadonlyArray<NodePlan<One>>
  /** Names of members that become voters. */
  readonly promotions: readonly string[]
  /** The machines with ufw, and the addresses of the members that each must admit. */
  readonly firewalls: ReadonlyArray<{ readonly machine: One; readonly peers: readonly string[] }>
}

export function planSetup<One extends Surveyed>(inventory: Inventory<One>): SetupPlan<One> {
  const { named, cluster, links, sources } = inventory
  const members = cluster?.members ?? []
  const newcomers = named.filter(machine => memberOn(machine, inventory) === undefined)
  const seats = newcomers.length === 0 ? 0 : openSeats(members, newcomers.length)
  const names = new Set(members.map(({ name }) => name))
  const nodes = named.map((machine, index): NodePlan<One> => {
    const member = memberOn(machine, inventory)
    const { survey } = machine
    const name = member?.name ?? freeName(survey.hostName, names)
    names.add(name)
    const source = sourceFor(machine, sources)
    return {
      machine,
      name,
      action: member !== undefined ? 'keep' : cluster === null && index === 0 ? 'create' : 'join',
      address: (member === undefined ? chooseAddress(machine, links) : hostsOf(member)[0]) ?? '',
      isVoter: member === undefined ? newcomers.indexOf(machine) < seats : member.wanted === 'voter',
      source,
      needsHivemind:
        member === undefined && (survey.version === '' || (source !== null && survey.version !== source.version)),
      packages: packagesToInstall(machine, inventory.packages)
    }
  })
  const promotions = members
    .filter(one => one.wanted !== 'voter' && isDialable(one) && machineOf(one, cluster?.machines ?? []))
    .slice(0, Math.max(0, seats - newcomers.length))
    .map(({ name }) => name)
  // Two voters are worse than one, so either all seats are filled or none.
  const isFilled = newcomers.length + promotions.length >= seats
  const seated = isFilled ? nodes : nodes.map(node => (node.action === 'join' ? { ...node, isVoter: false } : node))
  const addresses = [...new Set([...members.flatMap(hostsOf), ...nodes.map(({ address }) => address)])].filter(isIP)
  return {
    refusals: [
      ...nodes.flatMap(node =>
        [...refusalsOf(node, inventory), ...shortageRefusals(node.machine, inventory.shortages)].map(
          reason => `${node.machine.destination}: ${reason}`
        )
      ),
      ...linkRefusals(nodes, inventory, true),
      ...releaseRefusals(nodes, inventory)
    ],
    warnings: [...portWarnings(nodes, links, true), ...seated.flatMap(httpsWarnings)],
    notes: nodes.filter(({ action }) => action !== 'keep').flatMap(notesOf),
    nodes: seated,
    promotions,
    firewalls: [...new Set([...named, ...(cluster?.machines ?? [])])]
      .filter(({ survey }) => survey.hasUfw)
      .map(machine => ({ machine, peers: addresses.filter(address => !machine.survey.addresses.includes(address)) }))
  }
}

/** @param more - packages of other roles than those of applications */
export const packagesToInstall = ({ survey }: Surveyed, more: readonly string[]): string[] =>
  [...new Set([...APPLICATION_PACKAGES, ...more])].filter(one => !survey.packages.has(one))

const memberOn = ({ survey }: Surveyed, { cluster }: Inventory): Member | undefined =>
  cluster?.members.find(({ id }) => id === survey.agent?.node)

/** How many voters to add: up to three as soon as there are three nodes, and beyond that only to an odd number. */
function openSeats(members: readonly Member[], newcomers: number): number {
  const voters = members.filter(({ wanted }) => wanted === 'voter').length
  return Math.max(members.length + newcomers >= 3 ? 3 : 1, voters % 2 === 0 ? voters + 1 : voters) - voters
}

function freeName(hostName: string, taken: ReadonlySet<string>): string {
  const label =
    hostName
      .toLowerCase()
      .replace(/\..*/, '')
      .replace(/[^a-z0-9]/g, '-')
      .slice(0, NAME_LENGTH_MAX)
      .replace(/^-+|-+$|^localhost$/g, '') || 'node'
  let name = label
  for (let count = 2; taken.has(name); count++) name = `${label}-${count}`
  return name
}

/**
 * The best address at which all other machines find this one. A closed port on a private network is no reason to use
 * the public one, so an answer to a ping is enough here.
 */
function chooseAddress(
  { destination, survey: { addresses, sshAddress } }: Surveyed,
  links: readonly Link[]
): string | undefined {
  const isFound = (address: string): boolean =>
    !links.some(link => link.to === destination && link.address === address && link.state === 'silent')
  return addresses.find(isFound) ?? addresses.find(address => address === sshAddress) ?? addresses[0]
}

/** @param excusesUfw - whether a port that ufw may have closed passes, because the plan opens it */
export function linkRefusals(nodes: readonly NodePlan[], { cluster, links }: Inventory, excusesUfw: boolean): string[] {
  const targets = [
    ...nodes
      .filter(({ action }) => action !== 'keep')
      .map(({ machine, address }) => ({
        machine,
        label: machine.destination,
        where: `port ${AGENT_PORT} at ${address}`,
        tried: links.filter(link => link.to === machine.destination && link.address === address)
      })),
    ...(cluster?.members ?? []).map(member => ({
      machine: machineOf(member, cluster?.machines ?? []),
      label: `node ${member.name}`,
      where: member.addresses.join(', '),
      tried: links.filter(({ to }) => to === member.id)
    }))
  ]
  return targets.flatMap(({ machine, label, where, tried }) => {
    const cutOff = [...Map.groupBy(tried, ({ from }) => from)]
      .filter(([, attempts]) => attempts.every(({ state }) => state !== 'open'))
      .map(([from]) => from)
    if (cutOff.length === 0 || (excusesUfw && machine?.survey.hasUfw === true)) return []
    return `${label}: ${closedText(where, cutOff)}`
  })
}

/**
 * The closed ports of hypervisors. They are no refusal, because an admin decides only later which nodes run guests.
 *
 * @param excusesUfw - as for `linkRefusals`
 */
export const portWarnings = (nodes: readonly NodePlan[], links: readonly Link[], excusesUfw: boolean): string[] =>
  nodes.flatMap(({ name, address, machine: { destination, survey } }) => {
    if (excusesUfw && survey.hasUfw) return []
    const ports = links
      .filter(link => link.to === destination && link.address === address)
      .flatMap(({ from, closed = [] }) => closed.map(port => ({ from, port })))
    return [...Map.groupBy(ports, ({ port }) => port)].map(
      ([port, all]) =>
        `applications will not work on ${name}: ${closedText(
          `${port} at ${address}`,
          all.map(({ from }) => from)
        )}`
    )
  })

const closedText = (what: string, senders: readonly string[]): string =>
  `${what} cannot be reached from ${senders.join(', ')}; open it in the firewall of the machine or of its provider`

function refusalsOf(node: NodePlan, inventory: Inventory): string[] {
  const {
    machine,
    machine: {
      survey: { agent, identity }
    }
  } = node
  const twin = inventory.named.find(({ survey }) => survey.identity === identity)
  if (twin !== machine) return [`it is the same machine as ${twin?.destination}`]
  const member = memberOn(machine, inventory)
  if (member !== undefined)
    return isUp(member) ? [] : [`its node ${member.name} is down; to see why, run systemctl status hivemind there`]
  if (agent !== null && agent.cluster !== inventory.cluster?.id) {
    return [
      `it belongs to another cluster${agent.cluster && `, ${agent.cluster}`}; ` +
        (agent.cluster && `to use that cluster from this computer, add --cluster ${agent.cluster}; `) +
        'to take the machine out of it, run hivemind leave and hivemind agent reset there'
    ]
  }
  if (agent !== null && agent.node !== '')
    return ['its node was removed from the cluster; run hivemind agent reset --yes there']
  // A reinstalled voter must not join beside its dead entry, which would hide that the cluster survives no further
  // failure.
  const former = inventory.cluster?.members.find(one => !isUp(one) && hostsOf(one).includes(node.address))
  if (former !== undefined && agent === null) {
    const commands = [...(former.wanted === 'voter' ? ['cp remove'] : []), 'node remove'].map(
      one => `hivemind ${one} ${former.name}`
    )
    return [
      `its address belongs to node ${former.name}, which is down; if that node is gone for good, first run ` +
        `${commands.join(' and ')}. If your context points to that node, run hivemind setup with another member to ` +
        'move it'
    ]
  }
  return [...machineRefusals(node, inventory), ...(node.needsHivemind ? packageRefusals(machine, node.source) : [])]
}

function machineRefusals({ machine: { survey }, action, address }: NodePlan, { needsContext }: Inventory): string[] {
  const { architecture, system, memoryBytes, freeDiskBytes, clockOffsetMs, listeners, agent } = survey
  if (architecture === '') return [`it runs ${system || 'an unknown system'}, expected ${SYSTEMS.join(' or ')}`]
  const ports = [...(agent === null ? [AGENT_PORT] : []), ...(action === 'create' && needsContext ? [API_PORT] : [])]
  const offset = `${Math.round(Math.abs(clockOffsetMs) / 1_000)} s ${clockOffsetMs > 0 ? 'ahead of' : 'behind'}`
  return [
    memoryBytes < MEMORY_BYTES_MIN && `it has ${formatSize(memoryBytes)} of memory, expected 512 MiB or more`,
    freeDiskBytes < DISK_BYTES_MIN && lacksDisk(freeDiskBytes),
    Math.abs(clockOffsetMs) > CLOCK_OFFSET_MS_MAX && `its clock is ${offset} this computer's; turn on NTP on both`,
    address === '' && 'it has no IPv4 address, or lacks the iproute2 package that is needed to detect it',
    ...ports.map(port => listeners.has(port) && `port ${port} is in use by ${listeners.get(port)}`)
  ].filter(reason => reason !== false)
}

export function shortageRefusals(
  { destination, survey }: Surveyed,
  shortages: ReadonlyMap<string, Shortage>
): string[] {
  const { packages = [], fetchError = '' } = shortages.get(destination) ?? {}
  if (packages.length === 0) return []
  const lack = `apt finds no ${packages.join(', ')} for ${survey.system}`
  if (fetchError !== '') return [`${lack}, and cannot update its package lists: ${fetchError}`]
  if (SYSTEMS.includes(survey.system)) return [`${lack}; add Debian's main component to the sources in /etc/apt`]
  return [`${lack}; use ${SYSTEMS.join(' or ')}, which provide everything hivemind needs`]
}

/** Only the first machine is refused for this, because a context works without the ports of further voters. */
function httpsWarnings({ machine: { destination, survey }, action, isVoter }: NodePlan): string[] {
  const program = survey.listeners.get(API_PORT)
  if (action !== 'join' || !isVoter || program === undefined) return []
  return [`${destination}: port ${API_PORT} is in use by ${program}, so a context cannot fall back on this voter`]
}

export const lacksDisk = (freeBytes: number): string =>
  `it has ${formatSize(freeBytes)} free in /var/lib, expected ${formatSize(DISK_BYTES_MIN)} or more`

export function packageRefusals(
  { survey: { architecture, hasSystemd } }: Surveyed,
  source: PackageFacts | null
): string[] {
  if (architecture === '') return []
  if (!hasSystemd) return ['it was not booted with systemd, which the package needs']
  if (source?.architecture === architecture) return []
  if (!ARCHITECTURES.includes(architecture))
    return [`its CPU architecture is ${architecture}, expected ${ARCHITECTURES.join(' or ')}`]
  const advice =
    `add --package hivemind_${source?.version ?? 'VERSION'}_${architecture}.deb, ` +
    'which npm run package -- --all builds in a checkout'
  if (source === null) return [`there is no package for it; ${advice}`]
  return [
    `its CPU architecture is ${architecture}, but the package ${source.origin} is for ${source.architecture}; ` +
      `${advice}`
  ]
}

export function mixedReleaseRefusals(sources: readonly PackageFacts[]): string[] {
  if (new Set(sources.map(({ version }) => version)).size <= 1) return []
  const found = sources.map(({ version, origin }) => `${version} (${origin})`).join(' and ')
  return [`the packages have the releases ${found}, expected the same for all architectures`]
}

export const runsReleaseOf = (members: readonly Member[], source: PackageFacts): boolean =>
  members.some(({ version }) => !isOlder(version, source.version) && !isOlder(source.version, version))

/** Adding a node must not begin an upgrade by accident. */
function releaseRefusals(nodes: readonly NodePlan[], { cluster }: Inventory): string[] {
  const sources = [...new Set(nodes.filter(({ action }) => action !== 'keep').flatMap(({ source }) => source ?? []))]
  if (cluster === null) return mixedReleaseRefusals(sources)
  const running = [...new Set(cluster.members.map(({ version }) => version))].join(' and ')
  return sources
    .filter(source => !runsReleaseOf(cluster.members, source))
    .map(
      ({ origin, version, architecture }) =>
        `the package ${origin} is release ${version}, but the cluster runs ${running}; ` +
        `use a package of that release for ${architecture}, or upgrade the cluster first`
    )
}

const notesOf = ({
  name,
  machine: {
    survey: { system, memoryBytes, hasLoopDevices, missingControllers, listeners }
  }
}: NodePlan): string[] => [
  ...(memoryBytes < APPLICATIONS_BYTES_MIN
    ? [
        `${name} has ${formatSize(memoryBytes)} of memory, which leaves little or none for containers; ` +
          'a node with applications needs 1 GB'
      ]
    : []),
  ...(SYSTEMS.includes(system) ? [] : [`${name} runs ${system}; hivemind is tested only on ${SYSTEMS.join(' and ')}`]),
  ...(hasLoopDevices ? [] : [`${name} has no loop devices, which applications need for their disks and volumes`]),
  ...(missingControllers.length > 0
    ? [
        `${name} cannot run containers, because its control groups cannot limit ${missingControllers.join(', ')}: ` +
          'mount them in /sys/fs/cgroup, writable; some systems need the kernel parameter cgroup_enable=memory'
      ]
    : []),
  ...WEB_PORTS.filter(port => listeners.has(port)).map(
    port => `${listeners.get(port)} uses port ${port} of ${name}, so routes cannot be served there until it stops`
  )
]
