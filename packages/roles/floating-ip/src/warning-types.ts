/** The warnings of the floating-ip role. */
import { type WarningTypes, warningFactory } from '@hivemind/contracts'

export const warningTypes = {
  'address-moves': { reason: 'interruption', meaning: 'An address leaves a node whose agent stops.' }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
