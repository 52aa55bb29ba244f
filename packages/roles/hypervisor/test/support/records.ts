/** Tests build and check records as the log stores them, so they see the fields that `Vm` hides. */
import assert from 'node:assert/strict'
import { type StateFields, type VolumeState, volumeStateOf } from '@hivemind/contracts'
import { type PublishedVm, type Vm, type VmChange, withChange } from '../../src/shared/vm.ts'

export type StoredChange = VmChange & Partial<StateFields & Pick<Vm, 'id' | 'name' | 'parent' | 'tags'>>

/** A record with all its fields, and with the type that these give it. */
export const storedVm = (vm: Vm, change: StoredChange = {}): PublishedVm =>
  withChange(vm, change, change.parent) as PublishedVm

const isOrdinary = (vm: PublishedVm): boolean => !vm.follows && !vm.replaces
const rests = (vm: PublishedVm): boolean => isOrdinary(vm) && !vm.moveTo

/** What each state promises. This is stricter than the derivation, so a record with impossible counters has none. */
const PROMISES: Record<VolumeState['name'], (vm: PublishedVm) => unknown> = {
  empty: vm => rests(vm) && !vm.parent && !vm.installed,
  unplaced: vm => rests(vm) && !vm.parent && vm.installed && vm.placed < vm.install,
  lost: vm => rests(vm) && !vm.parent && vm.installed && vm.placed === vm.install && vm.install > 0,
  filling: vm => rests(vm) && vm.parent && vm.installed && (vm.made ?? 0) < vm.install,
  ready: vm => rests(vm) && vm.parent && vm.installed && vm.made === vm.install && vm.placed === vm.install,
  wiping: vm => rests(vm) && vm.parent && !vm.installed,
  moving: vm => isOrdinary(vm) && vm.moveTo && vm.move > vm.moved,
  standby: vm => vm.follows && !vm.replaces && !vm.moveTo && vm.type === 'volume',
  replacement: vm => vm.replaces && !vm.follows && !vm.moveTo && vm.wanted === 'stopped',
  promoting: vm => vm.replaces && vm.follows && !vm.moveTo && vm.installed
}

/** @throws unless the record keeps the promise of exactly one state, which is the derived one */
export function expectOneState(vm: Vm): void {
  const found = Object.entries(PROMISES)
    .filter(([, holds]) => holds(vm as PublishedVm))
    .map(([name]) => name)
    .join()
  const { name } = volumeStateOf(vm)
  if (found !== name) assert.fail(`a record is ${name}, and fits [${found}]: ${JSON.stringify(vm)}`)
}
