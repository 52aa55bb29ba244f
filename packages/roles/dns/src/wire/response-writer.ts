/** Encodes responses, with compressed names. Source: RFC 1035 4.1, RFC 2181 9 (truncation), RFC 6891 (EDNS). */
import { FLAG, HEADER_BYTES, TYPE, UDP_BYTES_EDNS } from './constants.ts'
import { keyOf, type Name, type NameKey } from './name.ts'
import type { Query } from './query-reader.ts'
import type { Rdata } from './rdata.ts'

/** All records of one name and type. */
export interface RecordSet {
  readonly name: Name
  readonly type: number
  readonly ttl: number
  readonly rdatas: readonly Rdata[]
}

export interface Answer {
  readonly rcode: number
  readonly authoritative: boolean
  readonly answers: readonly RecordSet[]
  readonly authority: readonly RecordSet[]
  /** Records that help with those of the answer section, such as the addresses of SRV targets, in the same order. */
  readonly additional: (sets: readonly RecordSet[]) => Iterable<RecordSet>
}

/** Puts the records of a set in the order for one message. @param needed - how many of them can fit */
export type Order = (rdatas: readonly Rdata[], needed: number) => readonly Rdata[]
const inOrder: Order = rdatas => rdatas

const CLASS_IN = 1
const OPT_BYTES = 11
/** A record has at least a compressed name, type, class, TTL and length. */
const RECORD_BYTES_MIN = 12
/** Types whose data is a single name, which may be compressed. RFC 3597 4. */
const NAMED: ReadonlySet<number> = new Set([TYPE.NS, TYPE.CNAME, TYPE.PTR])
/** A compression pointer has 14 bits. RFC 1035 4.1.4. */
const POINTER_MAX = 0x3fff

/** A message that is being written, and the offsets of its names. */
export class Packet {
  #bytes: Buffer
  #at = HEADER_BYTES
  readonly #maxBytes: number
  readonly #names = new Map<NameKey, number>()
  readonly #counts = [0, 0, 0, 0]

  /** @param maxBytes - size limit in bytes */
  constructor(maxBytes: number, question: Buffer | null) {
    this.#bytes = Buffer.allocUnsafe(Math.min(maxBytes, 2_048))
    this.#maxBytes = maxBytes
    this.#bytes.fill(0, 0, HEADER_BYTES)
    if (question === null) return
    this.#ensureCapacity(question.length)
    question.copy(this.#bytes, this.#at)
    this.#rememberName(keyOf(question.toString('latin1', 0, question.length - 4) as Name), this.#at)
    this.#at += question.length
    this.#counts[0] = 1
  }

  get length(): number {
    return this.#at
  }

  /** Add a record set, or nothing if it does not fit. @param reserve - bytes to leave free @returns whether it fits */
  add(section: 1 | 2 | 3, set: RecordSet, reserve: number): boolean {
    const start = this.#at
    if (this.#writeRecords(set, reserve) < set.rdatas.length) {
      this.#at = start
      return false
    }
    this.#counts[section] = (this.#counts[section] ?? 0) + set.rdatas.length
    return true
  }

  /** Add as many records of a set as fit. @returns whether these are all */
  addSome(section: 1 | 2 | 3, set: RecordSet, reserve: number): boolean {
    const count = this.#writeRecords(set, reserve)
    this.#counts[section] = (this.#counts[section] ?? 0) + count
    return count === set.rdatas.length
  }

  /** @returns how many fit */
  #writeRecords({ name, type, ttl, rdatas }: RecordSet, reserve: number): number {
    for (const [nth, rdata] of rdatas.entries()) if (!this.#writeRecord(name, type, ttl, rdata, reserve)) return nth
    return rdatas.length
  }

  #writeRecord(name: Name, type: number, ttl: number, rdata: Rdata, reserve: number): boolean {
    const target = NAMED.has(type) ? (rdata as string as Name) : null
    const body = target === null ? rdata.length : this.#nameBytes(target)
    if (this.#at + this.#nameBytes(name) + 10 + body + reserve > this.#maxBytes) return false
    this.#ensureCapacity(name.length + 10 + rdata.length)
    this.#writeName(name)
    const bytes = this.#bytes
    const fields = this.#at
    bytes.writeUInt16BE(type, fields)
    bytes.writeUInt16BE(CLASS_IN, fields + 2)
    bytes.writeUInt32BE(ttl, fields + 4)
    this.#at += 10
    if (target !== null) this.#writeName(target)
    else {
      bytes.write(rdata, this.#at, 'latin1')
      this.#at += rdata.length
    }
    bytes.writeUInt16BE(this.#at - fields - 10, fields + 8)
    return true
  }

  #nameBytes(name: Name): number {
    const key = keyOf(name)
    for (let from = 0; from < key.length - 1; from += 1 + key.charCodeAt(from))
      if (this.#names.has(from === 0 ? key : (key.slice(from) as NameKey))) return from + 2
    return name.length
  }

  /** Write a name, with a pointer if the message already has its end, in any case. */
  #writeName(name: Name): void {
    const key = keyOf(name)
    let from = 0
    let known: number | undefined
    for (; from < key.length - 1; from += 1 + key.charCodeAt(from)) {
      known = this.#names.get(from === 0 ? key : (key.slice(from) as NameKey))
      if (known !== undefined) break
    }
    this.#rememberName(key, this.#at, from)
    this.#bytes.write(known === undefined ? name : name.slice(0, from), this.#at, 'latin1')
    this.#at += known === undefined ? name.length : from
    if (known === undefined) return
    this.#bytes.writeUInt16BE(0xc000 | known, this.#at)
    this.#at += 2
  }

  /** Remember the labels before `end` as targets of pointers. */
  #rememberName(key: NameKey, at: number, end = key.length - 1): void {
    for (let from = 0; from < end && at + from <= POINTER_MAX; from += 1 + key.charCodeAt(from))
      this.#names.set(key.slice(from) as NameKey, at + from)
  }

  #ensureCapacity(more: number): void {
    if (this.#at + more <= this.#bytes.length) return
    const larger = Buffer.allocUnsafe(Math.min(this.#maxBytes + 512, Math.max(this.#bytes.length * 2, this.#at + more)))
    this.#bytes.copy(larger, 0, 0, this.#at)
    this.#bytes = larger
  }

  /** Add the OPT record: our UDP size limit, and the upper bits of the response code. RFC 6891 6.1.2. */
  edns(rcode: number, dnssecOk: boolean): void {
    this.#ensureCapacity(OPT_BYTES)
    const bytes = this.#bytes
    bytes[this.#at] = 0
    bytes.writeUInt16BE(TYPE.OPT, this.#at + 1)
    bytes.writeUInt16BE(UDP_BYTES_EDNS, this.#at + 3)
    bytes[this.#at + 5] = rcode >> 4
    bytes[this.#at + 6] = 0
    bytes.writeUInt16BE(dnssecOk ? 0x8000 : 0, this.#at + 7)
    bytes.writeUInt16BE(0, this.#at + 9)
    this.#at += OPT_BYTES
    this.#counts[3] = (this.#counts[3] ?? 0) + 1
  }

  /** Write the header. @returns the message, to which nothing can be added */
  finish(id: number, flags: number): Buffer {
    const bytes = this.#bytes
    bytes.writeUInt16BE(id, 0)
    bytes.writeUInt16BE(flags, 2)
    for (const [at, count] of this.#counts.entries()) bytes.writeUInt16BE(count, 4 + at * 2)
    return bytes.subarray(0, this.#at)
  }
}

const flagsOf = (opcode: number, recursionDesired: boolean, authoritative: boolean, rcode: number): number =>
  FLAG.response |
  (opcode << 11) |
  (authoritative ? FLAG.authoritative : 0) |
  (recursionDesired ? FLAG.recursionDesired : 0) |
  (rcode & 0xf)

/**
 * Encode an answer.
 *
 * If the answer section does not fit, it has as many records as possible and the message is truncated: a resolver
 * retries over TCP, and a simple client still has some addresses. Additional records are left out instead. RFC 2181 9.
 * Over TCP nothing more can be had, and resolvers reject a truncated message: as many records as fit are the answer.
 *
 * @param maxBytes - size limit in bytes
 * @param order - the order of the records in each set of the answer section
 */
export function writeAnswer(query: Query, answer: Answer, maxBytes: number, order = inOrder): Buffer {
  const packet = new Packet(maxBytes, query.question)
  const reserve = query.edns === null ? 0 : OPT_BYTES
  const needed = Math.ceil(maxBytes / RECORD_BYTES_MIN)
  const answers = answer.answers.map(set =>
    set.rdatas.length === 1 ? set : { ...set, rdatas: order(set.rdatas, needed) }
  )
  const isComplete =
    answers.every(set => packet.addSome(1, set, reserve)) && answer.authority.every(set => packet.add(2, set, reserve))
  if (isComplete) {
    for (const set of answer.additional(answers)) if (!packet.add(3, set, reserve)) break
  }
  if (query.edns !== null) packet.edns(answer.rcode, query.edns.dnssecOk)
  const flags = flagsOf(query.opcode, query.recursionDesired, answer.authoritative, answer.rcode)
  return packet.finish(query.id, isComplete || maxBytes > UDP_BYTES_EDNS ? flags : flags | FLAG.truncated)
}

function truncatedAnswer(query: Query, flags: number): Buffer {
  const packet = new Packet(UDP_BYTES_EDNS, query.question)
  if (query.edns !== null) packet.edns(flags & 0xf, query.edns.dnssecOk)
  return packet.finish(query.id, flags | FLAG.truncated)
}

/** The truncated form of an answer, for response rate limiting: the client retries over TCP. */
export const writeTruncated = (query: Query, authoritative: boolean): Buffer =>
  truncatedAnswer(query, flagsOf(query.opcode, query.recursionDesired, authoritative, 0))

/** The answer to a malformed query: a header, and the question if it could be read. */
export function writeError({
  id,
  opcode,
  flags,
  rcode,
  question
}: {
  readonly id: number
  readonly opcode: number
  readonly flags: number
  readonly rcode: number
  readonly question: Buffer | null
}): Buffer {
  const packet = new Packet(HEADER_BYTES + (question?.length ?? 0), question)
  return packet.finish(id, flagsOf(opcode, (flags & FLAG.recursionDesired) !== 0, false, rcode))
}
