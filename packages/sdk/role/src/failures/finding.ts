/** The result of one check of `hivemind role test`. */
import { locatedMessage } from '../source-location.ts'
import { errorReport } from './error-report.ts'

export interface Finding {
  readonly check: string
  readonly sample: number
  readonly ok: boolean
  readonly reason: string
  /** The stack and the causes of an error, or the output of a failed test. */
  readonly details?: string
}

export const failedCheck = (check: string, sample: number, error: unknown): Finding => ({
  check,
  sample,
  ok: false,
  reason: locatedMessage(error),
  details: errorReport(error)
})
