/** Selects certificates, the hosts that need one, and the balancers that answer the CA. Pure. */
import { CERTIFICATE, pickFields, publishersOf, ROUTE, ROUTES, readFacts, readRows } from '@hivemind/contracts'
import type { ResourceRow, RoleState } from '@hivemind/role'
import { type Certificate, covers, isPrivate, nameProblem, readCertificate } from './certificate.ts'
import { type Config, LETS_ENCRYPT } from './config.ts'
import { renewalTime } from './timing.ts'

const ROUTE_HOSTS = pickFields(ROUTE, 'host', 'https')

export interface Balancer {
  readonly name: string
  /** Log index of the last change of a certificate that its nginx knows; null if it has not said so. */
  readonly index: number | null
}

export interface View {
  readonly certificates: readonly Certificate[]
  readonly invalid: ReadonlyArray<{ readonly name: string, readonly problem: string }>
  /** Hosts of routes with HTTPS. */
  readonly hosts: readonly string[]
  /** Reachable nodes that answer requests from outside. */
  readonly balancers: readonly Balancer[]
}

export function selectView ({ resources, members, feeds }: RoleState, { directory }: Config): View {
  const rows = resources.filter(({ kind }) => kind === CERTIFICATE.name)
    .map(row => ({ name: row.name, read: readCertificate(row) })).sort(byName)
  const published = readFacts(ROUTES, feeds)
  return {
    certificates: rows.flatMap(({ read }) => typeof read === 'string' ? [] : [read]),
    invalid: rows.flatMap(({ name, read }) => typeof read === 'string' ? [{ name, problem: read }] : []),
    hosts: hostsOf(resources, directory === LETS_ENCRYPT),
    balancers: publishersOf(ROUTES, members).filter(({ reachable }) => reachable)
      .map(({ id, name }) => ({ name, index: published.get(id)?.facts.certificates.index ?? null })).sort(byName)
  }
}

const byName = ({ name: one }: { readonly name: string }, { name: other }: { readonly name: string }): number =>
  one < other ? -1 : 1

/** @param isPublic - whether the CA only knows names of the internet */
function hostsOf (resources: readonly ResourceRow[], isPublic: boolean): readonly string[] {
  const hosts = readRows(ROUTE_HOSTS, resources).flatMap(({ definition: { host, https } }) =>
    https === 'off' ? [] : [host]
  )
  return [...new Set(hosts)].filter(host => nameProblem(host) === null && !(isPublic && isPrivate(host))).sort()
}

type Rows = Pick<View, 'hosts' | 'certificates'>

/** Hosts that no certificate covers, or only an imported one that nobody has replaced in time. */
export function uncovered ({ hosts, certificates }: Rows, now: number): readonly string[] {
  const lasting = certificates.filter(one => one.source === 'acme' || renewalTime(one) > now)
  return hosts.filter(host => !lasting.some(({ names }) => names.some(name => covers(name, host))))
}

/**
 * Certificates of routes that are gone. They are kept until they would be renewed: the route may return, and a CA gives
 * only a few certificates a week for the same name.
 */
export const unneeded = ({ hosts, certificates }: Rows, now: number): readonly Certificate[] =>
  certificates.filter(({ automatic, names, fingerprint, nextAt }) => automatic &&
    !names.some(name => hosts.includes(name)) && (fingerprint === '' || !(Date.parse(nextAt) > now)))
