/**
 * Goal: a team replays, renames, splits and rolls back a consumer or its role while events arrive, and each event is
 * booked once. Method: a real agent, and a role that bills into SQLite and appends invoices.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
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
    // A role that was disabled during a batch leaves refused entries.
    const appended = items.filter(({ outcome }: { outcome?: string }) => outcome !== 'refused')
    const found: number[] = appended.map(({ payload }: { payload: { usage: number } }) => payload.usage)
    return found.includes(last) && found
  })
  return { charges, invoices: invoices.sort((one, other) => one - other) }
}

const rows = (): unknown[] =>
  inDatabase(db => db.prepare('SELECT consumer FROM hivemind_consumers').all()).map(row => row['consumer'])

async function consumerNamed(name: string) {
  const { item } = await site.a.client.call('role-show', { params: { name: 'billing' } })
  return item.here?.consumers?.find(one => one.name === name)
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

t.test('a rename under traffic skips and repeats nothing', async t => {
  t.match(await whileBehind(`role update billing ${release('charges')}`), 'charges takes over from billing/usage')
  t.strictSame(await books(), bookedOnce())
})

t.test('after a rollback, the former consumer continues by itself', async t => {
  expectOk(await underTraffic(site.a.try('role update billing --rollback')))
  t.strictSame(await books(), bookedOnce())
  t.strictSame(rows(), ['billing/usage'])
})

t.test('a failed update that renames the consumer leaves the old one running', async t => {
  const broken = release('other')
  const code = join(broken, 'index.ts')
  writeFileSync(code, readFileSync(code, 'utf8').replace('consumes:', 'reconcile () { process.exit(1) }, consumes:'))
  t.match(await underTraffic(site.a.try(`role update billing ${broken}`)), { code: 10 })
  t.strictSame(await books(), bookedOnce())
  await site.a.run('role update billing --abort')
})

t.test('a replay of what a predecessor has applied needs the SQL too, and repeats no follow-up', async t => {
  const from = used.at(-2) ?? 0
  await site.a.run(`role update billing ${release('bills', "if (event.payload.cents < 0) throw new Error('no')")}`)
  await books()
  replay(await replaySql('bills', from), from)
  t.strictSame(await books(), bookedOnce())
})

t.test('a replay leaves out the events that an admin has skipped', async t => {
  const from = await use()
  for (const _skip of [1, 2]) {
    const entry = await use(-1)
    used.pop()
    await until('the failure', async () => (await consumerNamed('bills'))?.entry === entry)
    await site.a.run('role seek billing bills --to next --yes')
  }
  await books()
  replay(await replaySql('bills', from), from)
  t.strictSame(await books(), bookedOnce())
})

t.test('the release that repairs a stuck consumer can also rename it', async t => {
  const [entry] = [await use(-1), await use(), await use()]
  await until('the failure', async () => (await consumerNamed('bills'))?.entry === entry)
  await site.a.run(`role update billing ${release('repaired')}`)
  t.strictSame(await books(), bookedOnce())
})

t.test('a disabled role comes back with a renamed consumer', async t => {
  await site.a.run('role disable billing --yes')
  await use()
  await site.a.run(`role enable ${release('bills')}`)
  t.strictSame(await books(), bookedOnce())
})

const INVOICER =
  "invoices: { events: [USED], formerly: 'billing/bills', each: (event, context) => invoice(event, context) },"

t.test('work moves to a new consumer, back, and there again, while the old one keeps its name', async t => {
  const split = `role update billing ${release('bills', 'const invoice = () => {}', INVOICER)}`
  for (const command of [split, 'role update billing --rollback', split, 'role update billing --rollback']) {
    await whileBehind(command)
    t.strictSame(await books(), bookedOnce(), command)
  }
})

t.test('a consumer waits if its row is gone, and its remedy restores the row', async t => {
  inDatabase(db => db.exec('DROP TABLE hivemind_consumers'))
  await use()
  const { cause, remedy } = await problemOf(site, 'a', 'consumer-stopped', 'billing')
  t.match(cause, 'hivemind_consumers has no row for billing/bills')
  await site.a.run(/hivemind (role seek billing bills --to next --node a)/.exec(remedy)?.[1] ?? '', '--yes')
  t.strictSame(await books(), bookedOnce())
})

t.test('a renamed role continues, and so does its former name after that is undone', async t => {
  const renamed = release('bills', '', '', 'shop')
  t.match(await site.a.try(`role enable ${renamed}`), { code: 6, stderr: 'disable the other role first' })
  for (const [former, source] of [
    ['billing', renamed],
    ['shop', release('bills')]
  ]) {
    for (const command of [`role disable ${former} --yes`, `role enable ${source}`])
      expectOk(await underTraffic(site.a.try(command)))
    t.strictSame(await books(), bookedOnce())
  }
})
