/**
 * Encoding and signatures with JSON and HMAC, so that payloads are readable when a test fails.
 *
 * Each node signs with a key of its own and signatures are verified, so tests can forge them. Pure.
 */
import { createHmac } from 'node:crypto'
import type { NodeId } from '@hivemind/base'
import type { Envelope } from '@hivemind/control'
import type { Contents, Scope } from '@hivemind/feed'
import type { AdvertisedAddresses, Digest, SignedDigest, Tools } from '../src/index.ts'

/** A signature of an approval with the key of `signer`. */
export const signatureOf = (signer: NodeId, digest: Digest): Uint8Array =>
  new Uint8Array(createHmac('sha256', `key of ${signer}`).update(JSON.stringify(digest)).digest())

/** A signature of advertised addresses with the key of `signer`. */
export const addressesSignature = (signer: NodeId, addresses: AdvertisedAddresses): Uint8Array =>
  new Uint8Array(createHmac('sha256', `key of ${signer}`).update(JSON.stringify(addresses)).digest())

function contentsSignature (signer: NodeId, scope: Scope, { facts, ...contents }: Contents): Uint8Array {
  const rows = facts.map(({ value, ...fact }) => ({ ...fact, value: value === null ? null : [...value] }))
  const text = JSON.stringify([scope, contents, rows])
  return new Uint8Array(createHmac('sha256', `key of ${signer}`).update(text).digest())
}

const same = (one: Uint8Array, other: Uint8Array): boolean => Buffer.compare(one, other) === 0

export function decodeEnvelope (bytes: Uint8Array): Envelope | null {
  try {
    const found: unknown = JSON.parse(Buffer.from(bytes).toString('utf8'))
    return typeof found === 'object' && found !== null && 'type' in found ? found as Envelope : null
  } catch {
    return null
  }
}

export const jsonTools = (self: NodeId): Tools => ({
  encodeEnvelope: envelope => new Uint8Array(Buffer.from(JSON.stringify(envelope))),
  decodeEnvelope,
  signDigest: (digest): SignedDigest => ({ digest, signer: self, signature: signatureOf(self, digest) }),
  verifyDigest: ({ digest, signer, signature }) => same(signature, signatureOf(signer, digest)),
  signAddresses: addresses => ({ advertised: addresses, signature: addressesSignature(self, addresses) }),
  verifyAddresses: ({ advertised: addresses, signature }) =>
    same(signature, addressesSignature(addresses.member, addresses)),
  verifyRequest: ({ token }) => token?.signature !== undefined,
  feed: {
    sign: (scope, contents) => contentsSignature(self, scope, contents),
    verify: (scope, { contents, signature }) => same(signature, contentsSignature(contents.origin, scope, contents))
  }
})
