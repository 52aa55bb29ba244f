/** Errors in the form of problem details (RFC 9457), as the API shows them. */
import { type ApiErrorCode, apiErrors, type Problem } from '@hivemind/api'
import type { ErrorDetails } from '@hivemind/base'

export function problemOf (details: ErrorDetails, requestId: string): Problem {
  const { code, message, hint, exit, status, changed, retry, issue } = details
  return {
    type: `docs/errors.md#${code.toLowerCase()}`,
    title: titleOf(code),
    status,
    code,
    detail: message,
    hint, exit, changed, retry, requestId, ...issue && { issue }
  }
}

/** The title of an error code; for codes of other packages it is made from the code. */
function titleOf (code: ErrorDetails['code']): string {
  if (Object.hasOwn(apiErrors, code)) return apiErrors[code as ApiErrorCode].about
  const words = code.slice('HIVE_'.length).toLowerCase().replaceAll('_', ' ')
  return words.charAt(0).toUpperCase() + words.slice(1)
}
