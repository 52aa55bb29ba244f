/** Guests that fail on this node, and storages that it cannot use or that are nearly full. Pure. */
import type { Problem } from '@hivemind/role'
import { formatSize } from '@hivemind/system'
import type { Vm } from '../shared/vm.ts'
import { MIB, NEARLY_FULL_PERCENT } from './storages.ts'

export interface GuestSituation {
  readonly name: string
  /** Undefined if the log does not put it on this node. */
  readonly vm: Vm | undefined
  readonly shouldRun: boolean
  /** Why it is not as it was ordered; empty if it is, or if it only takes time. */
  readonly failure: string
}

export const fullStorageProblems = (names: readonly string[], node: string): readonly Problem[] => names.map(name => ({
  type: 'storage-full', object: `storage/${name}`, severity: 'warning',
  cause: `storage ${name} on ${node} is at least ${NEARLY_FULL_PERCENT} % full; when it is full, its guests cannot write`,
  remedy: 'Remove snapshots, images or kept disks that you do not need, move a guest away, or make the storage larger.'
}))

/** @param sharedMiB - what the node's replicas without a limit have together */
export function memoryKillProblem (
  { name, replica, memoryMiB }: Vm, node: string, kills: number, sharedMiB: number
): Problem {
  const { service, application, sharesMemory = false } = replica ?? {}
  const bound = sharesMemory
    ? `the services without mem_limit share ${formatSize(sharedMiB * MIB)} there`
    : `its limit is ${formatSize(memoryMiB * MIB)}`
  return {
    type: 'out-of-memory', object: `vm/${name}`, severity: 'warning',
    cause: `a process of the service ${service} of ${application} was killed for lack of memory on ${node} in the ` +
      `last hour${kills > 1 ? ` (${kills} kills in all)` : ''}; ${bound}`,
    remedy: sharesMemory
      ? `Give ${service} a mem_limit in the Compose file, which reserves that much for it, and apply the file again. ` +
        'If no node has that much, add memory or a node.'
      : `Give ${service} a higher mem_limit in the Compose file, and apply the file again.`
  }
}

/** `vm define` refuses to change a replica. */
function remedyFor (name: string, vm: Vm | undefined): string {
  switch (vm?.type) {
    case 'volume':
      return vm.grows === true
        ? `Make space on the node, or move the volume with its containers (hivemind vm migrate ${name} --to NODE).`
        : 'Correct the node, or the size of the volume. In a Compose file, that is x-hivemind.size.'
    case 'replica':
      return `Correct the node, or correct the service ${vm.replica.service} in the Compose file and apply that again.`
    default: return `Correct the node or the guest (hivemind vm define ${name} OPTIONS) and start it again, or stop it.`
  }
}

/** @param storages - why each one that cannot be used cannot, by name */
export const hypervisorProblems = (
  guests: readonly GuestSituation[], storages: ReadonlyMap<string, string>, node: string
): readonly Problem[] => [
  ...guests
    // One failed transfer is harmless. `placement` reports the standby when it is behind.
    .filter(({ failure, vm }) => failure !== '' && !(vm?.follows !== undefined && vm.installed))
    .map(
      ({ name, vm, shouldRun, failure }): Problem => ({
        type: 'guest-fails',
        object: `vm/${name}`,
        severity: shouldRun ? 'critical' : 'warning',
        cause: `guest ${name} on ${node}: ${failure}`,
        remedy: `${remedyFor(name, vm)} For details: hivemind vm show ${name}`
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
