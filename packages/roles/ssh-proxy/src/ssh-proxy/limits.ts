/** Limits that keep one host or one key from taking a proxy away from the others. Pure. */
import { siteOf } from '../shared/address-ranges.ts'

export interface Limits {
  readonly connectionsMax: number
  readonly pendingPerSource: number
  readonly sessionsPerSource: number
  readonly sessionsPerUser: number
}

/**
 * Those for a source are high, because an office behind NAT is one. A user has none: release 0.1.1 had none, and it
 * cannot be raised until an upgrade is finished.
 */
export const DEFAULT_LIMITS = { pendingPerSource: 50, sessionsPerSource: 250, sessionsPerUser: Infinity } as const

/** Clients that have not logged in yet; sshd limits them to the same number by default. */
export const PENDING_MAX = 100

/** A connection: `source` is that of `sourceOf`, and `user` is empty until the login. */
export interface Client { readonly source: string, readonly user: string }

export type Entry<One> = { readonly refusal: string } | { readonly displaces: One | null }

/**
 * Decide about a new connection. When there is no room, it displaces the oldest one of the site that has most
 * without a login. So hosts that only hold connections open cannot keep out another one.
 * A site is an IPv4 address or an IPv6 /48.
 *
 * @param clients - the oldest first
 */
export function decideEntry<One extends Client> (source: string, clients: readonly One[], limits: Limits): Entry<One> {
  const pending = clients.filter(({ user }) => user === '')
  const own = pending.filter(client => client.source === source).length
  if (own >= limits.pendingPerSource) return { refusal: `it has ${own} connections without a login` }
  if (clients.length < limits.connectionsMax && pending.length < PENDING_MAX) return { displaces: null }
  const bySite = Map.groupBy(pending, client => siteOf(client.source))
  const most = [...bySite.values()].reduce((one, other) => other.length > one.length ? other : one, [])
  if (most[0] !== undefined && most.length > (bySite.get(siteOf(source))?.length ?? 0)) return { displaces: most[0] }
  return { refusal: `the proxy has ${clients.length} connections, ${pending.length} of them without a login` }
}

/** @returns why a user gets no further session; null if he does */
export function sessionRefusal ({ source, user }: Client, clients: readonly Client[], limits: Limits): string | null {
  const sessions = clients.filter(client => client.user !== '')
  if (sessions.filter(client => client.user === user).length >= limits.sessionsPerUser)
    return `a user may have ${limits.sessionsPerUser} sessions on this proxy`
  if (sessions.filter(client => client.source === source).length >= limits.sessionsPerSource)
    return `an address may have ${limits.sessionsPerSource} sessions on this proxy`
  return null
}
