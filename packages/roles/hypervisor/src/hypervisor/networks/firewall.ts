/**
 * The rules for nft(8) that all nodes have, in tables of our own. Every script is safe to repeat. Pure.
 *
 * A guest can send only from its own addresses, uses the gateway of its own node, and reaches the outside with the
 * address of that node. A node routes, and has an address in every network, so further rules keep the networks apart:
 * plain networks with a gateway reach each other unless they are `isolated`, and all others are on their own.
 *
 * `node-rules.ts` has the rules for resolvers and published ports, and `forwarding.ts` those for other hosts' traffic.
 * With br_netfilter, frames that only cross a bridge pass the hooks for routing too.
 */

import { VXLAN_PORT } from '../../shared/exposure.ts'
import { LINK_LOCAL, subnetText } from '../../shared/network.ts'
import type { GuestLink } from '../driver.ts'
import type { Links } from './links.ts'
import { clusterPrefix, type GuestPort } from './names.ts'
import { GATEWAY_MAC, type LocalNetwork } from './plan.ts'
import { RESOLVER_PORTS } from './resolver/scopes.ts'
import { COUNTER_PRIORITIES, counterName, FLOWS, type Flow } from './watch/drops.ts'

/**
 * Masquerading keeps a guest's source port if it can. Our own ports are remapped, or the guest would receive what other
 * nodes send to this one.
 */
const MASQUERADES = [`udp sport { ${VXLAN_PORT}, 7400-7499 } masquerade to :32768-60999`, 'masquerade']

export const tableOf = (cluster: string): string => `hivemind-${clusterPrefix(cluster)}`
const hairpinOf = (table: string, port: string): string => `element bridge ${table} hairpins { "${port}" . "${port}" }`

/** The rules of each port are in a chain of its own, so that guests do not wait for each other. */
function bridgeRules(cluster: string): readonly string[] {
  const table = tableOf(cluster)
  const between = `"${clusterPrefix(cluster)}x*"`
  return [
    `add table bridge ${table}`,
    `add map bridge ${table} ports { type ifname : verdict; }`,
    `add set bridge ${table} hairpins { type ifname . ifname; }`,
    `add chain bridge ${table} arriving { type filter hook prerouting priority -300; policy accept; }`,
    `add chain bridge ${table} crossing { type filter hook forward priority 0; policy accept; }`,
    `flush chain bridge ${table} arriving`,
    `flush chain bridge ${table} crossing`,
    `add rule bridge ${table} arriving iifname vmap @ports`,
    `add rule bridge ${table} arriving iifname ${between} ether saddr ${GATEWAY_MAC} drop`,
    `add rule bridge ${table} crossing oifname ${between} ether saddr ${GATEWAY_MAC} drop`,
    // A guest that hears its own broadcasts may think that another one has its address.
    `add rule bridge ${table} crossing meta pkttype { broadcast, multicast } iifname . oifname @hairpins drop`
  ]
}

export function networkRules(cluster: string, networks: readonly LocalNetwork[]): readonly string[] {
  const table = tableOf(cluster)
  const routed = networks.filter(({ network: { gateway } }) => gateway !== '')
  return [
    ...bridgeRules(cluster),
    `add table ip ${table}`,
    `add chain ip ${table} leaving { type nat hook postrouting priority srcnat; policy accept; }`,
    `flush chain ip ${table} leaving`,
    // With br_netfilter, frames on their way through the bridge to the gateway pass these hooks too. They must not be
    // tracked there, or the decision about their source address falls before they are routed.
    `add chain ip ${table} bridged { type filter hook prerouting priority raw; policy accept; }`,
    `flush chain ip ${table} bridged`,
    `add rule ip ${table} bridged iifname "${clusterPrefix(cluster)}b*" ether daddr ${GATEWAY_MAC} notrack`,
    ...routed.flatMap(({ network }) =>
      MASQUERADES.map(
        rule =>
          `add rule ip ${table} leaving ip saddr ${subnetText(network)} oifname != "${clusterPrefix(cluster)}*" ${rule}`
      )
    ),
    ...isolationRules(table, cluster, networks),
    ...counterRules(table, cluster, networks)
  ]
}

/** A guest's MAC and address are stored as the alias of its port, because guests outlive this process and the rules. */
export const aliasOf = (cluster: string, { mac, address }: Pick<GuestLink, 'mac' | 'address'>): string =>
  `${clusterPrefix(cluster)}/${mac}/${address}`

export const guestPorts = (cluster: string, links: Links): readonly GuestPort[] =>
  [...links.values()].flatMap(({ ifname, ifalias = '' }) => {
    const [prefix, mac = '', address = ''] = ifalias.split('/')
    return prefix === clusterPrefix(cluster) ? [{ port: ifname, mac, address }] : []
  })

export const guestRules = (cluster: string, ports: readonly GuestPort[]): readonly string[] => [
  ...bridgeRules(cluster),
  ...ports.flatMap(port => portRules(tableOf(cluster), port))
]

/**
 * Like `guestRules`, but also drops the rules of ports that are gone. A script is atomic, so no rule is ever missing.
 */
export const replaceGuestRules = (cluster: string, ports: readonly GuestPort[]): readonly string[] => [
  `add table bridge ${tableOf(cluster)}`,
  `delete table bridge ${tableOf(cluster)}`,
  ...guestRules(cluster, ports)
]

/**
 * A guest sends only from its own MAC and address. Before it has an address, it may probe for it from 0.0.0.0. IPv6 is
 * dropped, because a guest could tell all others that it is their router. QEMU announces a guest that has moved with
 * RARP (0x8035).
 */
function portRules(table: string, { port, mac, address }: GuestPort): readonly string[] {
  const others = `!= { ${address}, 0.0.0.0 } drop`
  return [
    `add chain bridge ${table} ${port}`,
    `flush chain bridge ${table} ${port}`,
    `add rule bridge ${table} ${port} ether saddr != ${mac} drop`,
    `add rule bridge ${table} ${port} ether type != { ip, arp, 0x8035 } drop`,
    `add rule bridge ${table} ${port} arp saddr ip ${others}`,
    `add rule bridge ${table} ${port} ip saddr ${others}`,
    `add element bridge ${table} ports { "${port}" : jump ${port} }`,
    `add ${hairpinOf(table, port)}`
  ]
}

export function deleteGuestRules(cluster: string, port: string): readonly string[] {
  const table = tableOf(cluster)
  // What does not exist cannot be deleted, so it is made first.
  return [
    ...bridgeRules(cluster),
    `add chain bridge ${table} ${port}`,
    `flush chain bridge ${table} ${port}`,
    `add element bridge ${table} ports { "${port}" : jump ${port} }`,
    `delete element bridge ${table} ports { "${port}" }`,
    `delete chain bridge ${table} ${port}`,
    `add ${hairpinOf(table, port)}`,
    `delete ${hairpinOf(table, port)}`
  ]
}

/** Remove all rules, when no network is left. */
export const deleteNetworkRules = (cluster: string): readonly string[] =>
  ['bridge', 'ip'].flatMap(family => [
    `add table ${family} ${tableOf(cluster)}`,
    `delete table ${family} ${tableOf(cluster)}`
  ])

/**
 * The metadata services of clouds. They would take a guest for its node, and give it the node's credentials. The single
 * addresses are those of Alibaba and Azure.
 */
const METADATA = `{ ${LINK_LOCAL}, 100.100.100.200, 168.63.129.16 }`

const devicesOf = (networks: readonly LocalNetwork[]): string =>
  networks.map(({ devices: { bridge, gateway } }) => `"${bridge}", "${gateway}"`).join(', ')

const reachesOtherNetworks = ({ network: { gateway, encrypted, isolated } }: LocalNetwork): boolean =>
  gateway !== '' && encrypted !== true && isolated !== true

/** Clouds have their name and time servers at the same addresses. */
const metadataRules = (ours: string): readonly string[] => [
  `iifname ${ours} ip daddr ${METADATA} meta l4proto . th dport { tcp . 53, udp . 53, udp . 123 } accept`,
  `iifname ${ours} ip daddr ${METADATA} drop`
]

/**
 * A sealed network may reach only the resolver on its node. The node's balancer listens in that network too, and leads
 * to every route. The node's firewall may redirect other ports to it, so the rule also checks the resolver's ports.
 */
const sealedRules = (one: LocalNetwork): readonly string[] =>
  [`ct status dnat meta l4proto { tcp, udp } th dport ${RESOLVER_PORTS.join('-')} accept`, 'drop'].map(
    rule => `iifname { ${devicesOf([one])} } ${rule}`
  )

/**
 * Drop traffic from networks that were removed or have lost their tunnel. Their guests stay connected, and the network
 * may have been sealed.
 */
const strayRule = (ours: string, networks: readonly LocalNetwork[]): string =>
  `iifname ${ours}${networks.length === 0 ? '' : ` iifname != { ${devicesOf(networks)} }`} drop`

/** @param table - of the family `ip` */
function isolationRules(table: string, cluster: string, networks: readonly LocalNetwork[]): readonly string[] {
  const ours = `"${clusterPrefix(cluster)}*"`
  const routed = networks.filter(({ network }) => network.gateway !== '')
  const withoutGateway = networks.filter(one => !routed.includes(one))
  const open = networks.filter(reachesOtherNetworks)
  // A VXLAN accepts frames from any sender, so a guest could put frames into any network.
  const noVxlan = `iifname ${ours} udp dport ${VXLAN_PORT} drop`
  const chain = (name: string, hook: string, rules: readonly string[]): readonly string[] => [
    `add chain ip ${table} ${name} { type filter hook ${hook} priority filter; policy accept; }`,
    `flush chain ip ${table} ${name}`,
    ...rules.map(rule => `add rule ip ${table} ${name} ${rule}`)
  ]
  return [
    ...chain('routed', 'forward', [
      ...networks.map(one => `iifname { ${devicesOf([one])} } oifname { ${devicesOf([one])} } accept`),
      noVxlan,
      // This cannot depend on the state of the connection, because the other guest's node routes the answers.
      ...(open.length < 2 ? [] : [`iifname { ${devicesOf(open)} } oifname { ${devicesOf(open)} } accept`]),
      ...withoutGateway.map(one => `iifname { ${devicesOf([one])} } drop`),
      'ct state established,related accept',
      'ct status dnat accept', // A published port.
      `oifname ${ours} drop`,
      ...metadataRules(ours),
      ...routed.map(one => `iifname { ${devicesOf([one])} } accept`),
      `iifname ${ours} drop`
    ]),
    ...chain('local', 'input', [
      noVxlan,
      'ct state established,related accept',
      ...withoutGateway.filter(({ network }) => network.sealed).flatMap(sealedRules),
      'ct status dnat accept', // A guest with several networks has one resolver for all of them.
      strayRule(ours, networks),
      ...networks.flatMap(one => {
        const destination = `ip daddr ${subnetText(one.network)}`
        const from = `{ "lo", ${devicesOf(reachesOtherNetworks(one) ? open : [one])} }`
        return [`${destination} iifname ${from} accept`, `${destination} ct state new drop`]
      }),
      ...metadataRules(ours) // A proxy for that service may listen on the node.
    ])
  ]
}

/** The counters of `watch/drops.ts`. They skip established connections, which most firewalls let through. */
function counterRules(table: string, cluster: string, networks: readonly LocalNetwork[]): readonly string[] {
  const ours = `"${clusterPrefix(cluster)}*"`
  const routed = networks.filter(({ network }) => network.gateway !== '')
  const bridges = networks.map(({ devices: { bridge } }) => `"${bridge}" . "${bridge}"`)
  return Object.entries(COUNTER_PRIORITIES).flatMap(([side, priority]) => {
    const count = (flow: Flow): string => `counter name "${counterName(flow, side)}"`
    const chain = (hook: string, rules: readonly string[]): readonly string[] => [
      `add chain ip ${table} ${side}-${hook} { type filter hook ${hook} priority ${priority}; policy accept; }`,
      `flush chain ip ${table} ${side}-${hook}`,
      ...['ct state established,related,invalid accept', ...rules].map(
        rule => `add rule ip ${table} ${side}-${hook} ${rule}`
      )
    ]
    return [
      ...FLOWS.map(flow => `add counter ip ${table} ${counterName(flow, side)}`),
      ...chain('forward', [
        `udp dport ${VXLAN_PORT} accept`,
        `ip daddr ${METADATA} accept`, // Our own rules drop these.
        ...(bridges.length === 0 ? [] : [`iifname . oifname { ${bridges.join(', ')} } ${count('inside')}`]),
        ...(routed.length === 0 ? [] : [`iifname { ${devicesOf(routed)} } oifname != "hn*" ${count('outside')}`])
      ]),
      ...chain('input', [`iifname ${ours} ct status dnat udp dport ${RESOLVER_PORTS.join('-')} ${count('resolver')}`])
    ]
  })
}
