/** The warnings of the certificates role. */
import { type WarningTypes, warningFactory } from '@hivemind/contracts'

export const warningTypes = {
  'staging-ca': {
    reason: 'interruption',
    meaning: 'Certificates will be renewed by a staging CA, which browsers do not trust.'
  }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
