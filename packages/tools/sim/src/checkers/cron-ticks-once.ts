/**
 * Each scheduled time of a cron job ticks once, whichever node leads: ticks are consecutive, skipped times are counted
 * as missed, and each run has added one task. Pure.
 */
import type { Checker, Observation } from '../history.ts'

type Ticked = Observation & { readonly type: 'ticked' }

export function cronTicksOnce (): Checker {
  const jobs = new Map<string, Ticked[]>()
  return {
    name: 'cron-ticks-once',
    check (seen) {
      if (seen.type === 'accounted') return checkFinalTasks(seen, jobs)
      if (seen.type !== 'ticked') return null
      const ticks = jobs.get(seen.job) ?? []
      jobs.set(seen.job, ticks)
      if (ticks.some(({ index }) => index === seen.index)) return null // Another node applied the same entry before.
      const sentence = checkTick(seen, ticks)
      ticks.push(seen)
      ticks.sort((one, other) => one.index - other.index)
      return sentence
    }
  }
}

function checkTick (seen: Ticked, ticks: readonly Ticked[]): string | null {
  const { job, scheduled, after, missed, run, everyMs, index } = seen
  const same = ticks.find(tick => tick.scheduled === scheduled)
  if (same !== undefined) return `each scheduled time ticks once; ${scheduled} of ${job} ticked at ${same.index} and at ${index}`
  const before = ticks.findLast(tick => tick.index < index)
  if (before !== undefined && before.scheduled !== after)
    return `ticks are consecutive; ${before.scheduled} of ${job} is followed by a tick after ${after}`
  const times = scheduled / everyMs - Math.floor(after / everyMs)
  const told = missed + (run ? 1 : 0)
  return times === told ? null : `missed times are counted; ${job} had ${times} times from ${after} to ${scheduled}, and counts ${told}`
}

function checkFinalTasks (
  { tasks, jobs }: Observation & { readonly type: 'accounted' }, seen: ReadonlyMap<string, readonly Ticked[]>
): string | null {
  for (const { id: job, runs } of jobs) {
    const added = tasks.filter(({ id }) => id.startsWith(`${job}.`))
    const ran = (seen.get(job) ?? []).filter(({ run }) => run)
      .map(({ scheduled }) => `${job}.${Math.floor(scheduled / 1_000)}`)
    const stray = added.find(({ id }) => !ran.includes(id))
    if (stray !== undefined) return `each task of a job belongs to a tick; ${stray.id} does not`
    if (added.length !== runs) return `each tick adds one task; ${job} counts ${runs}, and there are ${added.length}`
  }
  return null
}
