/** The identity of a node: an Ed25519 key pair. The node's id is the libp2p PeerId, which contains the public key. */
import { HivemindError, type NodeId, nodeId } from '@hivemind/base'
import { generateKeyPair, privateKeyFromProtobuf, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import type { Ed25519PrivateKey } from '@libp2p/interface'
import { peerIdFromPrivateKey, peerIdFromString } from '@libp2p/peer-id'
import { errorOf } from './errors.ts'

export interface Identity {
  readonly id: NodeId
  /** The private key in libp2p's protobuf encoding. Secret. */
  readonly privateKeyBytes: Uint8Array
}

export async function createIdentity(): Promise<Identity> {
  return fromKey(await generateKeyPair('Ed25519'))
}

/**
 * Load a stored identity.
 *
 * @throws {HivemindError} HIVE_NET_IDENTITY when the bytes are not an Ed25519 private key
 */
export const identityFromBytes = (privateKeyBytes: Uint8Array): Identity => fromKey(privateKeyOf(privateKeyBytes))

/** Whether a text is a node id: the canonical form of an Ed25519 PeerId. */
export function isNodeId(text: string): boolean {
  try {
    const id = peerIdFromString(text)
    return id.publicKey?.type === 'Ed25519' && id.toString() === text
  } catch {
    return false
  }
}

/** Decode the key for libp2p. @throws {HivemindError} HIVE_NET_IDENTITY */
export function privateKeyOf(privateKeyBytes: Uint8Array): Ed25519PrivateKey {
  let found: string
  try {
    const key = privateKeyFromProtobuf(privateKeyBytes)
    if (key.type === 'Ed25519') return key
    found = `a key of type ${key.type}`
  } catch (error) {
    found = `${privateKeyBytes.byteLength} bytes that are not a key (${(error as Error).message})`
  }
  throw new HivemindError(errorOf('HIVE_NET_IDENTITY', `the identity holds ${found}, expected an Ed25519 private key`))
}

const fromKey = (key: Ed25519PrivateKey): Identity => ({
  id: nodeId(peerIdFromPrivateKey(key).toString()),
  privateKeyBytes: privateKeyToProtobuf(key)
})
