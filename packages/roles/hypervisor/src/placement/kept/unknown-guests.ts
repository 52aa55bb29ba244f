/**
 * Automatic adoption: with the setting `unknownGuests=adopt`, a guest that runs without a resource gets one again.
 * Pure.
 *
 * Only the guest's node says how it is defined, and the guest may later move to other nodes. So the report is not
 * trusted further than an operator would be. A guest that fails these checks waits for an admin's `vm adopt`.
 */

import { adoptRunning, vmKeys } from '@hivemind/contracts'
import type { ResourceRow, RoleFact } from '@hivemind/role'
import { declared, isGuest, readVm, startDefinition, VM_KIND, type Vm, type VmChange } from '../../shared/vm.ts'
import { applicationProblem } from '../checks/applications.ts'
import { cardsProblem } from '../checks/networks.ts'
import { volumeResource } from '../cluster/lookup.ts'
import { successorOf } from '../cluster/replacement-sets.ts'
import type { PlacementView } from '../view.ts'

interface Adoption {
  readonly name: string
  readonly fact: RoleFact
}

/** The resources to create. Each gets its former id, by which the node knows the guest. */
export function automaticAdoptions(view: PlacementView): readonly Adoption[] {
  const { hosts, rows, vms } = view
  // The setting belongs to the role `hypervisor`, so it is known only from reports. No single node can switch it on.
  if ([...hosts.values()].some(({ reachable, offer }) => reachable && (offer === null || offer.adopts === false)))
    return []
  const names = new Set([...vms.values()].map(({ name }) => name))
  const found = new Map<string, Adoption>()
  for (const { id: parent, reachable, guests } of hosts.values()) {
    if (!reachable) continue
    for (const { unknown, run, install, origin } of guests.values()) {
      if (unknown?.adopt !== true || rows.has(unknown.id) || found.has(unknown.id)) continue
      if (successorOf(unknown.id, view) !== undefined) continue
      const name = names.has(unknown.name) ? `${unknown.name}-${unknown.id.toLowerCase()}` : unknown.name
      names.add(name)
      const order: VmChange = { wanted: 'running', run, ...adoptRunning({ install, origin }) }
      const body = { id: unknown.id, kind: VM_KIND, name, parent, tags: {}, keys: [], definition: unknown.definition }
      const vm = readVm({ ...body, version: 1 })
      if (typeof vm === 'string') continue
      // Take only the fields of a start from the report, so that a node cannot slip in orders.
      const fields = Object.keys(startDefinition(vm))
      const started = Object.fromEntries(Object.entries(unknown.definition).filter(([field]) => fields.includes(field)))
      const keys = vmKeys(body, started)
      const created = { ...body, keys, definition: { ...started, ...order } }
      if (isSafeToAdopt(vm, { ...created, version: 1 }, view))
        found.set(unknown.id, { name, fact: { type: 'resource-created', body: created } })
    }
  }
  return [...found.values()]
}

/**
 * A node must gain nothing by reporting a guest. So it must have the volumes of the guest already, and an operator must
 * be allowed to give the guest those volumes and its networks.
 */
function isSafeToAdopt(reported: Vm, row: ResourceRow, view: PlacementView): boolean {
  const { volumes = [], parent } = reported
  const hasVolumes = volumes.every(({ name }) => volumeResource(name, view)?.parent === parent)
  if (!isGuest(reported) || !hasVolumes) return false
  const adopted = readVm(row)
  if (typeof adopted === 'string') return false
  return (cardsProblem(declared(adopted), view) ?? applicationProblem(row, view)) === null
}
