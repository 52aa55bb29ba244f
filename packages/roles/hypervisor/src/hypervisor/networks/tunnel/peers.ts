/**
 * Plans the peers of the WireGuard device, and where their packets are sent. Pure.
 *
 * WireGuard answers to the address from which a peer's last authentic packet came. Behind NAT, only that endpoint
 * works, so it is kept. Two nodes behind different routers send to each other's router, which opens both unless they
 * choose a new port for each destination (UDP hole punching, RFC 5128 3.3).
 */
import { createHash } from 'node:crypto'

/** The UDP port between hypervisors. */
export const WIREGUARD_PORT = 7_457
/** It keeps the router's mapping, and is also how long peers take to learn a new address of the router. */
const KEEPALIVE_SECONDS = 5

/** Which address of a peer is tried next. */
export type Attempt = 'advertised' | 'observed'

/** Another node. Its key is unknown while its role does not run. */
export interface TunnelPeer {
  readonly node: string
  readonly publicKey: string | undefined
  /** The IPv4 address that it advertises; none if that is unknown, or is also an address of this node. */
  readonly host: string | undefined
  /** The address and port of its router, unless this node shares that router. */
  readonly observed?: string | undefined
  /** Set while probes get no answer from it. */
  readonly attempt?: Attempt | undefined
  /** Whether `host` is new. Packets from the former address must not lead the tunnel back there. */
  readonly isHostNew: boolean
}

/** A peer as the device has it. */
export interface DevicePeer {
  readonly publicKey: string
  readonly endpoint: string | undefined
  readonly allowedIps: readonly string[]
  readonly hasSession: boolean
  readonly keepaliveSeconds: number
}

/**
 * A node's address is derived from its key, so it needs no assignment. No group has a leading zero, which the kernel
 * would omit.
 */
export function addressOf(publicKey: string): string {
  const hash = createHash('sha256').update(publicKey).digest()
  return `fe80::${[0, 2, 4, 6].map(at => (hash.readUInt16BE(at) | 0x1000).toString(16)).join(':')}`
}

/** The device outlives the role and has no names for peers, so an unused address records whose key a peer has. */
const labelOf = (node: string): string => `${addressOf(`node ${node}`)}/128`

const hostOf = (peer: DevicePeer): string | undefined => peer.endpoint?.split(':')[0]

/** Up to release 0.1.4, peers had no label. */
const lastKeyOf = ({ node, host }: TunnelPeer, present: readonly DevicePeer[]): string | undefined => {
  const label = labelOf(node)
  return present.find(one => (one.allowedIps.length > 1 ? one.allowedIps.includes(label) : hostOf(one) === host))
    ?.publicKey
}

export function chooseEndpoint(peer: TunnelPeer, present: DevicePeer | undefined): string | undefined {
  const { host, observed, attempt, isHostNew } = peer
  const advertised = host === undefined ? observed : `${host}:${WIREGUARD_PORT}`
  if (present?.endpoint === undefined) return advertised
  if (observed !== undefined) return attempt === undefined ? present.endpoint : { advertised, observed }[attempt]
  return present.hasSession && (!isHostNew || hostOf(present) === host) ? present.endpoint : advertised
}

/**
 * Make exactly these nodes the peers. A node whose key is unknown keeps its last key, because its guests still run.
 *
 * @returns the arguments for `wg set`, and the key of each node
 */
export function planPeers(peers: readonly TunnelPeer[], present: readonly DevicePeer[], isBehindNat: boolean) {
  const known = peers.flatMap(peer => {
    const key = peer.publicKey ?? lastKeyOf(peer, present)
    return key === undefined ? [] : { ...peer, key }
  })
  // Nodes that share a network namespace have one key.
  const wanted = Map.groupBy(known, ({ key }) => key)
  const byKey = new Map(present.map(one => [one.publicKey, one]))
  const keepaliveSeconds = isBehindNat ? KEEPALIVE_SECONDS : 0
  const changes = [...wanted].flatMap(([key, nodes]) => {
    const found = byKey.get(key)
    const endpoint = nodes[0] && chooseEndpoint(nodes[0], found)
    const allowedIps = [`${addressOf(key)}/128`, ...nodes.map(({ node }) => labelOf(node))].sort().join()
    const settings = [
      ...(endpoint === undefined || endpoint === found?.endpoint ? [] : ['endpoint', endpoint]),
      ...(allowedIps === found?.allowedIps.toSorted().join() ? [] : ['allowed-ips', allowedIps]),
      ...(keepaliveSeconds === (found?.keepaliveSeconds ?? 0) ? [] : ['persistent-keepalive', String(keepaliveSeconds)])
    ]
    return settings.length === 0 ? [] : ['peer', key, ...settings]
  })
  const removals = [...byKey.keys()].filter(key => !wanted.has(key)).flatMap(key => ['peer', key, 'remove'])
  return { changes: [...removals, ...changes], keys: new Map(known.map(({ node, key }) => [node, key])) }
}
