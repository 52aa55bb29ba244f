/** The warnings of the fleet role. */
import { type WarningTypes, warningFactory } from '@hivemind/contracts'

export const warningTypes = {
  'machines-end': {
    reason: 'interruption',
    meaning: 'Machines of a pool are drained and deleted, or are not replaced.'
  },
  'machines-unmanaged': {
    reason: 'cost',
    meaning: 'Machines keep running at their provider, and nothing manages them.'
  },
  'pool-settings': { reason: 'cost', meaning: "A pool's target or budget makes it buy machines in vain, or too few." }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
