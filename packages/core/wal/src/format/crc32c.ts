/**
 * CRC-32C (Castagnoli), eight bytes per step: the checksum of every record, header slot and superblock.
 *
 * Pure. Source: RFC 3720 12.1 and B.4 (test vectors). The crc32 of zlib uses another polynomial.
 */

const POLYNOMIAL = 0x82f63b78
const LANES = 8
const TABLES = tables()

function tables(): Int32Array {
  const entries = new Int32Array(LANES * 256)
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte
    for (let bit = 0; bit < 8; bit++) crc = (crc & 1) === 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1
    entries[byte] = crc
  }
  for (let at = 256; at < entries.length; at++) {
    const before = entries[at - 256] ?? 0
    entries[at] = (before >>> 8) ^ (entries[before & 0xff] ?? 0)
  }
  return entries
}

/**
 * Checksum of `bytes[from, end)`.
 *
 * @param seed - checksum of the bytes before; 0 at the start
 * @returns an unsigned 32-bit number
 */
export function crc32c(bytes: Uint8Array, seed = 0, from = 0, end = bytes.length): number {
  const table = TABLES
  let crc = ~seed
  let at = from
  // All indexes are within the table and the bytes, so `as number` is safe.
  for (const last = end - 7; at < last; at += 8) {
    crc ^=
      (bytes[at] as number) |
      ((bytes[at + 1] as number) << 8) |
      ((bytes[at + 2] as number) << 16) |
      ((bytes[at + 3] as number) << 24)
    crc =
      (table[1792 + (crc & 0xff)] as number) ^
      (table[1536 + ((crc >>> 8) & 0xff)] as number) ^
      (table[1280 + ((crc >>> 16) & 0xff)] as number) ^
      (table[1024 + (crc >>> 24)] as number) ^
      (table[768 + (bytes[at + 4] as number)] as number) ^
      (table[512 + (bytes[at + 5] as number)] as number) ^
      (table[256 + (bytes[at + 6] as number)] as number) ^
      (table[bytes[at + 7] as number] as number)
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ (table[(crc ^ (bytes[at] as number)) & 0xff] as number)
  return ~crc >>> 0
}
