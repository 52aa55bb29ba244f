/** What a drain, a move or a promotion takes away. Pure. */

import type { DeclaredImpact, Warning } from '@hivemind/contracts'
import type { Loss } from '@hivemind/role'
import { portText } from '../../shared/exposure.ts'
import { declared, type Vm } from '../../shared/vm.ts'
import { warningOf } from '../../warning-types.ts'
import { snapshotLoss, unsavedSnapshots } from '../cluster/release-snapshots.ts'
import { isService, stopsToMove } from '../cluster/replicas.ts'
import type { PlacementView } from '../view.ts'

export const serviceTitle = ({ name, replica }: Vm): string =>
  replica === undefined ? `the guest ${name}` : `the service ${replica.service} of ${replica.application}`

/** What the clients of these guests lose when the guests leave their node. */
export const interruptions = (vms: readonly Vm[], { hosts }: PlacementView): readonly Warning[] =>
  warningOf(
    'guest-stops',
    [
      ...new Set(
        vms
          .filter(isService)
          .flatMap(vm => [
            ...(stopsToMove(vm) ? [`interrupts ${serviceTitle(vm)} while it moves`] : []),
            ...(declared(vm).ports ?? []).map(
              port =>
                `closes the port ${portText(port)} of ${serviceTitle(vm)} on ${hosts.get(vm.parent)?.name ?? 'its node'}`
            )
          ])
      )
    ].sort()
  )

export const droppedSnapshots = (vms: readonly Vm[], view: PlacementView): readonly Loss[] =>
  unsavedSnapshots(vms, view).map(snapshotLoss)

/** The losses of a move or promotion that a user orders. Unlike a drain, it waits for no upload. */
export const moveLosses = (vms: readonly Vm[], view: PlacementView): readonly DeclaredImpact[] => [
  ...interruptions(vms, view),
  ...droppedSnapshots(vms, view)
]

/** A failover is an order to give up what only the old node has. Its command needs `--yes` instead of `--accept`. */
export const failoverLines = (vms: readonly Vm[], view: PlacementView): readonly Warning[] => [
  ...interruptions(vms, view),
  ...unsavedSnapshots(vms, view).map(({ title }) =>
    warningOf('confirmed-effect', `gives up ${title}, which is not uploaded yet`)
  )
]
