/** The warnings of the hypervisor and placement roles. */
import { type WarningTypes, warningFactory } from '@hivemind/contracts'

export const warningTypes = {
  'guest-stops': {
    reason: 'interruption',
    meaning: 'A guest stops, moves, loses a port, a volume or its hypervisor, or may not start on its new node.'
  },
  'sessions-end': { reason: 'interruption', meaning: 'A restart of the role ends exec, console and forward sessions.' },
  'network-clash': {
    reason: 'limit',
    meaning: 'A new network hides a route, or a node lacks WireGuard or a direct path for it.'
  },
  'confirmed-effect': {
    reason: 'limit',
    meaning: 'A restore or a forced promotion cannot do its job without this effect. The command needs `--yes`.'
  },
  'no-forecast': {
    reason: 'limit',
    meaning: 'The role does not answer, so a drain cannot tell whether the guests fit elsewhere.'
  }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
