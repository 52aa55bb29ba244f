/**
 * Reassignment of open tasks when the holders of a role change.
 *
 * Pure. It runs after every entry that may have changed a holder, and only depends on the current state.
 */
import { type Index, index as toIndex, wallMs } from '@hivemind/base'
import type { Change } from '../effect.ts'
import { ANY_HOLDER, type Target } from '../entries/tasks.ts'
import { fenceOf } from '../roles/placement.ts'
import { grantsOf } from '../roles/roles.ts'
import { type Control, isUnreachable, type LedgerRow, type Task } from '../state.ts'
import { put } from '../state-hash.ts'
import { rowKey } from './queue-order.ts'
import { settleTarget } from './tasks.ts'

export const mayChangeHolders = ({ type }: Change): boolean =>
  type === 'roles-changed' || type === 'member-gone' || type === 'member-failed'

/** Finish tasks at targets that can no longer do them, and release those that another holder can take over. */
export function reassignTasks(control: Control, index: Index): void {
  for (const [id, open] of [...control.pending]) {
    const task = control.tasks.get(id)
    if (task === undefined) continue
    for (const target of [...open]) {
      if (target === ANY_HOLDER) releaseAttempt(control, task, index)
      else if (isGone(control, task, target)) settleGone(control, task, target, index)
    }
  }
}

/** Stored in the state, so the text must be the same in all releases. */
const NOT_REPEATED_PROBLEM = 'its node failed or lost the role while it ran, and the action is not repeatable'

function releaseAttempt(control: Control, { id, role }: Task, index: Index): void {
  const row = control.ledger.get(rowKey(id, ANY_HOLDER))
  if (row?.state !== 'begun' || row.member === '') return
  if (fenceOf(control, role, row.member) === row.fence && !isUnreachable(control, row.member)) return
  if (row.once) settleTarget(control, { ...row, state: 'failed', problem: NOT_REPEATED_PROBLEM, index }, index, row.at)
  else put(control, 'ledger', row.id, { ...row, state: 'waiting', member: '', index })
}

/** A member that may still be given the role is not gone. */
function isGone(control: Control, { role: name }: Task, target: Exclude<Target, typeof ANY_HOLDER>): boolean {
  if (!control.members.has(target)) return true
  const role = control.roles.get(name)
  if (role === undefined || fenceOf(control, name, target) !== null) return false
  return role.holders === 0 || grantsOf(control, name).length >= role.holders
}

/** Stored in the state, so the text must be the same in all releases. */
const NO_HOLDER_PROBLEM = 'it holds the role no more'

/** The entry that changed the holders may have no time, so use the last one of the task. */
function settleGone(control: Control, task: Task, target: Target, index: Index): void {
  const id = rowKey(task.id, target)
  const { ledger } = control
  const times = task.targets.map(one => ledger.get(rowKey(task.id, one))?.at ?? task.addedAt)
  const before: LedgerRow = ledger.get(id) ?? {
    id,
    task: task.id,
    target,
    state: 'waiting',
    attempt: 0,
    tries: 0,
    member: '',
    fence: toIndex(0),
    result: null,
    problem: '',
    beganAt: wallMs(0),
    index,
    at: task.addedAt
  }
  const gone: LedgerRow = { ...before, state: 'gone', problem: NO_HOLDER_PROBLEM, index }
  settleTarget(control, gone, index, wallMs(Math.max(...times)))
}
