/** Errors of other nodes (proto/error.proto). Long texts are truncated. */
import { type ErrorDetails, EXIT, type ExitCode, LOSS_LIMITS, type Loss, readLoss } from '@hivemind/base'
import { BOUNDS } from '../bounds.ts'
import { malformed, outOfRange } from '../errors.ts'
import { code, count, enumField, list, text, truncate } from '../fields.ts'
import type { hivemind } from '../generated/messages.js'

const CHANGED = ['no', 'unknown'] as const
const RETRY = ['no', 'yes'] as const
const EXITS: ReadonlySet<number> = new Set(Object.values(EXIT))

export const fromErrorDetails = (error: ErrorDetails): hivemind.ErrorDetails.$Properties => ({
  code: error.code,
  message: truncate(error.message, BOUNDS.errorMessageBytesMax),
  hint: truncate(error.hint, BOUNDS.errorHintBytesMax),
  exit: error.exit,
  status: error.status,
  changed: CHANGED.indexOf(error.changed),
  retry: RETRY.indexOf(error.retry),
  ...(error.issue && {
    issueField: truncate(error.issue.field, BOUNDS.errorMessageBytesMax),
    issueText: truncate(error.issue.text, BOUNDS.errorMessageBytesMax)
  }),
  ...(error.losses && {
    losses: error.losses
      .slice(0, LOSS_LIMITS.listedMax)
      .map(({ kind, name, text, remedy = '' }) => ({ kind, name, text, remedy }))
  })
})

function toLoss(raw: hivemind.Loss.$Properties, what: string): Loss {
  const loss = readLoss(raw)
  if (loss === null) throw malformed(`one of the ${what} has no name, or an unknown kind`)
  return loss
}

export function toErrorDetails(raw: hivemind.ErrorDetails.$Properties): ErrorDetails {
  const exit = count(raw.exit, 'error exit', 255)
  if (!EXITS.has(exit)) throw outOfRange('error exit', exit, `one of ${[...EXITS].join(', ')}`)
  const issue = {
    field: text(raw.issueField, 'error issue field', BOUNDS.errorMessageBytesMax),
    text: text(raw.issueText, 'error issue text', BOUNDS.errorMessageBytesMax)
  }
  const losses = list(raw.losses, 'error losses', LOSS_LIMITS.listedMax, toLoss)
  return {
    code: code(raw.code, 'error code'),
    message: text(raw.message, 'error message', BOUNDS.errorMessageBytesMax),
    hint: text(raw.hint, 'error hint', BOUNDS.errorHintBytesMax),
    exit: exit as ExitCode,
    status: count(raw.status, 'error status', 599, 400),
    changed: enumField(raw.changed, 'error changed', CHANGED),
    retry: enumField(raw.retry, 'error retry', RETRY),
    ...(issue.text !== '' && { issue }),
    ...(losses.length > 0 && { losses })
  }
}
