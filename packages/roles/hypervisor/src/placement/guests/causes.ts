/** Gives each revision of a guest a reason, and the log entry that has caused it, for `hivemind why`. Pure. */
import type { WriteOptions } from '@hivemind/role'
import { hasNode, type Vm } from '../../shared/vm.ts'
import { groupOf, leaderOf } from '../cluster/groups.ts'
import { isOff } from '../cluster/nodes.ts'
import type { PlacementView } from '../view.ts'
import type { Revision } from './revisions.ts'

type View = Pick<PlacementView, 'vms' | 'hosts' | 'rows' | 'members'>

export function explainRevision (vm: Vm, revision: Revision, view: View): WriteOptions {
  const { change: { placed, moved, moveTo }, parent, reason } = revision
  const target = view.hosts.get(parent ?? moveTo ?? '')?.name
  const text = moveTo ? `${reason}, so it moves to ${target}`
    : moved !== undefined ? `${reason} to ${target}`
    : placed !== undefined && reason.startsWith(`${target}:`) ? `it fits best on ${reason}` : reason
  return { cause: causeOf(vm, revision, view), reason: text }
}

/** @returns the log index of the cause, or undefined if the cause is a node's report, which is not in the log */
function causeOf (vm: Vm, { change, parent }: Revision, view: View): number | undefined {
  const lastOf = (id = ''): number | undefined => view.rows.get(id)?.changedIndex
  if (change.wanted === 'stopped') return undefined
  const leaves = Boolean(change.moveTo) || (parent !== undefined && change.moved === undefined && hasNode(vm))
  if (leaves && isOff(vm.parent, view)) return lastOf(view.hosts.get(vm.parent)?.fence?.id)
  const leader = leaderOf(groupOf(vm, view), view)
  const isInstalled = change.install !== undefined
  if ((leaves || isInstalled) && leader !== undefined && leader.id !== vm.id) return lastOf(leader.id)
  const isDrained = leaves || change.installed === false
  return (isDrained ? view.members.get(vm.parent)?.drainedIndex : undefined) ?? lastOf(vm.id)
}
