/** The warnings of the deployer and its commands. */
import { type WarningTypes, warningFactory } from '@hivemind/contracts'

export const warningTypes = {
  'service-stops': { reason: 'interruption', meaning: 'A service, job, route or rollout pauses or ends.' },
  'token-restricted': {
    reason: 'interruption',
    meaning: 'A deployer token cannot change an application, or an option that needs an admin is ignored.'
  },
  'files-set-aside': {
    reason: 'interruption',
    meaning:
      'An order that must not wait takes written files away from a replica. Except in a pool or a preview, its node keeps them for seven days.'
  },
  'disks-kept': { reason: 'cost', meaning: 'Earlier disks of a copy still use space.' },
  'confirmed-effect': {
    reason: 'limit',
    meaning:
      'A restore, a removal or a forced start cannot do its job without this effect. The command needs `--yes` or `--force`.'
  },
  'earlier-release': {
    reason: 'limit',
    meaning: 'A rollback moves data back to its earlier path, or ends a rollout together with its mounts and rules.'
  },
  'earlier-writers': { reason: 'limit', meaning: 'Operators could write to data before it became admin-only.' },
  'copy-reach': {
    reason: 'limit',
    meaning: "hivemind cannot tell what a copy's programs do with the routes and networks that its file gives them."
  },
  'intent-unknown': {
    reason: 'limit',
    meaning:
      'A new volume is not filled, a variable is unset or unused, or a file resembles another project. That may be intended.'
  },
  'data-unavailable': {
    reason: 'limit',
    meaning: "A volume's disk is lost or unreachable, or no snapshot could be kept before a release."
  },
  'no-repository': {
    reason: 'limit',
    meaning: 'A volume has a backup schedule, but no repository works yet. A problem reports this too.'
  },
  'not-tested': { reason: 'limit', meaning: 'A service that does not run cannot be tested with its new version.' },
  'network-clash': {
    reason: 'limit',
    meaning: 'A new network hides a route, or a node lacks WireGuard or a direct path for it.'
  }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
