/**
 * Log entries about cron jobs, and each of their ticks.
 *
 * Pure. The leader's agent has clocks and time zones, and decides when a job is due. The log makes sure that each tick
 * counts once.
 */
import type { WallMs } from '@hivemind/base'
import type { TaskBodies } from './tasks.ts'

/** Missed ticks: skip them, run once for the last one, or run all. */
export type CatchUp = 'skip' | 'last' | 'all'

/** The task of a job, without its id. A selector limits it to holders with these tags at the time of the tick. */
export interface JobTask extends Omit<TaskBodies['task-added'], 'id'> {
  /** Absent for all holders. */
  readonly selector?: string
}

export interface CronBodies {
  'cron-added': {
    readonly id: string
    /** A cron expression; parsed by the leader's agent. */
    readonly schedule: string
    /** IANA time zone of the schedule. */
    readonly zone: string
    readonly task: JobTask
    readonly catchUp: CatchUp
    /** Whether a tick adds a task while an earlier one is still open. */
    readonly overlaps: boolean
    /** Maximum random delay of a tick, in milliseconds. */
    readonly jitterMs: number
  }
  'cron-removed': { readonly id: string }
  /** Ticks during a pause are not made up for. */
  'cron-paused': { readonly id: string; readonly paused: boolean }
  /**
   * A job was due. `after` is the tick before it, so when two leaders propose a tick only one applies. Without `run` it
   * only skips missed ticks.
   */
  'cron-ticked': {
    readonly id: string
    readonly scheduled: WallMs
    readonly after: WallMs
    readonly missed: number
    readonly run: boolean
    /** Since 0.1.6: the task is for any one holder, although the job does not say so. */
    readonly any?: true
  }
}
