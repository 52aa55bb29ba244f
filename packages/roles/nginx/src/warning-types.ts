/** The warnings of the nginx role. */
import { type WarningTypes, warningFactory } from '@hivemind/contracts'

export const warningTypes = {
  'serving-stops': {
    reason: 'interruption',
    meaning: 'A route, a port or a shadow stops, or a returning balancer is not ready yet.'
  },
  'route-removed': {
    reason: 'interruption',
    meaning: 'A route is removed together with its rules, or only reset because an application owns it.'
  },
  'stream-without-login': {
    reason: 'limit',
    meaning: 'A TCP or UDP route cannot ask for a password, so only `allow` restricts it.'
  }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
