/**
 * Encryption of secrets: AES-256-GCM with a random nonce for each value (NIST SP 800-38D, 8.2.2).
 *
 * Name and version are authenticated, so no value can be passed off as another one. A value that was encrypted twice
 * differs, so the log does not show that two secrets are equal.
 */
import { createCipheriv, createDecipheriv, hash, randomBytes } from 'node:crypto'

const ALGORITHM = 'aes-256-gcm'
export const KEY_BYTES = 32
const NONCE_BYTES = 12
const TAG_BYTES = 16

/** What a value belongs to. */
export interface SealedFor {
  readonly name: string
  readonly version: number
}

export const createKey = (): Buffer => randomBytes(KEY_BYTES)

/** The public ID of a key. Keys are random, so it tells nothing about them. */
export const keyId = (key: Uint8Array): string =>
  hash('sha256', Buffer.concat([Buffer.from('hivemind secrets\n'), key]), 'hex').slice(0, 32)

const context = ({ name, version }: SealedFor): Buffer => Buffer.from(JSON.stringify([name, version]))

/** @returns nonce, encrypted value and tag, in base64 */
export function seal(key: Uint8Array, value: Uint8Array, owner: SealedFor): string {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(ALGORITHM, key, nonce, { authTagLength: TAG_BYTES }).setAAD(context(owner))
  return Buffer.concat([nonce, cipher.update(value), cipher.final(), cipher.getAuthTag()]).toString('base64')
}

/** @returns null when the text was not made with this key for this owner */
export function unseal(key: Uint8Array, sealed: string, owner: SealedFor): Buffer | null {
  const bytes = Buffer.from(sealed, 'base64')
  if (bytes.length < NONCE_BYTES + TAG_BYTES) return null
  const decipher = createDecipheriv(ALGORITHM, key, bytes.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES })
    .setAAD(context(owner))
    .setAuthTag(bytes.subarray(-TAG_BYTES))
  const value = decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES))
  try {
    return Buffer.concat([value, decipher.final()])
  } catch {
    return null
  }
}
