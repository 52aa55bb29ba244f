/**
 * Turns on IPv4 forwarding, which guests need. The kernel then forwards for every host, so if we have turned it on, a
 * filter drops what would not have been forwarded without us. Forwarding of IPv6 is never turned on.
 *
 * Whether we or another program turned it on is recorded as a chain of nftables. Like the setting itself, a chain
 * belongs to the network namespace, outlives the role, and ends with a reboot.
 */
import { isNetworkDevice } from '../../shared/network.ts'
import { type Links, listChains, readIpv4Sysctl, writeIpv4Sysctl } from './links.ts'
import type { Ruleset } from './ruleset.ts'

const TABLE = 'hivemind-forwarding'
/** The chain that exists says who has turned forwarding on. Ours has the filter, and the other one is empty. */
const CHAINS = { us: 'strangers', others: 'forwarded-before' } as const

/** `unknown` after an earlier release, which noted nothing. Such a node may be a router, so it is left alone. */
type Owner = keyof typeof CHAINS | 'unknown'

/** Bridges with a port that leads out of this machine. The others have the guests of Docker, libvirt and the like. */
const outerBridges = (links: Links): ReadonlySet<string> =>
  new Set(
    [...links.values()]
      .filter(({ linkinfo }) => linkinfo?.info_kind !== 'veth' && linkinfo?.info_kind !== 'tun')
      .flatMap(({ master = '' }) => (links.get(master)?.linkinfo?.info_kind === 'bridge' ? [master] : []))
      .filter(bridge => !isNetworkDevice(bridge))
  )

/** The filter. It lets the guests of Docker or libvirt pass, which must work as if these had turned forwarding on. */
const transitFilterRules = (links: Links): readonly string[] => [
  `add chain ip ${TABLE} ${CHAINS.us} { type filter hook forward priority filter; policy drop; }`,
  `flush chain ip ${TABLE} ${CHAINS.us}`,
  ...[
    'iifname "hn*" accept',
    'oifname "hn*" accept', // The table of their cluster decides.
    'ct state established,related accept',
    'ct status dnat accept',
    // With br_netfilter, frames that only cross a bridge pass this hook too.
    ...[...outerBridges(links)].flatMap(name => [
      `iifname "${name}" oifname "${name}" accept`,
      `iifname "${name}" drop`
    ]),
    'meta iifkind "bridge" accept'
  ].map(rule => `add rule ip ${TABLE} ${CHAINS.us} ${rule}`)
]

export class Forwarding {
  readonly #rules: Ruleset
  /** The owner is also kept in memory, in case a firewall removes the chain. */
  #owner: Owner | null = null
  #isNeeded = false

  constructor(rules: Ruleset) {
    this.#rules = rules
  }

  /** Whether we may have turned forwarding on, and do not filter. */
  get isUnfiltered(): boolean {
    return this.#isNeeded && this.#owner === 'unknown'
  }

  /**
   * Call it before the devices of a network are made, and before forwarding is turned on.
   *
   * @param isNeeded - whether a network has a gateway
   */
  async prepare(links: Links, isNeeded: boolean): Promise<void> {
    this.#isNeeded = isNeeded
    // Read the setting before the chain: another node in the same namespace writes them in the opposite order.
    const isOn = (await readIpv4Sysctl('ip_forward')) !== 0
    const noted = await readOwner()
    // Our devices without a chain mean that hivemind has run here before, and may have turned forwarding on.
    const found = [...links.keys()].some(isNetworkDevice) ? 'unknown' : 'others'
    const owner = !isOn && isNeeded ? 'us' : (noted ?? this.#owner ?? (isOn ? found : 'others'))
    this.#owner = owner
    if (owner === 'unknown') return
    const rules = owner === 'us' ? transitFilterRules(links) : [`add chain ip ${TABLE} ${CHAINS.others}`]
    await this.#rules.apply([`add table ip ${TABLE}`, ...rules])
  }

  /**
   * Call this when the last network is gone. Forwarding and its filter stay while the guests of any bridge may depend
   * on them.
   */
  async release(links: Links): Promise<void> {
    this.#isNeeded = false
    const isOurs = ((await readOwner()) ?? this.#owner) === 'us'
    const bridges = [...links.values()].filter(({ linkinfo }) => linkinfo?.info_kind === 'bridge')
    if (bridges.some(({ ifname }) => isOurs || isNetworkDevice(ifname))) return
    if (isOurs) await writeIpv4Sysctl('ip_forward', 0)
    await this.#rules.apply([`add table ip ${TABLE}`, `delete table ip ${TABLE}`])
    this.#owner = null
  }
}

async function readOwner(): Promise<Owner | undefined> {
  const chains = await listChains(TABLE)
  return (['us', 'others'] as const).find(owner => chains.includes(CHAINS[owner]))
}
