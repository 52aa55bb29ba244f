/**
 * Guests that run, and that no resource describes: with the policy `adopt` they get their resource again. All that is
 * known of one is what its node says, and the guest may later move to others. Those that are left out here wait for an
 * admin's `vm adopt`. Pure.
 */
import type { ResourceRow, RoleFact } from '@hivemind/role'
import { isGuest, readVm, startDefinition, VM_KIND, type Vm } from '../shared/vm.ts'
import { applicationProblem } from './checks/applications.ts'
import { networkProblem } from './checks/networks.ts'
import { successorOf } from './replacements/sets.ts'
import type { PlacementView } from './view.ts'
import { vmKeys } from './vm-keys.ts'
import { resourceOf } from './volumes/checks.ts'

interface Adoption { readonly name: string, readonly fact: RoleFact }

/** The resources to create. One has the same id as before, because its node knows the guest by that. */
export function adoptions (view: PlacementView): readonly Adoption[] {
  const { hosts, rows, vms } = view
  // The policy is a setting of the other role, and the same on all its nodes. So one of them cannot make it up.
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
      const order = {
        wanted: 'running', run, install, installed: true, placed: install, move: origin, moved: origin
      }
      const body = { id: unknown.id, kind: VM_KIND, name, parent, tags: {}, keys: [], definition: unknown.definition }
      const vm = readVm({ ...body, version: 1 })
      if (typeof vm === 'string') continue
      // A node only says how it was started, and orders nothing with that.
      const fields = Object.keys(startDefinition(vm))
      const started = Object.fromEntries(Object.entries(unknown.definition).filter(([field]) => fields.includes(field)))
      const keys = vmKeys(body, started)
      const created = { ...body, keys, definition: { ...started, ...order } }
      if (takesNothing(vm, { ...created, version: 1 }, view))
        found.set(unknown.id, { name, fact: { type: 'resource-created', body: created } })
    }
  }
  return [...found.values()]
}

/** Whether its node has its volumes already, and an operator could have given it these and its networks. */
const takesNothing = (vm: Vm, row: ResourceRow, view: PlacementView): boolean =>
  isGuest(vm) && (vm.volumes ?? []).every(({ name }) => resourceOf(name, view)?.parent === vm.parent) &&
  (networkProblem(row, view) ?? applicationProblem(row, view)) === null
