/**
 * What declared types and exactly-once appends cost. Limits: a declared, admin-only type reaches nine tenths of the
 * rate of an undeclared one, and a consumer that appends one follow-up for each event handles 2,000 events a second.
 *
 * Starts three voters. One client appends the two types in turn, with 256 events in flight. A role on a follower then
 * books a backlog into SQLite. `--events 20000`, `--runs 9`, `--json`.
 */
import { writeFileSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Cleanup, Site, until } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { quantilesOf } from '../measure/quantiles.ts'

const RATIO_MIN = 0.9
const FOLLOW_UPS_MIN = 2_000
const IN_FLIGHT = 256
const POLL_MS = 500

const { values } = parseArgs({
  options: {
    events: { type: 'string', default: '20000' },
    runs: { type: 'string', default: '9' },
    json: { type: 'boolean', default: false }
  }
})
const events = Number(values.events)
const runs = Number(values.runs)
const cleanup = new Cleanup()
const site = new Site({ cleanup })
const voters = await site.voters(3)
const leader = await site.leader()
const follower = voters.find(one => one !== leader) ?? leader
const store = site.path('usage.db')

async function enableRole(name: string, parts: string): Promise<void> {
  const source = site.path(`${name}.ts`)
  writeFileSync(
    source,
    `
import { DatabaseSync } from 'node:sqlite'
import { defineEvent, defineRole, inSqlite } from '@hivemind/role'
import { z } from 'zod'
const fields = { user: z.string().max(64), bytes: z.int().min(0), protocol: z.enum(['ssh', 'http']) }
const DECLARED = defineEvent('declared', fields, { needs: 'admin' })
const INVOICED = defineEvent('invoiced', fields, { needs: 'role' })
export const role = defineRole({ name: '${name}', version: '1.0.0', holders: 'one', ${parts} })`
  )
  await site.node(leader.name).run('role enable', source, '--on', follower.name)
}

async function appendsPerSecond(type: string): Promise<number> {
  const startMs = performance.now()
  let left = events
  await Promise.all(
    Array.from({ length: IN_FLIGHT }, async () => {
      while (left-- > 0)
        await leader.client.log.append({
          type,
          payload: { user: 'customer@example.com', bytes: left, protocol: 'ssh' }
        })
    })
  )
  return (1_000 * events) / (performance.now() - startMs)
}

/** The time runs from the handler's first call until the bench sees the last commit. */
async function followUpsPerSecond(): Promise<number> {
  await enableRole(
    'billing',
    `events: [INVOICED], consumes: {
    usage: inSqlite(() => new DatabaseSync(${JSON.stringify(store)}), [DECLARED], (event, db, context) => {
      db.prepare('INSERT INTO usage VALUES (?, ?)').run(event.payload.bytes, Date.now())
      context.append(INVOICED, event.payload, { after: event })
    }, { from: 'oldest', setup: 'CREATE TABLE IF NOT EXISTS usage (bytes INTEGER, at INTEGER)' })
  }`
  )
  return await until(
    'all events to be billed',
    async () => {
      await pause(POLL_MS)
      using db = new DatabaseSync(store, { readOnly: true })
      const { count, first } = db.prepare('SELECT count(*) AS count, min(at) AS first FROM usage').get() ?? {}
      return count === events * runs && (1_000 * count) / (Date.now() - Number(first))
    },
    600_000
  )
}

await enableRole('meter', 'events: [DECLARED]')
await appendsPerSecond('warm-up')
const rates = { declared: [] as number[], ordinary: [] as number[] }
for (let run = 0; run < runs; run++) {
  const order = ['declared', 'ordinary'] as const
  for (const type of run % 2 === 0 ? order : order.toReversed()) rates[type].push(await appendsPerSecond(type))
}
const [declared = 0, undeclared = 0] = [rates.declared, rates.ordinary].map(all => Math.round(quantilesOf(all).p50Ms))
const followUps = Math.round(await followUpsPerSecond())
const result = { undeclared, declared, ratio: Number((declared / undeclared).toFixed(2)), followUps }
if (values.json) console.log(JSON.stringify(result))
else {
  console.table(result)
  console.log(loadAverageText())
}
for (const { client } of voters) client.close()
cleanup.run()
process.exitCode = declared >= RATIO_MIN * undeclared && followUps >= FOLLOW_UPS_MIN ? 0 : 1
