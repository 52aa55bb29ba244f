/** Messages of the dynamic update client. Source: RFC 2136 2.4.2 (prerequisites), 2.5 (updates). */
import { CLASS, OPCODE, TYPE } from '../wire/constants.ts'
import { keyOf, type Name, type NameKey } from '../wire/name.ts'
import { type Rdata, serialIn } from '../wire/rdata.ts'
import type { RecordSet } from '../wire/response-writer.ts'

/** Changes of one name. They are in one message, removals first, so that a CNAME can be replaced by other records. */
export interface NameChange {
  readonly removed: readonly RecordSet[]
  readonly added: readonly RecordSet[]
}

/** Types that a signing server creates: RRSIG, NSEC, DNSKEY, NSEC3, NSEC3PARAM, CDS, CDNSKEY, and a private one. */
const SIGNING: ReadonlySet<number> = new Set([46, 47, 48, 50, 51, 59, 60, 65_534])

/** Whether the remote server manages a record set itself: its SOA, name servers and signatures. */
export const belongsToServer = (name: Name | NameKey, type: number, apex: NameKey): boolean =>
  type === TYPE.SOA || SIGNING.has(type) || (type === TYPE.NS && keyOf(name as Name) === apex)

const MESSAGE_BYTES = 16 * 1024

/** Names are not compressed; type, class, TTL and length need ten bytes. */
const bytesOf = (sets: readonly RecordSet[]): number =>
  sets.reduce((sum, { name, rdatas }) => rdatas.reduce((all, { length }) => all + name.length + 10 + length, sum), 0)

/** Split changes into parts that fit into one message each. */
export function* splitChanges(changes: readonly NameChange[]): Generator<readonly NameChange[]> {
  let batch: NameChange[] = []
  let bytes = 0
  for (const change of changes) {
    const size = bytesOf(change.removed) + bytesOf(change.added)
    if (batch.length > 0 && bytes + size > MESSAGE_BYTES) {
      yield batch
      batch = []
      bytes = 0
    }
    batch.push(change)
    bytes += size
  }
  if (batch.length > 0) yield batch
}

/** The SOA with the next serial, RFC 1982 3.1. It is never 0, which some servers treat as unset. */
export function nextSoa(soa: Rdata): Rdata {
  const next = Buffer.from(soa, 'latin1')
  next.writeUInt32BE(((serialIn(soa) ?? 0) + 1) >>> 0 || 1, soa.length - 20)
  return next.toString('latin1')
}

/** @param soa - `before` is the prerequisite: if the remote SOA differs, nothing changes */
export function encodeUpdate(
  apex: Name,
  id: number,
  soa: { readonly before: Rdata; readonly after: Rdata; readonly ttl: number },
  changes: readonly NameChange[]
): Buffer {
  const rows = (sets: readonly RecordSet[], of: number): Buffer[] =>
    sets.flatMap(({ name, type, ttl, rdatas }) =>
      rdatas.map(rdata => row(name, type, of, of === CLASS.NONE ? 0 : ttl, rdata))
    )
  const updates = [
    ...changes.flatMap(({ removed, added }) => [...rows(removed, CLASS.NONE), ...rows(added, CLASS.IN)]),
    row(apex, TYPE.SOA, CLASS.IN, soa.ttl, soa.after)
  ]
  return Buffer.concat([
    words(id, OPCODE.update << 11, 1, 1, updates.length, 0),
    Buffer.from(apex, 'latin1'),
    words(TYPE.SOA, CLASS.IN),
    row(apex, TYPE.SOA, CLASS.IN, 0, soa.before),
    ...updates
  ])
}

export const encodeQuestion = (apex: Name, type: number, id: number): Buffer =>
  Buffer.concat([words(id, 0, 1, 0, 0, 0), Buffer.from(apex, 'latin1'), words(type, CLASS.IN)])

const row = (name: Name, type: number, of: number, ttl: number, rdata: Rdata): Buffer =>
  Buffer.concat([
    Buffer.from(name, 'latin1'),
    words(type, of, ttl >>> 16, ttl & 0xffff, rdata.length),
    Buffer.from(rdata, 'latin1')
  ])

const words = (...all: readonly number[]): Buffer => Buffer.from(all.flatMap(word => [word >> 8, word & 0xff]))
