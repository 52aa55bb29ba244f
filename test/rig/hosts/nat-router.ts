/**
 * The rules of a router between a private network (`br0`) and the public one (`eth0`), for a `Network`. Its behaviours
 * are those of RFC 4787. No router hairpins: a host behind it cannot reach the router's own public address.
 */

export interface Router {
  /** The hosts behind it. */
  readonly hosts: readonly string[]
  /**
   * By default it masquerades, and keeps a source port that is free. With `random-ports`, each flow gets another port.
   * With `one-to-one`, its only host can be dialled at the public address, as in many clouds.
   */
  readonly kind?: 'random-ports' | 'one-to-one'
  /** The first three numbers of its private addresses, such as `192.168.1`. By default each router has its own. */
  readonly subnet?: string
}

/** After this time without a packet, a router forgets a flow. */
export const IDLE_FLOW_SECONDS = 30

/** Files below `/proc/sys/net`, and their values. */
export const ROUTER_SETTINGS = {
  'ipv4/ip_forward': 1,
  'netfilter/nf_conntrack_udp_timeout': IDLE_FLOW_SECONDS,
  'netfilter/nf_conntrack_udp_timeout_stream': IDLE_FLOW_SECONDS,
  'netfilter/nf_conntrack_tcp_timeout_established': IDLE_FLOW_SECONDS,
  // Linux would otherwise take a forgotten connection up again at its next packet.
  'netfilter/nf_conntrack_tcp_loose': 0
} as const

/** @returns a script for `nft`. What the router does not pass on vanishes without an answer. */
export function routerRules({ kind }: Router, firstHostIp: string): string {
  return `table ip router {
    chain arriving {
      type nat hook prerouting priority dstnat
      ${kind === 'one-to-one' ? `iifname eth0 dnat to ${firstHostIp}` : ''}
    }
    chain leaving {
      type nat hook postrouting priority srcnat
      oifname eth0 masquerade ${kind === 'random-ports' ? 'fully-random' : ''}
    }
    chain passing {
      type filter hook forward priority filter; policy drop
      iifname br0 oifname br0 accept
      ct state established,related accept
      ct state new iifname br0 accept
      ct status dnat accept
    }
    chain own {
      type filter hook input priority filter; policy drop
    }
  }`
}
