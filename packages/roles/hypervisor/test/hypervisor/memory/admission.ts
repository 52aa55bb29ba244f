/** Asks the real scheduler whether a node with these guests takes another one. */
import { ClusterCapacity } from '../../../src/placement/scheduler/rank.ts'
import type { Host } from '../../../src/placement/view.ts'
import { NETWORKS_FEATURE } from '../../../src/shared/exposure.ts'
import { factName, type GuestFact, guestFact, hypervisorFact } from '../../../src/shared/facts.ts'
import type { Vm } from '../../../src/shared/vm.ts'

export interface Tenant {
  readonly vm: Vm
  readonly memory?: GuestFact['memory']
}

const OFFER = {
  cpus: 64,
  drivers: ['container', 'hivemind-volume'],
  storages: { local: { freeMiB: 1e6 } },
  features: ['replicas', NETWORKS_FEATURE]
}

/** @throws if the node refuses the guest for anything but memory */
export function isAdmitted(vm: Vm, tenants: readonly Tenant[], memoryMiB: number): boolean {
  const facts = tenants.map(({ vm: { id, run }, memory }): [string, GuestFact] => [
    factName(id),
    guestFact.parse({ state: 'running', since: 0, run, memory })
  ])
  const offer = hypervisorFact.parse({ ...OFFER, memoryMiB })
  const host: Host = {
    id: 'a',
    name: 'a',
    reachable: true,
    isDraining: false,
    tags: {},
    fence: null,
    offer,
    guests: new Map(facts)
  }
  const vms = new Map(tenants.map(one => [one.vm.id, { ...one.vm, parent: host.id }]))
  const [{ score = null, reasons = [] } = {}] = new ClusterCapacity({ hosts: new Map([[host.id, host]]), vms }).rank(vm)
  if (score === null && !reasons.every(reason => reason.includes('of memory are free'))) throw new Error(reasons.join())
  return score !== null
}
