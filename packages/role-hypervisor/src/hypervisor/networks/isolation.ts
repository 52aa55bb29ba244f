/**
 * Rules for nft(8) that keep networks apart on a node, which routes and has an address in each of them. Pure.
 *
 * With br_netfilter, frames that only cross a bridge pass these hooks too.
 */
import { VXLAN_PORT } from '../../shared/exposure.ts'
import { subnetText } from '../../shared/network.ts'
import { clusterPrefix } from './names.ts'
import type { LocalNetwork } from './plan.ts'

const devicesOf = ({ devices: { bridge, gateway } }: LocalNetwork): string => `"${bridge}", "${gateway}"`

/** @param table - of the family `ip` */
export function isolationRules (table: string, cluster: string, networks: readonly LocalNetwork[]): readonly string[] {
  const ours = `"${clusterPrefix(cluster)}*"`
  const routed = networks.filter(({ network }) => network.gateway !== '')
  const closed = networks.filter(one => !routed.includes(one))
  // A VXLAN believes whoever sends to its port, so a guest could put frames into any network.
  const noVxlan = `iifname ${ours} udp dport ${VXLAN_PORT} drop`
  const chain = (name: string, hook: string, rules: readonly string[]): readonly string[] => [
    `add chain ip ${table} ${name} { type filter hook ${hook} priority filter; policy accept; }`,
    `flush chain ip ${table} ${name}`, ...rules.map(rule => `add rule ip ${table} ${name} ${rule}`)
  ]
  return [
    ...chain('routed', 'forward', [
      ...networks.map(one => `iifname { ${devicesOf(one)} } oifname { ${devicesOf(one)} } accept`),
      noVxlan,
      ...closed.map(one => `iifname { ${devicesOf(one)} } drop`),
      'ct state established,related accept',
      'ct status dnat accept', // A published port.
      `oifname ${ours} drop`,
      ...routed.map(one => `iifname { ${devicesOf(one)} } accept`),
      `iifname ${ours} drop`
    ]),
    ...chain('local', 'input', [
      noVxlan,
      'ct status dnat accept', // A guest with several networks has one resolver for all of them.
      ...networks.map(one =>
        `ip daddr ${subnetText(one.network)} iifname != { "lo", ${devicesOf(one)} } ct state new drop`)
    ])
  ]
}
