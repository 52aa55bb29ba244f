/**
 * What the writers of entries decide, so that tasks survive the failover of their role.
 *
 * Pure. An entry must apply as it did in the release that wrote it. So the state machine takes none of these decisions
 * by itself, and each reaches it as a field of an entry.
 */

import type { JobTask } from '../entries/cron.ts'
import { supportsTaskFailover } from '../previous.ts'
import { holdersOf } from '../roles/roles.ts'
import type { Control, CronJob, Task } from '../state.ts'
import type { TaskTables } from './queue-order.ts'

type Tables = Pick<Control, 'roles' | 'members'>
type Action = Pick<Task, 'role' | 'action'>
type Targets = Pick<JobTask, 'members' | 'any'>

export const isRepeatable = ({ roles }: Pick<Control, 'roles'>, { role, action }: Action): boolean =>
  roles.get(role)?.actions?.find(({ name }) => name === action)?.repeatable !== false

/** A task that names no nodes or tags is meant for the role, wherever its one holder is. */
const followsRole = ({ roles }: Tables, { role, members, selector = '' }: JobTask): boolean =>
  roles.get(role)?.holders === 1 && members.length === 0 && selector === ''

/** The targets with which a requested task is added. */
export function chooseTargets(control: TaskTables, task: JobTask): Targets {
  const { members, any } = task
  if (isRepeatable(control, task) || supportsTaskFailover(control)) {
    return { members, any: any || followsRole(control, task) }
  }
  // Release 0.1.5 would repeat an interrupted attempt on the next holder, so the task stays on one node.
  const role = control.roles.get(task.role)
  const [holder] = role === undefined ? [] : holdersOf(control, role)
  return any && holder !== undefined ? { members: [holder], any: false } : { members, any }
}

/** Whether a tick is written with `any`. The job stays as it was defined, since the number of holders can change. */
export const tickFollowsRole = (control: Tables, { task }: CronJob): boolean =>
  !task.any && followsRole(control, task) && supportsTaskFailover(control)

/** Whether an attempt is begun with `once`. */
export const beginsOnce = (control: Tables, task: Action): boolean =>
  !isRepeatable(control, task) && supportsTaskFailover(control)
