/** Goal: a default that changes from call to call is found, with the name of its field. */
import { randomUUID } from 'node:crypto'
import t from 'tap'
import * as z from 'zod'
import { varyingDefaultIn } from '../../src/definition/varying-defaults.ts'
import { defineEvent, defineKind, defineRole } from '../../src/index.ts'

const shop = { name: 'shop', version: '1.0.0', holders: 'one' } as const
const inKind = async (id: z.ZodType) =>
  await varyingDefaultIn(defineRole({ ...shop, kinds: [defineKind('order', { id })] }))

t.test('random values and the clock are found', async t => {
  for (const field of [
    z.string().default(() => randomUUID()),
    z.number().prefault(Math.random),
    z.int().default(Date.now),
    z.int().default(() => Math.floor(Date.now() / 1_000)),
    z.int().default(() => new Date().getFullYear())
  ])
    t.match(await inKind(field), 'kinds: order.id has a default that changes')
})

t.test('a nested field of an event is named', async t => {
  const lines = z.array(z.object({ id: z.string().default(() => randomUUID()) })).optional()
  t.match(await varyingDefaultIn(defineRole({ ...shop, events: [defineEvent('sold', { lines })] })), 'sold.lines[].id ')
})

t.test('constant defaults pass, and the clock is restored', async t => {
  const clock = Date
  for (const field of [z.array(z.int()).default(() => []), z.string().default(() => new Date(0).toISOString())])
    t.equal(await inKind(field), undefined)
  t.equal(Date, clock)
})
