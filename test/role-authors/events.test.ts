/** Goal: declared types, stores, follow-ups and events about nodes work in `role dev`, whatever the author saves. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { Desk } from '../rig/clients/role-dev.ts'
import { expectOk, freePort, run } from '../rig/index.ts'

const desk = new Desk()
const store = join(desk.home, 'bills.db')
const second = join(desk.home, 'b')
const onSecond = async (line: string) => await run([...line.split(' '), '--data-dir', second])
t.teardown(async () => {
  await onSecond('agent stop')
  await desk.clear()
})

const save = (name: string, amount: string): void =>
  desk.save(
    'billing/index.ts',
    `
import { DatabaseSync } from 'node:sqlite'
import { defineEvent, defineRole, inSqlite, NODE_FAILED, NODE_JOINED, NODE_LEFT, NODE_RETURNED } from '@hivemind/role'
import * as z from 'zod'
const USED = defineEvent('used', { bytes: ${amount} })
const BILLED = defineEvent('billed', { cents: ${amount} }, { needs: 'role' })
export const role = defineRole({
  name: '${name}', version: '1.0.0', holders: 'one', events: [USED, BILLED],
  proposes: { events: [defineEvent('paid', {})] },
  consumes: {
    usage: inSqlite(() => new DatabaseSync('${store}'), [USED], (event, db, { append }) => {
      append(BILLED, { cents: event.payload.bytes }, { after: event })
    }),
    all: { events: [BILLED, NODE_JOINED, NODE_FAILED, NODE_RETURNED, NODE_LEFT], apply (events, { log }) {
      for (const { type, payload } of events) log('info', type + ' ' + (payload.name ?? payload.cents))
    } }
  }
})`
  )

save('billing', 'z.int()')
const dev = desk.develop('billing')
const json = async (line: string) => JSON.parse((await dev.type(`${line} --json`)).stdout)

async function use(bytes: number): Promise<number> {
  const { item } = await json(`log append --type used {"bytes":${bytes}}`)
  await dev.prints(new RegExp(`: billed ${bytes}`))
  return item.index
}

t.test('a load shows its warnings, and a store appends follow-ups', async t => {
  await dev.prints(/warning: this uses paid, which no role has declared[\s\S]*has reconciled/)
  t.ok(await use(1))
})

t.test('a narrowed schema replaces the declaration, and the consumers go on', async t => {
  save('billing', 'z.int().min(1)')
  await dev.prints(/schema of used .* A real cluster would refuse[\s\S]*schema of billed [\s\S]*has reconciled/)
  await t.rejects(dev.type('log append --type used {"bytes":0}'), /HIVE_EVENT_INVALID/)
  await use(2)
})

t.test('a seek backwards says which events get no follow-ups again', async t => {
  const index = await use(3)
  t.match((await dev.type('role seek billing usage --to end --yes')).stderr, /^(?!.*follow-ups)/s)
  rmSync(store)
  t.match(
    (await dev.type('role seek billing usage --to oldest --yes')).stderr,
    `up to entry ${index} get no follow-up events`
  )
  await use(4)
  t.equal((await dev.type('log tail -n 100 --type billed')).stdout.match(/billed +\{/g)?.length, 4)
})

t.test('a renamed role takes its types along', async t => {
  save('invoices', 'z.int().min(1)')
  await dev.prints(/invoices 1\.0\.0 has reconciled/)
  t.match((await dev.type('event-type list')).stdout, /billed +invoices +yes.*used +invoices +yes/s)
})

t.test('a second agent causes the events about nodes', async t => {
  const [address] = /127\.0\.0\.1:\d+/.exec((await dev.type('node show a')).stdout) ?? []
  const {
    item: { token }
  } = await json('join-token create')
  for (const [line, event] of [
    [`join ${address} --token ${token} --name b --listen 127.0.0.1:${await freePort()}`, 'joined'],
    ['agent stop', 'failed'],
    ['agent start', 'returned'],
    ['leave --yes', 'left']
  ] as const) {
    expectOk(await onSecond(line))
    t.ok(await dev.prints(new RegExp(`invoices: node:${event} b`)))
  }
})
