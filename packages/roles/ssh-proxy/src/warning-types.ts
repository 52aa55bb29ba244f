/** The warnings of the ssh-proxy and accounts roles. */
import { type WarningTypes, warningFactory } from '@hivemind/contracts'

export const warningTypes = {
  'sessions-end': { reason: 'interruption', meaning: 'Users lose their sessions, or must change how they log in.' },
  'import-resumes': { reason: 'interruption', meaning: 'A failover has interrupted `user import`, which continues.' },
  'proxy-lags': { reason: 'limit', meaning: 'A proxy is unreachable or has not confirmed a revocation.' },
  'counts-missing': { reason: 'limit', meaning: 'An unreachable proxy has not delivered its traffic counts.' }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
