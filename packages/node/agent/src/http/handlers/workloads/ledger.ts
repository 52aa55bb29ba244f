/** The handler for the ledger, which records the result of each task on each of its target nodes. */
import type { LedgerRow, TargetState } from '@hivemind/api'
import type { NodeId } from '@hivemind/base'
import { ANY_HOLDER, grantsOf, isUnreachable, rowKey, type Target, type Task } from '@hivemind/control'
import { timeText } from '../../../os/time.ts'
import type { Applied } from '../../../status/local-node.ts'
import { type HandlersOf, list } from '../../call/call.ts'
import { memberNamed } from '../../call/lookups.ts'
import { hasWithheldError, replyOfVoter, withErrorsOf, withTaskErrors } from './role-errors.ts'

export const handlers: HandlersOf<'ledger'> = {
  async 'ledger-list'(call) {
    const { member, state, limit } = call.query
    const node = member === undefined ? call.node.view().self : (await memberNamed(call, member)).id
    const control = call.node.control()
    const rowsOf = (task: Task): readonly LedgerRow[] =>
      task.targets
        .filter(target => placeOf(control, task, target) === node)
        .map(target => ledgerRowOf(control, task, target))
    const rows = [...control.tasks.values()]
      .sort((one, other) => one.addedIndex - other.addedIndex)
      .reverse()
      .values()
      .flatMap(task => rowsOf(task).toReversed())
      .filter(row => (state ?? row.state) === row.state)
      .take(limit)
    const shown = await withTaskErrors(call, rows.toArray().reverse())
    const isRemote = member !== undefined && shown.some(hasWithheldError)
    const ofVoter = isRemote ? await replyOfVoter('ledger-list', call) : null
    return list(call, 'LedgerRowList', withErrorsOf(ofVoter?.items, shown))
  }
}

/** The node behind a target. A task for any holder belongs to the node that ran it, or waits for the only holder. */
export function placeOf(control: Applied, task: Task, target: Target): Target {
  if (target !== ANY_HOLDER) return target
  const row = control.ledger.get(rowKey(task.id, target))
  if (row !== undefined && row.state !== 'waiting' && row.member !== '') return row.member
  const [grant] = control.roles.get(task.role)?.holders === 1 ? grantsOf(control, task.role) : []
  return grant?.member ?? ANY_HOLDER
}

/** A target without a row in the ledger has not started. */
export const targetStateOf = ({ ledger }: Applied, { id, state }: Task, target: Target): TargetState =>
  ledger.get(rowKey(id, target))?.state ?? (state === 'cancelled' ? 'cancelled' : 'waiting')

export function ledgerRowOf(control: Applied, task: Task, target: Target): LedgerRow {
  const row = control.ledger.get(rowKey(task.id, target))
  const nameOf = (id: NodeId): string => control.members.get(id)?.name ?? id
  return {
    task: task.id,
    target: target === ANY_HOLDER ? ANY_HOLDER : nameOf(target),
    state: targetStateOf(control, task, target),
    reachable: target === ANY_HOLDER || (control.members.has(target) && !isUnreachable(control, target)),
    attempt: row?.attempt ?? 0,
    tries: row?.tries ?? 0,
    by: row === undefined || row.member === '' ? '' : nameOf(row.member),
    fence: row?.fence ?? 0,
    result: (row?.result ?? null) as LedgerRow['result'],
    problem: row?.problem ?? '',
    beganAt: row === undefined || row.attempt === 0 ? null : timeText(row.beganAt),
    at: row === undefined ? null : timeText(row.at)
  }
}
