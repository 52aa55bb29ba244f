/** Chooses the node of a replacement, by ranking the nodes in the cluster as it will be after the switch. Pure. */
import { isGuest, readVm, type Vm } from '../../shared/vm.ts'
import { ClusterCapacity } from '../scoring/rank.ts'
import type { Scorer } from '../scoring/scoring.ts'
import type { PlacementView } from '../view.ts'
import { groupOf, namespaceOf } from '../volumes/groups.ts'
import { type RowSet, usersOf } from './sets.ts'

/** The replacements have their names, and the replicas that will be made again have no node. */
function afterSwitch ({ names, members }: RowSet, view: PlacementView): PlacementView {
  const replicas = new Set(usersOf(names, view).filter(({ type }) => type === 'replica'))
  const namespaces = new Set([...replicas].flatMap(vm => namespaceOf(vm) ?? []))
  const staying = [...view.vms.values()].filter(({ name }) => !names.has(name)).map(vm =>
    replicas.has(vm) || namespaces.has(namespaceOf(vm) ?? '') ? { ...vm, parent: '', moveTo: '', placed: 0 } : vm)
  const renamed = members
    .map(({ row, replaces: { name, fields } }) =>
      readVm({ ...row, name, definition: { ...row.definition, ...fields } })
    )
    .filter(vm => typeof vm !== 'string')
  return { ...view, vms: new Map([...staying, ...renamed].map(vm => [vm.id, vm])) }
}

export type Choice = { readonly node: string, readonly reason: string } | { readonly refusal: string }

/** It prefers the node of the old disks, which has the images, and else that of another member. */
export function chooseNode (member: Vm, set: RowSet, view: PlacementView, scorer: Scorer | undefined): Choice {
  const future = afterSwitch(set, view)
  const vm = future.vms.get(member.id) ?? member
  // The rank of a container covers its volumes too.
  const [largest = vm] = groupOf(vm, future).filter(one => isGuest(one) && one.parent === '' && one.placed === 0)
    .sort((one, other) => other.memoryMiB - one.memoryMiB)
  const capacity = new ClusterCapacity(future, scorer)
  const possible = capacity.rank(largest).filter(({ score }) => score !== null)
  const old = [...view.vms.values()].find(({ name }) => name === vm.name)
  const siblings = set.members.map(({ row }) => row.parent)
  // Without a container nothing tells which volumes belong together, and those that do would have to move again.
  const preferred = isGuest(largest) ? [old?.parent, ...siblings] : [...siblings, old?.parent]
  const [best = possible[0]] = preferred.flatMap(node => possible.filter(({ id }) => id === node))
  return best === undefined
    ? { refusal: `no node can take ${vm.name}: ${capacity.explainRefusal(largest)}` }
    : { node: best.id, reason: `${best.name} has room for the new ${vm.name}` }
}
