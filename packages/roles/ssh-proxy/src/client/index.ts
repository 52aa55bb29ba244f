/** What the two roles add to the command line: `user import`, and the section `users` of a configuration file. */
import type { RoleClient } from '@hivemind/command/clients'

export const client: RoleClient = {
  overrides: {
    'accounts user-import': {
      send: async (...request) => await (await import('./import.ts')).sendImport(...request)
    }
  },
  extends: {
    'configuration': async () => (await import('./section.ts')).section
  }
}
