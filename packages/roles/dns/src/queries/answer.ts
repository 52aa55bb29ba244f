/**
 * The authoritative answer to a query, from the zones. Other zones get REFUSED, and incoming updates NOTIMP.
 *
 * Source: RFC 1034 4.3.2 (lookup), RFC 2308 (negative answers), RFC 8482 (ANY), RFC 6891 6.1.3 (EDNS versions), RFC
 * 2782 (additional records of SRV).
 */
import { CLASS, RCODE, TYPE } from '../wire/constants.ts'
import { keyOf, type Name, type NameKey } from '../wire/name.ts'
import type { Query } from '../wire/query-reader.ts'
import { targetOf, txtRdata } from '../wire/rdata.ts'
import type { Answer, RecordSet } from '../wire/response-writer.ts'
import { closestZone, lookUp, recordSetAt, type Zone } from '../zone/zone.ts'

export type Zones = ReadonlyMap<NameKey, Zone>

/**
 * Looks up records that are created for each query, such as `_age`. Zone transfers do not contain them. It returns
 * `unknown` for a name that the server can neither answer nor deny.
 */
export type StatusLookup = (zone: Zone, key: NameKey) => RecordSet | 'unknown' | null

/** Limit for CNAME chains, which may be loops. */
const ALIASES_MAX = 8

const nothing = { answers: [], authority: [], additional: () => [] } as const

export const errorAnswer = (rcode: number): Answer => ({ rcode, authoritative: false, ...nothing })

export function answer(zones: Zones, query: Query, lookUpStatus: StatusLookup): Answer {
  if (query.edns !== null && query.edns.version > 0) return errorAnswer(RCODE.badVersion)
  if (query.class !== CLASS.IN) return errorAnswer(RCODE.refused)
  const key = keyOf(query.name)
  const zone = closestZone(zones, key)
  if (zone === null) return errorAnswer(RCODE.refused) // No recursion.
  const { type } = query
  // Zone transfers need TCP; see zone-transfer.ts.
  if (type === TYPE.AXFR || type === TYPE.IXFR) return errorAnswer(RCODE.refused)
  if (type === TYPE.ANY) return answerAny(zones, zone, query.name, lookUpStatus)
  return answerType(zones, zone, query.name, type, lookUpStatus)
}

/** RFC 8482 4.2: one HINFO record if the name exists, instead of all its records. */
function answerAny(zones: Zones, zone: Zone, name: Name, lookUpStatus: StatusLookup): Answer {
  const existing = answerType(zones, zone, name, TYPE.HINFO, lookUpStatus)
  if (existing.rcode !== RCODE.noError || !existing.authoritative || existing.answers.length > 0) return existing
  const node = zone.nodes.get(keyOf(name))
  if (node !== undefined && node.sets.length === 0) return existing // An empty non-terminal.
  const hinfo: RecordSet = { name, type: TYPE.HINFO, ttl: 3_600, rdatas: [txtRdata(['RFC8482', ''])] }
  return { rcode: RCODE.noError, authoritative: true, answers: [hinfo], authority: [], additional: () => [] }
}

/** Look up a name, and follow its aliases as long as they lead to one of our zones. */
function answerType(
  zones: Zones,
  queriedZone: Zone,
  queriedName: Name,
  type: number,
  lookUpStatus: StatusLookup
): Answer {
  const answers: RecordSet[] = []
  let zone: Zone | null = queriedZone
  let name = queriedName
  for (let aliases = 0; zone !== null && aliases <= ALIASES_MAX; aliases++) {
    const current: Zone = zone
    const key = keyOf(name)
    const statusSet = lookUpStatus(current, key)
    if (statusSet === 'unknown') return errorAnswer(RCODE.serverFailure)
    const result =
      statusSet === null
        ? lookUp(current, name, key, type)
        : statusSet.type === type
          ? ({ type: 'answer', sets: [statusSet] } as const)
          : ({ type: 'no-data' } as const)
    const additional: Answer['additional'] = sets => additionalSets(current, sets)
    switch (result.type) {
      case 'answer':
        answers.push(...result.sets)
        return { rcode: RCODE.noError, authoritative: true, answers, authority: [], additional }
      case 'referral':
        return {
          rcode: RCODE.noError,
          authoritative: answers.length > 0,
          answers,
          authority: [result.set],
          additional: () => additionalSets(current, [result.set])
        }
      case 'no-data':
        return negative(current, answers, RCODE.noError)
      case 'no-name':
        return negative(current, answers, RCODE.nameError)
      case 'alias':
        answers.push(result.set)
        name = result.set.rdatas[0] as string as Name
        zone = closestZone(zones, keyOf(name)) // The resolver itself follows an alias that leaves our zones.
    }
  }
  return { rcode: RCODE.noError, authoritative: true, answers, authority: [], additional: () => [] }
}

/**
 * RFC 2308 3: the SOA limits how long resolvers cache it. RFC 6604 3: the code is that of the last name of the chain.
 */
const negative = (zone: Zone, answers: readonly RecordSet[], rcode: number): Answer => ({
  rcode,
  authoritative: true,
  answers,
  authority: [zone.soa],
  additional: () => []
})

/** Addresses of the names that records point to, if they are in the zone. */
function* additionalSets(zone: Zone, sets: readonly RecordSet[]): Generator<RecordSet> {
  for (const { type, rdatas } of sets) {
    if (type !== TYPE.SRV && type !== TYPE.MX && type !== TYPE.NS) continue
    for (const rdata of rdatas) {
      const key = keyOf(targetOf(type, rdata) as Name)
      for (const addressType of [TYPE.A, TYPE.AAAA]) {
        const found = recordSetAt(zone, key, addressType)
        if (found !== null) yield found
      }
    }
  }
}
