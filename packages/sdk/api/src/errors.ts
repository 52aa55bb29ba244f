/** Errors of the API, on the side of the client and of the agent. */
import { defineErrors, type ErrorDetails, EXIT, errorFactory, lossId, sharedErrors } from '@hivemind/base'
import type { Problem } from './schemas/envelope.ts'

export const errors = defineErrors({
  HIVE_AGENT_UNREACHABLE: {
    about: 'No agent answers at the API address.',
    hint: 'Start it with: hivemind agent start; or choose another agent with --addr or --data-dir.',
    exit: EXIT.unreachable,
    status: 503,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_UNKNOWN_OUTCOME: {
    about: 'The connection failed after a write was sent, so its outcome is unknown.',
    hint: 'The write may still take effect. Repeat it only if it is harmless for it to take effect twice.',
    exit: EXIT.timeout,
    status: 504,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_CANCELLED: {
    about: 'The caller cancelled the call.',
    hint: 'If it was a write, check the log to see whether it was written.',
    exit: EXIT.interrupted,
    status: 499,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_NOT_FOUND: {
    about: 'There is nothing with this name.',
    hint: 'List the existing names and check the spelling.',
    exit: EXIT.notFound,
    status: 404,
    changed: 'no',
    retry: 'no'
  },
  HIVE_LOG_COMPACTED: {
    about: 'The requested entries are older than the first one on the disk of this agent.',
    hint: 'Start from the first available index, or ask a node that keeps more entries.',
    exit: EXIT.notFound,
    status: 410,
    changed: 'no',
    retry: 'no'
  },
  HIVE_LOG_HISTORY_LOST: {
    about: 'The position is not in the log of this cluster, usually because a restore or a recovery has dropped it.',
    hint:
      'The reader has seen entries that no longer exist. Correct the data that it has stored, and choose a new ' +
      'starting position.',
    exit: EXIT.conflict,
    status: 410,
    changed: 'no',
    retry: 'no'
  },
  HIVE_SESSION_REUSED: {
    about: 'The session and sequence number were already used for a different event.',
    hint: 'Give each new event the next sequence number, and choose a new random session when the program starts.',
    exit: EXIT.conflict,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_API_ADDRESS: {
    about: 'The API address is neither unix:///path/agent.sock nor https://host:port or http://host:port.',
    hint: 'Use --addr unix:///path/agent.sock, or --data-dir with the directory of a local agent.',
    exit: EXIT.usage,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_API_BAD_REQUEST: {
    about: 'The request does not match the API.',
    hint: 'Compare the request with /v1/openapi.json.',
    exit: EXIT.usage,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_API_NO_ROUTE: {
    about: 'The API has no such path or method.',
    hint: 'See /v1/openapi.json for the routes of this version.',
    exit: EXIT.usage,
    status: 404,
    changed: 'no',
    retry: 'no'
  },
  HIVE_API_MEDIA_TYPE: {
    about: 'The body is not JSON.',
    hint: 'Send the header content-type: application/json.',
    exit: EXIT.usage,
    status: 415,
    changed: 'no',
    retry: 'no'
  },
  HIVE_API_TOO_LARGE: {
    about: 'The request or one of its events is larger than the limit.',
    hint: 'Store large data elsewhere and put a reference into the log.',
    exit: EXIT.usage,
    status: 413,
    changed: 'no',
    retry: 'no'
  },
  HIVE_API_UNAUTHENTICATED: {
    about: 'A request over the network needs a valid access token.',
    hint: 'Sign in with: hivemind auth login; or set HIVEMIND_TOKEN, or use the Unix socket of the agent.',
    exit: EXIT.permission,
    status: 401,
    changed: 'no',
    retry: 'no'
  },
  HIVE_API_FORBIDDEN: {
    about: 'The caller has no permission for this route.',
    hint: 'Ask an admin of the cluster for a token with this permission.',
    exit: EXIT.permission,
    status: 403,
    changed: 'no',
    retry: 'no'
  },
  HIVE_API_LISTEN: {
    about: 'The agent could not open its API socket or port.',
    hint: 'Stop the agent that is already using it, or choose another data directory or address.',
    exit: EXIT.configuration,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_API_UNTRUSTED: {
    about: 'The certificate of the agent is not the expected one, so nothing was sent.',
    hint:
      'If an admin replaced the certificate, add the context again with a new login link. For a private CA, set ' +
      'NODE_EXTRA_CA_CERTS to its certificate. Otherwise somebody may be intercepting the connection.',
    exit: EXIT.permission,
    status: 502,
    changed: 'no',
    retry: 'no'
  },
  HIVE_SIGN_ON: {
    about: 'The OpenID provider did not sign the person in.',
    hint: 'Try again. An admin can check the provider with: hivemind auth provider.',
    exit: EXIT.permission,
    status: 502,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_API_CERTIFICATE: {
    about: 'The certificate of the HTTPS port, or its key, cannot be used.',
    hint: "Specify PEM files that the agent's account can read, or omit them to use its self-signed certificate.",
    exit: EXIT.configuration,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_API_NOT_KNOWN: {
    about: 'The agent cannot answer this request right now.',
    hint: 'Try again, or ask a voter that has a quorum.',
    exit: EXIT.degraded,
    status: 503,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_API_INTERNAL: {
    about: 'Internal error of the agent.',
    hint: 'Report it with the request ID and the log of the agent.',
    exit: EXIT.failure,
    status: 500,
    changed: 'unknown',
    retry: 'no'
  },
  HIVE_API_ANSWER_MALFORMED: {
    about: 'The response does not match the API.',
    hint: 'Check the address: it may belong to another program or another version.',
    exit: EXIT.failure,
    status: 502,
    changed: 'unknown',
    retry: 'no'
  },
  HIVE_TUNNEL_UNSUPPORTED: {
    about: 'An agent or proxy on the path to the replica does not support tunnels.',
    hint: 'Upgrade the nodes to this release. A proxy in front of the agent must pass WebSockets.',
    exit: EXIT.conflict,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_JOIN_TOKEN_MALFORMED: {
    about: 'The join token is invalid, incomplete or mistyped.',
    hint: 'Copy the whole token, or create a new one with: hivemind join-token create.',
    exit: EXIT.usage,
    status: 400,
    changed: 'no',
    retry: 'no'
  }
})

/** All errors that the API itself can return: this table and the shared one. */
export const apiErrors = { ...sharedErrors, ...errors }
export const errorOf = errorFactory(apiErrors)
export type ApiErrorCode = keyof typeof apiErrors

/** An error in the form of problem details (RFC 9457), as the API shows it. */
export function problemOf(details: ErrorDetails, requestId: string): Problem {
  const { code, message, hint, exit, status, changed, retry, issue, losses } = details
  return {
    type: `docs/errors.md#${code.toLowerCase()}`,
    title: titleOf(code),
    status,
    code,
    detail: message,
    hint,
    exit,
    changed,
    retry,
    requestId,
    ...(issue && { issue }),
    ...(losses && { losses: losses.map(loss => ({ id: lossId(loss), ...loss })) })
  }
}

/** The title of an error code; for codes of other packages it is made from the code. */
function titleOf(code: ErrorDetails['code']): string {
  if (Object.hasOwn(apiErrors, code)) return apiErrors[code as ApiErrorCode].about
  const words = code.slice('HIVE_'.length).toLowerCase().replaceAll('_', ' ')
  return words.charAt(0).toUpperCase() + words.slice(1)
}
