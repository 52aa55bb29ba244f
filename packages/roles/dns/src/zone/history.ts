/**
 * History of a zone: each change raises its serial and is kept, for incremental zone transfers (IXFR).
 *
 * The serial is the time of the change in seconds, and always higher than the last one. So servers of one zone have
 * similar serials, and a restart never lowers them. Source: RFC 1982 (serials), RFC 1995 (IXFR).
 */
import { TYPE } from '../wire/constants.ts'
import { joined, label, type Name } from '../wire/name.ts'
import { type Soa, soaRdata } from '../wire/rdata.ts'
import type { RecordSet } from '../wire/response-writer.ts'
import { type RecordChanges, Zone } from './zone.ts'

/** One change of a zone, from one SOA to the next. */
export interface Difference extends RecordChanges {
  readonly from: RecordSet
  readonly to: RecordSet
}

/** Values of the SOA that can change. */
export type SoaFields = Pick<Soa, 'primary' | 'minimum'>

const DIFFERENCES_MAX = 64
/** Intervals for secondaries, in seconds. They only matter when a NOTIFY is lost. */
const SOA_TIMES = { refresh: 60, retry: 10, expire: 604_800 } as const

export class ZoneHistory {
  readonly zone: Zone
  /** The newest last. */
  #differences: readonly Difference[] = []

  constructor(apex: Name) {
    this.zone = new Zone(soaOf(apex, 0, { primary: apex, minimum: 0 }))
  }

  get differences(): readonly Difference[] {
    return this.#differences
  }

  /**
   * Make the next version of the zone. The first one has no difference.
   *
   * @param minSerial - lower bound of the new serial
   * @param force - make a new version even if nothing changed, which secondaries then transfer as a whole
   * @returns the change, or null when there is none
   */
  change(changes: RecordChanges, fields: SoaFields, minSerial: number, force = false): Difference | null {
    const { zone } = this
    const isFirst = zone.serial === 0
    const from = zone.soa
    const isSame =
      changes.removed.length === 0 &&
      changes.added.length === 0 &&
      from.rdatas[0] === soaOf(zone.apex, zone.serial, fields).rdatas[0]
    if (isSame && !isFirst && !force) return null
    const serial = isFirst ? minSerial : Math.max(minSerial, zone.serial + 1)
    const difference = { ...changes, from, to: soaOf(zone.apex, serial >>> 0 || 1, fields) }
    zone.apply(changes, difference.to)
    this.#differences = isFirst || force ? [] : newest([...this.#differences, difference], zone.nodes.size)
    return difference
  }
}

/** The last differences that together have no more record sets than the zone: else a whole transfer is shorter. */
function newest(differences: readonly Difference[], setsMax: number): readonly Difference[] {
  let sets = 0
  let first = differences.length
  for (const { removed, added } of differences.toReversed()) {
    sets += removed.length + added.length
    if (sets > setsMax) break
    first--
  }
  return differences.slice(Math.max(first, differences.length - DIFFERENCES_MAX))
}

const soaOf = (apex: Name, serial: number, { primary, minimum }: SoaFields): RecordSet => ({
  name: apex,
  type: TYPE.SOA,
  ttl: minimum,
  rdatas: [soaRdata({ primary, mailbox: joined(label('hostmaster'), apex), serial, ...SOA_TIMES, minimum })]
})

export interface MutableChanges {
  readonly removed: RecordSet[]
  readonly added: RecordSet[]
}

/** Collect removed and added records. A record set with a new TTL is removed and added as a whole. */
export function diffSets(before: RecordSet | undefined, after: RecordSet | undefined, changes: MutableChanges): void {
  if (before === after) return
  if (before === undefined || after === undefined || before.ttl !== after.ttl) {
    if (before !== undefined) changes.removed.push(before)
    if (after !== undefined) changes.added.push(after)
    return
  }
  const only = (one: RecordSet, other: RecordSet, list: RecordSet[]): void => {
    const known = new Set(other.rdatas)
    const rdatas = one.rdatas.filter(rdata => !known.has(rdata))
    if (rdatas.length > 0) list.push(rdatas.length === one.rdatas.length ? one : { ...one, rdatas })
  }
  only(before, after, changes.removed)
  only(after, before, changes.added)
}

/** Compare serials, which wrap around. RFC 1982 3.2. */
export const isLater = (serial: number, than: number): boolean => serial !== than && (serial - than) >>> 0 < 0x8000_0000
