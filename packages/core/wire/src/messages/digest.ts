/** The signed digest that a new member starts from (proto/join.proto), and the bytes that are signed. */
import { LIMITS } from '@hivemind/base'
import type { Digest, PeerAddress, SignedDigest, StatePoint } from '@hivemind/kernel'
import { BOUNDS } from '../bounds.ts'
import { cluster, count, epochField, fixedBytes, indexField, list, node, required, text, voters } from '../fields.ts'
import { hivemind } from '../generated/messages.js'
import { encodedBytes } from '../protobuf.ts'

/** Separates signatures of digests from all others. */
const DOMAIN = new TextEncoder().encode('hivemind digest 1\n')

/**
 * The bytes to sign. Two digests have the same bytes only if they are equal.
 *
 * @throws {HivemindError} HIVE_WIRE_TOO_LARGE
 */
export function digestBytes(digest: Digest): Uint8Array {
  const body = encodedBytes('digest', hivemind.Digest.encode(fromDigest(digest)), BOUNDS.joinReplyBytesMax)
  const bytes = new Uint8Array(DOMAIN.length + body.length)
  bytes.set(DOMAIN)
  bytes.set(body, DOMAIN.length)
  return bytes
}

export const fromSignedDigest = ({ digest, signer, signature }: SignedDigest): hivemind.SignedDigest.$Properties => ({
  digest: fromDigest(digest),
  signer,
  signature
})

/** @throws {HivemindError} HIVE_WIRE_* */
export const toSignedDigest = (raw: hivemind.SignedDigest.$Properties): SignedDigest => ({
  digest: toDigest(required(raw.digest, 'digest')),
  signer: node(raw.signer, 'signer'),
  signature: fixedBytes(raw.signature, 'signature', BOUNDS.signatureBytes)
})

const fromDigest = ({ state, ...digest }: Digest): hivemind.Digest.$Properties => ({
  ...digest,
  ...(state === undefined ? {} : { state: { index: state.index, hash: state.hash } }),
  voters: [...digest.voters],
  peers: fromPeers(digest.peers)
})

export const fromPeers = (peers: readonly PeerAddress[]): hivemind.PeerAddress.$Properties[] =>
  peers.map(({ id, name, addresses }) => ({ id, name, addresses: [...addresses] }))

const toDigest = (raw: hivemind.Digest.$Properties): Digest => ({
  cluster: cluster(raw.cluster, 'digest cluster'),
  clusterName: text(raw.clusterName, 'digest cluster name', LIMITS.nameBytesMax),
  lineage: count(raw.lineage, 'digest lineage'),
  epoch: epochField(raw.epoch, 'digest epoch'),
  index: indexField(raw.index, 'digest index'),
  member: node(raw.member, 'digest member'),
  voters: voters(raw.voters, 'digest voters'),
  peers: toPeers(raw.peers, 'digest peers'),
  ...(raw.state == null ? {} : { state: toPoint(raw.state) })
})

const HASH_DIGITS = 16

const toPoint = (raw: hivemind.StatePoint.$Properties): StatePoint => ({
  index: indexField(raw.index, 'digest state index'),
  hash: text(raw.hash, 'digest state hash', HASH_DIGITS, HASH_DIGITS)
})

const toPeer = (raw: hivemind.PeerAddress.$Properties): PeerAddress => ({
  id: node(raw.id, 'peer id'),
  name: text(raw.name, 'peer name', LIMITS.nameBytesMax),
  addresses: addresses(raw.addresses)
})

export const toPeers = (raw: readonly hivemind.PeerAddress.$Properties[] | null | undefined, what: string) =>
  list(raw, what, BOUNDS.digestPeersMax, toPeer)

/** The addresses of a peer, as `host:port`. */
export const addresses = (raw: readonly string[] | null | undefined): string[] =>
  list(raw, 'addresses', LIMITS.addressesMax, address => text(address, 'address', LIMITS.addressBytesMax, 1))
