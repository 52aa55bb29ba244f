/**
 * Jobs must run once for each of their nights, also where summer time skips or repeats their hour. They are the
 * scheduled services of an application, a task of `hivemind cron`, and the schedule of a team's role.
 */
import { dirname } from 'node:path'
import { containerOf } from '../../mixed/workload.ts'
import { dayOf, nightsBetween, ZONE } from '../dates.ts'
import { type Subject, type, type World } from '../world.ts'

/** A cron expression, and the days that it means. */
type Schedule = readonly [cron: string, days: RegExp]

const NIGHTLY: Schedule = ['30 2 * * *', /./]
/** No step has two of these times, of which the first would rightly count as missed. */
const TWICE_A_MONTH: Schedule = ['30 2 1,15 * *', /-(01|15)$/]

/** Tasks that have ended are collected, so only those of the last few steps may be left. */
const TASKS_MAX = 60

function yearly(dayMs: number): Schedule {
  const [, month, day] = dayOf(dayMs).split('-')
  return [`30 2 ${Number(day)} ${Number(month)} *`, new RegExp(`-${month}-${day}$`)]
}

const roleSource = (url: string): string => `import { defineRole } from '@hivemind/role'
import { z } from 'zod'
const report = job => async () => { await fetch('${url}/' + job) }
export const role = defineRole({
  name: 'clerk', version: '1.0.0', holders: 'one', config: z.object({}), select: () => 0, reconcile () {},
  actions: { sweep: { about: 'Report a run.', needs: 'operator', input: z.object({}), run: report('task') } },
  schedules: { books: { cron: '${TWICE_A_MONTH[0]}', timeZone: '${ZONE}', catchUp: true, run: report('role') } }
})
`

export class Jobs implements Subject {
  readonly #world: World
  readonly #services: Readonly<Record<string, Schedule>>
  readonly #runs: string[] = []
  readonly #url: string

  constructor(world: World) {
    const { springMs, autumnMs } = world.calendar
    this.#world = world
    this.#url = world.serve('runs', job => void this.#runs.push(job))
    this.#services = {
      invoices: TWICE_A_MONTH,
      spring: yearly(springMs),
      autumn: yearly(autumnMs),
      leap: ['30 2 29 2 *', /-02-29$/]
    }
  }

  /** Its part of a Compose file. */
  get services(): object {
    return Object.fromEntries(
      Object.entries(this.#services).map(([job, [schedule]]) => [
        job,
        {
          ...containerOf(`/bin/busybox wget -O - ${this.#url}/${job}`),
          'x-hivemind': { schedule, time_zone: ZONE }
        }
      ])
    )
  }

  async setUp(): Promise<void> {
    const world = this.#world
    await type(world, 'role enable', dirname(world.site.write('clerk/index.ts', roleSource(this.#url))))
    await type(world, `cron add --zone ${ZONE} --catch-up all --overlap --any nightly`, NIGHTLY[0], 'clerk', 'sweep')
  }

  async *complaints(): AsyncIterable<string> {
    const nights = nightsBetween(this.#world.calendar.startMs, this.#world.now)
    for (const [job, [, days]] of Object.entries({ ...this.#services, task: NIGHTLY, role: TWICE_A_MONTH })) {
      const due = nights.filter(day => days.test(day)).length
      const runs = this.#runs.filter(one => one === job).length
      if (runs !== due) yield `the job ${job} was due ${due} times, and has run ${runs} times`
    }
    const { items } = await this.#world.site.a.client.call('resource-list', { query: { kind: 'hivemind-run' } })
    for (const {
      name,
      definition: { state }
    } of items)
      if (state !== 'succeeded') yield `${name} is ${state}`
    const tasks = await this.#world.site.a.client.call('task-list')
    if (tasks.items.length > TASKS_MAX) yield `${tasks.items.length} tasks are kept`
  }
}
