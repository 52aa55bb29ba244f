/** What the two roles add to the command line: the section `users` of a configuration file. */
import type { RoleClient } from '@hivemind/command/clients'

export const client: RoleClient = {
  extends: {
    'configuration': async () => (await import('./section.ts')).section
  }
}
