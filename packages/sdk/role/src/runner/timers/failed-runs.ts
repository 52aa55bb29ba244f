/**
 * Remembers the failed runs of schedules with `catchUp`, until a person removes the record. A later success does not
 * clear it, because a run for February says nothing about the work of January.
 *
 * The record is separate from the last runs.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { hivemind } from '@hivemind/base'
import * as z from 'zod'
import type { Context } from '../../context/context.ts'
import { LAST_RUN_KIND } from '../../definition/timed-work.ts'
import type { Manifest } from '../../manifest/manifest.ts'
import type { FailedRun, FailureRecord } from '../../monitoring/schedule-problem.ts'
import { replaceSynced } from './last-runs.ts'

/** A schedule that fails every minute must neither fill the record nor displace the failures of another schedule. */
const TIMES_MAX = 24

export interface FailedRuns {
  /** @returns null if there is no record */
  readonly read: (context: Context<unknown>) => Promise<FailureRecord | null>
  /** @param times - the scheduled times that the run stood for, in ascending order */
  readonly add: (schedule: string, times: readonly Date[], context: Context<unknown>) => Promise<void>
}

/** @param directory - the role's own on this node, which is enough if every node holds the role */
export const failedRunsOf = ({ name, holders }: Pick<Manifest, 'name' | 'holders'>, directory: string): FailedRuns =>
  holders === 'every' ? localFailures(join(directory, '.failed-runs.json')) : sharedFailures(`${name}.runs.failed`)

type Schedules = Readonly<Record<string, FailedRun>>

/** People can edit the record. One that is damaged still counts as a failure, although it names no run. */
const storedRecord = z
  .object({
    schedules: z.record(
      z.string(),
      z.object({ times: z.array(z.iso.datetime()).min(1), last: z.iso.datetime(), count: z.int() })
    )
  })
  .catch({ schedules: {} })

/** A time counts once, also if several holders fail at it, or if a crash makes a holder repeat it. */
function withFailure(schedules: Schedules, schedule: string, due: readonly Date[]): Schedules {
  const before = Object.hasOwn(schedules, schedule) ? schedules[schedule] : undefined
  const known = before === undefined ? [] : [...before.times, before.last]
  const added = due.map(time => time.toISOString()).filter(time => !known.includes(time))
  const last = added.at(-1)
  if (last === undefined) return schedules
  const times = [...(before?.times ?? []), ...added].slice(0, TIMES_MAX)
  return { ...schedules, [schedule]: { times, last, count: (before?.count ?? 0) + added.length } }
}

/** A resource, which the next holder finds. A schedule has no dot in its name, so no last run has the same name. */
const sharedFailures = (name: string): FailedRuns => ({
  async read({ resources }) {
    const row = await resources.find(LAST_RUN_KIND, name)
    if (row === null) return null
    const resource = `${LAST_RUN_KIND}/${name}`
    return {
      ...storedRecord.parse(row.definition),
      show: hivemind`resource show ${resource}`,
      // With the version, the command cannot dismiss a failure that its user has not seen.
      remove: hivemind`resource remove ${resource} --from ${row.version} --yes`
    }
  },
  async add(schedule, times, { resources }) {
    const extend = (stored: unknown) => ({
      definition: { schedules: withFailure(storedRecord.parse(stored).schedules, schedule, times) }
    })
    const row = await resources.find(LAST_RUN_KIND, name)
    if (row === null) await resources.create(LAST_RUN_KIND, name, extend(null))
    else await resources.change(row, ({ definition }) => extend(definition))
  }
})

const localFailures = (path: string): FailedRuns => ({
  async read({ self }) {
    const schedules = loadSchedules(path)
    return schedules && { schedules, node: self.name, show: ['cat', path], remove: ['rm', path] }
  },
  async add(schedule, times) {
    const schedules = withFailure(loadSchedules(path) ?? {}, schedule, times)
    replaceSynced(path, `${JSON.stringify({ schedules }, null, 2)}\n`)
  }
})

function loadSchedules(path: string): Schedules | null {
  try {
    return storedRecord.parse(JSON.parse(readFileSync(path, 'utf8'))).schedules
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT' ? null : {}
  }
}
