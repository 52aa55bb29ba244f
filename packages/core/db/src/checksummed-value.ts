/**
 * Values with a checksum over key and value, because level returns corrupt values without an error.
 *
 * Pure.
 */
import { createHash } from 'node:crypto'

/** Bytes of the SHA-256 that are stored. That is enough against corruption; it is no protection against forgery. */
const CHECKSUM_BYTES = 8

export function addChecksum(key: string, value: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(CHECKSUM_BYTES + value.length)
  bytes.set(checksum(key, value))
  bytes.set(value, CHECKSUM_BYTES)
  return bytes
}

/** @returns the value without its checksum; null if it is corrupt or belongs to another key */
export function verifyValue(key: string, bytes: Uint8Array): Uint8Array | null {
  if (bytes.length < CHECKSUM_BYTES) return null
  const value = bytes.subarray(CHECKSUM_BYTES)
  return Buffer.compare(checksum(key, value), bytes.subarray(0, CHECKSUM_BYTES)) === 0 ? value : null
}

/** A JSON value with its checksum. */
export const encodeJson = (key: string, value: unknown): Uint8Array =>
  addChecksum(key, Buffer.from(JSON.stringify(value)))

/** @returns the value, or undefined if it is corrupt */
export function decodeJson(key: string, bytes: Uint8Array): unknown {
  const value = verifyValue(key, bytes)
  return value === null ? undefined : JSON.parse(Buffer.from(value).toString('utf8'))
}

const checksum = (key: string, value: Uint8Array): Uint8Array =>
  createHash('sha256').update(key).update('\0').update(value).digest().subarray(0, CHECKSUM_BYTES)

/** A number as text that sorts like the number. */
export const sortableHex = (number: number): string => number.toString(16).padStart(14, '0')
