/** What the role adds to the command line: the section `pools` of a configuration file. */
import type { RoleClient } from '@hivemind/command/clients'

export const client: RoleClient = {
  extends: {
    'configuration': async () => (await import('./section.ts')).section
  }
}
