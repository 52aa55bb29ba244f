/**
 * Limits what other hypervisors reach through the tunnel. It passes the routers and firewalls in front of this node, so
 * it would otherwise expose every program that listens on `[::]`.
 *
 * WireGuard admits only link-local IPv6 senders, whose packets are never forwarded, so the input hook sees them all.
 */
import { MIGRATION_PORTS, VXLAN_PORT } from '../../shared/exposure.ts'
import { tableOf } from './firewall.ts'
import type { Links } from './links.ts'
import { tunnelPrefix } from './names.ts'
import { PROBE_PORT } from './resolver/scopes.ts'
import type { Ruleset } from './ruleset.ts'

export interface FilterState {
  readonly cluster: string
  /** Where this node serves images and disks; 0 while it does not. */
  readonly transferPort: number
}

const deleteRules = (cluster: string): readonly string[] => [
  `add table ip6 ${tableOf(cluster)}`,
  `delete table ip6 ${tableOf(cluster)}`
]

/** The rules track no connections, so transfers that began before them go on. */
function filterRules({ cluster, transferPort }: FilterState): readonly string[] {
  const table = `ip6 ${tableOf(cluster)}`
  const tcpPorts = [PROBE_PORT, MIGRATION_PORTS.join('-'), ...(transferPort === 0 ? [] : [transferPort])]
  const rules = [
    `iifname != "${tunnelPrefix(cluster)}*" accept`,
    `udp dport ${VXLAN_PORT} accept`,
    'frag frag-off != 0 accept', // The first fragment has the port, and decides for the packet.
    'tcp flags & (syn | ack) != syn accept', // These segments cannot open a connection.
    ...tcpPorts.map(port => `tcp dport ${port} accept`),
    'icmpv6 type { destination-unreachable, echo-request, echo-reply } accept',
    'drop'
  ]
  return [
    ...deleteRules(cluster),
    `add table ${table}`,
    `add chain ${table} tunnel { type filter hook input priority filter; policy accept; }`,
    ...rules.map(rule => `add rule ${table} tunnel ${rule}`)
  ]
}

/** Its calls must not overlap. */
export class TunnelFilter {
  readonly #rules: Ruleset
  readonly #state: () => FilterState
  /** The script that is known to be in place. */
  #applied: string | null = null
  /** A node that never had a tunnel needs neither root nor nft. */
  #hasHadTunnel = false

  constructor(rules: Ruleset, state: () => FilterState) {
    this.#rules = rules
    this.#state = state
  }

  isNeededFor(links: Links): boolean {
    const prefix = tunnelPrefix(this.#state().cluster)
    return [...links.keys()].some(name => name.startsWith(prefix))
  }

  async apply(): Promise<void> {
    const script = filterRules(this.#state())
    if (script.join() === this.#applied) return
    await this.#rules.apply(script)
    this.#applied = script.join()
    this.#hasHadTunnel = true
  }

  /** Let rules that are in place follow the state. */
  async refresh(): Promise<void> {
    if (this.#applied !== null) await this.apply()
  }

  /** Make the next `apply` write the rules again, because another program may have removed them. */
  invalidate(): void {
    this.#applied = null
  }

  /** Call this before and after the tunnel is deleted. The rules may be those of an earlier process. */
  async removeAfterTunnel(links: Links): Promise<void> {
    const hadTunnel = this.#hasHadTunnel
    this.#hasHadTunnel = this.isNeededFor(links)
    if (!hadTunnel || this.#hasHadTunnel) return
    this.invalidate()
    await this.#rules.apply(deleteRules(this.#state().cluster))
  }
}
