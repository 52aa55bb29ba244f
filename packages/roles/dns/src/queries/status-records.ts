/**
 * Status records `_age` and `_seq`: how old this server's data is, and which version it has of each node's services.
 *
 * They are created for each query and are not in zone transfers, since they differ between servers.
 */
import type { Host } from '../view.ts'
import { TYPE } from '../wire/constants.ts'
import { isBelow, joined, keyOf, label, type Name, type NameKey, parentOf } from '../wire/name.ts'
import { addressRdata, txtRdata } from '../wire/rdata.ts'
import { reportedDomains } from '../zone/records.ts'
import { lookUp, type Zone } from '../zone/zone.ts'
import type { StatusLookup } from './answer.ts'

const AGE = label('_age')
const SEQ = label('_seq')

/** Version of a node's services that this server has, and the addresses from which the node may ask. */
export type HostVersion = Pick<Host, 'name' | 'seq' | 'addresses'>

export interface ServerStatus {
  /** By name of the host. */
  readonly hosts: ReadonlyMap<string, HostVersion>
  /** When the quorum was lost, in milliseconds; null while there is one. */
  readonly degradedSince: number | null
  /** When the node was last known to be current, in milliseconds; null unless it is behind. */
  readonly behindSince: number | null
  /** Whether it leaves all queries to a server that is current. */
  readonly stepsAside: boolean
  /** When a zone last changed, in milliseconds. */
  readonly changedAt: number
  /** Whether the server still waits for the reports of the nodes (startup/loading.ts). */
  readonly isLoading: boolean
  /** Whether it has not reached a leader since its start, and so may also lack nodes and static records. */
  readonly awaitsLeader: boolean
}

/** How the status differs from the one before; null for hosts that are gone. */
export interface StatusChange extends Omit<ServerStatus, 'hosts'> {
  readonly versions: ReadonlyArray<readonly [host: string, version: HostVersion | null]>
}

/** The status that a thread keeps up to date. */
export class StatusTable implements ServerStatus {
  readonly hosts = new Map<string, HostVersion>()
  degradedSince: number | null = null
  behindSince: number | null = null
  stepsAside = false
  changedAt = 0
  isLoading = false
  awaitsLeader = false
  /** Addresses of all nodes as in A and AAAA records; null after a change, until somebody asks. */
  #nodes: ReadonlySet<string> | null = null

  /** Whether a node has this address, given as in an A or AAAA record. */
  isNode(address: string): boolean {
    this.#nodes ??= new Set([...this.hosts.values()].flatMap(({ addresses }) => addresses.map(addressRdata)))
    return this.#nodes.has(address)
  }

  /** The change that leaves everything as it is. */
  get unchanged(): StatusChange {
    const { degradedSince, behindSince, stepsAside, changedAt, isLoading, awaitsLeader } = this
    return { degradedSince, behindSince, stepsAside, changedAt, isLoading, awaitsLeader, versions: [] }
  }

  apply({ versions, ...fields }: StatusChange): void {
    Object.assign(this, fields)
    for (const [host, version] of versions) {
      if (this.hosts.get(host)?.addresses.join() !== version?.addresses.join()) this.#nodes = null
      if (version === null) this.hosts.delete(host)
      else this.hosts.set(host, version)
    }
  }
}

/** What `_age.ZONE` says on a server that is current. */
export const CURRENT = 'quorum yes'

/** `_age.ZONE`: whether the node has a quorum and is current, and when the zone last changed. */
function ageTexts(status: ServerStatus, serial: number, now: number): readonly string[] {
  const { degradedSince, behindSince, changedAt } = status
  const seconds = (since: number): number => Math.max(0, Math.round((now - since) / 1_000))
  const since = behindSince ?? degradedSince
  const state = degradedSince === null ? 'behind' : 'quorum no'
  return [
    since === null
      ? CURRENT
      : `${state}, for ${seconds(since)} s: names of nodes and static records have not been updated since`,
    `serial ${serial}, changed ${seconds(changedAt)} s ago`
  ]
}

/** `_seq.NODE.node.ZONE`: the version of the node's services that this server has. */
function seqText({ hosts }: ServerStatus, host: string, now: number): string | null {
  const seq = hosts.get(host)?.seq
  if (seq === undefined) return null
  if (seq === null) return 'boot 0 seq 0'
  return `boot ${seq.boot} seq ${seq.seq} age ${Math.max(0, Math.round((now - seq.at) / 1_000))}`
}

/** Whether a name has no records, and a report that is still missing could give it some, or create it. */
function awaitsReport({ nodes }: Zone, key: NameKey, main: Name): boolean {
  const node = nodes.get(key)
  return reportedDomains(main)
    .map(keyOf)
    .some(domain => (key === domain ? node === undefined : isBelow(key, domain) && (node?.sets.length ?? 0) === 0))
}

/** The status record with this name; `unknown` for a name that is not loaded yet or is too old; otherwise null. */
export function statusRecord(
  zone: Zone,
  key: NameKey,
  main: Name,
  status: ServerStatus,
  now: number
): ReturnType<StatusLookup> {
  if (status.isLoading && awaitsReport(zone, key, main)) return 'unknown'
  const name = key as string as Name
  const texts = key.charCodeAt(1) === UNDERSCORE && zone.key === keyOf(main) ? textsFor(zone, key, status, now) : null
  if (texts !== null) return { name, type: TYPE.TXT, ttl: 0, rdatas: texts.map(text => txtRdata([text])) }
  if (status.stepsAside) return 'unknown'
  return status.awaitsLeader && lookUp(zone, name, key, TYPE.A).type === 'no-name' ? 'unknown' : null
}

const UNDERSCORE = '_'.charCodeAt(0)

function textsFor(zone: Zone, key: NameKey, status: ServerStatus, now: number): readonly string[] | null {
  const rest = parentOf(key)
  if (key.startsWith(AGE)) return rest === zone.key ? ageTexts(status, zone.serial, now) : null
  if (!key.startsWith(SEQ)) return null
  const host = rest.slice(1, 1 + rest.charCodeAt(0))
  if (rest !== (joined(label(host) + label('node'), zone.key as string as Name) as string)) return null
  const text = seqText(status, host, now)
  return text === null ? null : [text]
}
