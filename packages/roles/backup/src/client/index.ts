/** What the role adds to the command line: the commands about a repository, and checks of `doctor --production`. */
import type { RoleClient } from '@hivemind/command/clients'

export const client: RoleClient = {
  commands: {
    'backup enable': async () => (await import('./commands.ts')).backupEnable,
    'backup list': async () => (await import('./commands.ts')).backupList,
    'backup repair': async () => (await import('./health.ts')).backupRepair,
    'app backup': async () => (await import('./commands.ts')).appBackup
  },
  extends: {
    doctor: async () => (await import('./doctor.ts')).doctor,
    'backup restore': async () => (await import('./restore.ts')).openBackupSource,
    'backup verify --read-back': async () => (await import('./health.ts')).readBack,
    'secret rotate': async () => (await import('./rotation.ts')).backUpWithNewKey
  }
}
