/** The warnings of `setup` and `upgrade run`. */
import { type WarningTypes, warningFactory } from '@hivemind/base'

export const warningTypes = {
  'voter-restarts': {
    reason: 'interruption',
    meaning: "With fewer than three voters, the cluster accepts no changes during an upgrade's restart."
  },
  'port-closed': {
    reason: 'limit',
    meaning: 'A firewall or another program keeps a port of a machine from being used.'
  },
  'machine-lacks': {
    reason: 'limit',
    meaning: 'A machine has too little memory, an untested system, or a kernel that cannot run containers.'
  }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
