/**
 * Goal: a team replays, renames and rolls back a consumer or its role, follows what the commands print, and nothing is
 * lost or doubled without being named. Method: a real agent, and a role that bills into SQLite and appends invoices.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { setTimeout as pause } from 'node:timers/promises'
import t from 'tap'
import { problemOf } from '../rig/fixtures/roles/recorder.ts'
import { expectOk, startSite, until } from '../rig/index.ts'

const site = await startSite({ t, timeout: '60s' })
const file = site.path('billing.db')
/** The handler waits while this file exists. */
const brake = site.path('brake')
/** The index of each usage so far. */
const used: number[] = []
let releases = 0
const TRAFFIC_MS = 20

/** Write a version. @returns its folder */
function release(consumer: string, statement = '', sibling = '', role = 'billing'): string {
  const source = site.path(`billing-${++releases}`)
  mkdirSync(source)
  writeFileSync(
    join(source, 'index.ts'),
    `
import { DatabaseSync } from 'node:sqlite'
import { setTimeout as pause } from 'node:timers/promises'
import { defineEvent, defineRole, inSqlite } from '@hivemind/role'
import { z } from 'zod'
const USED = defineEvent('used', { cents: z.int() }, { needs: 'operator' })
const INVOICED = defineEvent('invoiced', { usage: z.int() })
const invoice = (event, context) => context.append(INVOICED, { usage: event.index }, { after: event })
export const role = defineRole({
  name: '${role}', version: '1.${releases}.0', holders: 'one', events: [USED, INVOICED],
  consumes: {
    ${sibling}
    ${consumer}: inSqlite(() => new DatabaseSync(${JSON.stringify(file)}), [USED], async (event, db, context) => {
      ${statement}
      while (process.getBuiltinModule('fs').existsSync(${JSON.stringify(brake)})) await pause(10)
      db.prepare('INSERT INTO charges VALUES (?)').run(event.index)
      invoice(event, context)
    }, { setup: 'CREATE TABLE IF NOT EXISTS charges (usage INTEGER)' })
  }
})`
  )
  return source
}

async function use(cents = 1): Promise<number> {
  const { index } = await site.a.client.log.append({ type: 'used', payload: { cents } })
  used.push(index)
  return index
}

async function underTraffic<Result>(work: Promise<Result>): Promise<Result> {
  let isOver = false
  const ended = work.finally(() => {
    isOver = true
  })
  while (!isOver) await Promise.all([use(), pause(TRAFFIC_MS)])
  return await ended
}

/** Update under traffic, while the consumer has events from before and after that entry to read. @returns stderr */
async function whileBehind(command: string): Promise<string> {
  writeFileSync(brake, '')
  const updating = underTraffic(site.a.try(command))
  const { client } = site.a
  await until('the update', async () => (await client.call('role-show', { params: { name: 'billing' } })).item.update)
  const before = used.length
  await until('events after its beginning', () => used.length > before + 20)
  rmSync(brake)
  return expectOk(await updating).stderr
}

function inDatabase<Result>(work: (db: DatabaseSync) => Result): Result {
  using db = new DatabaseSync(file, { timeout: 30_000 })
  return work(db)
}

/** The usage of each charge and of each invoice, once a new usage has both. */
async function books(): Promise<{ charges: unknown[]; invoices: unknown[] }> {
  const last = await use()
  const charges = await until('the last charge', () => {
    const found = inDatabase(db => db.prepare('SELECT usage FROM charges ORDER BY usage').all()).map(
      row => row['usage']
    )
    return found.includes(last) && found
  })
  const invoices = await until('the last invoice', async () => {
    const { items } = await site.a.json('log tail --type invoiced -n 5000')
    const found: number[] = items.map(({ payload }: { payload: { usage: number } }) => payload.usage)
    return found.includes(last) && found
  })
  return { charges, invoices: invoices.sort((one, other) => one - other) }
}

const bookedOnce = () => ({ charges: used, invoices: used })

/** Ask for a replay. @returns the SQL that the refusal prints */
async function replaySql(consumer: string, from: number): Promise<string> {
  const { code, stderr } = await site.a.try(`role seek billing ${consumer} --to ${from} --yes`)
  const [sql] = /^BEGIN IMMEDIATE;.*?\n\n/ms.exec(stderr) ?? []
  if (code !== 6 || sql === undefined) throw new Error(`the replay was not refused with SQL: ${stderr}`)
  return sql
}

const replay = (sql: string, from: number): void =>
  inDatabase(db => db.exec(`${sql} DELETE FROM charges WHERE usage >= ${from}; COMMIT`))

await site.a.run(`role enable ${release('usage')}`)

t.test('the printed SQL replays from an entry, and doubles neither a row nor a follow-up', async t => {
  const [, from = 0] = [await use(), await use(), await use()]
  await books()
  const sql = await replaySql('usage', from)
  const twice = `${sql} ${sql.replace('BEGIN IMMEDIATE;', '')}`
  t.throws(() => replay(twice, from), /billing\/usage is not past entry/, 'it only moves the position backwards')
  const reached = used.at(-1)
  replay(sql, from)
  t.strictSame(await books(), bookedOnce())
  t.match((await problemOf(site, 'a', 'consumer-rewound', 'billing')).cause, `repeats entries ${from} to ${reached}`)
})

t.test('a rename under traffic waits for the old consumer, and skips and repeats nothing', async t => {
  const stderr = await whileBehind(`role update billing ${release('charges')}`)
  t.match(stderr, 'replaces the consumer usage of billing with charges')
  t.notMatch(stderr, 'stopped before')
  t.strictSame(await books(), bookedOnce())
})

t.test('after a rollback, the former consumer waits, and is offered the entry after its replacement', async t => {
  const replaced = used.at(-1)
  const { stderr } = expectOk(await underTraffic(site.a.try('role update billing --rollback')))
  t.match(stderr, /brings back the consumer usage, which charges had replaced; it waits .* at least \d+ events/)
  const [, command = ''] = /To continue, run: hivemind (.*)/.exec(stderr) ?? []
  t.match((await problemOf(site, 'a', 'consumer-replaced', 'billing')).remedy, command)
  t.match((await site.a.try('role show billing')).stdout, command)
  t.match(await site.a.try(`role seek billing usage --to ${replaced} --yes`), { code: 6, stderr: 'a second time' })
  t.match(await site.a.try(`role update billing ${release('other')}`), { code: 6, stderr: 'Let usage continue first' })
  await site.a.run(command, '--yes')
  t.strictSame(await books(), bookedOnce())
})

t.test('a replay of what a predecessor has applied needs the SQL too, and repeats no follow-up', async t => {
  const from = used.at(-2) ?? 0
  await site.a.run(`role update billing ${release('bills', "if (event.payload.cents < 0) throw new Error('no')")}`)
  replay(await replaySql('bills', from), from)
  t.strictSame(await books(), bookedOnce())
})

t.test('the rename of a stuck consumer names the events that it skips, and its advice recovers them', async t => {
  const skipped = [await use(-1), await use(), await use()]
  await problemOf(site, 'a', 'consumer-failing', 'billing')
  const events = `at least 3 events (entries ${skipped[0]} to ${skipped[2]})`
  const update = `role update billing ${release('repaired')}`
  t.match(
    (await site.a.try(`${update} --dry-run`)).stderr,
    `still has ${events} to read, and repaired receives only later events`
  )
  const named = `the consumer bills stopped before ${events}`
  t.match(expectOk(await site.a.try(update)).stderr, named)
  t.match((await site.a.try('role show billing')).stdout, named)
  t.strictSame(
    (await books()).charges,
    used.filter(usage => !skipped.includes(usage))
  )

  writeFileSync(brake, '')
  const { stderr } = expectOk(await site.a.try(`role update billing ${release('bills')}`))
  const [finish = '', goOn = ''] = (stderr.match(/role seek billing bills .*/g) ?? []).map(line => `${line} --yes`)
  await site.a.run(finish)
  await site.a.try(finish, '--timeout', '3s') // Typed twice, it must not end the wait.
  t.match(await site.a.try(goOn), { code: 6, stderr: 'still applying' })
  rmSync(brake)
  await until('the next wait', async () => (await site.a.try(goOn)).code === 0)
  t.strictSame(await books(), bookedOnce())
})

t.test('a role that is enabled again says what its consumer has missed, or what another name would skip', async t => {
  await site.a.run('role disable billing --yes')
  const events = `at least 1 event (entry ${await use()})`
  const tried = await site.a.try(`role enable ${release('other')} --dry-run`)
  t.match(tried.stderr, `starts other after ${events} that the consumer bills has left unread`)
  const { stderr } = expectOk(await site.a.try(`role enable ${release('bills')}`))
  t.match(stderr, `brings back the consumer bills, which then applies ${events}`)
  t.strictSame(await books(), bookedOnce())
})

t.test('work moves to a new consumer and back at one entry, while the old one keeps its name', async t => {
  const invoicer = 'invoices: { events: [USED], each: (event, context) => invoice(event, context) },'
  const split = release('bills', 'const invoice = () => {}', invoicer)
  await whileBehind(`role update billing ${split}`)
  t.strictSame(await books(), bookedOnce())
  const again = await site.a.try(`role seek billing invoices --to ${used.at(-1)} --yes`)
  t.match(
    again.stderr,
    `makes invoices on a apply the events in entries ${used.at(-1)} to ${used.at(-1)} a second time`
  )
  await whileBehind('role update billing --rollback')
  t.strictSame(await books(), bookedOnce())
  t.match((await site.a.try(`role update billing ${split} --dry-run`)).stderr, 'if bills has done its work meanwhile')
})

/** The command that a warning advises. */
const seekIn = (stderr: string): string => /hivemind (role seek .*)/.exec(stderr)?.[1] ?? ''

t.test('a renamed role takes over its event types, and its advice applies the events from in between', async t => {
  const renamed = release('bills', '', '', 'shop')
  t.match(await site.a.try(`role enable ${renamed}`), { code: 6, stderr: 'disable the other role first' })
  await site.a.run('role disable billing --yes')
  const events = `at least 2 events (entries ${await use()} to ${await use()})`
  const warning = `starts bills after ${events} that the consumer bills of the disabled role billing has left unread`
  t.match(expectOk(await site.a.try(`role enable ${renamed} --dry-run`)).stderr, warning)
  const { stderr } = expectOk(await site.a.try(`role enable ${renamed}`))
  t.match(stderr, 'takes over the event type used from the disabled role billing')
  t.match(stderr, warning)
  await site.a.run(seekIn(stderr), '--yes')
  t.strictSame(await books(), bookedOnce())
})

t.test('a role that gets its former name back waits, and is offered the entry after the other role', async t => {
  await site.a.run('role disable shop --yes')
  await use()
  const { stderr } = expectOk(await site.a.try(`role enable ${release('bills')}`))
  t.match(stderr, 'brings back the consumer bills, which shop/bills had replaced; it waits')
  await use()
  await site.a.run(seekIn(stderr), '--yes')
  t.strictSame(await books(), bookedOnce())
})
