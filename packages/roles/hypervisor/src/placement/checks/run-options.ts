/** Options that the driver or the node of a guest would ignore. Pure. */
import { REPLICAS_FEATURE } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { CONTAINER_FIELDS, RUN_FIELDS, RUN_OPTIONS } from '../../shared/run-options.ts'
import { readVm, VM_KIND, type Vm } from '../../shared/vm.ts'
import type { Host, PlacementView } from '../view.ts'

/** Why a node cannot have a guest; nothing if it can. */
export function runRefusals (vm: Vm, { offer }: Pick<Host, 'offer'>): readonly string[] {
  if (vm.type === 'replica' && offer !== null && offer.features?.includes(REPLICAS_FEATURE) !== true)
    return ['a replica needs a newer release, and: hivemind upgrade finish']
  const field = RUN_FIELDS.find(name => vm[name] !== undefined)
  return field === undefined || offer === null || offer.features?.includes(RUN_OPTIONS) === true
    ? []
    : [`${field} needs a newer release`]
}

/** @returns null if they take effect */
export function runOptionsProblem (row: ResourceRow, { hosts }: PlacementView): string | null {
  const vm = row.kind === VM_KIND ? readVm(row) : 'another kind'
  if (typeof vm === 'string') return null
  const foreign = CONTAINER_FIELDS.find(name => vm[name] !== undefined)
  if (vm.driver === 'qemu' && foreign !== undefined)
    return `${foreign} is for containers, and ${vm.name} is a virtual machine; a container needs --driver container`
  const refusals = [vm.parent, vm.moveTo].flatMap(id => hosts.get(id) ?? [])
    .flatMap(host => runRefusals(vm, host).map(refusal => `${refusal} on ${host.name}; upgrade that node first`))
  return refusals[0] ?? null
}
