/**
 * Dynamic update client (RFC 2136): copies our zone into that of another name server, by signed updates over TCP. It
 * leaves alone the records that it has not written (ownership.ts).
 *
 * It first transfers the zone (AXFR) and sends the difference; after that it sends only changes. Each update has one
 * prerequisite, the SOA that we saw or wrote last, and sets the next serial itself. So if anybody else changed the
 * zone, the update has no effect, and we transfer the zone again. This also makes two clients safe that both believe to
 * be the primary server. The cost: a server that changes the SOA after each update, as a signing one may, needs a
 * transfer for every change.
 *
 * The first reachable name server, by name, sends the updates. It checks the zone every minute, and retries errors with
 * backoff.
 */
import { randomInt } from 'node:crypto'
import { backoffMs } from '@hivemind/system'
import type { Key } from '../tsig.ts'
import { RCODE, rcodeText, TYPE } from '../wire/constants.ts'
import { keyOf, type Name, type NameKey, nameText } from '../wire/name.ts'
import { type Rdata, serialIn } from '../wire/rdata.ts'
import type { Response, ResponseRecord } from '../wire/response-reader.ts'
import type { RecordSet } from '../wire/response-writer.ts'
import type { Node, RecordChanges, Zone } from '../zone/zone.ts'
import { encodeQuestion, encodeUpdate, type NameChange, nextSoa, splitChanges } from './messages.ts'
import { RemoteRecords } from './ownership.ts'
import { exchange } from './signed-exchange.ts'

export interface DynamicUpdateOptions {
  readonly server: string
  readonly key: Key
  readonly log: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

/** Shown by `hivemind dns check`. */
export interface DynamicUpdateStatus {
  readonly server: string
  readonly zone: string
  /** `elsewhere`: another node is the primary server and sends the updates. */
  readonly state: 'elsewhere' | 'behind' | 'equal'
  /** Serial of the remote zone; null when unknown. */
  readonly serial: number | null
  readonly updates: number
  /** How often the remote zone was transferred. */
  readonly copies: number
  readonly problem: string | null
}

const BACKOFF_MS = { min: 500, max: 30_000 } as const
/** How often to check that the remote zone did not change. */
const CHECK_INTERVAL_MS = 60_000

interface RemoteZone {
  readonly soa: Rdata
  readonly ttl: number
  readonly records: RemoteRecords
}

export class DynamicUpdateClient {
  readonly #options: DynamicUpdateOptions
  readonly #apex: Name
  readonly #abort = new AbortController()
  #desired: Zone | null = null
  /** The remote zone after our last transfer or update; null when unknown. */
  #remote: RemoteZone | null = null
  /** Names that changed since the last update; null to compare all. */
  #outdated: Set<NameKey> | null = null
  /** SOA of the version of our zone that was sent last. */
  #sent: RecordSet | null = null
  #updates = 0
  #transfers = 0
  #problem: string | null = null
  #wake: () => void = () => {}

  constructor(apex: Name, options: DynamicUpdateOptions) {
    this.#apex = apex
    this.#options = options
    void this.#run()
  }

  get status(): DynamicUpdateStatus {
    const state = this.#desired === null ? 'elsewhere' : this.#sent === this.#desired.soa ? 'equal' : 'behind'
    return {
      server: this.#options.server,
      zone: nameText(this.#apex),
      state,
      serial: this.#remote === null ? null : serialIn(this.#remote.soa),
      updates: this.#updates,
      copies: this.#transfers,
      problem: this.#problem
    }
  }

  /** Why some of our records are not in the remote zone. */
  get conflicts(): readonly string[] {
    const { server } = this.#options
    return (this.#remote?.records.conflicts ?? []).map(
      title => `${title} is not copied, because ${server} has other records of that name; delete them there`
    )
  }

  /**
   * @param zone - desired contents of the remote zone; null while another node sends the updates
   * @param difference - how the zone has changed; null if it has not
   */
  setZone(zone: Zone | null, difference: RecordChanges | null): void {
    if (zone === this.#desired && difference === null) return
    if (zone === null) this.#remote = null // The other node changes it.
    for (const { name } of [...(difference?.removed ?? []), ...(difference?.added ?? [])])
      this.#outdated?.add(keyOf(name))
    this.#desired = zone
    this.#wake()
  }

  close(): void {
    this.#abort.abort()
    this.#wake()
  }

  async #run(): Promise<void> {
    const { signal } = this.#abort
    for (let failures = 0; !signal.aborted;) {
      const zone = this.#desired
      const soa = zone?.soa
      try {
        if (zone !== null) await this.#synchronise(zone)
        if (this.#problem !== null) this.#options.log('dynamic updates work again', {})
        this.#problem = null
        failures = 0
        if (this.#desired === zone && zone?.soa === soa) await this.#sleep(CHECK_INTERVAL_MS)
      } catch (error) {
        if (signal.aborted) return
        this.#remote = null
        this.#sent = null
        const problem = error instanceof Error ? error.message : String(error)
        if (this.#problem === null) this.#options.log('dynamic updates fail', { problem })
        this.#problem = problem
        await this.#sleep(backoffMs(++failures, BACKOFF_MS.min, BACKOFF_MS.max))
      }
    }
  }

  /** Wait until the zone changes or the time is over. */
  #sleep(ms: number): Promise<void> {
    return new Promise(resolve => {
      const end = (): void => {
        clearTimeout(timer)
        this.#wake = () => {}
        resolve()
      }
      const timer = setTimeout(end, ms)
      this.#wake = end
      if (this.#abort.signal.aborted) end()
    })
  }

  async #synchronise(zone: Zone): Promise<void> {
    if (this.#remote !== null && this.#sent === zone.soa && !(await this.#isUnchanged(this.#remote)))
      this.#remote = null
    // Try again once if somebody else changed the zone meanwhile; after that, with backoff.
    for (let tries = 0; tries < 2; tries++) {
      this.#remote ??= await this.#transferZone()
      if (await this.#sendChanges(this.#remote, zone)) return
      this.#remote = null
    }
    throw new Error(`${this.#options.server}: another client keeps changing ${nameText(this.#apex)}`)
  }

  /** @returns false when somebody else changed the remote zone */
  async #sendChanges(remote: RemoteZone, zone: Zone): Promise<boolean> {
    const { soa } = zone
    const planned = remote.records.plan(zone, this.#outdated)
    this.#outdated = new Set()
    for (const changes of splitChanges(planned)) {
      const before = this.#remote?.soa ?? remote.soa
      const after = nextSoa(before)
      if (!(await this.#update({ before, after, ttl: remote.ttl }, changes))) return false
      this.#remote = { ...remote, soa: after }
      this.#updates++
    }
    this.#sent = soa
    return true
  }

  async #update(soa: Parameters<typeof encodeUpdate>[2], changes: readonly NameChange[]): Promise<boolean> {
    let rcode = -1
    await this.#exchange(encodeUpdate(this.#apex, randomInt(0x1_0000), soa, changes), answer => {
      rcode = answer.rcode
      return true
    })
    if (rcode === RCODE.setMissing) return false
    if (rcode !== RCODE.noError) throw new Error(`${this.#options.server} refused an update: ${rcodeText(rcode)}`)
    return true
  }

  async #isUnchanged({ soa }: RemoteZone): Promise<boolean> {
    let same = false
    await this.#exchange(encodeQuestion(this.#apex, TYPE.SOA, randomInt(0x1_0000)), ({ records: [record] }) => {
      same = record?.type === TYPE.SOA && record.rdata === soa
      return true
    })
    return same
  }

  /** Transfer the zone, which is between two copies of its SOA. RFC 5936 2.2. */
  async #transferZone(): Promise<RemoteZone> {
    const records: ResponseRecord[] = []
    await this.#exchange(encodeQuestion(this.#apex, TYPE.AXFR, randomInt(0x1_0000)), answer => {
      if (answer.rcode !== RCODE.noError)
        throw new Error(`${this.#options.server} refused a zone transfer: ${rcodeText(answer.rcode)}`)
      for (const record of answer.records) records.push(record)
      if (records[0]?.type !== TYPE.SOA) throw new Error(`${this.#options.server} sent a zone transfer without a SOA`)
      return records.length > 1 && records.at(-1)?.type === TYPE.SOA
    })
    this.#transfers++
    this.#outdated = null
    const [soa] = records
    return { soa: soa?.rdata ?? '', ttl: soa?.ttl ?? 0, records: new RemoteRecords(nodesOf(records)) }
  }

  async #exchange(packet: Buffer, isLast: (answer: Response) => boolean): Promise<void> {
    await exchange(this.#options, packet, this.#abort.signal, isLast)
  }
}

/** Names with their record sets. */
function nodesOf(records: readonly ResponseRecord[]): Map<NameKey, Node> {
  const sets = new Map<string, RecordSet & { readonly rdatas: Rdata[] }>()
  for (const { rdata, ...record } of records) {
    const id = `${record.type} ${keyOf(record.name)}`
    const set = sets.get(id)
    if (set === undefined) sets.set(id, { ...record, rdatas: [rdata] })
    else if (!set.rdatas.includes(rdata)) set.rdatas.push(rdata)
  }
  const nodes = new Map<NameKey, { readonly name: Name; readonly sets: RecordSet[] }>()
  for (const set of sets.values()) {
    const node = nodes.get(keyOf(set.name))
    if (node === undefined) nodes.set(keyOf(set.name), { name: set.name, sets: [set] })
    else node.sets.push(set)
  }
  return nodes
}
