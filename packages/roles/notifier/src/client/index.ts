/** What the role adds to the command line: a check of `doctor --production`. */
import type { RoleClient } from '@hivemind/command/clients'

export const client: RoleClient = {
  extends: {
    doctor: async () => (await import('./doctor.ts')).doctor
  }
}
