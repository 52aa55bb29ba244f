/** Errors as problem+json (RFC 9457), and errors of the framework as HivemindError details. */
import { type ApiErrorCode, apiErrors, errorOf, type Problem } from '@hivemind/api'
import { type ErrorDetails, HivemindError } from '@hivemind/base'

export function problemOf (details: ErrorDetails, requestId: string): Problem {
  const { code, message, hint, exit, status, changed, retry } = details
  return {
    type: `docs/errors.md#${code.toLowerCase()}`,
    title: titleOf(code),
    status,
    code,
    detail: message,
    hint, exit, changed, retry, requestId
  }
}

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

/** The title of an error code; for codes of other packages it is made from the code. */
function titleOf (code: ErrorDetails['code']): string {
  if (Object.hasOwn(apiErrors, code)) return apiErrors[code as ApiErrorCode].about
  const words = code.slice('HIVE_'.length).toLowerCase().replaceAll('_', ' ')
  return words.charAt(0).toUpperCase() + words.slice(1)
}
