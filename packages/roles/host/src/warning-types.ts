/** The warnings of the host role. */
import { type WarningTypes, warningFactory } from '@hivemind/contracts'

export const warningTypes = {
  'instance-ends': {
    reason: 'interruption',
    meaning: 'An instance of a service is replaced, or is no longer offered in DNS.'
  },
  'name-shared': {
    reason: 'limit',
    meaning: 'A service has the DNS name of the balancers, so the name resolves to both.'
  },
  'behind-nat': { reason: 'limit', meaning: "Clients outside the node's network cannot reach a registered service." }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
