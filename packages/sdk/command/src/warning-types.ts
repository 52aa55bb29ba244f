/** The warnings of the code that all commands share. */
import { type WarningTypes, warningFactory } from '@hivemind/base'

export const warningTypes = {
  'token-unused': {
    reason: 'limit',
    meaning: "The caller's account may open the agent's socket, so its token limits nothing."
  },
  'slower-candidate': { reason: 'cost', meaning: "A shadow's candidate takes more than twice as long for a path." }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
