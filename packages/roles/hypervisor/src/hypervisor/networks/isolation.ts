/**
 * Rules for nft(8) that keep networks apart on a node, which routes and has an address in each of them. Plain networks
 * with a gateway reach each other, unless they are `isolated`; all others are on their own. Pure.
 *
 * With br_netfilter, frames that only cross a bridge pass these hooks too.
 */
import { VXLAN_PORT } from '../../shared/exposure.ts'
import { LINK_LOCAL, subnetText } from '../../shared/network.ts'
import { clusterPrefix } from './names.ts'
import type { LocalNetwork } from './plan.ts'
import { RESOLVER_PORTS } from './resolver/scopes.ts'

/**
 * Where a cloud gives its machines their user data and credentials, and would take a guest for its node. The single
 * addresses are those of Alibaba and Azure.
 */
const METADATA = `{ ${LINK_LOCAL}, 100.100.100.200, 168.63.129.16 }`

const devicesOf = (networks: readonly LocalNetwork[]): string =>
  networks.map(({ devices: { bridge, gateway } }) => `"${bridge}", "${gateway}"`).join(', ')

const isOpen = ({ network: { gateway, encrypted, isolated } }: LocalNetwork): boolean =>
  gateway !== '' && encrypted !== true && isolated !== true

/** Clouds have their name and time servers at the same addresses. */
const metadataRules = (ours: string): readonly string[] => [
  `iifname ${ours} ip daddr ${METADATA} meta l4proto . th dport { tcp . 53, udp . 53, udp . 123 } accept`,
  `iifname ${ours} ip daddr ${METADATA} drop`
]

/**
 * A balancer listens on the address that its node has there, and leads to everything with a route. The firewall of the
 * node may redirect other ports to it, so not all that is redirected is for a resolver.
 */
const sealedRules = (one: LocalNetwork): readonly string[] => [
  `ct status dnat meta l4proto { tcp, udp } th dport ${RESOLVER_PORTS.join('-')} accept`, 'drop'
].map(rule => `iifname { ${devicesOf([one])} } ${rule}`)

/** Guests stay connected to a network that was removed, or has lost its tunnel. It may have been sealed. */
const strayRule = (ours: string, networks: readonly LocalNetwork[]): string =>
  `iifname ${ours}${networks.length === 0 ? '' : ` iifname != { ${devicesOf(networks)} }`} drop`

/** @param table - of the family `ip` */
export function isolationRules (table: string, cluster: string, networks: readonly LocalNetwork[]): readonly string[] {
  const ours = `"${clusterPrefix(cluster)}*"`
  const routed = networks.filter(({ network }) => network.gateway !== '')
  const closed = networks.filter(one => !routed.includes(one))
  const open = networks.filter(isOpen)
  // A VXLAN accepts frames from any sender, so a guest could put frames into any network.
  const noVxlan = `iifname ${ours} udp dport ${VXLAN_PORT} drop`
  const chain = (name: string, hook: string, rules: readonly string[]): readonly string[] => [
    `add chain ip ${table} ${name} { type filter hook ${hook} priority filter; policy accept; }`,
    `flush chain ip ${table} ${name}`, ...rules.map(rule => `add rule ip ${table} ${name} ${rule}`)
  ]
  return [
    ...chain('routed', 'forward', [
      ...networks.map(one => `iifname { ${devicesOf([one])} } oifname { ${devicesOf([one])} } accept`),
      noVxlan,
      // Not by the state of the connection: its answers are routed by the node of the other guest.
      ...open.length < 2 ? [] : [`iifname { ${devicesOf(open)} } oifname { ${devicesOf(open)} } accept`],
      ...closed.map(one => `iifname { ${devicesOf([one])} } drop`),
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
      ...closed.filter(({ network }) => network.sealed).flatMap(sealedRules),
      'ct status dnat accept', // A guest with several networks has one resolver for all of them.
      strayRule(ours, networks),
      ...networks.flatMap(one => {
        const destination = `ip daddr ${subnetText(one.network)}`
        const from = `{ "lo", ${devicesOf(isOpen(one) ? open : [one])} }`
        return [`${destination} iifname ${from} accept`, `${destination} ct state new drop`]
      }),
      ...metadataRules(ours) // A proxy for that service may listen on the node.
    ])
  ]
}
