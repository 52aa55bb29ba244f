/**
 * Attempts at tasks: each starts with an entry and ends with another one.
 *
 * Pure. An action runs only after the entry that starts the attempt is applied, so the log has every attempt, and a
 * target never has two at a time. For a task that any holder may do, an attempt also ends when its member fails or
 * loses the role; later reports of that member are ignored.
 */
import { type ErrorDetails, type Index, LIMITS } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, EnvelopeOf } from '../entries/envelope.ts'
import { ANY_HOLDER } from '../entries/tasks.ts'
import { errorOf } from '../errors.ts'
import { fenceOf } from '../roles/placement.ts'
import type { Control, LedgerRow, Task } from '../state.ts'
import { put } from '../state-hash.ts'
import { isNext, openTargets, rowKey } from './queue-order.ts'
import { settleTarget, unknownTask } from './tasks.ts'

export function checkTaskBegun(control: Control, body: EntryBodies['task-begun']): ErrorDetails | null {
  const { task: id, target, attempt, member, fence } = body
  const task = control.tasks.get(id)
  if (task === undefined) return unknownTask(id)
  if (task.state !== 'open' || !openTargets(control, id).has(target)) {
    return errorOf('HIVE_TASK_ENDED', `${id} is finished at ${target}`)
  }
  const row = control.ledger.get(rowKey(id, target))
  if (row?.state === 'begun' || attempt !== (row?.attempt ?? 0) + 1) {
    return errorOf(
      'HIVE_TASK_ATTEMPT',
      `attempt ${attempt} of ${id} at ${target} cannot start: the last one is ${row?.attempt ?? 0}, ${row?.state ?? 'waiting'}`
    )
  }
  const valid = fenceOf(control, task.role, member)
  if (valid !== fence || (target !== ANY_HOLDER && target !== member)) {
    return errorOf(
      'HIVE_ROLE_FENCED',
      `${member} starts ${id} at ${target} with fence ${fence}, expected ${valid ?? 'none'}`
    )
  }
  return isNext(control, task, target) ? null : errorOf('HIVE_TASK_ORDER', `${id} is not next in queue ${task.queue}`)
}

export function applyTaskBegun(
  control: Control,
  { body, at }: EnvelopeOf<'task-begun'>,
  index: Index
): readonly Change[] {
  const { task, target, attempt, member, fence, once } = body
  const id = rowKey(task, target)
  const { tries = 0 } = control.ledger.get(id) ?? {}
  put(control, 'ledger', id, {
    id,
    task,
    target,
    state: 'begun',
    attempt,
    tries,
    member,
    fence,
    result: null,
    problem: '',
    beganAt: at,
    index,
    at,
    ...(once && { once })
  })
  return []
}

/** Only a running attempt can end, so a repeated or late report is refused. */
export function checkTaskReported(control: Control, body: EntryBodies['task-reported']): ErrorDetails | null {
  const { task: id, target, attempt, member } = body
  const task = control.tasks.get(id)
  if (task === undefined) return unknownTask(id)
  const row = control.ledger.get(rowKey(id, target))
  if (row?.state !== 'begun' || row.attempt !== attempt || row.member !== member) {
    const found = row === undefined ? 'none' : `${row.attempt}, ${row.state}`
    return errorOf(
      'HIVE_TASK_ATTEMPT',
      `${member} reports attempt ${attempt} of ${id} at ${target}, and the last is ${found}`
    )
  }
  if (target !== ANY_HOLDER || fenceOf(control, task.role, member) === row.fence) return null
  return errorOf('HIVE_ROLE_FENCED', `${member} reports ${id} with fence ${row.fence}, which is no longer valid`)
}

export function applyTaskReported(
  control: Control,
  { body, at }: EnvelopeOf<'task-reported'>,
  index: Index
): readonly Change[] {
  const { outcome, result, problem } = body
  const row = control.ledger.get(rowKey(body.task, body.target))
  const task = control.tasks.get(body.task)
  if (row === undefined || task === undefined) return []
  const tries = row.tries + (outcome === 'failed' ? 1 : 0)
  const over: LedgerRow = { ...row, tries, result: outcome === 'done' ? result : null, problem, index, at }
  if (outcome === 'done') settleTarget(control, { ...over, state: 'done' }, index, at)
  else if (isGivenUp(control, task, over, outcome)) settleTarget(control, { ...over, state: 'failed' }, index, at)
  else put(control, 'ledger', row.id, { ...over, state: 'waiting' })
  return []
}

function isGivenUp(
  control: Control,
  { role, action, triesMax }: Task,
  { attempt, tries, once }: LedgerRow,
  outcome: 'failed' | 'interrupted'
): boolean {
  if (outcome === 'failed') return tries >= triesMax
  const declared = control.roles.get(role)?.actions?.find(({ name }) => name === action)
  return once === true || declared?.repeatable === false || attempt - tries >= LIMITS.taskInterruptionsMax
}
