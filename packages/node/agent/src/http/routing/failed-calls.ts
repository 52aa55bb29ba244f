/**
 * What happens when a call fails: whatever was thrown becomes the details of an error, and a call that was refused for
 * lack of permission is recorded in the audit log.
 */
import type { RouteName } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { type ErrorDetails, HivemindError } from '@hivemind/base'
import type { AuditLog } from '../../audit/audit-log.ts'
import type { Caller } from '../auth/authentication.ts'

/** Error details of anything that was thrown. Messages of unexpected errors go to the log only. */
export function detailsOf(error: unknown): ErrorDetails {
  if (error instanceof HivemindError) return error.details
  const { statusCode, message } = (error ?? {}) as { statusCode?: unknown; message?: unknown }
  const text = String(message).slice(0, 300)
  if (statusCode === 413) return errorOf('HIVE_API_TOO_LARGE', text)
  if (statusCode === 415) return errorOf('HIVE_API_MEDIA_TYPE', text)
  if (typeof statusCode === 'number' && statusCode >= 400 && statusCode < 500) {
    return errorOf('HIVE_API_BAD_REQUEST', text)
  }
  return errorOf('HIVE_API_INTERNAL', 'the agent failed to answer; search its log for this request id')
}

/** The codes of errors that mean a missing permission. */
const REFUSED: ReadonlySet<string> = new Set(['HIVE_API_UNAUTHENTICATED', 'HIVE_API_FORBIDDEN', 'HIVE_WRITE_DENIED'])

/** The command line tries these around `log append`, because it cannot know that its token is a producer's. */
const TRIED_BY_PRODUCERS: ReadonlySet<string> = new Set<RouteName>(['access-show', 'convergence-wait'])

export interface RefusedCall {
  readonly caller: Caller
  readonly route: string | undefined
  /** The parameters of the path, not yet validated. */
  readonly params: unknown
  readonly request: string
  /** Undefined on the unix socket. */
  readonly address: string | undefined
}

/**
 * Record a failed call in the audit log if it lacked a permission. With an unknown or revoked token, its actor is
 * `nobody`. With an expired token, or one from the wrong network, its actor is `token:NAME`.
 */
export function auditError(
  audit: Pick<AuditLog, 'record'> | undefined,
  { code }: Pick<ErrorDetails, 'code'>,
  { caller, route = 'none', params, request, address: from = 'the socket' }: RefusedCall
): void {
  if (!REFUSED.has(code) || (caller.permission === 'producer' && TRIED_BY_PRODUCERS.has(route))) return
  const actor = caller.rejected ?? caller.actor
  audit?.record({ event: 'call-refused', actor, from, object: objectOf(route, params), code, request })
}

/** The route, and for a request to a role also its role and ask. */
function objectOf(route: string, params: unknown): string {
  if (route !== 'role-ask' && route !== 'role-look') return route
  const { name, ask } = Object(params) as Partial<Record<string, unknown>>
  return [route, ...[name, ask].filter(one => typeof one === 'string').map(one => one.slice(0, 64))].join(' ')
}
