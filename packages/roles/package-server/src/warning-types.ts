/** The warnings of the package server. */
import { type WarningTypes, warningFactory } from '@hivemind/contracts'

export const warningTypes = {
  'behind-nat': { reason: 'limit', meaning: "Machines outside the node's network cannot fetch the package." }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
