/**
 * Refused calls go to the audit log.
 *
 * A call with an unknown or revoked token has the actor `nobody`. With an expired one, or from the wrong network, it
 * has `token:NAME`.
 */
import type { ErrorDetails } from '@hivemind/base'
import type { AuditLog } from '../audit/audit-log.ts'
import type { Caller } from './authentication.ts'

/** Errors for a caller who may not do it. */
const REFUSED: ReadonlySet<string> = new Set(['HIVE_API_UNAUTHENTICATED', 'HIVE_API_FORBIDDEN', 'HIVE_WRITE_DENIED'])

export interface RefusedCall {
  readonly caller: Caller
  readonly route: string | undefined
  /** Those of the path, as the caller sent them. */
  readonly params: unknown
  readonly request: string
  /** Undefined on the unix socket. */
  readonly address: string | undefined
}

export function auditError (
  audit: Pick<AuditLog, 'record'> | undefined, { code }: Pick<ErrorDetails, 'code'>,
  { caller, route = 'none', params, request, address: from = 'the socket' }: RefusedCall
): void {
  if (!REFUSED.has(code)) return
  const actor = caller.rejected ?? caller.actor
  audit?.record({ event: 'call-refused', actor, from, object: objectOf(route, params), code, request })
}

/** The route, and for a request to a role also its role and ask. */
function objectOf (route: string, params: unknown): string {
  if (route !== 'role-ask' && route !== 'role-look') return route
  const { name, ask } = Object(params) as Partial<Record<string, unknown>>
  return [route, ...[name, ask].filter(one => typeof one === 'string').map(one => one.slice(0, 64))].join(' ')
}
