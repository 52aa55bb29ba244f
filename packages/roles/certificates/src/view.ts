/** Selects certificates, the hosts that need one, and the balancers and name servers that answer the CA. Pure. */
import {
  CERTIFICATE,
  type ChallengeReport,
  NAME_SERVERS,
  pickFields,
  publishersOf,
  ROUTE,
  ROUTES,
  readFacts,
  readRows
} from '@hivemind/contracts'
import { addressesOf, type ResourceRow, type RoleState } from '@hivemind/role'
import {
  type Certificate,
  covers,
  isPrivate,
  nameProblem,
  REFUSALS_MAX,
  readCertificate,
  refusalsOf,
  refusedNames,
  wasIssued,
  wildcardBases,
  ZONES_UNKNOWN
} from './certificate.ts'
import { type Config, LETS_ENCRYPT } from './config.ts'
import { hasLegacyFailure } from './stored.ts'
import { overdueTime, renewalTime } from './timing.ts'

const ROUTE_HOSTS = pickFields(ROUTE, 'host', 'https')

export interface Balancer {
  readonly name: string
  readonly addresses: readonly string[]
  /** Log index of the last change of a certificate that its nginx knows; null if it has not said so. */
  readonly index: number | null
}

export interface NameServer {
  readonly name: string
  /** Its zones that the CA may know. Null while the server starts. */
  readonly zones: readonly string[] | null
  /** By the id of the certificate. */
  readonly challenges: Readonly<Record<string, ChallengeReport>>
}

export interface View {
  readonly certificates: readonly Certificate[]
  readonly invalid: ReadonlyArray<{ readonly name: string; readonly problem: string }>
  /** Hosts of routes with HTTPS. */
  readonly httpsHosts: readonly string[]
  /** Those for which the CA can issue a certificate. */
  readonly hosts: readonly string[]
  /** By host, the log index of the last change of one of its routes. */
  readonly routeIndexes: ReadonlyMap<string, number>
  /** Reachable nodes that answer requests from outside. */
  readonly balancers: readonly Balancer[]
  /** Reachable nodes with the role `dns`. */
  readonly nameServers: readonly NameServer[]
}

export function selectView({ resources, members, feeds }: RoleState, { directory }: Config): View {
  const rows = resources
    .filter(({ kind }) => kind === CERTIFICATE.name)
    .map(row => ({ name: row.name, read: readCertificate(row) }))
    .sort(byName)
  const published = readFacts(ROUTES, feeds)
  return {
    certificates: rows.flatMap(({ read }) => (typeof read === 'string' ? [] : [read])),
    invalid: rows.flatMap(({ name, read }) => (typeof read === 'string' ? [{ name, problem: read }] : [])),
    ...hostsOf(resources, directory === LETS_ENCRYPT),
    balancers: publishersOf(ROUTES, members)
      .filter(({ reachable }) => reachable)
      .map(one => ({
        name: one.name,
        addresses: addressesOf(one),
        index: published.get(one.id)?.facts.certificates.index ?? null
      }))
      .sort(byName),
    nameServers: nameServersOf({ members, feeds }, directory === LETS_ENCRYPT)
  }
}

function nameServersOf(
  { members, feeds }: Pick<RoleState, 'members' | 'feeds'>,
  isPublic: boolean
): readonly NameServer[] {
  const published = readFacts(NAME_SERVERS, feeds)
  return publishersOf(NAME_SERVERS, members)
    .filter(({ reachable }) => reachable)
    .map(({ id, name }) => {
      const { zones, challenges = {} } = published.get(id)?.facts ?? {}
      return { name, zones: zones?.filter(zone => !(isPublic && isPrivate(`.${zone}`))) ?? null, challenges }
    })
    .sort(byName)
}

const byName = ({ name: one }: { readonly name: string }, { name: other }: { readonly name: string }): number =>
  one < other ? -1 : 1

/** @param isPublic - whether the CA only knows names of the internet */
function hostsOf(
  resources: readonly ResourceRow[],
  isPublic: boolean
): Pick<View, 'httpsHosts' | 'hosts' | 'routeIndexes'> {
  const routes = readRows(ROUTE_HOSTS, resources).filter(({ definition }) => definition.https !== 'off')
  const hosts = [...new Set(routes.map(({ definition }) => definition.host))].sort()
  return {
    httpsHosts: hosts,
    hosts: hosts.filter(host => nameProblem(host) === null && !(isPublic && isPrivate(host))),
    routeIndexes: new Map(
      routes.flatMap(({ row: { changedIndex }, definition: { host } }) =>
        changedIndex === undefined ? [] : [[host, changedIndex]]
      )
    )
  }
}

type Rows = Pick<View, 'hosts' | 'certificates'>

/** Failures in a row that still count as temporary; without an answer of the CA, they take about 20 minutes. */
const TEMPORARY_FAILURES_MAX = 7
/** Hosts do not wait for an attempt that is further away. */
const WAIT_MS_MAX = 3_600_000

/**
 * Whether a wildcard cannot be ordered, and its hosts cannot wait any longer. A temporary error is not enough, because
 * an order for each of those hosts may use up what the CA allows in a week.
 */
function isStuck(one: Certificate, now: number): boolean {
  const { names, problem, failures, nextAt } = one
  if (problem === '' || wildcardBases(names).length === 0 || overdueTime(one) > now) return false
  if (problem === ZONES_UNKNOWN || hasLegacyFailure(one)) return false
  // `orders.ts` records a missing CNAME or zone as a problem without a failure, because it never asked the CA.
  const needsDns = failures === 0
  return (
    needsDns ||
    refusalsOf(one) >= REFUSALS_MAX ||
    failures > TEMPORARY_FAILURES_MAX ||
    Date.parse(nextAt) > now + WAIT_MS_MAX
  )
}

/**
 * The names of a shared certificate that need their own, because the CA refuses its other names. That takes an order
 * for each, so they wait until the renewal is long overdue.
 */
function strandedNames(one: Certificate, now: number): readonly string[] {
  const refused = refusedNames(one)
  const isLate = wasIssued(one) ? overdueTime(one) <= now : refusalsOf(one) >= REFUSALS_MAX
  return refused.length > 0 && isLate ? one.names.filter(name => !refused.includes(name)) : []
}

const wantedHosts = ({ hosts, certificates }: Rows, now: number): readonly string[] => [
  ...new Set([...hosts, ...certificates.flatMap(one => strandedNames(one, now))])
]

/** Whether the setting `directory` has changed, and the new CA has yet to replace a certificate (`transitions.ts`). */
const awaitsOtherCa = ({ tags }: Certificate): boolean => tags['next-ca'] !== undefined

export const isFor = (host: string, { names }: Certificate): boolean => names.some(name => covers(name, host))

/**
 * Hosts that no certificate covers, or only an imported one that nobody has replaced in time, or a wildcard that is
 * stuck, or a shared one with a dead name. A host waits for a wildcard that is being ordered, or is about to be.
 */
export function uncovered({ hosts, certificates }: Rows, now: number): readonly string[] {
  const lasting = certificates
    .filter(one => one.source === 'acme' || renewalTime(one) > now)
    .map(one => (strandedNames(one, now).length === 0 ? one : { ...one, names: [...refusedNames(one)] }))
  const missing = wantedHosts({ hosts, certificates }, now).filter(
    host => !lasting.some(one => isFor(host, one) && (host.startsWith('*.') || !isStuck(one, now)))
  )
  return missing.filter(host => !missing.some(other => other !== host && covers(other, host)))
}

/**
 * The automatic certificates that can be removed, because their route is gone or a wildcard covers their host. They are
 * kept until they would be renewed: the route may return, and a CA gives only a few certificates a week for the same
 * name. A wildcard that was issued stays while it covers a host, unless it has expired and is stuck.
 */
export function unneeded({ hosts, certificates }: Rows, now: number): readonly Certificate[] {
  const wildcards = certificates.filter(
    one =>
      one.source === 'acme' &&
      one.problem === '' &&
      renewalTime(one) > now &&
      !awaitsOtherCa(one) &&
      wildcardBases(one.names).length > 0
  )
  const wanted = wantedHosts({ hosts, certificates }, now)
  const isNeeded = (name: string): boolean =>
    wanted.includes(name) &&
    (name.startsWith('*.') || !wildcards.some(({ names }) => names.some(other => covers(other, name))))
  const isServing = (one: Certificate): boolean =>
    wildcardBases(one.names).length > 0 &&
    hosts.some(host => isFor(host, one)) &&
    (Date.parse(one.expiresAt) > now || !isStuck(one, now))
  return certificates.filter(
    one =>
      one.automatic &&
      !one.names.some(isNeeded) &&
      (!wasIssued(one) || !(Date.parse(one.nextAt) > now || isServing(one)))
  )
}
