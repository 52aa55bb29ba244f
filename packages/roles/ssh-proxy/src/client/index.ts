/** What the two roles add to the command line: `user import`, usage as CSV, and a configuration file's `users`. */
import type { RoleClient } from '@hivemind/command/clients'

export const client: RoleClient = {
  overrides: {
    'accounts user-import': {
      send: async (...request) => await (await import('./import.ts')).sendImport(...request)
    },
    'accounts user-enable': {
      findLoss: async (context, input) => await (await import('./lifted-limits.ts')).liftedByEnabling(context, input)
    },
    'accounts user-quota': {
      findLoss: async (context, input) => await (await import('./lifted-limits.ts')).liftedByQuota(context, input)
    },
    'accounts user-usage': {
      csvColumns: ({ month }) =>
        month === undefined
          ? ['name', 'bytes', 'quotaBytes', 'period', 'until']
          : ['name', 'month', 'bytes', 'complete']
    }
  },
  extends: {
    configuration: async () => (await import('./section.ts')).section
  }
}
