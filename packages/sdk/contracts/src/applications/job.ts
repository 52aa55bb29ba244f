/** Scheduled jobs, and the runs that schedules and people order: what the deployer takes and answers. Pure. */
import * as z from 'zod'

/** The capability of a deployer that knows runs, schedules and timeouts. The log lists it after `upgrade finish`. */
export const JOBS = 'hivemind-deployer.jobs/1'

export const SCHEDULED_JOBS_MAX = 32

/** The deployer checks the values of the cron fields. There is no field for seconds: each run writes to the log. */
export const jobSchedule = z.strictObject({
  cron: z
    .string()
    .max(200)
    .regex(/^(@[a-z]+|[\w*,/#?-]+( [\w*,/#?-]+){4})$/, 'expected five fields such as "0 3 * * *", or @daily'),
  timeZone: z.string().max(64).default('UTC')
})
export type JobSchedule = z.output<typeof jobSchedule>

export const jobTimeoutSeconds = z
  .int()
  .min(1)
  .max(30 * 86_400)

/** `missed`: it never started. `failed`: it may have done a part of its work. */
export const RUN_STATES = ['waiting', 'running', 'succeeded', 'failed', 'missed', 'cancelled'] as const
export type RunState = (typeof RUN_STATES)[number]

export const isOpenRun = ({ state }: { readonly state: RunState }): boolean =>
  state === 'waiting' || state === 'running'

/** A row of `app-runs`. Times are in ISO 8601, and empty if they have not come. */
export interface RunStatus {
  readonly service: string
  /** Counts the runs of its service. */
  readonly run: number
  readonly state: RunState
  readonly exitCode: number | null
  /** `schedule`, or who has ordered it. */
  readonly by: string
  /** When it was due, or was ordered. */
  readonly at: string
  readonly startedAt: string
  readonly endedAt: string
  readonly seconds: number | null
  readonly release: number
  readonly node: string
  /** Name of its guest, by which `app logs` finds its output. */
  readonly replica: string
  /** Empty if the run has the command of its service. */
  readonly command: string
  /** What it waits for, or why it has not succeeded. */
  readonly note: string
  /** The ids of its node and its guest, once its container has been up. */
  readonly guest?: { readonly on: string; readonly vm: string }
}

/** The answer to `app-run`. */
export interface OrderedRun extends RunStatus {
  /** The key for the ask `attach` of the run's hypervisor; absent if the run is detached. */
  readonly key?: string
  /** The paths of the volumes that the service may write, but this run may only read. */
  readonly readOnly: readonly string[]
}

/** A row of `app-jobs`. */
export interface JobStatus {
  readonly service: string
  readonly schedule: string
  readonly timeZone: string
  /** Empty while it is paused. */
  readonly next: string
  readonly last: RunState | ''
  readonly lastSuccess: string
}
