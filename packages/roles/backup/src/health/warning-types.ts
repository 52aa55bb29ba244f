/** The warnings of the backup role. */
import { type WarningTypes, warningFactory } from '@hivemind/contracts'

export const warningTypes = {
  conversion: { reason: 'interruption', meaning: '`backup enable` pauses services while their volumes are converted.' },
  damage: { reason: 'limit', meaning: 'A repository is damaged. A problem reports this too.' }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
