/** Guests that fail on this node, and storages that it cannot use or that are nearly full. Pure. */
import type { Problem } from '@hivemind/role'
import { NEARLY_FULL_PERCENT } from './storages.ts'

export interface GuestSituation {
  readonly name: string
  readonly shouldRun: boolean
  /** Why it is not as it was ordered; empty if it is, or if it only takes time. */
  readonly failure: string
}

export const fullStorageProblems = (names: readonly string[], node: string): readonly Problem[] => names.map(name => ({
  type: 'storage-full', object: `storage/${name}`, severity: 'warning',
  cause: `storage ${name} on ${node} is at least ${NEARLY_FULL_PERCENT} % full; when it is full, its guests cannot write`,
  remedy: 'Remove snapshots, images or kept disks that you do not need, move a guest away, or make the storage larger.'
}))

/** @param storages - why each one that cannot be used cannot, by name */
export const hypervisorProblems = (
  guests: readonly GuestSituation[], storages: ReadonlyMap<string, string>, node: string
): readonly Problem[] => [
  ...guests
    .filter(({ failure }) => failure !== '')
    .map(
      ({ name, shouldRun, failure }): Problem => ({
        type: 'guest-fails',
        object: `vm/${name}`,
        severity: shouldRun ? 'critical' : 'warning',
        cause: `guest ${name} on ${node}: ${failure}`,
        remedy: `Correct the node or the guest (hivemind vm define ${name} OPTIONS) and start it again, or stop it. ` +
          `For details: hivemind vm show ${name}`
      })
    ),
  ...[...storages].map(
    ([name, cause]): Problem => ({
      type: 'storage-fails',
      object: `storage/${name}`,
      severity: 'warning',
      cause: `storage ${name} cannot be used: ${cause}`,
      remedy: 'Mount it, or correct the setting "storages" of the role.'
    })
  )
]
