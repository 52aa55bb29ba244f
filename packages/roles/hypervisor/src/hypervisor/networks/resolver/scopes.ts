/**
 * Which names a guest may look up: those of its networks. A client believes the first server that does not know a name,
 * so guests with several networks need one resolver for all of them. Each set of networks is a scope with its own.
 * Replicas that name their own name servers, or visit the network of another application, have a separate scope. Pure.
 */
import { contains, isVxlan, type Network, resolverAddress, subnetText } from '../../../shared/network.ts'
import { type GuestPort, guestPart, nodePrefix } from '../names.ts'

export const ZONE = 'hive.internal'
export const GUEST_ZONE = `guest.${ZONE}`
/** Each resolver listens on one port of this range, since another program may have port 53 of all addresses. */
export const RESOLVER_PORTS = [7_460, 7_499] as const
/** A firewall that lets guests ask their resolvers has this port open. The resolvers are at another address. */
export const PROBE_PORT = RESOLVER_PORTS[1]

export interface Scope {
  /** Sorted by name. The resolver listens in the first. */
  readonly networks: readonly [Network, ...Network[]]
  /** Addresses of the guests on this node that have exactly these networks. */
  readonly clients: readonly string[]
  /** The name servers that these guests have chosen for other names. */
  readonly dns?: readonly string[]
  /** The application of the replicas in this scope. */
  readonly application?: string | undefined
}

/** A name with an address. One that is not confirmed is answered only while the name has no other. */
export interface NameRecord {
  readonly type: 'guest' | 'service'
  readonly name: string
  readonly address: string
  readonly isConfirmed: boolean
  /** The application of a replica, and all applications that have a service of this name. */
  readonly application?: string | undefined
  readonly claimants?: ReadonlySet<string> | undefined
}

/** The key `dns` of replicas, by their addresses. */
export type ChosenServers = Readonly<Record<string, readonly string[]>>

/** The applications of replicas, by their addresses. */
export type Applications = Readonly<Record<string, string | undefined>>

/** The application of a scope, if one of its networks belongs to another one. */
export const visitingApplication = ({ networks, application }: Scope): readonly string[] =>
  application === undefined || networks.every(({ name }) => name.startsWith(`${application}.`)) ? [] : [application]

/** An application that has a `db` must never be led to the `db` of another one, even while its own is down. */
const isShadowed = ({ application, claimants }: NameRecord, scope: Scope): boolean =>
  scope.application !== undefined && scope.application !== application && claimants?.has(scope.application) === true

/** The resolver asks from the node, so it must skip the servers that the guest could not reach. Guests have no IPv6. */
function isReachable(server: string, scope: Scope, all: readonly Network[]): boolean {
  if (scope.networks.some(network => contains(network, server))) return true
  return hasGateway(scope) && !/^0\.|:/.test(server) && !all.some(network => contains(network, server))
}

/** @param networks - those that this node is in */
export function scopesOf(
  self: string,
  ports: readonly GuestPort[],
  networks: readonly Network[],
  chosen: ChosenServers = {},
  applications: Applications = {}
): readonly Scope[] {
  const own = ports.filter(({ port }) => port.startsWith(nodePrefix(self)))
  const scopes = new Map<string, Scope>()
  for (const cards of Map.groupBy(own, ({ port }) => guestPart(port)).values()) {
    const [first, ...rest] = networks.filter(network => cards.some(({ address }) => contains(network, address)))
    if (first === undefined) continue
    const clients = cards.map(({ address }) => address)
    const [address = ''] = clients
    const application = applications[address]
    const scope: Scope = { networks: [first, ...rest], clients, ...(application !== undefined && { application }) }
    const dns = (chosen[address] ?? [])
      .map(server => (server.startsWith('127.') ? address : server)) // A guest means its own loopback.
      .filter(server => isReachable(server, scope, networks))
    const key = [...scope.networks.map(({ id }) => id), ...dns, ...visitingApplication(scope)].join()
    const known = scopes.get(key)
    scopes.set(key, { ...known, ...scope, dns, clients: [...(known?.clients ?? []), ...clients] })
  }
  return [...scopes.values()]
}

const hasGateway = ({ networks }: Scope): boolean => networks.some(({ gateway }) => gateway !== '')

/**
 * The names of a scope in the format of hosts(5).
 *
 * @param all - the networks of the cluster
 */
export function hostsFile(scope: Scope, records: readonly NameRecord[], all: readonly Network[]): string {
  const isIn = (networks: readonly Network[], address: string): boolean => networks.some(one => contains(one, address))
  const spanning = all.filter(isVxlan)
  const visible = records
    .filter(
      ({ type, address }) =>
        isIn(scope.networks, address) || (type === 'service' && hasGateway(scope) && !isIn(spanning, address))
    )
    .filter(one => !isShadowed(one, scope))
  const lines = [...Map.groupBy(visible, ({ type, name }) => `${name}.${type}.${ZONE}`)].flatMap(([full, found]) => {
    const confirmed = found.filter(({ isConfirmed }) => isConfirmed)
    return (confirmed.length > 0 ? confirmed : found).map(
      ({ type, name, address }) => `${address} ${full}${type === 'guest' ? ` ${name}` : ''}\n`
    )
  })
  return [...new Set(lines)].sort().join('')
}

/** Whether the resolver of a scope forwards to the name servers of the node. */
export const usesNodeServers = (scope: Scope): boolean => !resolverOptions(scope).includes('--no-resolv')

/** The options of dnsmasq(8) that follow from a scope. */
export function resolverOptions(scope: Scope): readonly string[] {
  const { networks, dns = [] } = scope
  // Without a gateway, no query may leave the network, because the names themselves could carry data.
  const servers =
    dns.length > 0
      ? []
      : networks.flatMap(network =>
          network.nameServers.filter(server => network.gateway !== '' || contains(network, server))
        )
  const usesNode = servers.length + dns.length === 0 && hasGateway(scope)
  return [
    '--conf-file=/dev/null',
    '--no-hosts',
    '--bind-interfaces',
    `--listen-address=${resolverAddress(networks[0])}`,
    '--cache-size=1000',
    `--local=/${GUEST_ZONE}/`,
    ...(usesNode ? [] : ['--no-resolv']),
    ...(dns.length > 0 ? ['--strict-order', ...dns.map(server => `--server=${server}`)] : []),
    // Servers that an admin has named may know more about these names, as the role `dns` does.
    ...(servers.length > 0
      ? [...new Set(servers)].map(server => `--server=${server}`)
      : [
          usesNode || dns.length > 0 ? '--domain-needed' : '--local=/#/',
          `--local=/service.${ZONE}/`,
          ...networks.map(network => `--rev-server=${subnetText(network)}`)
        ])
  ]
}

/** The network `shop.default` is `shop_default` under Compose, where it is also a domain of its containers. */
export const composeName = (network: string): string => network.replace('.', '_').replace(/\.internal$/, '')

/**
 * Options that keep queries for names such as `db.shop_default` on the node. They have no IPv6 address, so each client
 * would otherwise wait for the outside name server. A resolver that runs without these options is not restarted.
 */
export const localDomainOptions = ({ networks }: Scope): readonly string[] =>
  networks
    .filter(({ name }) => name.includes('.'))
    .map(({ name }) => composeName(name))
    .filter(domain => /^[\w-]{1,63}$/.test(domain)) // dnsmasq does not start with an invalid domain.
    .map(domain => `--local=/${domain}/`)

/** What nft(8) matches for the queries of a scope, and where they go. */
export const redirection = ({ networks, clients }: Scope, port: number): string =>
  `ip saddr { ${clients.join(', ')} } ip daddr { ${networks.map(resolverAddress).join(', ')} } ` +
  `meta l4proto { tcp, udp } th dport 53 dnat to ${resolverAddress(networks[0])}:${port}`
