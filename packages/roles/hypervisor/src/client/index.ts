/**
 * What the two roles add to the command line: the commands that transfer files or follow a promotion, the section
 * `networks`, and their part of the commands about a node.
 */
import type { RoleClient } from '@hivemind/command/clients'

export const client: RoleClient = {
  commands: {
    'vm export': async () => (await import('./vm.ts')).vmExport,
    'vm import': async () => (await import('./vm.ts')).vmImport,
    'volume promote': async () => (await import('./volume.ts')).volumePromote
  },
  extends: {
    configuration: async () => (await import('./section.ts')).section,
    doctor: async () => (await import('./node.ts')).doctor,
    'node drain': async () => (await import('./node.ts')).forecastDrain,
    'node remove': async () => (await import('./node.ts')).removalNotes,
    'agent stop --guests': async () => (await import('./shutdown.ts')).shutDownGuests
  },
  overrides: {
    'placement volume-discard': { needsYes: true },
    'hypervisor image-import': {
      send: async (...request) => await (await import('./image.ts')).sendImport(...request)
    },
    'hypervisor image-pull': {
      send: async (...request) => await (await import('./image.ts')).sendPull(...request)
    }
  },
  generatedSecrets: /^placement\./
}
