/**
 * The peer cache, `peers.json`: peers to contact when the log is damaged and cannot name any. The file may be damaged
 * as well, so it is validated when it is read.
 */
import { clusterId, LIMITS, nodeId } from '@hivemind/base'
import type { KnownPeer, KnownPeers, Peer } from '@hivemind/kernel'
import { isNodeId } from '@hivemind/net'

/** Enough to find the cluster. With more, the file would change often in a large cluster. */
const PEERS_MAX = 16
const TEXT_BYTES_MAX = 64 * 1024

/** Keeps peers with permanent connections, voters before others, sorted by id so that the text seldom changes. */
export function encodePeerCache (cluster: string, peers: readonly Peer[]): string {
  const byId = peers.filter(({ keep }) => keep).sort((one, other) => one.id < other.id ? -1 : 1)
  const isVoter = ({ votes }: Peer): boolean => votes === true
  const saved = [...byId.filter(isVoter), ...byId.filter(peer => !isVoter(peer))].slice(0, PEERS_MAX)
    .map(({ id, name, addresses, votes = false }) => ({ id, name, addresses, votes }))
  return `${JSON.stringify({ cluster, peers: saved })}\n`
}

/** @returns null for an invalid text, which counts as a missing file */
export function decodePeerCache (text: string): KnownPeers | null {
  if (text.length > TEXT_BYTES_MAX) return null
  try {
    const { cluster, peers } = Object(JSON.parse(text)) as { readonly cluster?: unknown, readonly peers?: unknown }
    if (typeof cluster !== 'string' || !Array.isArray(peers) || peers.length > PEERS_MAX) return null
    const read = peers.map(peerOf)
    return read.includes(null) ? null : { cluster: clusterId(cluster), peers: read.filter(peer => peer !== null) }
  } catch {
    return null
  }
}

function peerOf (value: unknown): KnownPeers['peers'][number] | null {
  const { id, name, addresses, votes } = Object(value) as Readonly<Record<keyof KnownPeer, unknown>>
  if (typeof id !== 'string' || !isNodeId(id) || !isText(name, LIMITS.nameBytesMax)) return null
  if (!Array.isArray(addresses) || addresses.length > LIMITS.addressesMax) return null
  const areValid = addresses.every(address => isText(address, LIMITS.addressBytesMax))
  return areValid ? { id: nodeId(id), name, addresses, ...typeof votes === 'boolean' && { votes } } : null
}

const isText = (value: unknown, bytesMax: number): value is string =>
  typeof value === 'string' && Buffer.byteLength(value) <= bytesMax
