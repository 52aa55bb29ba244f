/** What the team does to `billing`. Each change lasts until billing works again, and comes with or without a fault. */
import { setTimeout as pause } from 'node:timers/promises'
import { draw } from '@hivemind/base'
import { until } from '../../../rig/until.ts'
import { billAnotherReport } from '../examples/audit.ts'
import { NODES, RETAINED_ENTRIES } from '../site.ts'
import { type Fault, pick, type Stage } from '../stage.ts'
import { MISHAPS } from './mishaps.ts'
import { IS_OVERCHARGED } from './release.ts'
import { putFirst } from './team.ts'

/** @param risk - takes the step with which a fault may coincide. @returns what the team has done */
type Change = (stage: Stage, risk: (step: () => Promise<void>) => Promise<void>) => Promise<string>

const LOOK_MS = 700
/** Leaves room for the entries that are appended until a replay has begun. */
const REPLAYED_ENTRIES_MAX = RETAINED_ENTRIES - 1_500
const STOPS = ['consumer-stopped', 'consumer-replaced']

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
async function getStuck(stage: Stage, consumer: string): Promise<void> {
  const { team, workload } = stage
  await team.release({ consumer, sql: 'failing' })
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
  const former = team.consumerNames.filter(name => name !== team.running.consumer)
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
  return `from ${consumer} to ${team.running.consumer}`
}

const renameStuck: Change = async (stage, risk) => {
  const { team } = stage
  await getStuck(stage, team.running.consumer)
  await risk(() => team.release({ consumer: newName(stage), sql: 'right' }))
  return `to ${team.running.consumer}`
}

/** The team follows the advice for the entries that the rename has skipped, and none may stay missing. */
const recoverSkipped: Change = async (stage, risk) => {
  const { team, examples, workload } = stage
  const { consumer } = team.running
  const known = team.named.length
  await renameStuck(stage, step => step())
  await recover(stage)
  const skipped = team.named.slice(known).filter(({ as }) => as === 'skipped')
  await risk(() => team.release({ consumer }))
  await recover(stage)
  const { charges, invoices } = workload.laws
  const due = charges.filter(({ usage }) => skipped.some(({ first, last }) => first <= usage && usage <= last))
  const books = await examples.books()
  const missing = due.find(
    ({ usage }) => ![books.charges, invoices].every(rows => rows.some(row => row.usage === usage))
  )
  if (missing !== undefined) throw new Error(`the skipped usage ${missing.usage} still lacks its charge or its invoice`)
  return `${due.length} usage events by ${consumer}`
}

const repairFailing: Change = async (stage, risk) => {
  const { team, chance } = stage
  await getStuck(stage, team.running.consumer)
  const rollsBack = pick(chance, [true, false])
  await risk(() => (rollsBack ? team.rollBack() : team.release({ sql: 'right' })))
  return rollsBack ? 'by a rollback' : 'by an update'
}

const rollBackFailingRename: Change = async (stage, risk) => {
  const consumer = newName(stage)
  await getStuck(stage, consumer)
  await risk(() => stage.team.rollBack())
  return `from ${consumer} to ${stage.team.running.consumer}`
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

/** When a change may name entries as skipped or repeated. */
type Leeway = 'never' | 'with a fault' | 'always'

/**
 * Naming entries must not become a way to pass. So only some changes may do it, and they may name only entries after
 * the checkpoint that billing had when they began.
 */
function faultOf(change: Change, leeway: Leeway, hasMishap: boolean): Fault {
  return async stage => {
    const { team, workload, chance } = stage
    // Before its first charge, billing has nothing to lose or to repeat.
    if (workload.laws.charges.length === 0) await billAnotherReport(stage)
    const checkpoint = workload.checkpointOf('billing')
    const known = team.named.length
    const mishaps: string[] = []
    team.terminal = pick(chance, NODES)
    const summary = await change(stage, async step => {
      if (hasMishap) mishaps.push(await pick(chance, MISHAPS)(stage, step))
      else await step()
    })
    await recover(stage)
    const mayName = leeway === 'always' || (leeway === 'with a fault' && hasMishap)
    const named = team.named.slice(known).map(({ as, first, last }) => {
      const text = `entries ${first} to ${last} were named as ${as}`
      if (!mayName) throw new Error(`${text}, although this change puts none at risk`)
      if (first <= checkpoint) throw new Error(`${text}, although billing was at entry ${checkpoint} before the change`)
      return text
    })
    return [summary, ...mishaps, ...named].join('; ')
  }
}

function bothWays<Name extends string>(name: Name, change: Change, leeway: Leeway) {
  const faults = { [name]: faultOf(change, leeway, false), [`${name}+fault`]: faultOf(change, leeway, true) }
  return faults as Record<Name | `${Name}+fault`, Fault>
}

export const TEAM_CHANGES = {
  ...bothWays('renamed', rename, 'with a fault'),
  ...bothWays('rename-rolled-back', rollBackRename, 'with a fault'),
  ...bothWays('stuck-renamed', renameStuck, 'always'),
  ...bothWays('skipped-recovered', recoverSkipped, 'always'),
  ...bothWays('stuck-rolled-back', rollBackFailingRename, 'always'),
  ...bothWays('sql-repaired', repairFailing, 'never'),
  ...bothWays('amounts-corrected', correctAmounts, 'never'),
  ...bothWays('replayed', replay, 'never'),
  ...bothWays('tables-migrated', migrate, 'never'),
  ...bothWays('tables-moved', moveTables, 'never'),
  ...bothWays('access-revoked', revokeAccess, 'never')
} as const
