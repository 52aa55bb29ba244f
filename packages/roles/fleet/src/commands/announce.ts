/** `hivemind scale announce`: commands that schedule machines for a known time, such as the start of a sale. */

import { type Announcement, announcement } from '@hivemind/contracts'
import { type CommandInput, defineAsk, notFound } from '@hivemind/role'
import * as z from 'zod'
import type { FleetHolder } from '../holder.ts'
import { slowestStartMs } from '../policy/announcements.ts'
import { nextStart, type PoolRow } from '../pool.ts'
import type { FleetView } from '../view.ts'
import { type CommandContext, type FleetAsks, findPool, poolName } from './shared.ts'

const ANNOUNCEMENTS_MAX = 32
const announcementList = z.array(announcement).default([])
const { name, at, zone, machines, minutes } = announcement.shape
const what = name.describe('Name of the announcement.')

const announceInput = z.strictObject({
  pool: poolName,
  name: what,
  at: at.describe('A time such as 2027-01-05T08:00Z, or a cron schedule.'),
  minutes: minutes.default(60).describe('How long the machines are needed.'),
  machines: machines.describe('Number of machines needed at that time.'),
  zone: zone.default('UTC').describe('Time zone of the schedule, such as Europe/Amsterdam.')
})

export const announceAsks = ({ environment: { now } }: FleetHolder): FleetAsks => ({
  'scale-announce': defineAsk(announceInput, async (input, context) => await announce(input, now(), context), {
    needs: 'operator',
    dryRun: true,
    audit: ({ pool, name }) => `${pool} ${name}`
  }),
  'scale-withdraw': defineAsk(
    z.strictObject({ pool: poolName, name: what }),
    async ({ pool, name }, context) => await withdraw(pool, name, context),
    { needs: 'operator', dryRun: true, audit: ({ pool, name }) => `${pool} ${name}` }
  ),
  'scale-announcements': defineAsk(
    z.strictObject({}),
    (_input, { view }) => view.pools.flatMap(pool => pool.announcements.map(one => rowOf(pool, one, view, now()))),
    { fromLog: true }
  )
})

async function announce(
  { pool: poolName, ...added }: z.output<typeof announceInput>,
  now: number,
  { view, resources }: CommandContext
): Promise<object> {
  const pool = findPool(view, poolName)
  if (nextStart(added, now) === null)
    throw new Error(`${added.at} is in the past, even counting its ${added.minutes} minutes`)
  if (added.machines > pool.maximum)
    throw new Error(`pool ${pool.name} has a maximum of ${pool.maximum} machines, so ${added.machines} are too many`)
  await changeAnnouncements(
    pool,
    present => {
      const others = present.filter(one => one.name !== added.name && nextStart(one, now) !== null)
      if (others.length < ANNOUNCEMENTS_MAX) return [...others, added]
      throw new Error(
        `pool ${pool.name} already has the maximum of ${others.length} announcements; see hivemind scale withdraw`
      )
    },
    resources
  )
  return rowOf(pool, added, view, now)
}

async function withdraw(poolName: string, name: string, { view, resources }: CommandContext): Promise<object> {
  const pool = findPool(view, poolName)
  await changeAnnouncements(
    pool,
    present => {
      const left = present.filter(one => one.name !== name)
      if (left.length < present.length) return left
      throw notFound(`pool ${pool.name} has no announcement "${name}"; list them: hivemind scale announcements`)
    },
    resources
  )
  return { pool: pool.name, name, state: 'withdrawn' }
}

/** Change the announcements of the stored pool. The view may lack one that another command has just written. */
async function changeAnnouncements(
  { id }: PoolRow,
  change: (present: readonly Announcement[]) => readonly Announcement[],
  resources: CommandContext['resources']
): Promise<void> {
  await resources.change({ id }, ({ definition }) => {
    const present = announcementList.parse(definition['announcements'])
    return { definition: { ...definition, announcements: change(present) } }
  })
}

/** An announcement as a row of the table, with its next start, and the time at which its machines are ordered. */
function rowOf(pool: PoolRow, one: Announcement, { machines }: FleetView, now: number): object {
  const start = nextStart(one, now)
  const startMs = slowestStartMs(machines.filter(({ pool: name }) => name === pool.name))
  const timeOf = (ms: number): string => new Date(ms).toISOString()
  return {
    pool: pool.name,
    name: one.name,
    machines: one.machines,
    at: one.at,
    minutes: one.minutes,
    zone: one.zone,
    next: start === null ? 'over' : timeOf(start),
    creates: start === null ? '' : timeOf(start - startMs)
  }
}

const columns = ['pool', 'name', 'machines', 'next', 'minutes', 'creates']

export const announceCommands: Readonly<Record<string, CommandInput>> = {
  'scale announce': {
    about: 'Schedule machines to be ready at a known time, once or on a cron schedule.',
    details:
      "Machines are created early enough to cover the pool's startup time. Reusing a name replaces that " +
      'announcement. The budget still applies.',
    examples: [
      'hivemind scale announce web "winter sale" --at 2027-01-05T08:00Z --for 4h --machines 8',
      'hivemind scale announce web reports --at "0 6 * * 1-5" --zone Europe/Amsterdam --machines 4'
    ],
    arguments: ['pool', 'name'],
    options: { minutes: { name: 'for' } },
    columns
  },
  'scale announcements': {
    about: 'List announced machines, and when they are created.',
    examples: ['hivemind scale announcements'],
    columns
  },
  'scale withdraw': {
    about: 'Withdraw announced machines.',
    examples: ['hivemind scale withdraw web "winter sale"'],
    arguments: ['pool', 'name'],
    columns: ['pool', 'name', 'state'],
    confirm: 'withdraw the announcement'
  }
}
