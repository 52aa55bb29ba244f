/**
 * The hold of a restore. A restored cluster may run beside its original, and knows nothing of the work that was done
 * after its backup. So the consumers and schedules of a team's roles, and all cron jobs, wait for an admin.
 *
 * The hold is one resource, which the restore writes and `backup resume` removes. Pure.
 */
import { type Control, type CronJob, declaredConsumers, isOnHold, isShippedRole, type Role } from '@hivemind/control'

export interface HeldConsumer {
  readonly role: string
  readonly name: string
  readonly hasStore: boolean
  /** The entry with which the restored history begins. */
  readonly restoredIndex: number
}

export interface HeldWork {
  /** The log does not say which roles have schedules, so these are all of a team's roles. */
  readonly roles: readonly string[]
  readonly consumers: readonly HeldConsumer[]
  readonly jobs: readonly CronJob[]
}

export const isRoleOnHold = (control: Pick<Control, 'idsByKind'>, role: Role | undefined): boolean =>
  isOnHold(control) && !isShippedRole(role)

/** What waits while there is a hold. A consumer that an admin has moved since the restore does not. */
export function heldWork(control: Pick<Control, 'roles' | 'consumers' | 'jobs'>): HeldWork {
  const roles = [...control.roles.values()].filter(role => !isShippedRole(role))
  const waiting = [...control.consumers.values()].filter(({ isUnconfirmed }) => isUnconfirmed)
  const consumers = roles.flatMap(role =>
    [...new Map(declaredConsumers(role).map(spec => [spec.name, spec])).values()].flatMap(({ name, resumes }) => {
      const record = waiting.find(one => one.role === role.id && one.name === name)
      if (record === undefined) return []
      return { role: role.id, name, hasStore: resumes, restoredIndex: record.recoveries.at(-1) ?? 0 }
    })
  )
  return { roles: roles.map(({ id }) => id), consumers, jobs: [...control.jobs.values()].filter(job => !job.paused) }
}

export const namesOfHeld = ({ roles, consumers, jobs }: HeldWork): Record<keyof HeldWork, string[]> => ({
  roles: [...roles],
  consumers: consumers.map(({ role, name }) => `${role}/${name}`),
  jobs: jobs.map(({ id }) => id)
})
