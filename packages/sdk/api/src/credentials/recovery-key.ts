/**
 * Recovery keys: the key that encrypts the cluster's secrets, as text that a person can store. The text is `hmr_` and
 * the base64url of a checksum and the key.
 */
import { randomBytes, sha256 } from './crypto.ts'

const PREFIX = 'hmr_'
const KEY_BYTES = 32
const CHECKSUM_BYTES = 4

export const encodeRecoveryKey = (key: Uint8Array): string =>
  PREFIX + Buffer.concat([checksum(key), key]).toString('base64url')

/** A key for `secret-rotate`, which the caller can keep before the cluster uses it. */
export const newRecoveryKey = (): string => encodeRecoveryKey(randomBytes(KEY_BYTES))

/**
 * White space is ignored, because pasted keys may have line breaks.
 *
 * @returns the key, or a message that says why the text is invalid; the message never contains the key
 */
export function parseRecoveryKey(text: string): Buffer | string {
  const dense = text.replace(/\s+/g, '')
  if (!dense.startsWith(PREFIX)) return `it does not start with ${PREFIX}`
  const bytes = Buffer.from(dense.slice(PREFIX.length), 'base64url')
  const key = bytes.subarray(CHECKSUM_BYTES)
  if (key.length !== KEY_BYTES) return `it has ${dense.length} characters, expected 52`
  return checksum(key).equals(bytes.subarray(0, CHECKSUM_BYTES)) ? key : 'its checksum is wrong'
}

const checksum = (key: Uint8Array): Buffer => sha256(key).subarray(0, CHECKSUM_BYTES)
