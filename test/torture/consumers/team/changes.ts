/** What the team does to `billing`. Each change lasts until billing works again, and comes with or without a fault. */
import { setTimeout as pause } from 'node:timers/promises'
import { draw } from '@hivemind/base'
import { until } from '../../../rig/until.ts'
import { awaitAnotherReport, billAnotherReport } from '../examples/audit.ts'
import { PLANTED } from '../examples/laws.ts'
import { NODES, RETAINED_ENTRIES } from '../site.ts'
import { type Fault, pick, type Stage } from '../stage.ts'
import { MISHAPS } from './mishaps.ts'
import { extraType, FIRST_RELEASE, IS_OVERCHARGED, OTHER_ROLES } from './release.ts'
import { putFirst, STOPS } from './team.ts'

/** @param risk - takes the step with which a fault may coincide. @returns what the team has done */
type Change = (stage: Stage, risk: (step: () => Promise<void>) => Promise<void>) => Promise<string>

const LOOK_MS = 700
/** Leaves room for the entries that are appended until a replay has begun. */
const REPLAYED_ENTRIES_MAX = RETAINED_ENTRIES - 1_500

/** The team attends to its problems until they show something. A violation ends the wait at once. */
async function attendUntil(
  { team, examples, workload }: Stage,
  what: string,
  holds: (problems: readonly string[], lastBilled: number) => boolean
): Promise<void> {
  const [error] = await until(what, async () => {
    await pause(LOOK_MS)
    const problems = await team.attend().catch((cause: Error) => cause)
    if (problems instanceof Error) return [problems]
    const books = await examples.books()
    await workload.readLeadersLog()
    const errors = workload.laws.errors(books).map(violation => new Error(violation))
    return errors.length > 0 || holds(problems, books.charges.at(-1)?.usage ?? 0) ? errors : null
  })
  if (error !== undefined) throw error
}

async function recover(stage: Stage): Promise<void> {
  await stage.workload.readLeadersLog()
  const { readIndex } = stage.workload
  await attendUntil(
    stage,
    'billing to work again',
    (problems, lastBilled) => lastBilled > readIndex && !problems.some(type => STOPS.includes(type))
  )
}

/** The problem of an earlier release may still be listed, so the team also waits for a report that is not billed. */
async function getStuck(stage: Stage): Promise<void> {
  const { team, workload } = stage
  await team.releaseLateBug()
  await workload.readLeadersLog()
  const { readIndex, laws } = workload
  await attendUntil(
    stage,
    'billing to fail',
    problems => problems.includes('consumer-failing') && (laws.charges.at(-1)?.usage ?? 0) > readIndex
  )
}

const newName = ({ team }: Stage): string => `usage${team.consumerNames.length + 1}`

/** A name that it has had before comes back like one in a rollback, but after any number of other changes. */
const rename: Change = async (stage, risk) => {
  const { team, chance } = stage
  const former = team.consumerNames.filter(name => name !== team.consumer)
  const consumer = former.length > 0 && pick(chance, [true, false]) ? pick(chance, former) : newName(stage)
  await risk(() => team.release({ consumer }))
  return `${former.includes(consumer) ? 'back ' : ''}to ${consumer}`
}

const rollBackRename: Change = async (stage, risk) => {
  const { team } = stage
  const consumer = newName(stage)
  await team.release({ consumer })
  await recover(stage)
  await risk(() => team.rollBack())
  return `from ${consumer} to ${team.consumer}`
}

const renameStuck: Change = async (stage, risk) => {
  const { team } = stage
  await getStuck(stage)
  await risk(() => team.release({ consumer: newName(stage), sql: 'right' }))
  return `to ${team.consumer}`
}

const repairFailing: Change = async (stage, risk) => {
  const { team, chance } = stage
  await getStuck(stage)
  const rollsBack = pick(chance, [true, false])
  await risk(() => (rollsBack ? team.rollBack() : team.release({ sql: 'right' })))
  return rollsBack ? 'by a rollback' : 'by an update'
}

/** The update stops if a report arrives in time. Otherwise the team rolls it back. */
const undoFailingRename: Change = async (stage, risk) => {
  const { team } = stage
  const consumer = newName(stage)
  await risk(() => team.release({ consumer, sql: 'failing' }))
  if (!team.isBroken) return `the update to ${consumer} was aborted`
  await team.rollBack()
  return `from ${consumer} to ${team.consumer}`
}

/** The fault coincides with one of the two ways. */
const roundTrip =
  (there: (stage: Stage) => Promise<void>, back: typeof there): Change =>
  async (stage, risk) => {
    const { team, chance } = stage
    const risked = pick(chance, [there, back])
    const take = (way: typeof there) => (way === risked ? risk(() => way(stage)) : way(stage))
    await take(there)
    await recover(stage)
    const { role } = team
    await take(back)
    return `to ${role} and back`
  }

const renameRoleTo = (role: string) => (stage: Stage) => stage.team.renameRole(role, () => awaitAnotherReport(stage))
const renameRole = roundTrip(renameRoleTo(OTHER_ROLES.renamed), renameRoleTo(FIRST_RELEASE.role))

const moveConsumer = roundTrip(
  ({ team }) => team.moveConsumerOut(),
  ({ team }) => team.moveConsumerBack()
)

/** @returns the index of the event */
async function appendExtra({ site }: Stage, type: number, payload = { node: 'shop', connections: 1 }): Promise<number> {
  const { client } = await site.leader()
  return (await client.log.append({ type: extraType(type), payload }, { deadlineMs: 60_000 })).index
}

/** Events of the new type arrive while no version reads it. The team then tries in vain to drop the type again. */
const rollBackType: Change = async (stage, risk) => {
  const { team } = stage
  const extras = team.running.extras + 1
  await team.release({ extras })
  await appendExtra(stage, extras)
  await risk(() => team.rollBack())
  await appendExtra(stage, extras)
  await recover(stage)
  await team.releaseInVain({ extras: extras - 1 })
  return extraType(extras)
}

/** The table rejects the planted event only until it is skipped, so a replay that delivered it would bill it. */
const replayAcrossSkip: Change = (stage, risk) =>
  stage.workload.without('fillers', async () => {
    const { team, workload } = stage
    if (team.running.extras === 0) await team.release({ extras: 1 })
    await billAnotherReport(stage)
    const from = workload.laws.charges.at(-1)?.usage ?? 0
    const dropCheck = `ALTER TABLE ${team.schema}.charges DROP CONSTRAINT IF EXISTS real_node`
    await team.administer(`${dropCheck}, ADD CONSTRAINT real_node CHECK (node != '${PLANTED}')`)
    const entry = await appendExtra(stage, 1, { node: PLANTED, connections: 9_000_000 })
    await until('the planted event to be skipped', () => pause(LOOK_MS).then(() => team.skip(entry)))
    await recover(stage)
    await team.administer(dropCheck)
    await risk(() => team.replayFrom(from))
    return `from entry ${from}, across entry ${entry}`
  })

/** A tool for migrations drops the tables that it does not know. */
const dropPositions: Change = async (stage, risk) => {
  const { team } = stage
  await risk(() => team.administer(`DROP TABLE IF EXISTS ${team.schema}.hivemind_consumers`))
  await attendUntil(stage, 'billing to stop', problems => problems.includes('consumer-stopped'))
  return `in ${team.schema}`
}

const correctAmounts: Change = ({ team, examples, workload }, risk) =>
  workload.without('fillers', async () => {
    await team.release({ sql: 'overcharging' })
    const first = await until('a wrong amount', async () => {
      await pause(LOOK_MS)
      const select = `SELECT min(usage)::int AS first FROM ${team.schema}.charges WHERE ${IS_OVERCHARGED}`
      return (await examples.billing.query<{ first: number | null }>(select))[0]?.first
    })
    await team.release({ sql: 'right' })
    await risk(() => team.replayFrom(first))
    return `from entry ${first}`
  })

/** Some charges always lie before the entry, and some after it. Half of the time, it is a report itself. */
const replay: Change = (stage, risk) =>
  stage.workload.without('fillers', async () => {
    const { team, workload, examples, chance } = stage
    await billAnotherReport(stage)
    const billed = (await examples.books()).charges.map(({ usage }) => usage)
    const oldest = Math.max(Math.min(...billed) + 1, workload.readIndex - REPLAYED_ENTRIES_MAX)
    const kept = billed.filter(usage => usage >= oldest)
    const entry = pick(chance, [pick(chance, kept), oldest + draw(chance, Math.max(...kept) - oldest + 1)])
    await risk(() => team.replayFrom(entry))
    return `${kept.filter(usage => usage >= entry).length} charges from entry ${entry}`
  })

/** The default is volatile, so PostgreSQL rewrites the table, and billing waits for its lock. */
const migrate: Change = async ({ team, workload, chance }, risk) => {
  const column = `booked_${workload.readIndex}`
  await risk(async () => {
    await team.administer(`ALTER TABLE ${team.schema}.charges
      ADD COLUMN IF NOT EXISTS ${column} timestamptz DEFAULT clock_timestamp(); SELECT pg_sleep(${draw(chance, 4)})`)
    await team.release({})
  })
  return `${column}, and version ${team.running.version}`
}

/** The tables are locked in the order in which billing locks them, or the two could deadlock. */
const moveTables: Change = async ({ team, workload, chance }, risk) => {
  const schema = `books_${workload.readIndex}`
  const setsPath = pick(chance, [true, false, false])
  const statements = [
    `CREATE SCHEMA IF NOT EXISTS ${schema}`,
    `GRANT ALL ON SCHEMA ${schema} TO billing`,
    ...['hivemind_consumers', 'charges'].map(
      table => `ALTER TABLE IF EXISTS ${team.schema}.${table} SET SCHEMA ${schema}`
    ),
    ...(setsPath ? [putFirst(schema)] : [])
  ]
  await risk(() => team.administer(statements.join('; ')))
  team.schema = schema
  return `to ${schema}, ${setsPath ? 'with' : 'without'} the search path`
}

/** The owner of a database also owns `public`, so that schema goes to the admin first, as before PostgreSQL 15. */
const revokeAccess: Change = async (stage, risk) => {
  const { team } = stage
  await risk(() =>
    team.administer(`CREATE SCHEMA IF NOT EXISTS AUTHORIZATION billing; ALTER SCHEMA ${team.schema} OWNER TO postgres;
      REVOKE ALL ON SCHEMA ${team.schema} FROM PUBLIC, billing`)
  )
  await attendUntil(stage, 'billing to stop', problems => problems.includes('consumer-stopped'))
  return `to ${team.schema}`
}

function faultOf(change: Change, hasMishap: boolean): Fault {
  return async stage => {
    const { team, workload, chance } = stage
    // Before its first charge, billing has nothing to lose or to repeat.
    if (workload.laws.charges.length === 0) await billAnotherReport(stage)
    const mishaps: string[] = []
    team.terminal = pick(chance, NODES)
    const summary = await change(stage, async step => {
      if (hasMishap) mishaps.push(await pick(chance, MISHAPS)(stage, step))
      else await step()
    })
    await recover(stage)
    return [summary, ...mishaps].join('; ')
  }
}

function bothWays<Name extends string>(name: Name, change: Change) {
  const faults = { [name]: faultOf(change, false), [`${name}+fault`]: faultOf(change, true) }
  return faults as Record<Name | `${Name}+fault`, Fault>
}

export const TEAM_CHANGES = {
  ...bothWays('renamed', rename),
  ...bothWays('rename-rolled-back', rollBackRename),
  ...bothWays('stuck-renamed', renameStuck),
  ...bothWays('failing-rename-undone', undoFailingRename),
  ...bothWays('role-renamed', renameRole),
  ...bothWays('consumer-moved', moveConsumer),
  ...bothWays('type-rolled-back', rollBackType),
  ...bothWays('sql-repaired', repairFailing),
  ...bothWays('amounts-corrected', correctAmounts),
  ...bothWays('replayed', replay),
  ...bothWays('skip-replayed', replayAcrossSkip),
  ...bothWays('tables-migrated', migrate),
  ...bothWays('tables-moved', moveTables),
  ...bothWays('positions-dropped', dropPositions),
  ...bothWays('access-revoked', revokeAccess)
} as const
