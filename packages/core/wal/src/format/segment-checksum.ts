/**
 * The checksum over all previous records of a segment, stored in the seal and in copies of the state. It is the CRC-32
 * of zlib, which is many times faster than our CRC-32C.
 *
 * Pure.
 */
import { crc32 } from 'node:zlib'

export const CHECKSUM_BYTES = 4

/** Checksum including `bytes`; `before` is the checksum up to them, 0 for the first record. */
export const checksumAfter = (before: number, bytes: Uint8Array): number => crc32(bytes, before)

export function checksumBytes(checksum: number): Uint8Array {
  const bytes = Buffer.alloc(CHECKSUM_BYTES)
  bytes.writeUInt32LE(checksum)
  return bytes
}

/** @returns the checksum in the payload of a seal, or after a copy of the state; null if there is none */
export const checksumIn = (payload: Uint8Array): number | null =>
  payload.length === CHECKSUM_BYTES ? new DataView(payload.buffer, payload.byteOffset).getUint32(0, true) : null
