/**
 * The work that prevents a rollback without anybody's order. Once every node runs 0.1.6, agents write the fields for
 * the failover of tasks (control's `tasks/failover.ts`). They cannot wait for `upgrade finish`, which leaves no mark.
 */
import { isOlder } from '@hivemind/base'
import * as z from 'zod'
import type { Machine } from '../machine/machine.ts'

const FAILOVER_RELEASE = '0.1.6'

const role = z.object({
  name: z.string(),
  holders: z.number(),
  actions: z.array(z.object({ name: z.string(), repeatable: z.boolean() }))
})
const job = z.object({
  name: z.string(),
  paused: z.boolean(),
  task: z.object({
    role: z.string(),
    action: z.string(),
    members: z.array(z.string()),
    any: z.boolean(),
    selector: z.string().optional()
  })
})
type Role = z.output<typeof role>
type Job = z.output<typeof job>

export const hasTaskFailover = (version: string): boolean => !isOlder(version, FAILOVER_RELEASE)

const followsRole = ({ role, members, any, selector = '' }: Job['task'], roles: readonly Role[]): boolean =>
  !any && members.length === 0 && selector === '' && roles.some(({ name, holders }) => name === role && holders === 1)

/** Pure. @returns one warning for the cron jobs and one for the actions, if there are such */
export function rollbackWarnings(roles: readonly Role[], jobs: readonly Job[]): readonly string[] {
  const actionNames = roles.flatMap(({ name, actions }) =>
    actions.filter(({ repeatable }) => !repeatable).map(action => `${name} ${action.name}`)
  )
  const jobNames = jobs
    .filter(({ paused }) => !paused)
    .filter(({ task }) => followsRole(task, roles) || actionNames.includes(`${task.role} ${task.action}`))
    .map(({ name }) => name)
  return [
    ...warning('cron jobs', jobNames, 'pause them first: hivemind cron pause JOB'),
    ...warning('actions', actionNames, 'let their open tasks finish first, and do not add new ones')
  ]
}

function warning(what: string, names: readonly string[], advice: string): readonly string[] {
  if (names.length === 0) return []
  return [
    `once all nodes run ${FAILOVER_RELEASE}, the next run of one of these ${what} prevents a rollback, even before ` +
      `upgrade finish: ${names.join(', ')}. To keep a rollback possible, ${advice}`
  ]
}

export async function readRollbackWarnings(machine: Machine): Promise<readonly string[]> {
  const roles = await machine.ask(['role', 'list'], z.object({ items: z.array(role) }))
  const jobs = await machine.ask(['cron', 'list'], z.object({ items: z.array(job) }))
  return rollbackWarnings(roles.items, jobs.items)
}
