/**
 * Admin queries of `hivemind dns`: list zones and records, run a query, export a zone, compare the name servers.
 *
 * `checkServers` sends DNS queries to the other name servers of the cluster.
 */
import { Resolver } from 'node:dns/promises'
import { separatedByNat } from '@hivemind/contracts'
import { notFound, withPort } from '@hivemind/role'
import type { NameServer } from './name-server.ts'
import { answer } from './queries/answer.ts'
import { statusRecord } from './queries/status-records.ts'
import type { Host } from './view.ts'
import { parseType, RCODE, rcodeText, typeText } from './wire/constants.ts'
import { keyOf, type Name, type NameKey, nameText, parseName } from './wire/name.ts'
import { rdataText } from './wire/rdata.ts'
import type { RecordSet } from './wire/response-writer.ts'
import type { Node, Zone } from './zone/zone.ts'

export interface RecordRow {
  readonly name: string
  readonly ttl: number
  readonly type: string
  readonly value: string
}

const rowsOf = ({ name, type, ttl, rdatas }: RecordSet): readonly RecordRow[] =>
  rdatas.map(rdata => ({ name: nameText(name), ttl, type: typeText(type), value: rdataText(type, rdata) }))

/** Limit for one answer. Filter a larger zone by name, or export it. */
const RECORDS_MAX = 2_000

export const listZones = (server: NameServer) => ({
  zones: [...server.directory.zones.values()].map(({ zone, differences }) => ({
    name: nameText(zone.apex),
    serial: zone.serial,
    names: zone.nodes.size,
    records: [...zone.nodes.values()].reduce(
      (sum, { sets }) => sum + sets.reduce((one, set) => one + set.rdatas.length, 0),
      0
    ),
    changesKept: differences.length
  })),
  port: server.port,
  workers: server.workers,
  counters: server.counters,
  degraded: server.directory.degraded
})

/** Records in the order of a zone file: the apex first, then by name, compared from the last label. */
export function listRecords(server: NameServer, zoneName: string | undefined, below: string | undefined) {
  const rows: RecordRow[] = []
  const base = below === undefined ? null : keyOf(requireName(below, 'name'))
  for (const zone of selectZones(server, zoneName)) {
    for (const [key, { sets }] of sorted(zone)) {
      if (base !== null && !(key === base || nameText(key).endsWith(`.${nameText(base)}`))) continue
      for (const set of sets) rows.push(...rowsOf(set))
    }
  }
  return { records: rows.slice(0, RECORDS_MAX), total: rows.length }
}

/** Each zone as a master file, RFC 1035 5. */
export function exportZones(server: NameServer, zoneName: string | undefined) {
  const zones = selectZones(server, zoneName).map(zone => {
    const rows = sorted(zone)
      .flatMap(([, { sets }]) => sets)
      .flatMap(rowsOf)
    const soaFirst = [...rows.filter(({ type }) => type === 'SOA'), ...rows.filter(({ type }) => type !== 'SOA')]
    const lines = soaFirst.map(({ name, ttl, type, value }) => `${name}\t${ttl}\tIN\t${type}\t${value}`)
    return { name: nameText(zone.apex), serial: zone.serial, text: `${lines.join('\n')}\n` }
  })
  return { zones }
}

const sorted = (zone: Zone): ReadonlyArray<readonly [NameKey, Node]> => {
  const order = (key: NameKey): string => nameText(key).split('.').reverse().join('.')
  return [...zone.nodes].sort(([one], [other]) => (order(one) < order(other) ? -1 : 1))
}

function selectZones(server: NameServer, name: string | undefined): readonly Zone[] {
  if (name === undefined) return [...server.directory.zones.values()].map(({ zone }) => zone)
  const zone = server.directory.zones.get(keyOf(requireName(name, 'zone')))?.zone
  if (zone === undefined) throw notFound(`the zone ${name} is not served here`)
  return [zone]
}

function requireName(text: string, what: string) {
  const name = parseName(text)
  if (name === null) throw new Error(`${what}: "${text.slice(0, 80)}" is not a domain name`)
  return name
}

/** The answer that a resolver would get. A name without a final dot may be relative to the zone: `web.service`. */
export function runQuery(server: NameServer, text: string, typeName: string) {
  const type = parseType(typeName)
  if (type === null) throw new Error(`"${typeName}" is not a record type`)
  const zones = new Map([...server.directory.zones].map(([key, { zone }]) => [key, zone]))
  const status = server.status
  const fields = {
    id: 0,
    opcode: 0,
    recursionDesired: false,
    class: 1,
    question: Buffer.alloc(0),
    edns: null,
    from: null,
    tsig: null
  }
  const ask = (name: Name) => ({
    name,
    found: answer(zones, { ...fields, name, type }, (zone, key) =>
      statusRecord(zone, key, server.main, status, Date.now())
    )
  })
  const absolute = ask(requireName(text, 'name'))
  const isOurs = absolute.found.authoritative || absolute.found.rcode === RCODE.serverFailure
  const { name, found } =
    isOurs || text.endsWith('.') ? absolute : ask(requireName(`${text}.${nameText(server.main)}`, 'name'))
  const rows = (sets: readonly RecordSet[]): readonly RecordRow[] => sets.flatMap(rowsOf)
  return {
    name: nameText(name),
    type: typeText(type),
    rcode: rcodeText(found.rcode),
    authoritative: found.authoritative,
    answers: rows(found.answers),
    authority: rows(found.authority),
    additional: rows([...found.additional(found.answers)]),
    degraded: server.directory.degraded
  }
}

/** Other servers are asked about at most this many nodes; for the rest, only this server's version is shown. */
const HOSTS_CHECKED_MAX = 100
const QUERY_TIMEOUT_MS = 700

interface FeedPosition {
  readonly boot: number
  readonly seq: number
}

/** The version of each node's services on every name server, and all problems with records. */
export async function checkServers(server: NameServer) {
  const { hosts: all, self, degraded } = server.directory
  const here = all.find(({ name }) => name === self) ?? {}
  const others = all.filter(
    host => host.server !== null && host.name !== self && host.reachable && !separatedByNat(here, host)
  )
  const positionsByServer = new Map(
    await Promise.all(
      others.map(
        async other =>
          [other.name, await positionsAt(other, all.slice(0, HOSTS_CHECKED_MAX), server.config.zone)] as const
      )
    )
  )
  const hosts = all.map(host => {
    const own: FeedPosition = host.seq ?? { boot: 0, seq: 0 }
    const positions = [own, ...[...positionsByServer.values()].flatMap(known => known?.get(host.name) ?? [])]
    const newest = positions.reduce((one, two) =>
      two.boot > one.boot || (two.boot === one.boot && two.seq > one.seq) ? two : one
    )
    return {
      host: host.name,
      reachable: host.reachable,
      boot: own.boot,
      seq: own.seq,
      // Sequence numbers start again when the node's agent does, so all newer ones are missing here.
      lag: own.boot === newest.boot ? newest.seq - own.seq : newest.seq,
      at: host.seq?.at ?? null,
      services: host.services.length,
      passing: host.reachable ? host.services.filter(({ health }) => health === 'passing').length : 0
    }
  })
  const servers = [
    { name: self, answers: true },
    ...others.map(({ name }) => ({ name, answers: positionsByServer.get(name) != null }))
  ]
  return {
    hosts,
    servers,
    problems: server.leftOut,
    degraded,
    zones: listZones(server).zones,
    driver: server.updateStatus,
    ...(server.awaited !== null && { waitsFor: server.awaited })
  }
}

/** The versions that another server has; null when it does not answer. */
async function positionsAt(
  other: Host,
  hosts: readonly Host[],
  zone: string
): Promise<ReadonlyMap<string, FeedPosition> | null> {
  const { host = '', port = 0 } = other.server ?? {}
  const address = host === '0.0.0.0' || host === '::' ? other.addresses[0] : host
  if (address === undefined) return null
  const resolver = new Resolver({ timeout: QUERY_TIMEOUT_MS, tries: 1 })
  resolver.setServers([withPort(address, port)])
  const rows = await Promise.all(
    hosts.map(async ({ name }) => {
      try {
        const [texts = []] = await resolver.resolveTxt(`_seq.${name}.node.${zone}`)
        const [, boot = 0, seq = 0] = /^boot (\d+) seq (\d+)/.exec(texts.join('')) ?? []
        return [name, { boot: Number(boot), seq: Number(seq) }] as const
      } catch {
        return null
      }
    })
  )
  const positions = rows.filter(row => row !== null)
  return positions.length === 0 ? null : new Map(positions)
}
