/** Whether the services that a replica depends on are back after its node has booted. Pure. */
import type { NamedGuest, ReplicaFields } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { Vm } from '../../shared/vm.ts'
import type { NetworkView } from '../networks/network-view.ts'
import { namedGuests, type PresentGuest } from '../networks/presence.ts'

/** A node's own report may be from before its power was cut, so it passes what it sees now. */
export const runningGuests = (
  { members, reports }: NetworkView, self: string, own: readonly PresentGuest[]
): readonly NamedGuest[] => [
  ...namedGuests(own),
  ...members.flatMap(({ id, reachable }) => id !== self && reachable ? reports.get(id)?.guests ?? [] : [])
]

/** A service without a replica that should run is not waited for. @param rows - all guests of the cluster */
export function areDependenciesUp (
  { replica }: Pick<Vm, 'replica'>, rows: Iterable<ResourceRow>, findRunning: () => readonly NamedGuest[]
): boolean {
  if (replica?.after === undefined) return true
  const running = findRunning()
  const wanted = [...rows].flatMap(({ id, definition }) => {
    const other = definition['replica'] as Partial<ReplicaFields> | null | undefined
    return other?.application === replica.application && definition['wanted'] === 'running' ? { id, ...other } : []
  })
  return replica.after.every(({ service, mustBeHealthy }) => {
    const ids = new Set(wanted.filter(other => other.service === service && !other.job).map(({ id }) => id))
    return ids.size === 0 || running.some(({ id, isConfirmed }) => ids.has(id) && (isConfirmed || !mustBeHealthy))
  })
}
