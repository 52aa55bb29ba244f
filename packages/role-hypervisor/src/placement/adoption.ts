/** Guests that run, and that no resource describes: with the policy `adopt` they get their resource again. Pure. */
import type { RoleFact } from '@hivemind/role'
import { readVm, startDefinition, VM_KIND } from '../shared/vm.ts'
import type { PlacementView } from './view.ts'
import { vmKeys } from './vm-keys.ts'

interface Adoption { readonly name: string, readonly fact: RoleFact }

/** The resources to create. One has the same id as before, because its node knows the guest by that. */
export function adoptions ({ hosts, rows, vms }: PlacementView): readonly Adoption[] {
  const names = new Set([...vms.values()].map(({ name }) => name))
  const found = new Map<string, Adoption>()
  for (const { id: parent, reachable, guests } of hosts.values()) {
    if (!reachable) continue
    for (const { unknown, run, install, origin } of guests.values()) {
      if (unknown?.adopt !== true || rows.has(unknown.id) || found.has(unknown.id)) continue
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
      const fact: RoleFact = { type: 'resource-created', body: { ...body, keys, definition: { ...started, ...order } } }
      found.set(unknown.id, { name, fact })
    }
  }
  return [...found.values()]
}
