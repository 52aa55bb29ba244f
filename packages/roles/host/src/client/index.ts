/** What the role adds to the command line: `hivemind service`. */
import type { RoleClient } from '@hivemind/command/clients'

export const client: RoleClient = {
  commands: {
    'service list': async () => (await import('./service.ts')).serviceList,
    'service register': async () => (await import('./service.ts')).serviceRegister,
    'service deregister': async () => (await import('./service.ts')).serviceDeregister
  }
}
