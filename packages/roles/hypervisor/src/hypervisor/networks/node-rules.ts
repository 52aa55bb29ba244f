/**
 * Rules for nft(8) that lead to what only this node has: its resolvers, and the published ports of its guests. Nodes
 * that share a network namespace have a table each. Pure.
 */
import { resolverAddress, subnetText } from '../../shared/network.ts'
import { clusterPrefix, nodePrefix } from './names.ts'
import type { LocalNetwork } from './plan.ts'
import { closedRule, type Forward, forwardRule } from './published-ports.ts'
import type { Resolver } from './resolver/resolvers.ts'
import { RESOLVER_PORTS, redirection } from './resolver/scopes.ts'

export interface NodeTargets {
  readonly networks: readonly LocalNetwork[]
  readonly resolvers: readonly Resolver[]
  readonly forwards: readonly Forward[]
}

export const ownerName = (cluster: string, self: string): string => `${clusterPrefix(cluster)}-${nodePrefix(self)}`

export const deleteNodeRules = (owner: string): readonly string[] => [
  `add table ip hivemind-${owner}`,
  `delete table ip hivemind-${owner}`
]

/** The rules replace the whole table atomically. */
export function nodeRules(owner: string, { networks, resolvers, forwards }: NodeTargets): readonly string[] {
  const table = `ip hivemind-${owner}`
  const removal = deleteNodeRules(owner)
  if (resolvers.length + forwards.length === 0) return removal
  const chain = (name: string, hook: string, rules: readonly string[]): readonly string[] => [
    `add chain ${table} ${name} { ${hook}; policy accept; }`,
    ...rules.map(rule => `add rule ${table} ${name} ${rule}`)
  ]
  const published = forwards.filter(({ isClosed }) => isClosed !== true).map(forwardRule)
  // The UDP ports of stopped guests reject packets. Otherwise conntrack would keep delivering a sender's packets to the
  // node itself after the guest has started. See `closedPorts`.
  const closed = forwards.filter(({ isClosed }) => isClosed).map(closedRule)
  return [
    ...removal,
    `add table ${table}`,
    ...chain('arriving', 'type nat hook prerouting priority dstnat', [
      ...resolvers.map(({ scope, port }) => `iifname "hn*" ${redirection(scope, port)}`),
      ...published
    ]),
    ...chain('own', 'type nat hook output priority -100', published),
    ...['input', 'output'].flatMap(hook => chain(`closed-${hook}`, `type filter hook ${hook} priority filter`, closed)),
    // Hairpin NAT: a guest would otherwise answer its neighbour directly, which expects the answer from the node.
    ...chain(
      'returning',
      'type nat hook postrouting priority srcnat',
      networks.map(
        ({ network, devices }) =>
          `ct status dnat ip saddr ${subnetText(network)} oifname "${devices.bridge}" masquerade`
      )
    ),
    // Guests may not pick a resolver by its port, because that of another scope knows the names of other networks.
    ...chain(
      'local',
      'type filter hook input priority filter',
      networks.map(
        ({ network }) =>
          `ip daddr ${resolverAddress(network)} meta l4proto { tcp, udp } th dport ${RESOLVER_PORTS.join('-')} ` +
          'ct status ! dnat drop'
      )
    )
  ]
}
