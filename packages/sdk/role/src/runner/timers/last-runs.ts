/** Remembers when schedules with `catchUp` ran last, so that a missed run can be made up for. */

import { closeSync, fsyncSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Context } from '../../context/context.ts'
import { LAST_RUN_KIND } from '../../definition/timed-work.ts'
import type { Manifest } from '../../manifest/manifest.ts'
import { steadyNow } from '../../protocol/agent-clock.ts'
import type { ResourceRow } from '../../state/state.ts'

/** When the clock is set back by less, times that come again are skipped, as cron(8) does. */
export const REPEATED_MS = 3 * 3_600_000

export interface LastRuns {
  /** The time after which the schedule is due next; now when it is new. */
  readonly read: (schedule: string, context: Context<unknown>) => Promise<number>
  readonly write: (schedule: string, atMs: number, context: Context<unknown>) => Promise<void>
}

/** @param directory - the role's own on this node, which is enough if every node holds the role */
export const lastRunsOf = ({ name, holders }: Pick<Manifest, 'name' | 'holders'>, directory: string): LastRuns =>
  holders === 'every' ? new LocalRuns(join(directory, '.last-runs.json')) : sharedRuns(name)

/** A resource for each schedule: the next holder finds it. */
const sharedRuns = (role: string): LastRuns => ({
  async read(schedule, { resources }) {
    const name = `${role}.${schedule}`
    const row =
      (await resources.find(LAST_RUN_KIND, name)) ??
      (await resources.create(LAST_RUN_KIND, name, { definition: { lastRun: timeText(steadyNow()) } }))
    return lastRunOf(row)
  },
  async write(schedule, atMs, { resources }) {
    const row = await resources.find(LAST_RUN_KIND, `${role}.${schedule}`)
    if (row !== null)
      await resources.change(row, present =>
        lastRunOf(present) < atMs || lastRunOf(present) > atMs + REPEATED_MS
          ? { definition: { lastRun: timeText(atMs) } }
          : null
      )
  }
})

const timeText = (ms: number): string => new Date(ms).toISOString()

const lastRunOf = ({ definition }: ResourceRow): number => {
  const ms = Date.parse(String(definition['lastRun']))
  return Number.isNaN(ms) ? steadyNow() : ms
}

class LocalRuns implements LastRuns {
  readonly #path: string

  constructor(path: string) {
    this.#path = path
  }

  async read(schedule: string): Promise<number> {
    const known = this.#load()[schedule]
    if (known !== undefined) return known
    const now = steadyNow()
    await this.write(schedule, now)
    return now
  }

  async write(schedule: string, atMs: number): Promise<void> {
    replaceSynced(this.#path, JSON.stringify({ ...this.#load(), [schedule]: atMs }))
  }

  #load(): Record<string, number> {
    try {
      const runs = JSON.parse(readFileSync(this.#path, 'utf8')) as Record<string, unknown>
      return Object.fromEntries(Object.entries(runs).filter((run): run is [string, number] => Number.isFinite(run[1])))
    } catch {
      return {}
    }
  }
}

/** The file is synced, because a power cut is a usual reason for a missed run. */
export function replaceSynced(path: string, text: string): void {
  writeFileSync(`${path}.new`, text, { flush: true })
  renameSync(`${path}.new`, path)
  const directory = openSync(dirname(path), 'r')
  try {
    fsyncSync(directory)
  } finally {
    closeSync(directory)
  }
}
