/** Errors of a call: a failed connection, an error of the agent, or a malformed response. */
import { type ErrorDetails, HivemindError, readLoss } from '@hivemind/base'
import { errorOf } from '../errors.ts'

/** The connection failed before the response was complete. */
export class ConnectionFailed extends Error {
  /** Whether the agent may have read the request. */
  readonly sent: boolean
  /** Whether the connection was reused. The agent may have closed it while it was idle. */
  readonly reused: boolean
  /** Whether a missing permission prevented the connection. */
  readonly denied: boolean
  /** Whether the certificate of the agent is not the expected one. */
  readonly untrusted: boolean
  /** Whether the connection led through a proxy. The command line chooses its hint by this. */
  readonly proxied: boolean

  constructor(message: string, sent: boolean, reused: boolean, cause: unknown, proxied = false) {
    super(message, { cause })
    this.sent = sent
    this.reused = reused
    this.proxied = proxied
    this.denied = !sent && (codeOf(cause) === 'EACCES' || codeOf(cause) === 'EPERM')
    this.untrusted = !sent && /CERT|VERIFY|ISSUER/.test(String(codeOf(cause)))
  }
}

/** The error in a problem document (RFC 9457), with defaults for missing fields. */
export function errorIn(problem: unknown): ErrorDetails {
  const { code, detail, hint, exit, status, changed, retry, issue, losses } = (problem ?? {}) as Record<string, unknown>
  const { field, text } = (issue ?? {}) as Record<string, unknown>
  if (typeof code !== 'string' || !code.startsWith('HIVE_') || typeof detail !== 'string' || typeof exit !== 'number') {
    throw malformed('the error response lacks code, detail or exit')
  }
  return {
    code: code as ErrorDetails['code'],
    message: detail,
    hint: typeof hint === 'string' ? hint : '',
    exit: exit as ErrorDetails['exit'],
    status: typeof status === 'number' ? status : 500,
    changed: changed === 'no' ? 'no' : 'unknown',
    retry: retry === 'yes' ? 'yes' : 'no',
    ...(typeof field === 'string' && typeof text === 'string' && { issue: { field, text } }),
    ...(Array.isArray(losses) && { losses: losses.flatMap(loss => readLoss(loss) ?? []) })
  }
}

export const malformed = (what: string, cause?: unknown): HivemindError =>
  new HivemindError(errorOf('HIVE_API_ANSWER_MALFORMED', `invalid response: ${what}`), { cause })

const codeOf = (fault: unknown): unknown => (fault instanceof Error && 'code' in fault ? fault.code : undefined)
