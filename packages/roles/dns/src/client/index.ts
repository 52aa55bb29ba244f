/** What the role adds to the command line: `hivemind dns`, the section `dns`, and a check of `doctor`. */
import type { RoleClient } from '@hivemind/command/clients'

export const client: RoleClient = {
  commands: {
    'dns zones': async () => (await import('./server-commands.ts')).dnsZones,
    'dns records': async () => (await import('./server-commands.ts')).dnsRecords,
    'dns set': async () => (await import('./record-commands.ts')).dnsSet,
    'dns delete': async () => (await import('./record-commands.ts')).dnsDelete,
    'dns query': async () => (await import('./server-commands.ts')).dnsQuery,
    'dns check': async () => (await import('./server-commands.ts')).dnsCheck,
    'dns resync': async () => (await import('./server-commands.ts')).dnsResync,
    'dns export': async () => (await import('./server-commands.ts')).dnsExport,
    'dns import': async () => (await import('./record-commands.ts')).dnsImport
  },
  extends: {
    configuration: async () => (await import('./section.ts')).section,
    doctor: async () => (await import('./doctor.ts')).doctor
  }
}
