/** Work of a role that runs at intervals (`every`) or at times of a cron expression (`schedules`). */
import { type ErrorDetails, HivemindError, LIMITS } from '@hivemind/base'
import type { Context } from '../context/context.ts'
import { checkMs, manifestError } from '../manifest/manifest.ts'

/**
 * Runs while this node holds the role, first after `ms`. A run that becomes due while the previous one still works is
 * skipped.
 */
export interface Interval<Config, View = unknown> {
  /** From 100 ms to a day. */
  readonly ms: number
  readonly run: (context: Context<Config, View>) => Promise<void> | void
}

/** The times that a run of a schedule stands for. */
export interface DueTimes {
  /** When the run was due, however late it starts. A run that repeats an interrupted one gets the same time. */
  readonly scheduledAt: Date
  /** Later times that had passed too when the run started, at most 1,000. They get no run of their own. */
  readonly alsoDue: readonly Date[]
}

export interface ScheduleContext<Config, View = unknown> extends Context<Config, View>, DueTimes {}

/** Runs at the times of a cron expression, on each node that holds the role. It never overlaps itself. */
export interface Schedule<Config, View = unknown> {
  /** Such as `30 2 * * *` or `@daily`, as `hivemind cron add` takes it. */
  readonly cron: string
  /** Such as `Europe/Amsterdam`; UTC by default. */
  readonly timeZone?: string
  /**
   * Whether it runs once as soon as possible when it was due while no node held the role, or when a run was
   * interrupted; true by default. When it was last due is remembered by the cluster, or by each node if every node
   * holds the role. A run that throws is not retried, and stays a problem until a person removes its record.
   */
  readonly catchUp?: boolean
  readonly run: (context: ScheduleContext<Config, View>) => Promise<void> | void
}

/** An entry of `every` or `schedules`, as the runner uses it. */
export interface TimedWork {
  /** Its place in the definition, such as `schedules.noon`. */
  readonly name: string
  readonly when:
    | { readonly ms: number }
    | {
        readonly cron: string
        readonly timeZone: string
        /** Undefined if the author has left it to the default. */
        readonly catchUp: boolean | undefined
      }
  /** A schedule needs a `ScheduleContext`. */
  readonly run: (context: Context<unknown>) => Promise<void>
}

const INTERVAL_MS_MIN = 100
const DAY_MS = 86_400_000
const NAME = /^[a-z][a-z0-9-]{0,31}$/

type Entries<Entry> = Readonly<Record<string, Entry>>

/** @throws {HivemindError} HIVE_ROLE_MANIFEST when a name or an interval is invalid */
export function timedWorkOf<Config, View>(
  every: Entries<Interval<Config, View>>,
  schedules: Entries<Schedule<Config, View>>
): readonly TimedWork[] {
  const work = [
    ...Object.entries(every).map(([name, { ms, run }]) => {
      checkMs(`every.${name}.ms`, ms, DAY_MS, INTERVAL_MS_MIN)
      return { name: `every.${name}`, when: { ms }, run: run as TimedWork['run'] }
    }),
    ...Object.entries(schedules).map(([name, { cron, timeZone = 'UTC', catchUp, run }]) => ({
      name: `schedules.${name}`,
      when: { cron, timeZone, catchUp },
      run: run as unknown as TimedWork['run']
    }))
  ]
  const invalid = work.find(({ name }) => !NAME.test(keyOf(name)))
  if (invalid !== undefined)
    throw new HivemindError(manifestError(`${invalid.name}: expected a name of lower-case letters, digits and dashes`))
  if (work.length > LIMITS.roleWordsMax)
    throw new HivemindError(manifestError(`schedules: expected at most ${LIMITS.roleWordsMax}, found ${work.length}`))
  return work
}

/** The name that the author gave. */
export const keyOf = (name: string): string => name.slice(name.indexOf('.') + 1)

/** @returns HIVE_ROLE_MANIFEST for an invalid cron expression. Reading them needs a library that most roles do not. */
export async function scheduleProblem(work: readonly TimedWork[]): Promise<ErrorDetails | null> {
  for (const { name, when } of work) {
    if ('ms' in when) continue
    const { parseSchedule } = await import('../cron/schedule.ts')
    try {
      parseSchedule(when.cron, when.timeZone)
    } catch (error) {
      return manifestError(`${name}: ${(error as Error).message}`)
    }
  }
  return null
}

/** Kind of the resources that remember the last runs and the failed runs of a role with a limited number of holders. */
export const LAST_RUN_KIND = 'role-schedule'
