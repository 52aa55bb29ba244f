/** What the role adds to the command line: spending as CSV, and the section `pools` of a configuration file. */
import type { RoleClient } from '@hivemind/command/clients'

export const client: RoleClient = {
  overrides: {
    'fleet scale-budget': {
      csvColumns: ({ month }) => ['pool', 'month', 'spent', ...(month === undefined ? ['budget', 'forecast'] : [])]
    }
  },
  extends: {
    configuration: async () => (await import('./section.ts')).section
  }
}
