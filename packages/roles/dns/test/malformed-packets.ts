/** Random packets that are malformed, or at least unusual. */
import { type Key, Signer } from '../src/tsig.ts'
import { encodeQuery } from './dns-messages.ts'
import { randomQuery } from './random-queries.ts'

/** A valid, damaged, signed and damaged, or truncated query, or random bytes. */
export function malformedPacket(below: (limit: number) => number, names: readonly string[], key: Key | null): Buffer {
  const kind = below(10)
  if (kind === 0) return Buffer.from(Array.from({ length: below(120) }, () => below(256)))
  const copy = (): Buffer => encodeQuery(`hive.test ${below(2) === 0 ? 'AXFR' : 'IXFR'}`, { from: 3 })
  const signed = (): Buffer => (key === null ? copy() : new Signer(key, null).sign(copy(), 1_000))
  const packet = kind === 1 ? signed() : randomQuery(below, names, below(65_536)).packet
  const damages = kind > 4 || below(2) === 0 ? 1 + below(6) : 0
  for (let count = 0; count < damages; count++) packet[below(packet.length)] = below(256)
  return kind === 9 ? packet.subarray(0, below(packet.length + 1)) : packet
}
