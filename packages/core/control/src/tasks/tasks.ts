/**
 * Tasks: actions that roles perform, once at each target.
 *
 * Pure. The entry that adds a task fixes its targets, and only a retry can replace one. A finished task is kept for a
 * while, so that it can be inspected and retried (kernel/assignments/task-collection.ts says how long).
 *
 * Invariants: (1) a task is open as long as one of its targets is; (2) `pending` has the open tasks and the failed ones
 * that block their queue, in order; (3) every row of the ledger belongs to a target of a task.
 */
import {
  type ErrorDetails,
  type Index,
  LIMITS,
  type NodeId,
  type Selector,
  selects,
  index as toIndex,
  type WallMs,
  wallMs
} from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, EnvelopeOf } from '../entries/envelope.ts'
import { ANY_HOLDER, type Target } from '../entries/tasks.ts'
import { errorOf } from '../errors.ts'
import { fenceOf, worksOn } from '../roles/placement.ts'
import { grantsOf } from '../roles/roles.ts'
import type { Control, LedgerRow, Role, Task } from '../state.ts'
import { drop, put } from '../state-hash.ts'
import { blocksQueue, openTargets, rowKey, type TaskTables } from './queue-order.ts'

const NEVER = { endedIndex: toIndex(0), endedAt: wallMs(0) } as const

export const unknownTask = (id: string): ErrorDetails => errorOf('HIVE_TASK_UNKNOWN', `there is no task ${id}`)

export function checkTaskAdded(control: Control, body: EntryBodies['task-added']): ErrorDetails | null {
  if (control.tasks.has(body.id)) return errorOf('HIVE_TASK_TAKEN', `${body.id} is a task already`)
  const role = control.roles.get(body.role)
  const error = checkAction(control, body)
  if (error !== null || role === undefined) return error
  return checkTargets(control, role, body) ?? (canAddTask(control) ? null : tasksFull(control))
}

/**
 * Whether the role exists and has the action. Cron stores the messages of this check and of `checkTaskAdded` in the
 * state, so they must be the same in all releases (test/stored-texts.test.ts).
 */
export function checkAction(
  { roles }: Pick<Control, 'roles'>,
  { role: name, action }: Pick<EntryBodies['task-added'], 'role' | 'action'>
): ErrorDetails | null {
  const role = roles.get(name)
  if (role === undefined) return errorOf('HIVE_ROLE_UNKNOWN', `no role "${name}" is enabled`)
  const { actions = [] } = role
  if (actions.some(one => one.name === action)) return null
  const known = actions.map(one => one.name).join(', ') || 'none'
  return errorOf('HIVE_TASK_ACTION', `role ${name} has no action "${action}"; it has ${known}`)
}

/** Without named members these are the current holders. */
function targetsOf(control: Control, role: Role, { members, any }: EntryBodies['task-added']): readonly Target[] {
  if (any) return [ANY_HOLDER]
  if (members.length > 0) return [...new Set(members)]
  return currentHolders(control, role)
}

/** The holders of a role that match a selector, limited to the named members if there are any. */
export const selectHolders = (
  control: Pick<Control, 'roles' | 'grants' | 'members'>,
  role: string,
  named: readonly NodeId[],
  selector: Selector
): readonly NodeId[] =>
  [...control.members.values()]
    .filter(
      ({ id, tags = {} }) =>
        fenceOf(control, role, id) !== null && (named.length === 0 || named.includes(id)) && selects(selector, tags)
    )
    .map(({ id }) => id)

const currentHolders = (control: Control, role: Role): readonly NodeId[] =>
  role.holders > 0
    ? grantsOf(control, role.id).map(({ member }) => member)
    : [...control.members.keys()].filter(member => worksOn(control, role, member))

function checkTargets(control: Control, role: Role, body: EntryBodies['task-added']): ErrorDetails | null {
  const stranger = body.any ? undefined : body.members.find(member => fenceOf(control, role.id, member) === null)
  if (stranger !== undefined) {
    return errorOf(
      'HIVE_TASK_TARGETS',
      `${control.members.get(stranger)?.name ?? stranger} does not hold role ${role.id}`
    )
  }
  const { length } = targetsOf(control, role, body)
  if (length === 0) return errorOf('HIVE_TASK_TARGETS', `nobody holds role ${role.id}`)
  if (length > LIMITS.taskTargetsMax) {
    return errorOf(
      'HIVE_TASK_TARGETS',
      `${length} members hold role ${role.id}, at most ${LIMITS.taskTargetsMax} for a task`
    )
  }
  let all = length
  for (const { targets } of control.tasks.values()) all += targets.length
  return all <= LIMITS.taskRowsMax ? null : tasksFull(control)
}

/** A new task may replace a finished one. */
const canAddTask = ({ tasks, pending }: Control): boolean => tasks.size < LIMITS.tasksMax || pending.size < tasks.size

const tasksFull = ({ tasks }: Control): ErrorDetails =>
  errorOf('HIVE_TASK_LIMIT', `the cluster keeps ${tasks.size} tasks, as many as it can`)

export function applyTaskAdded(control: Control, entry: EnvelopeOf<'task-added'>, index: Index): readonly Change[] {
  const { body, actor, cause, at } = entry
  const role = control.roles.get(body.role)
  if (role === undefined) return []
  if (control.tasks.size >= LIMITS.tasksMax) dropOldestEnded(control)
  const { id, action, input, queue, holds, triesMax } = body
  const targets = targetsOf(control, role, body)
  put(control, 'tasks', id, {
    id,
    role: role.id,
    action,
    input,
    queue,
    holds,
    triesMax,
    targets,
    state: 'open',
    order: index,
    actor,
    cause,
    addedIndex: index,
    addedAt: at,
    ...NEVER
  })
  control.pending.set(id, new Set(targets))
  return []
}

/** Whether a task has ended without a result: each of its targets was gone, or its last attempt was interrupted. */
export function isLostTask({ ledger }: Pick<Control, 'ledger'>, { id, state, targets, triesMax }: Task): boolean {
  return (
    state === 'failed' &&
    targets.every(target => {
      const row = ledger.get(rowKey(id, target))
      return row?.state === 'gone' || (row?.state === 'failed' && row.tries < triesMax)
    })
  )
}

export function checkTaskCancelled(
  control: Control,
  { task: id, lost }: EntryBodies['task-cancelled']
): ErrorDetails | null {
  const task = control.tasks.get(id)
  if (task === undefined) return unknownTask(id)
  if (control.pending.has(id) || (lost && isLostTask(control, task))) return null
  return errorOf('HIVE_TASK_ENDED', `${id} is ${task.state} since index ${task.endedIndex}`)
}

/** A running attempt is told to stop, and its result is ignored. */
export function applyTaskCancelled(
  control: Control,
  { body, at }: EnvelopeOf<'task-cancelled'>,
  index: Index
): readonly Change[] {
  const task = control.tasks.get(body.task)
  if (task === undefined) return []
  for (const target of openTargets(control, task.id)) {
    const row = control.ledger.get(rowKey(task.id, target))
    if (row !== undefined) put(control, 'ledger', row.id, { ...row, state: 'cancelled', index, at })
  }
  control.pending.delete(task.id)
  put(control, 'tasks', task.id, { ...task, state: 'cancelled', endedIndex: index, endedAt: at })
  return []
}

/** Targets where the task is not done and that still hold the role. */
function retryTargets(control: TaskTables, task: Task): readonly Target[] {
  return task.targets.filter(target => {
    if (target !== ANY_HOLDER && fenceOf(control, task.role, target) === null) return false
    return control.ledger.get(rowKey(task.id, target))?.state !== 'done'
  })
}

/** Whether a task is not done, and its role, which has one holder, has left its only target. */
export const isLeftBehind = (control: TaskTables, task: Task): boolean =>
  control.roles.get(task.role)?.holders === 1 &&
  task.state !== 'done' &&
  task.targets.length === 1 &&
  retryTargets(control, task).length === 0

/** Whether some node could run a finished task again. */
export const canRetryTask = (control: TaskTables, task: Task): boolean =>
  retryTargets(control, task).length > 0 || isLeftBehind(control, task)

export function checkTaskRetried(
  control: Control,
  { task: id, any }: EntryBodies['task-retried']
): ErrorDetails | null {
  const task = control.tasks.get(id)
  if (task === undefined) return unknownTask(id)
  if (task.state === 'open') return errorOf('HIVE_TASK_OPEN', `${id} is not finished yet`)
  if (retryTargets(control, task).length > 0 || (any && isLeftBehind(control, task))) return null
  return errorOf(
    'HIVE_TASK_ENDED',
    task.state === 'done'
      ? `${id} is done at all targets that still hold the role`
      : `the nodes on which ${id} is not done no longer hold role ${task.role}`
  )
}

/** The row moves with the task, so that no number of an attempt is used twice. */
function moveToAnyHolder(control: Control, task: Task): Task {
  const id = rowKey(task.id, ANY_HOLDER)
  for (const target of task.targets) {
    const row = control.ledger.get(rowKey(task.id, target))
    if (row === undefined) continue
    drop(control, 'ledger', row.id)
    put(control, 'ledger', id, { ...row, id, target: ANY_HOLDER })
  }
  return { ...task, targets: [ANY_HOLDER] }
}

/** A task that blocks its queue keeps its place; any other one moves to the end. */
export function applyTaskRetried(
  control: Control,
  { body }: EnvelopeOf<'task-retried'>,
  index: Index
): readonly Change[] {
  const ended = control.tasks.get(body.task)
  if (ended === undefined) return []
  const task = body.any && isLeftBehind(control, ended) ? moveToAnyHolder(control, ended) : ended
  const targets = retryTargets(control, task)
  for (const target of targets) {
    const row = control.ledger.get(rowKey(task.id, target))
    if (row !== undefined) put(control, 'ledger', row.id, { ...row, state: 'waiting', tries: 0, problem: '', index })
  }
  const order = control.pending.has(task.id) ? task.order : index
  control.pending.set(task.id, new Set(targets))
  put(control, 'tasks', task.id, { ...task, state: 'open', order, ...NEVER })
  return []
}

export function applyTasksForgotten(control: Control, { body }: EnvelopeOf<'tasks-forgotten'>): readonly Change[] {
  for (const task of [...control.tasks.values()]) {
    if (task.state !== 'open' && !blocksQueue(task) && task.endedIndex <= body.through) dropTask(control, task)
  }
  return []
}

/** A finished task moves to the end of the table, so the first finished one is the oldest. */
function dropOldestEnded(control: Control): void {
  for (const task of control.tasks.values()) {
    if (control.pending.has(task.id)) continue
    dropTask(control, task)
    return
  }
}

function dropTask(control: Control, task: Task): void {
  for (const target of task.targets) drop(control, 'ledger', rowKey(task.id, target))
  drop(control, 'tasks', task.id)
}

/** Record the final state of a task at one target; the last target finishes the task. */
export function settleTarget(control: Control, row: LedgerRow, index: Index, at: WallMs): void {
  put(control, 'ledger', row.id, row)
  const open = control.pending.get(row.task)
  open?.delete(row.target)
  const task = control.tasks.get(row.task)
  if (task?.state !== 'open' || open === undefined || open.size > 0) return
  const states = task.targets.map(target => control.ledger.get(rowKey(task.id, target))?.state)
  const ended: Task = {
    ...task,
    state: states.includes('failed') || !states.includes('done') ? 'failed' : 'done',
    endedIndex: index,
    endedAt: at
  }
  put(control, 'tasks', task.id, ended)
  if (!blocksQueue(ended)) control.pending.delete(task.id)
}

/** Derive `pending` from the tables, for a state that comes from a snapshot. */
export function pendingTasks({
  tasks,
  ledger
}: Pick<Control, 'tasks' | 'ledger'>): Array<readonly [string, Set<Target>]> {
  const isOpen =
    (task: Task) =>
    (target: Target): boolean => {
      const state = ledger.get(rowKey(task.id, target))?.state ?? 'waiting'
      return state === 'waiting' || state === 'begun'
    }
  return [...tasks.values()]
    .filter(task => task.state === 'open' || blocksQueue(task))
    .sort((one, other) => one.order - other.order)
    .map(task => [task.id, new Set(task.state === 'open' ? task.targets.filter(isOpen(task)) : [])] as const)
}
