/** Errors as problem+json (RFC 9457), and errors of the framework as HivemindError details. */
import { errorOf } from '@hivemind/api'
import { type ErrorDetails, HivemindError } from '@hivemind/base'

/** Error details of anything that was thrown. Messages of unexpected errors go to the log only. */
export function detailsOf (error: unknown): ErrorDetails {
  if (error instanceof HivemindError) return error.details
  const { statusCode, message } = (error ?? {}) as { statusCode?: unknown, message?: unknown }
  const text = String(message).slice(0, 300)
  if (statusCode === 413) return errorOf('HIVE_API_TOO_LARGE', text)
  if (statusCode === 415) return errorOf('HIVE_API_MEDIA_TYPE', text)
  if (typeof statusCode === 'number' && statusCode >= 400 && statusCode < 500) {
    return errorOf('HIVE_API_BAD_REQUEST', text)
  }
  return errorOf('HIVE_API_INTERNAL', 'the agent failed to answer; its log has the error under this request id')
}
