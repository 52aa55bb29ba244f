/** The warnings of the dns role. */
import { type WarningTypes, warningFactory } from '@hivemind/contracts'

export const warningTypes = {
  'answers-stop': {
    reason: 'interruption',
    meaning: 'A name server restarts, or stops answering for a zone or for some clients.'
  }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
