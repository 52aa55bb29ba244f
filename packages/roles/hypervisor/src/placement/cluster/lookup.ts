/** Finds guests by the names that users type. Pure. */

import { membershipOf } from '@hivemind/contracts'
import { didYouMean, notFound, type ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import { matcherOf } from '../../shared/selection.ts'
import { readVm, VM_KIND, type Vm } from '../../shared/vm.ts'
import { resourceNameOf } from '../../shared/volume.ts'
import type { PlacementView } from '../view.ts'

export const guestName = z.string().min(1).max(128)
export const guestNames = z.array(guestName).min(1).max(10_000).describe('Names of guests; * is a wildcard.')

const invalidVm = (name: string, problem: string): Error =>
  new Error(
    `the definition of ${name} cannot be used: ${problem}. Correct it with: hivemind resource change vm/${name}, ` +
      `or remove it: hivemind resource remove vm/${name}. Nothing was changed`
  )

export function expectVm(row: ResourceRow): Vm {
  const vm = readVm(row)
  if (typeof vm === 'string') throw invalidVm(row.name, vm)
  return vm
}

/** Patterns match only these guests. Replicas, volumes and replacements must be named in full. */
const isOrdinary = (vm: Vm): boolean =>
  (vm.type === 'machine' || vm.type === 'container') && membershipOf(vm) === undefined

/**
 * Find guests by names, ids or patterns.
 *
 * @throws if a name matches nothing, and suggests a similar name
 */
export function findVms(names: readonly string[], { vms, invalid }: PlacementView): readonly Vm[] {
  const byName = new Map([...vms.values()].map(vm => [vm.name, vm]))
  const found = new Map<string, Vm>()
  for (const name of names) {
    const one = byName.get(name) ?? vms.get(name)
    const matches =
      one !== undefined
        ? [one]
        : name.includes('*')
          ? [...vms.values()].filter(vm => isOrdinary(vm) && matcherOf(name)(vm.name))
          : []
    if (matches.length === 0) {
      const unusable = invalid.find(vm => vm.name === name || vm.id === name)
      if (unusable !== undefined) throw invalidVm(unusable.name, unusable.problem)
      const hint = didYouMean(name, [...byName.keys()]) || '; hivemind vm list shows all'
      throw notFound(`there is no guest "${name}"${hint.replace(/\?$/, '? Nothing was changed')}`)
    }
    for (const vm of matches) found.set(vm.id, vm)
  }
  return [...found.values()]
}

export function findVm(name: string, view: PlacementView): Vm {
  const [vm, ...others] = findVms([name], view)
  if (vm === undefined || others.length > 0)
    throw new Error(`expected the name of one guest; "${name}" matches several`)
  return vm
}

export const rowsOf = (vms: readonly Vm[], { rows }: PlacementView): readonly ResourceRow[] =>
  vms.map(({ id }) => rows.get(id)).filter(row => row !== undefined)

export const rowNamed = (name: string, { rows }: PlacementView): ResourceRow | undefined =>
  [...rows.values()].find(row => row.kind === VM_KIND && row.name === name)

/** The resource that has the name of a volume. Check its type, because a guest may have taken that name. */
export const volumeResource = (volume: string, { vms }: Pick<PlacementView, 'vms'>): Vm | undefined =>
  [...vms.values()].find(({ name }) => name === resourceNameOf(volume))
