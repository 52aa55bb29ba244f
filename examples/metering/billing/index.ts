/** Charges each usage event exactly once in PostgreSQL, and appends exactly one invoice for it. */
import { INVOICED, USAGE } from '@hivemind/example-metering'
import { defineRole, inPostgres } from '@hivemind/role'
import pg from 'pg'
import { z } from 'zod'

/** A replay must compute the same amount. To change the price, choose it by `event.at`. */
const CENTS_PER_CONNECTION = 2

const setup = `CREATE TABLE IF NOT EXISTS charges (
  id bigserial PRIMARY KEY, usage bigint NOT NULL, node text NOT NULL, cents bigint NOT NULL)`

export const role = defineRole({
  name: 'billing',
  version: '1.0.0',
  holders: 'one',
  config: z.object({
    host: z.string(),
    port: z.int().default(5432),
    user: z.string().default('billing'),
    database: z.string().default('billing'),
    ca: z.string().min(1).optional().describe('Require TLS, and trust this certificate authority (PEM).')
  }),
  secrets: ['billing-password'],
  events: [USAGE, INVOICED],
  samples: [{ state: {}, config: { host: 'localhost' } }],

  consumes: {
    usage: inPostgres(
      async ({ config: { ca, ...server }, secret }) =>
        new pg.Client({
          ...server,
          ssl: ca === undefined ? undefined : { ca },
          password: await secret('billing-password')
        }),
      [USAGE],
      async (event, sql, context) => {
        const { node, connections } = event.payload
        const cents = connections * CENTS_PER_CONNECTION
        await sql.query('INSERT INTO charges (usage, node, cents) VALUES ($1, $2, $3)', [event.index, node, cents])
        context.append(INVOICED, { usage: event.index, node, cents }, { after: event })
      },
      { setup }
    )
  }
})
