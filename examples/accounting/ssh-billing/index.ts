/** Keeps a bill in PostgreSQL for each user of the ssh proxies and each month. */
import { defineRole, inPostgres } from '@hivemind/role'
import { SSH_USAGE } from '@hivemind/role/ssh'
import pg from 'pg'
import { z } from 'zod'

const setup = `CREATE TABLE IF NOT EXISTS bills (
  name text, month text, bytes bigint NOT NULL, cents_per_gb integer NOT NULL,
  cents bigint GENERATED ALWAYS AS (round(bytes::numeric * cents_per_gb / 1e9)) STORED,
  PRIMARY KEY (name, month))`

/** A total replaces the earlier one. A bill keeps its first price, because totals of past months can arrive again. */
const SAVE_TOTALS = `INSERT INTO bills (name, month, bytes, cents_per_gb)
  SELECT *, $2::integer FROM json_to_recordset($1) AS totals ("user" text, month text, bytes bigint)
  ON CONFLICT (name, month) DO UPDATE SET bytes = excluded.bytes`

export const role = defineRole({
  name: 'ssh-billing',
  version: '1.0.0',
  holders: 'one',
  config: z.object({ centsPerGigabyte: z.int32().min(0).default(10).describe('The price for new bills.') }),
  secrets: ['ssh-billing-url'],

  consumes: {
    usage: inPostgres(
      async ({ secret }) => new pg.Client(await secret('ssh-billing-url')),
      [SSH_USAGE],
      async ({ payload }, sql, { config }) => {
        await sql.query(SAVE_TOTALS, [JSON.stringify(payload.totals), config.centsPerGigabyte])
      },
      { setup }
    )
  }
})
