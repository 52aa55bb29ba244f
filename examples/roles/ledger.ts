/** Books each order exactly once, into a table that has no unique key, and appends one receipt for it. */
import { DatabaseSync } from 'node:sqlite'
import { defineAsk, defineEvent, defineRole, inSqlite } from '@hivemind/role'
import { z } from 'zod'

const ORDERED = defineEvent('shop.ordered', { id: z.string(), cents: z.int() })
const BOOKED = defineEvent('shop.booked', { id: z.string() }, { needs: 'role' })

const setup = 'CREATE TABLE IF NOT EXISTS orders (id TEXT, cents INTEGER CHECK (cents > 0))'

export const role = defineRole({
  name: 'ledger',
  version: '1.0.0',
  holders: 'one',
  config: z.object({ file: z.string().default('ledger.db') }),
  events: [ORDERED, BOOKED],

  consumes: {
    orders: inSqlite(
      ({ config }) => new DatabaseSync(config.file),
      [ORDERED],
      (event, db, context) => {
        const { id, cents } = event.payload
        db.prepare('INSERT INTO orders VALUES (?, ?)').run(id, cents)
        context.append(BOOKED, { id }, { after: event })
      },
      { setup }
    )
  },

  asks: {
    total: defineAsk(
      z.object({}),
      (_input, { config }) => {
        using db = new DatabaseSync(config.file)
        db.exec(setup)
        return db.prepare('SELECT count(*) AS orders, total(cents) AS cents FROM orders').get()
      },
      { needs: 'viewer' }
    )
  },
  commands: { total: { about: 'Show the total of all orders.', format: 'fields' } },
  samples: [{ state: {}, events: [{ type: 'shop.ordered', payload: { id: 'test', cents: 100 } }] }]
})
