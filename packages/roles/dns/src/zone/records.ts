/**
 * Service discovery: the records of one host with its services, and of one static record.
 *
 * `NODE.node.ZONE` has the addresses of a node, `SERVICE.service.ZONE` those of a service, and `NAME.guest.ZONE` those
 * of guests. Only reachable nodes, instances that get traffic and guests that run have records.
 * `_why.NAME` explains the records of a name.
 */
import { isIPv4 } from 'node:net'
import { type PublishedService, rankOf, serviceAddresses } from '@hivemind/role'
import { PROBE_OUTCOME } from '@hivemind/system'
import type { Config } from '../config.ts'
import type { Host, StaticRecord } from '../view.ts'
import { parseType, TYPE } from '../wire/constants.ts'
import { flat, joined, keyOf, label, type Name, nameProblem, parseName } from '../wire/name.ts'
import { addressRdata, parseRdata, type Rdata, srvRdata, targetOf, txtRdata } from '../wire/rdata.ts'
import type { RecordSet } from '../wire/response-writer.ts'
import type { ServiceAvailability } from './service-availability.ts'

/** Record sets, and one sentence for each problem. */
export interface Records {
  readonly sets: readonly RecordSet[]
  readonly problems: readonly string[]
}

/** The zone of nodes and services, and all zones. */
export interface Apexes {
  readonly main: Name
  readonly all: readonly Name[]
}

const NODE = label('node')
const SERVICE = label('service')
const GUEST = label('guest')
const WHY = label('_why')

/** The names below which the records of nodes, services and guests are. */
export const generatedNames = (main: Name): readonly Name[] => [NODE, SERVICE, GUEST].map(one => joined(one, main))

/** The best rank among the instances of a service. Only instances with that rank get records. */
type Availability = Pick<ServiceAvailability, 'bestRankOf'>

export function hostRecords(
  host: Host,
  { main, all }: Apexes,
  { ttlSeconds }: Config,
  availability: Availability
): Records {
  const sets: RecordSet[] = []
  const problems: string[] = []
  const name = nodeName(host.name, main)
  const candidates = [
    ...(host.server !== null && host.reachable
      ? all.map(apex => recordSet(apex, TYPE.NS, ttlSeconds.node, [name]))
      : []),
    ...nodeSets(host, name, ttlSeconds.node),
    ...merged([
      ...serviceSets(host, main, ttlSeconds.service, availability),
      ...guestSets(host, main, ttlSeconds.service)
    ])
  ]
  for (const set of candidates) {
    const problem = setProblem(set)
    if (problem === null) sets.push(set)
    else problems.push(`${host.name}: ${problem}`)
  }
  return { sets, problems }
}

/** A host contributes one set for a name and type, also if it has several instances of a service. */
const merged = (sets: readonly RecordSet[]): readonly RecordSet[] =>
  [...Map.groupBy(sets, ({ type, name }) => `${type} ${name}`).values()].map(same => ({
    ...(same[0] as RecordSet),
    rdatas: [...new Set(same.flatMap(({ rdatas }) => rdatas))]
  }))

const guestSets = ({ reachable, guests = [] }: Host, main: Name, ttl: number): readonly RecordSet[] =>
  guests
    .filter(({ isConfirmed }) => reachable && isConfirmed)
    .flatMap(({ names, addresses }) =>
      names.flatMap(name => [...addressSets(joined(label(name) + GUEST, main), addresses, ttl)])
    )

/** A name that breaks a rule of DNS is left out, so that it affects no other. */
function setProblem({ name, type, rdatas: [rdata = ''] }: RecordSet): string | null {
  for (const one of [name, targetOf(type, rdata)]) {
    const problem = one === null ? null : nameProblem(one)
    if (problem !== null) return `a name is left out, since ${problem}`
  }
  return null
}

/** The domains whose names come from the reports of nodes, and not from the log. */
export const reportedDomains = (main: Name): readonly Name[] => [joined(SERVICE, main), joined(GUEST, main)]

export const nodeName = (host: string, main: Name): Name => joined(label(host) + NODE, main)

/** Names of owners are in lower case. */
const recordSet = (name: Name, type: number, ttl: number, rdatas: readonly Rdata[]): RecordSet => ({
  name: flat(keyOf(name)) as string as Name,
  type,
  ttl,
  rdatas: rdatas.map(flat)
})
const explanation = (of: Name, text: string, ttl: number): RecordSet =>
  recordSet(joined(WHY, of), TYPE.TXT, ttl, [txtRdata([text])])

/** Forward and reverse records of a node. */
function* nodeSets(host: Host, name: Name, ttl: number): Generator<RecordSet> {
  const text = host.addresses.join(' ') || 'no known address'
  yield explanation(name, host.reachable ? `reachable: ${text}` : `left out, the node is unreachable: ${text}`, ttl)
  if (!host.reachable) return
  yield* addressSets(name, host.addresses, ttl)
  for (const address of host.addresses) yield recordSet(reverseName(address), TYPE.PTR, ttl, [name])
}

function* addressSets(name: Name, addresses: readonly string[], ttl: number): Generator<RecordSet> {
  const four = addresses.filter(isIPv4)
  const six = addresses.filter(address => !isIPv4(address))
  if (four.length > 0) yield recordSet(name, TYPE.A, ttl, four.map(addressRdata))
  if (six.length > 0) yield recordSet(name, TYPE.AAAA, ttl, six.map(addressRdata))
}

/** `5.0.0.10.in-addr.arpa`, RFC 1035 3.5; nibbles under ip6.arpa, RFC 3596 2.5. */
function reverseName(address: string): Name {
  const bytes = Buffer.from(addressRdata(address), 'latin1')
  return parseName(
    bytes.length === 4
      ? `${[...bytes].reverse().join('.')}.in-addr.arpa`
      : `${[...bytes.toString('hex')].reverse().join('.')}.ip6.arpa`
  ) as Name
}

/**
 * Records of the services of a host: addresses of instances that get traffic, a name for each of them
 * (`NODE.SERVICE.service`), SRV records that point to these, also at the name of RFC 2782, and the explanations.
 */
function* serviceSets(host: Host, main: Name, ttl: number, availability: Availability): Generator<RecordSet> {
  for (const service of host.services) {
    const { name, instance, protocol, port } = service
    const serviceName = joined(label(name) + SERVICE, main)
    const addresses = serviceAddresses(host, service)
    const rank = rankOf(host, service)
    const isOutranked = rank !== null && rank > availability.bestRankOf(name)
    yield explanation(serviceName, reasonOf(host, service, addresses, isOutranked), ttl)
    if (rank === null || isOutranked) continue
    const place = joined((instance === undefined ? '' : label(instance)) + label(host.name), serviceName)
    const srv = [srvRdata(0, 0, port, place)]
    yield* addressSets(serviceName, addresses, ttl)
    yield* addressSets(place, addresses, ttl)
    yield recordSet(serviceName, TYPE.SRV, ttl, srv)
    yield recordSet(joined(label(`_${name}`) + label(`_${protocol}`) + SERVICE, main), TYPE.SRV, ttl, srv)
    if (service.tags.length > 0)
      yield recordSet(place, TYPE.TXT, ttl, [txtRdata(service.tags.map(tag => `tag=${tag}`))])
  }
}

function reasonOf(host: Host, service: PublishedService, addresses: readonly string[], isOutranked: boolean): string {
  const id = service.registered === true && service.instance !== undefined ? `${service.instance}.` : ''
  const what = `${id}${host.name} ${addresses.join(' ')} port ${service.port}`
  if (!host.reachable) return `${what}: left out, the node is unreachable`
  if (addresses.length === 0) return `${what}: left out, the node has no known address`
  if (isOutranked)
    return (
      `${what}: left out, ${host.isDraining ? 'the node is drained' : 'it is a standby'}, and other instances are ` +
      'healthy'
    )
  if (service.health === 'passing') return `${what}: passing`
  return `${what}: left out, ${service.health}${publicReason(service)}`
}

/** The output of a check may have secrets, and anybody may read the records: `service list` shows it. */
function publicReason({ reason }: PublishedService): string {
  const [found] = PROBE_OUTCOME.exec(reason) ?? []
  return found === undefined ? '' : `: ${found}`
}

export function staticRecords(record: StaticRecord, { ttlSeconds }: Config): Records {
  const { resource, values } = record
  const failed = (problem: string): Records => ({ sets: [], problems: [`${resource}: ${problem}`] })
  const name = parseName(record.name)
  const type = parseType(record.type)
  if (name === null) return failed(`"${record.name}" is not a domain name`)
  if (type === null) return failed(`"${record.type}" is not a record type`)
  const rdatas = new Set<Rdata>()
  for (const value of values) {
    const parsed = parseRdata(type, value)
    if ('problem' in parsed) return failed(parsed.problem)
    rdatas.add(parsed.rdata)
  }
  if (type === TYPE.CNAME && rdatas.size > 1) return failed(`expected one CNAME, found ${rdatas.size}`)
  return { sets: [recordSet(name, type, record.ttlSeconds ?? ttlSeconds.record, [...rdatas])], problems: [] }
}
