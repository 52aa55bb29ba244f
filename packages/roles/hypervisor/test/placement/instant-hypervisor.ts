/**
 * A stub of the role `hypervisor`, for measuring `placement` with thousands of guests. It runs nothing, and reports at
 * once that every guest is in its desired state.
 */
import { defineRole, type ResourceRow, trackResources } from '@hivemind/role'
import * as z from 'zod'
import { factName, GUESTS, type GuestFact, HYPERVISORS, type HypervisorFact } from '../../src/shared/facts.ts'
import { type PublishedVm, readVm, VM_KIND } from '../../src/shared/vm.ts'

const OFFER: HypervisorFact = {
  cpus: 128,
  memoryMiB: 4_194_304,
  storages: { local: { freeMiB: 67_108_864, shared: false } },
  drivers: ['qemu'],
  problems: {},
  keepRemovedDays: 7,
  images: []
}

function factOf(row: ResourceRow, self: string): Partial<GuestFact> | null {
  const vm = readVm(row) as PublishedVm | string
  if (typeof vm === 'string' || vm.parent !== self) return null
  const install = vm.installed ? vm.install : 0
  return vm.wanted === 'running' ? { state: 'running', install, run: vm.run } : { state: 'stopped', install }
}

const facts = new Map<string, Partial<GuestFact>>()

export const role = defineRole({
  name: 'hypervisor',
  version: '1.0.0',
  holders: 'every',
  watches: { resources: [VM_KIND] },
  publishes: { [GUESTS]: { kiB: 1_024 }, [HYPERVISORS]: {} },
  config: z.object({}),
  track: trackResources,
  reconcile(vms, { before, publish, self }) {
    for (const { id, now } of vms.changedSince(before)) {
      const fact = now === null ? null : factOf(now, self.id)
      if (fact === null) facts.delete(factName(id))
      else facts.set(factName(id), fact)
    }
    publish(HYPERVISORS, { node: OFFER })
    publish(GUESTS, Object.fromEntries(facts))
  }
})
