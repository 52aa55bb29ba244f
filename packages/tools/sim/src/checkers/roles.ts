/** Checkers of the holders of roles, and of their tasks and cron jobs. Pure. */
import type { Checker, Observation } from '../history.ts'

type Granted = Observation & { readonly type: 'granted' }
type Acted = Observation & { readonly type: 'acted' }

/**
 * A role with a single holder never has two, and only its last holder changes the applied state, with the fencing token
 * of its last grant. Writes of a paused or isolated holder have no effect.
 */
export function singleHolder(): Checker {
  const grants = new Map<string, Granted[]>()
  return {
    name: 'single-holder',
    check(seen) {
      if (seen.type === 'granted') return checkHolders(seen, grants)
      return seen.type === 'acted' ? checkFence(seen, grants.get(seen.role) ?? []) : null
    }
  }
}

function checkHolders(seen: Granted, grants: Map<string, Granted[]>): string | null {
  const { role, index, holders } = seen
  const before = grants.get(role) ?? []
  if (!before.some(grant => grant.index === index))
    grants.set(
      role,
      [...before, seen].sort((one, other) => one.index - other.index)
    )
  return holders.length <= 1
    ? null
    : `${role} has a single holder; after index ${index} ${holders.join(' and ')} hold it`
}

function checkFence({ role, member, fence, index }: Acted, grants: readonly Granted[]): string | null {
  const valid = grants.findLast(grant => grant.index < index)
  if (valid?.member === member && valid.index === fence) return null
  const holder = valid === undefined ? 'nobody' : `${valid.member} under ${valid.index}`
  return `only the holder writes, with its last fencing token; ${role} is with ${holder}, and ${member} wrote with ${fence} at ${index}`
}

type Ran = Observation & { readonly type: 'ran' }
const keyOf = (task: string, target: string, attempt: number): string => `${task}/${target}#${attempt}`

/**
 * No attempt of a task runs twice, a target runs the tasks of a queue in order, and every task that counts as done was
 * run.
 */
export function tasksRunOnce(): Checker {
  const ran = new Map<string, Ran>()
  return {
    name: 'tasks-run-once',
    check(seen) {
      if (seen.type === 'ran') {
        const key = keyOf(seen.task, seen.target, seen.attempt)
        const before = ran.get(key)
        ran.set(key, seen)
        return before === undefined ? null : `an attempt runs once; ${key} ran on ${before.node} and on ${seen.node}`
      }
      return seen.type === 'accounted' ? checkFinalTasks(seen, ran) : null
    }
  }
}

function checkFinalTasks(
  { tasks }: Observation & { readonly type: 'accounted' },
  ran: ReadonlyMap<string, Ran>
): string | null {
  for (const { id, rows } of tasks) {
    for (const { target, state, attempt } of rows) {
      if (state === 'begun') return `every attempt ends; ${keyOf(id, target, attempt)} is still begun`
      if (state === 'done' && !ran.has(keyOf(id, target, attempt)))
        return `a task that is done was run; ${keyOf(id, target, attempt)} was not`
    }
  }
  const places = new Map(tasks.map(({ id, queue }, at) => [id, { queue, at }] as const))
  const last = new Map<string, { readonly at: number; readonly task: string }>()
  for (const { task, target } of ran.values()) {
    const { queue, at } = places.get(task) ?? { queue: '', at: 0 }
    if (queue === '') continue
    const before = last.get(`${queue}/${target}`)
    if (before !== undefined && before.at > at)
      return `a target runs the tasks of a queue in order; ${target} ran ${task} after ${before.task}`
    last.set(`${queue}/${target}`, { at, task })
  }
  return null
}

type Ticked = Observation & { readonly type: 'ticked' }

/**
 * Each scheduled time of a cron job ticks once, whichever node leads: ticks are consecutive, skipped times are counted
 * as missed, and each run has added one task.
 */
export function cronTicksOnce(): Checker {
  const jobs = new Map<string, Ticked[]>()
  return {
    name: 'cron-ticks-once',
    check(seen) {
      if (seen.type === 'accounted') return checkTasksOfTicks(seen, jobs)
      if (seen.type !== 'ticked') return null
      const ticks = jobs.getOrInsert(seen.job, [])
      if (ticks.some(({ index }) => index === seen.index)) return null // Another node applied the same entry before.
      const sentence = checkTick(seen, ticks)
      ticks.push(seen)
      ticks.sort((one, other) => one.index - other.index)
      return sentence
    }
  }
}

function checkTick(seen: Ticked, ticks: readonly Ticked[]): string | null {
  const { job, scheduled, after, missed, run, everyMs, index } = seen
  const same = ticks.find(tick => tick.scheduled === scheduled)
  if (same !== undefined)
    return `each scheduled time ticks once; ${scheduled} of ${job} ticked at ${same.index} and at ${index}`
  const before = ticks.findLast(tick => tick.index < index)
  if (before !== undefined && before.scheduled !== after)
    return `ticks are consecutive; ${before.scheduled} of ${job} is followed by a tick after ${after}`
  const times = scheduled / everyMs - Math.floor(after / everyMs)
  const told = missed + (run ? 1 : 0)
  return times === told
    ? null
    : `missed times are counted; ${job} had ${times} times from ${after} to ${scheduled}, and counts ${told}`
}

function checkTasksOfTicks(
  { tasks, jobs }: Observation & { readonly type: 'accounted' },
  seen: ReadonlyMap<string, readonly Ticked[]>
): string | null {
  for (const { id: job, runs } of jobs) {
    const added = tasks.filter(({ id }) => id.startsWith(`${job}.`))
    const ran = (seen.get(job) ?? [])
      .filter(({ run }) => run)
      .map(({ scheduled }) => `${job}.${Math.floor(scheduled / 1_000)}`)
    const stray = added.find(({ id }) => !ran.includes(id))
    if (stray !== undefined) return `each task of a job belongs to a tick; ${stray.id} does not`
    if (added.length !== runs) return `each tick adds one task; ${job} counts ${runs}, and there are ${added.length}`
  }
  return null
}
