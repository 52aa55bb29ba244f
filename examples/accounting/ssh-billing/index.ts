/** Keeps a bill in PostgreSQL for each user of the ssh proxies and each month, and writes its invoice once. */
import { defineRole, inPostgres } from '@hivemind/role'
import { SSH_USAGE } from '@hivemind/role/ssh'
import pg from 'pg'
import { z } from 'zod'

const setup = `
  CREATE TABLE IF NOT EXISTS bills (
    name text, month text, bytes bigint NOT NULL, cents_per_gb integer NOT NULL,
    cents bigint GENERATED ALWAYS AS (round(bytes::numeric * cents_per_gb / 1e9)) STORED,
    PRIMARY KEY (name, month));
  CREATE TABLE IF NOT EXISTS invoices (
    name text, month text, cents bigint NOT NULL, lost_proxies json NOT NULL, PRIMARY KEY (name, month));
  CREATE TABLE IF NOT EXISTS erased (name_hash bytea, month text, PRIMARY KEY (name_hash, month))`

/**
 * Totals of past months can arrive again. So a total replaces the earlier one, a bill keeps its first price, an erased
 * bill stays away, and only the first complete total makes an invoice. A total of zero is a correction, and makes none.
 */
const SAVE_TOTALS = `
  WITH totals AS (
    SELECT "user" AS name, month, bytes, complete, "lostProxies"
    FROM json_to_recordset($1) AS ("user" text, month text, bytes bigint, complete boolean, "lostProxies" json)
    WHERE (sha256("user"::bytea), month) NOT IN (TABLE erased)),
  saved AS (
    INSERT INTO bills (name, month, bytes, cents_per_gb) SELECT name, month, bytes, $2::integer FROM totals
    ON CONFLICT (name, month) DO UPDATE SET bytes = excluded.bytes RETURNING name, month, cents)
  INSERT INTO invoices SELECT name, month, cents, "lostProxies" FROM saved JOIN totals USING (name, month)
  WHERE complete AND bytes > 0 ON CONFLICT DO NOTHING`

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
