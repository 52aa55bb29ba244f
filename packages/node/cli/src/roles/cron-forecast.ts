/** What a command would do to cron jobs. The lines are for `announce`. */

import type { Client, CronJob } from '@hivemind/api'
import { LIMITS, type Loss, type Warning } from '@hivemind/base'
import { warningOf } from '../warning-types.ts'
import { asEmpty } from './forecast.ts'

const listJobs = async (client: Client): Promise<readonly CronJob[]> =>
  (await client.call('cron-list').catch(asEmpty)).items

const activeJobs = async (client: Client, role: string): Promise<readonly CronJob[]> =>
  (await listJobs(client)).filter(({ task, paused }) => task.role === role && !paused)

export const jobsLosingRole = async (client: Client, role: string): Promise<readonly Warning[]> =>
  (await activeJobs(client, role)).map(({ name }) =>
    warningOf('work-stops', `stops the cron job ${name} until ${role} is enabled again`)
  )

/** @param actions - those of the role's next version */
export const jobsLosingAction = async (
  client: Client,
  role: string,
  actions: readonly string[]
): Promise<readonly Warning[]> =>
  (await activeJobs(client, role))
    .filter(({ task }) => !actions.includes(task.action))
    .map(({ name, task }) =>
      warningOf(
        'work-stops',
        `breaks the cron job ${name}, because the new version of ${role} has no action ${task.action}`
      )
    )

/** An overlap that the job's schedule would avoid. In a queue, the new run waits for its turn. */
export async function forecastRun(client: Client, name: string): Promise<readonly Loss[]> {
  const job = (await listJobs(client)).find(one => one.name === name)
  if (job === undefined || job.overlaps || job.task.queue !== '') return []
  const query = { state: 'open', role: job.task.role, limit: LIMITS.tasksMax } as const
  const { items } = await client.call('task-list', { query }).catch(asEmpty)
  const open = items.find(({ cause }) => cause === `cron ${name}`)
  if (open === undefined) return []
  const text = `starts ${name} in parallel with its open run ${open.id}, although the job has no --overlap`
  return [{ kind: 'repeats', name: `cron/${name}`, text, remedy: `Wait for it: hivemind task wait ${open.id}` }]
}
