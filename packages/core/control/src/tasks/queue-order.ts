/**
 * Queues: the order in which tasks may start.
 *
 * Pure. A task of a queue starts when all tasks before it are finished at all reachable targets. An unreachable target
 * does not block the queue; it works off its tasks in order when it returns.
 */
import type { NodeId } from '@hivemind/base'
import { ANY_HOLDER, type Target } from '../entries/tasks.ts'
import { fenceOf } from '../roles/placement.ts'
import { holdersOf } from '../roles/roles.ts'
import { type Control, isUnreachable, type LedgerRow, type Task } from '../state.ts'

export type TaskTables = Pick<Control, 'tasks' | 'ledger' | 'pending' | 'roles' | 'grants' | 'members' | 'failures'>

export const rowKey = (task: string, target: Target): string => `${task}/${target}`

/** Whether a failed task blocks its queue until it is retried or cancelled. */
export const blocksQueue = ({ state, holds, queue }: Task): boolean => state === 'failed' && holds && queue !== ''

/** Targets where a task is not finished. */
export const openTargets = ({ pending }: Pick<Control, 'pending'>, task: string): ReadonlySet<Target> =>
  pending.get(task) ?? NONE
const NONE: ReadonlySet<Target> = new Set()

/** Whether later tasks of the queue must wait for a task. */
const blocksLaterTasks = (control: TaskTables, task: Task, open: ReadonlySet<Target>): boolean => {
  if (task.state !== 'open') return true
  for (const target of open) if (target === ANY_HOLDER || !isUnreachable(control, target)) return true
  return false
}

/** Whether the order of the queue allows a target to start a task now. */
export function isNext(control: TaskTables, { id, queue }: Task, target: Target): boolean {
  if (queue === '') return true
  for (const [earlier, open] of control.pending) {
    if (earlier === id) return true
    const task = control.tasks.get(earlier)
    if (task?.queue === queue && (open.has(target) || blocksLaterTasks(control, task, open))) return false
  }
  return false
}

/** An attempt that a member may start. */
export interface RunnableTask {
  readonly task: Task
  readonly target: Target
  readonly attempt: number
  /** Whether this member should start it, of all that could. */
  readonly turn: boolean
}

/** Attempts that a member may start now, in order, and its running ones. */
export interface TaskAssignments {
  readonly next: readonly RunnableTask[]
  readonly running: readonly LedgerRow[]
}

export function taskAssignments(control: TaskTables, self: NodeId): TaskAssignments {
  const next: RunnableTask[] = []
  const running: LedgerRow[] = []
  const blockedQueues = new Set<string>()
  let counted: Map<NodeId, number> | undefined
  // Waiting tasks count for each role by itself: its holders must agree, whatever other roles they hold.
  const loads = new Map<string, Map<NodeId, number>>()
  const load = (role: string): Map<NodeId, number> => {
    counted ??= runningAttempts(control)
    return loads.getOrInsertComputed(role, () => {
      const found = control.roles.get(role)
      return new Map((found === undefined ? [] : holdersOf(control, found)).map(one => [one, counted?.get(one) ?? 0]))
    })
  }
  const held = new Map<string, boolean>()
  const isHeld = (role: string): boolean => fenceOf(control, role, self) !== null
  for (const [id, open] of control.pending) {
    const task = control.tasks.get(id)
    if (task === undefined || (task.queue !== '' && blockedQueues.has(task.queue))) continue
    const own = open.has(self) ? self : open.has(ANY_HOLDER) ? ANY_HOLDER : null
    if (own !== null) {
      const row = control.ledger.get(rowKey(id, own))
      if (row?.state === 'begun') {
        if (row.member === self) running.push(row)
      } else if (task.state === 'open' && held.getOrInsertComputed(task.role, isHeld)) {
        const turn = own === self || assignToLeastBusy(task, load(task.role)) === self
        next.push({ task, target: own, attempt: (row?.attempt ?? 0) + 1, turn })
      }
    }
    if (task.queue !== '' && (own === self || blocksLaterTasks(control, task, open))) blockedQueues.add(task.queue)
  }
  return { next, running }
}

/** The number of attempts that run on each member, of all roles. */
function runningAttempts(control: TaskTables): Map<NodeId, number> {
  const load = new Map<NodeId, number>()
  for (const [id, open] of control.pending) {
    for (const target of open) {
      const row = control.ledger.get(rowKey(id, target))
      if (row?.state === 'begun' && row.member !== '') load.set(row.member, (load.get(row.member) ?? 0) + 1)
    }
  }
  return load
}

/**
 * Choose the reachable holder with the least load, and count the task for it, so that tasks that wait together are
 * spread too. Equally busy holders take turns by the task's index in the log.
 *
 * @param load - of each reachable holder
 */
function assignToLeastBusy(task: Task, load: Map<NodeId, number>): NodeId | undefined {
  const least = Math.min(...load.values())
  const idlest = [...load.keys()].filter(one => load.get(one) === least)
  const chosen = idlest[task.order % idlest.length]
  if (chosen !== undefined) load.set(chosen, least + 1)
  return chosen
}
