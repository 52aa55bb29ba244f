/** The program of a container has ended before its start was confirmed. Pure. */
import { factName } from '../../shared/facts.ts'
import { describeExit } from '../../shared/run-options.ts'
import type { Vm } from '../../shared/vm.ts'
import type { PlacementView } from '../view.ts'

const LAST_LINES = 20

export interface EarlyEnd {
  readonly text: string
  /** Set if it has crashed: the input with which the role `hypervisor` tells its last lines. */
  readonly explain?: { readonly on: string, readonly vm: string, readonly tail: number }
}

/** @returns null if it has not ended, or runs again */
export function earlyEndOf (ordered: Vm, { vms, hosts }: PlacementView): EarlyEnd | null {
  const vm = vms.get(ordered.id)
  if (vm === undefined || ordered.wanted !== 'running' || ordered.moveTo !== '') return null
  const { state, exit, ended } = hosts.get(vm.parent)?.guests.get(factName(vm.id)) ?? {}
  if (exit?.run !== ordered.run || exit.outcome === 'asked' || state === 'running') return null
  const text = describeExit(exit)
  if (exit.outcome === 'finished') return { text }
  const explain = { on: vm.parent, vm: vm.id, tail: LAST_LINES }
  return { text: ended === exit.run ? text : `${text}, and is started again`, explain }
}
