/**
 * Answers one DNS message: parses the query, looks it up, limits the rate, and encodes or signs the answer.
 *
 * No I/O; the time is a parameter. Malformed input results in an error response or none, never in an exception.
 */
import { type AddressRange, containsRange, parseRange } from '@hivemind/contracts/address-range'
import { ClientFilter } from '../addresses.ts'
import { type Key, Signer, signatureError, timeError, type Verified, verify } from '../tsig.ts'
import { CLASS, OPCODE, RCODE, TCP_BYTES_MAX, TYPE, UDP_BYTES_EDNS, UDP_BYTES_PLAIN } from '../wire/constants.ts'
import { keyOf, type NameKey } from '../wire/name.ts'
import { type Query, readQuery } from '../wire/query-reader.ts'
import { type Answer, writeAnswer, writeError, writeTruncated } from '../wire/response-writer.ts'
import type { ZoneHistory } from '../zone/history.ts'
import type { Zone } from '../zone/zone.ts'
import { answer, errorAnswer, type StatusLookup } from './answer.ts'
import { COUNTER, type CounterArray, createCounters, increment, incrementRcode } from './counters.ts'
import { isProbe, PROBE_ANSWER } from './probe-message.ts'
import { RecordOrder } from './record-order.ts'
import { MESSAGE_OFFSET, MESSAGE_PADDING, type MessageMemory, ORDERS_MAX, ResponseCache } from './response-cache.ts'
import { hashOf, networkOf, ResponseRateLimiter } from './response-rate-limit.ts'
import { transferPackets } from './zone-transfer.ts'

export interface Transfers {
  readonly allow: readonly string[]
  readonly key: Key | null
}

export interface ResponderOptions {
  readonly transfers: Transfers
  readonly responsesPerSecond: number
  /** Addresses and ranges that may query; absent for everybody. */
  readonly clients?: readonly string[] | undefined
  /** Whether an address of a sender is that of a node, which may query as well. */
  readonly isNode?: ((address: string) => boolean) | undefined
  readonly lookUpStatus: StatusLookup
  /** Whether the zones are still incomplete or too old, so that no secondary may copy them. */
  readonly isLoading?: () => boolean
  /** Rate counts, shared by all threads that serve the same address. */
  readonly limits?: Int32Array
  readonly counts?: CounterArray
  /** Secret start value of hashes, so that a client cannot cause collisions. */
  readonly seed?: number
}

export type Transport = 'udp' | 'tcp'

const DATAGRAM_MAX = 65_536

export class Responder {
  readonly counts: CounterArray
  readonly clients: ClientFilter
  readonly #options: ResponderOptions
  readonly #limiter: ResponseRateLimiter
  readonly #secondaries: ReadonlyArray<AddressRange | null>
  readonly #zones: ReadonlyMap<NameKey, Zone>
  readonly #histories: ReadonlyMap<NameKey, ZoneHistory>
  readonly #order: RecordOrder
  readonly #cache: ResponseCache
  /** Memory for datagrams that are received one at a time. */
  #buffer: MessageMemory | null = null

  /**
   * @param zones - call `clearCache` after a change
   * @param histories - for zone transfers
   */
  constructor(
    options: ResponderOptions,
    zones: ReadonlyMap<NameKey, Zone>,
    histories: ReadonlyMap<NameKey, ZoneHistory> = new Map()
  ) {
    this.#zones = zones
    this.#histories = histories
    const { responsesPerSecond, limits, seed = 0, clients, transfers } = options
    // A secondary asks for the SOA before it transfers a zone.
    this.clients = new ClientFilter(clients && [...clients, ...transfers.allow], options.isNode)
    this.#options = options
    this.counts = options.counts ?? createCounters()
    this.#limiter = new ResponseRateLimiter(responsesPerSecond, limits, seed)
    this.#cache = new ResponseCache(seed)
    this.#order = new RecordOrder(seed)
    this.#secondaries = transfers.allow.map(parseRange)
  }

  clearCache(): void {
    this.#cache.clear()
  }

  /** @returns the messages of the answer, in order; none for packets that get no answer */
  *respond(packet: Buffer, address: string, transport: Transport, now: number): Generator<Buffer> {
    if (transport === 'tcp') return yield* this.#answerTcp(packet, address, now)
    this.#buffer ??= allocateMessage(DATAGRAM_MAX)
    const memory = this.#buffer
    const length = packet.copy(memory.bytes, MESSAGE_OFFSET)
    const isClient = this.clients.allows(address)
    const answer = this.datagram(memory, MESSAGE_OFFSET, length, networkOf(address), now, isClient)
    if (answer > 0) yield Buffer.from(memory.bytes.subarray(MESSAGE_OFFSET, MESSAGE_OFFSET + answer))
  }

  /**
   * Answer a datagram in place: the answer overwrites the query. It has at most 1,232 bytes.
   *
   * @param at - offset of the message, `MESSAGE_OFFSET` more than a multiple of four; `MESSAGE_PADDING` bytes follow it
   * @param network - hash of the client's network, from `networkOf` or `networkOfSockaddr`
   * @param isClient - whether the sender may query
   * @returns length of the answer; 0 for none
   */
  datagram(memory: MessageMemory, at: number, length: number, network: number, now: number, isClient: boolean): number {
    if (isProbe(memory.bytes, at, length)) return PROBE_ANSWER.copy(memory.bytes, at)
    increment(this.counts, COUNTER.queries)
    const entry = isClient ? this.#cache.find(memory, at, length) : 0
    if (entry > 0) return this.#answerFromCache(entry, memory, at, network, now)
    // Copy it: the parsed query has slices of it, and the memory is reused.
    const packet = Buffer.from(memory.bytes.subarray(at, at + length))
    const read = readQuery(packet)
    if (read.type === 'ignored') return 0
    if (read.type === 'malformed') {
      incrementRcode(this.counts, read.rcode)
      return writeError(read).copy(memory.bytes, at)
    }
    const { query } = read
    if (query.tsig === null && !isClient) return this.#refuse(query, network, now).copy(memory.bytes, at)
    if (query.tsig === null) return this.#answerAndCache(query, memory, at, length, network, now)
    const [signed] = this.#answerSigned(packet, query, query.tsig, '', 'udp', now)
    return signed?.copy(memory.bytes, at) ?? 0
  }

  /** The answer to somebody who may not query; empty above the rate limit. */
  #refuse(query: Query, network: number, now: number): Buffer {
    incrementRcode(this.counts, RCODE.refused)
    increment(this.counts, COUNTER.strangers)
    const isOverLimit = this.#checkRate(network, REFUSED_KEY, now) !== 'send'
    return isOverLimit ? Buffer.alloc(0) : writeAnswer(query, errorAnswer(RCODE.refused), UDP_BYTES_PLAIN)
  }

  /** Answer a query that is not in the cache, and add the answer. */
  #answerAndCache(
    query: Query,
    memory: MessageMemory,
    at: number,
    length: number,
    network: number,
    now: number
  ): number {
    const answered = this.#answer(query, 'udp')
    const rateKey = hashOf(this.#rateKey(query, answered))
    const truncated = writeTruncated(query, answered.authoritative)
    const count = Math.max(1, ...answered.answers.map(({ rdatas }) => rdatas.length))
    // Records with a TTL of 0, such as `_age`, are created for each query, and so is a random choice of many records.
    if (count <= ORDERS_MAX && query.edns?.hasOptions !== true && answered.answers.every(({ ttl }) => ttl > 0)) {
      const orders = Array.from({ length: count }, (_, first) =>
        this.#encode(query, answered, 'udp', 0, this.#order.from(first))
      )
      const entry = this.#cache.add(memory, at, length, { rcode: answered.rcode, rateKey, truncated, orders })
      if (entry > 0) return this.#answerFromCache(entry, memory, at, network, now)
    }
    incrementRcode(this.counts, answered.rcode)
    const verdict = this.#checkRate(network, rateKey, now)
    if (verdict === 'drop') return 0
    return (verdict === 'cut' ? truncated : this.#encode(query, answered, 'udp')).copy(memory.bytes, at)
  }

  #answerFromCache(entry: number, memory: MessageMemory, at: number, network: number, now: number): number {
    incrementRcode(this.counts, this.#cache.rcodeOf(entry))
    const verdict = this.#checkRate(network, this.#cache.rateKeyOf(entry), now)
    if (verdict === 'drop') return 0
    if (verdict === 'cut') return this.#cache.writeTruncated(entry, memory, at)
    return this.#cache.write(entry, this.#cache.drawOrder(entry, this.#order), memory, at)
  }

  #checkRate(network: number, rateKey: number, now: number): ReturnType<ResponseRateLimiter['check']> {
    const verdict = this.#limiter.check(network, rateKey, now)
    if (verdict === 'cut') increment(this.counts, COUNTER.cut)
    else if (verdict === 'drop') increment(this.counts, COUNTER.dropped)
    return verdict
  }

  /** TCP needs no rate limit, since the client's address cannot be forged, and allows zone transfers. */
  *#answerTcp(packet: Buffer, address: string, now: number): Generator<Buffer> {
    if (isProbe(packet, 0, packet.length)) return yield PROBE_ANSWER
    increment(this.counts, COUNTER.queries)
    const read = readQuery(packet)
    if (read.type === 'ignored') return
    if (read.type === 'malformed') {
      incrementRcode(this.counts, read.rcode)
      return yield writeError(read)
    }
    const { query } = read
    if (query.tsig !== null) return yield* this.#answerSigned(packet, query, query.tsig, address, 'tcp', now)
    if (isTransfer(query)) return yield* this.#transfer(query, address, null)
    const isClient = this.clients.allows(address)
    if (!isClient) increment(this.counts, COUNTER.strangers)
    const answered = isClient ? this.#answer(query, 'tcp') : errorAnswer(RCODE.refused)
    incrementRcode(this.counts, answered.rcode)
    yield this.#encode(query, answered, 'tcp')
  }

  #answer(query: Query, transport: Transport): Answer {
    return query.opcode === OPCODE.query ? this.#lookUp(query, transport) : errorAnswer(RCODE.notAuth)
  }

  /** RFC 1995 2: the answer to IXFR over UDP is the SOA only; a client with an older serial then uses TCP. */
  #lookUp(query: Query, transport: Transport): Answer {
    const zone = query.type === TYPE.IXFR && transport === 'udp' ? this.#zones.get(keyOf(query.name)) : undefined
    if (zone === undefined) return answer(this.#zones, query, this.#options.lookUpStatus)
    return { rcode: RCODE.noError, authoritative: true, answers: [zone.soa], authority: [], additional: () => [] }
  }

  #encode(query: Query, answered: Answer, transport: Transport, reserve = 0, order = this.#order.shuffle): Buffer {
    const udp =
      query.edns === null ? UDP_BYTES_PLAIN : Math.min(Math.max(query.edns.udpBytes, UDP_BYTES_PLAIN), UDP_BYTES_EDNS)
    return writeAnswer(query, answered, (transport === 'tcp' ? TCP_BYTES_MAX : udp) - reserve, order)
  }

  /** An answer that leaves space for a signature. */
  #answerUnsigned(query: Query, transport: Transport): Buffer {
    const answered = this.#answer(query, transport)
    incrementRcode(this.counts, answered.rcode)
    return this.#encode(query, answered, transport, SIGNATURE_BYTES)
  }

  /** Answers that count together for the rate limit: those for one existing name, or all errors of one zone. */
  #rateKey(query: Query, { rcode, authority: [first] }: Answer): string {
    if (rcode === RCODE.noError) return keyOf(query.name)
    return `${rcode} ${first === undefined ? '' : keyOf(first.name)}`
  }

  *#answerSigned(
    packet: Buffer,
    query: Query,
    tsig: NonNullable<Query['tsig']>,
    address: string,
    transport: Transport,
    now: number
  ): Generator<Buffer> {
    const { key } = this.#options.transfers
    const seconds = Math.floor(now / 1_000)
    const verified: Verified = verify(packet, tsig, key, seconds)
    if (verified.type === 'invalid' || key === null) {
      incrementRcode(this.counts, RCODE.notAuth)
      const refused = writeAnswer({ ...query, edns: null }, errorAnswer(RCODE.notAuth), UDP_BYTES_PLAIN)
      if (verified.type === 'valid') return yield signatureError(refused, tsig, RCODE.badKey)
      return yield key === null || verified.mac === null
        ? signatureError(refused, tsig, verified.error)
        : timeError(refused, tsig, key, verified.mac, seconds)
    }
    const signing = new Signer(key, verified.mac)
    const packets =
      isTransfer(query) && transport === 'tcp'
        ? this.#transfer(query, address, key)
        : [this.#answerUnsigned(query, transport)]
    for (const one of packets) yield signing.sign(one, seconds)
  }

  /** A zone transfer needs an allowed address or the key; if both are configured, it needs both. */
  *#transfer(query: Query, address: string, key: Key | null): Generator<Buffer> {
    const { transfers } = this.#options
    const client = parseRange(address)
    const byAddress = transfers.allow.length === 0 || this.#secondaries.some(range => containsRange(range, client))
    const byKey = transfers.key === null || key !== null
    const histories = this.#histories.get(keyOf(query.name))
    // A transfer reveals every name of the zone, so nobody gets one while neither is configured.
    const isEnabled = transfers.allow.length > 0 || transfers.key !== null
    if (histories === undefined) return yield this.#denyTransfer(query, RCODE.notAuth)
    if (!isEnabled || !byAddress || !byKey) return yield this.#denyTransfer(query, RCODE.refused)
    if (this.#options.isLoading?.() === true) return yield this.#denyTransfer(query, RCODE.serverFailure)
    incrementRcode(this.counts, RCODE.noError)
    increment(this.counts, COUNTER.copies)
    yield* transferPackets(query, histories)
  }

  #denyTransfer(query: Query, rcode: number): Buffer {
    incrementRcode(this.counts, rcode)
    return writeAnswer(query, errorAnswer(rcode), TCP_BYTES_MAX)
  }
}

/** All refusals to one network count together. */
const REFUSED_KEY = hashOf('refused')
/** Space for a TSIG record: names of key and algorithm, SHA-512, fixed fields. */
const SIGNATURE_BYTES = 400

const isTransfer = ({ type, opcode, class: of }: Query): boolean =>
  (type === TYPE.AXFR || type === TYPE.IXFR) && opcode === OPCODE.query && of === CLASS.IN

/** Allocate memory for one message. */
function allocateMessage(maxBytes: number): MessageMemory {
  const words = new Int32Array((MESSAGE_OFFSET + maxBytes + MESSAGE_PADDING + 3) >> 2)
  return { words, bytes: Buffer.from(words.buffer) }
}
