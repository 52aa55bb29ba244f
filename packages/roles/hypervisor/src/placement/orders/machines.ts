/** The processor that a virtual machine gets when it starts, and what its node needs for it. Pure. */
import { parseSelector, selects } from '@hivemind/role'
import { BEST, PROCESSOR_NAMES, processorFeature, processorOf, UEFI_FEATURE } from '../../shared/processors.ts'
import type { Vm } from '../../shared/vm.ts'
import type { Host, PlacementView } from '../view.ts'
import type { Order } from './orders.ts'

const DRIVER = 'qemu'

const has = ({ offer }: Pick<Host, 'offer'>, feature: string): boolean => offer?.features?.includes(feature) === true

/** Why a node cannot give a guest its processor or its firmware; nothing if it can. */
export function machineRefusals (vm: Vm, host: Pick<Host, 'offer'>): readonly string[] {
  if (vm.driver !== DRIVER || host.offer?.drivers.includes(DRIVER) !== true) return []
  // One that is stopped gets the best one anew.
  const processor = processorOf(vm.wanted === 'running' ? vm : { ...vm, commonProcessor: '' })
  return [
    ...processor === '' || has(host, processorFeature(processor)) ? [] : [`it lacks the processor ${processor}`],
    ...vm.firmware !== 'uefi' || has(host, UEFI_FEATURE) ? [] : ['it lacks UEFI (apt-get install ovmf)']
  ]
}

/** The best one that all nodes have to which the guest might move; empty if one of them offers none. */
function commonProcessorOf ({ nodeTags, parent }: Vm, hosts: PlacementView['hosts']): string {
  const selector = nodeTags === '' ? null : parseSelector(nodeTags)
  if (hosts.get(parent)?.offer === null) return '' // Nothing is known of its own node.
  const possible = [...hosts.values()].filter(({ id, offer, tags }) =>
    offer?.drivers.includes(DRIVER) === true && (id === parent || selector === null || selects(selector, tags)))
  if (possible.length === 0) return ''
  return PROCESSOR_NAMES.find(name => possible.every(host => has(host, processorFeature(name)))) ?? ''
}

/** An order that starts a virtual machine also fixes its processor, which it keeps on every node until the next one. */
export const withProcessor = (order: Order, { hosts }: Pick<PlacementView, 'hosts'>): Order => vm => {
  const change = order(vm)
  if (change.run === undefined || vm.driver !== DRIVER) return change
  const commonProcessor = (vm.processor ?? BEST) === BEST ? commonProcessorOf(vm, hosts) : ''
  const host = hosts.get(vm.parent)
  const refusals = host === undefined ? [] : machineRefusals({ ...vm, commonProcessor }, host)
  if (refusals.length > 0)
    throw new Error(`${host?.name} cannot start ${vm.name}: ${refusals.join(', ')}. Change the guest, or move it ` +
      `first: hivemind vm migrate ${vm.name}. Nothing was changed`)
  return commonProcessor === (vm.commonProcessor ?? '') ? change : { ...change, commonProcessor }
}
