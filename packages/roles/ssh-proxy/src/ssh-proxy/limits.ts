/** Connection and session limits, so that one host or one key cannot exhaust a proxy. Pure. */
import { siteOf } from '../shared/address-ranges.ts'

export interface Limits {
  readonly connectionsMax: number
  readonly pendingPerSource: number
  readonly sessionsPerSource: number
  readonly sessionsPerUser: number
}

/**
 * The limits for a source are high, because a whole office behind NAT is one source. Users are unlimited, because the
 * stored settings of early releases have no limit, and an admin could not raise one until the upgrade is finished.
 */
export const DEFAULT_LIMITS = { pendingPerSource: 50, sessionsPerSource: 250, sessionsPerUser: Infinity } as const

/** Whether settings replace a default limit on sessions. */
export const limitsSessions = (settings: {
  readonly sessionsPerUser?: number | undefined
  readonly sessionsPerSource?: number | undefined
}): boolean => settings.sessionsPerUser !== undefined || settings.sessionsPerSource !== undefined

/** Clients that have not logged in yet; sshd limits them to the same number by default. */
export const PENDING_MAX = 100

/** A connection: `source` is that of `sourceOf`, and `user` is empty until the login. */
export interface Client {
  readonly source: string
  readonly user: string
}

export const isLoggedIn = ({ user }: Pick<Client, 'user'>): boolean => user !== ''

export type ConnectionDecision<One> = { readonly refusal: string } | { readonly displaces: One | null }

/**
 * Decide whether a new connection is accepted. On a full proxy, it displaces the oldest pending connection of the site
 * that has most of them. So hosts that only hold connections open cannot lock others out. A site is an IPv4 address or
 * an IPv6 /48.
 *
 * @param clients - all connections, the oldest first
 */
export function decideConnection<One extends Client>(
  source: string,
  clients: readonly One[],
  limits: Limits
): ConnectionDecision<One> {
  const pending = clients.filter(client => !isLoggedIn(client))
  const own = pending.filter(client => client.source === source).length
  if (own >= limits.pendingPerSource) return { refusal: `it has ${own} connections that have not logged in` }
  if (clients.length < limits.connectionsMax && pending.length < PENDING_MAX) return { displaces: null }
  const bySite = Map.groupBy(pending, client => siteOf(client.source))
  const most = [...bySite.values()].reduce((one, other) => (other.length > one.length ? other : one), [])
  if (most[0] !== undefined && most.length > (bySite.get(siteOf(source))?.length ?? 0)) return { displaces: most[0] }
  return { refusal: `the proxy has ${clients.length} connections, ${pending.length} of them without a login` }
}

const sessionsText = (count: number): string => (count === 1 ? '1 session' : `${count} sessions`)

/** @returns why a user gets no further session, or null if the limits allow one */
export function sessionRefusal({ source, user }: Client, clients: readonly Client[], limits: Limits): string | null {
  const sessions = clients.filter(isLoggedIn)
  if (sessions.filter(client => client.user === user).length >= limits.sessionsPerUser)
    return `a user may have at most ${sessionsText(limits.sessionsPerUser)} on this proxy`
  if (sessions.filter(client => client.source === source).length >= limits.sessionsPerSource)
    return `an address may have at most ${sessionsText(limits.sessionsPerSource)} on this proxy`
  return null
}
