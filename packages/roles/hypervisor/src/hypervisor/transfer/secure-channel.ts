/**
 * TLS with a key that only the hypervisors of the cluster have, instead of certificates: TLS 1.3 with a pre-shared key
 * and a Diffie-Hellman exchange (RFC 8446, psk_dhe_ke), so that a key that leaks later opens nothing recorded before.
 */
import { hkdfSync } from 'node:crypto'
import type { TlsOptions } from 'node:tls'

const IDENTITY = 'hypervisor'
const KEY_BYTES = 32

/** A pre-shared key is tied to the hash function of the cipher suite, which is SHA-256 in these. */
const SUITES = {
  minVersion: 'TLSv1.3', maxVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256'
} as const satisfies TlsOptions

/** A key for one purpose: who learns it learns neither the secret nor other keys. */
export const deriveKey = (secret: Uint8Array, purpose: string): Buffer =>
  Buffer.from(hkdfSync('sha256', secret, '', `hivemind hypervisor: ${purpose}`, KEY_BYTES))

/** @param key - the present one; null while there is none, and then nobody is let in */
export const serverOptions = (key: () => Buffer | null): TlsOptions => ({
  ...SUITES, pskCallback: (_socket, identity) => identity === IDENTITY ? key() : null
})

export const clientOptions = (psk: Buffer) => ({
  ...SUITES,
  pskCallback: () => ({ identity: IDENTITY, psk }),
  // Only called when the server has chosen a certificate instead of the key.
  checkServerIdentity: () => new Error('the other side does not have the key of the hypervisors'),
  maxCachedSessions: 0 // Each connection proves that both sides have the present key.
})
