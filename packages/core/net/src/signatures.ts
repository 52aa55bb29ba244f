/** Synchronous Ed25519 signatures (RFC 8032): a step of the kernel cannot wait for a promise. */
import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from 'node:crypto'
import type { NodeId } from '@hivemind/base'
import { peerIdFromString } from '@libp2p/peer-id'
import { type Identity, privateKeyOf } from './identity.ts'

/** The DER encoding before a raw 32-byte Ed25519 key (RFC 8410). */
const PKCS8_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex')
const SPKI_PREFIX = Buffer.from('302a300506032b6570032100', 'hex')
const SEED_BYTES = 32

const keyOf = (seed: Uint8Array): KeyObject =>
  createPrivateKey({ key: Buffer.concat([PKCS8_PREFIX, seed]), format: 'der', type: 'pkcs8' })

/** The public key of a private one, which is 32 random bytes. */
export const publicKeyOf = (seed: Uint8Array): Uint8Array =>
  createPublicKey(keyOf(seed)).export({ format: 'der', type: 'spki' }).subarray(SPKI_PREFIX.length)

/** @returns a signature of 64 bytes */
export const signWith = (seed: Uint8Array, bytes: Uint8Array): Uint8Array => sign(null, bytes, keyOf(seed))

/** Returns false for a malformed key or signature. */
export function verifyWith(publicKey: Uint8Array, bytes: Uint8Array, signature: Uint8Array): boolean {
  try {
    const key = createPublicKey({ key: Buffer.concat([SPKI_PREFIX, publicKey]), format: 'der', type: 'spki' })
    return verify(null, bytes, key, signature)
  } catch {
    return false
  }
}

/** Importing a key takes longer than a signature. */
const identityKeys = new WeakMap<Identity, KeyObject>()

/** Sign with the identity key. */
export function signBytes(identity: Identity, bytes: Uint8Array): Uint8Array {
  const key = identityKeys.get(identity) ?? keyOf(privateKeyOf(identity.privateKeyBytes).raw.subarray(0, SEED_BYTES))
  identityKeys.set(identity, key)
  return sign(null, bytes, key)
}

/** Whether a node signed these bytes. Returns false for a malformed id or signature. */
export function verifySignature(id: NodeId, bytes: Uint8Array, signature: Uint8Array): boolean {
  try {
    const { publicKey } = peerIdFromString(id)
    return publicKey?.type === 'Ed25519' && verifyWith(publicKey.raw, bytes, signature)
  } catch {
    return false
  }
}
