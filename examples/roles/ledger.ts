/** Books each order exactly once, into a table that has no unique key. */
import { DatabaseSync } from 'node:sqlite'
import { defineAsk, defineRole } from '@hivemind/role'
import { z } from 'zod'

const TABLES = `
  CREATE TABLE IF NOT EXISTS orders (id TEXT, cents INTEGER);
  CREATE TABLE IF NOT EXISTS progress AS SELECT '' AS lineage, 0 AS fence, NULL AS position`

function transaction<Result> (file: string, work: (db: DatabaseSync) => Result): Result {
  const db = new DatabaseSync(file, { timeout: 1_000 })
  try {
    db.exec(`BEGIN IMMEDIATE; ${TABLES}`)
    const result = work(db)
    db.exec('COMMIT')
    return result
  } finally {
    db.close() // This rolls back what was not committed.
  }
}

export const role = defineRole({
  name: 'ledger',
  version: '1.0.0',
  holders: 'one',
  config: z.object({ file: z.string().default('ledger.db') }),
  select: () => null,
  reconcile () {},

  consumes: {
    orders: {
      events: { 'shop.ordered': z.object({ id: z.string(), cents: z.int() }) },

      resume: ({ config, lineage, fence }) => transaction(config.file, db => {
        const row = db.prepare(`UPDATE progress SET lineage = :lineage, fence = :fence
          WHERE lineage != :lineage OR fence <= :fence RETURNING position`).get({ lineage, fence })
        if (row === undefined) throw new Error('a newer holder has taken over')
        return row['position'] as string | null
      }),

      apply: (events, { config, lineage, fence }) => transaction(config.file, db => {
        const advance = db.prepare('UPDATE progress SET position = ? WHERE lineage = ? AND fence = ?')
        const book = db.prepare('INSERT INTO orders VALUES (?, ?)')
        for (const { position, payload } of events) {
          if (advance.run(position, lineage, fence).changes === 0) throw new Error('a newer holder has taken over')
          book.run(payload.id, payload.cents)
        }
      })
    }
  },

  asks: {
    total: defineAsk(z.object({}), (_input, { config }) => transaction(config.file, db =>
      db.prepare('SELECT count(*) AS orders, total(cents) AS cents FROM orders').get()
    ), { reads: true, needs: 'viewer' })
  },
  commands: { total: { about: 'Show the total of all orders.', format: 'fields' } },
  samples: [{ state: {}, events: [{ type: 'shop.ordered', payload: { id: 'test', cents: 100 } }] }]
})
