/** Loads the scheduler on the leader when there are cron jobs, and calls it regularly. */
import { wallMs } from '@hivemind/base'
import { type CronJob, isOnHold } from '@hivemind/control'
import type { AgentContext } from '../runtime/runtime.ts'
import type { Scheduler } from './scheduler.ts'

/** How often the scheduler looks for due jobs. */
const INTERVAL_MS = 250

export class CronLoader {
  readonly #agent: AgentContext
  #timer: NodeJS.Timeout | null = null
  #unsubscribe: () => void = () => {}
  #scheduler: Scheduler | null = null
  #loading = false

  constructor(agent: AgentContext) {
    this.#agent = agent
  }

  /** Run jobs whenever this agent is the leader, from now on. */
  start(): void {
    this.#unsubscribe = this.#agent.runtime.onChanged(() => this.#updateTimer())
    this.#updateTimer()
  }

  stop(): void {
    this.#unsubscribe()
    this.#unsubscribe = () => {}
    if (this.#timer !== null) clearInterval(this.#timer)
    this.#timer = null
  }

  /** Keep the timer only while this agent leads and there are jobs. */
  #updateTimer(): void {
    const { kernel } = this.#agent
    const isNeeded = kernel.leadsFrom > 0 && kernel.control.jobs.size > 0
    if (isNeeded === (this.#timer !== null)) return
    if (this.#timer !== null) clearInterval(this.#timer)
    this.#timer = isNeeded ? setInterval(() => this.#tick(), INTERVAL_MS).unref() : null
  }

  /**
   * The next times at which a job is due; none while it is paused or on hold.
   *
   * @throws {HivemindError} HIVE_CRON_SCHEDULE
   */
  async nextRuns(
    job: Pick<CronJob, 'schedule' | 'zone' | 'paused' | 'tickedAt'>,
    count: number
  ): Promise<readonly number[]> {
    const { schedule, zone, paused, tickedAt } = job
    if (paused || isOnHold(this.#agent.kernel.control)) return []
    const { parseSchedule, timesBetween } = await import('@hivemind/role/cron')
    const after = wallMs(Math.max(tickedAt, this.#agent.kernel.now))
    return timesBetween(parseSchedule(schedule, zone), after, Number.POSITIVE_INFINITY, count)
  }

  #tick(): void {
    if (isOnHold(this.#agent.kernel.control)) return
    if (this.#scheduler !== null) return this.#scheduler.proposeDue()
    if (!this.#loading) void this.#load()
  }

  async #load(): Promise<void> {
    this.#loading = true
    const { Scheduler } = await import('./scheduler.ts')
    const { kernel, runtime, log } = this.#agent
    this.#scheduler = new Scheduler({
      control: () => kernel.control,
      leads: () => kernel.leadsFrom > 0,
      now: () => kernel.now,
      log,
      request: async (request, deadlineMs) => await runtime.request(request, deadlineMs)
    })
  }
}
