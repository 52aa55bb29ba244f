/** An empty database for one test, on the server that PGHOST, PGPORT, PGUSER and PGPASSWORD name. */
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import type { TestContext } from 'node:test'
import pg from 'pg'

const caFile = process.env['PGSSLROOTCERT']
const ca = caFile === undefined ? undefined : readFileSync(caFile, 'utf8')
const ssl = ca === undefined ? undefined : { ca }

export async function createDatabase(t: TestContext) {
  const database = `test_${randomBytes(8).toString('hex')}`
  const server = new pg.Client({ database: 'postgres', ssl })
  const sql = new pg.Client({ database, ssl })
  await server.connect()
  t.after(async () => {
    await sql.end()
    await server.query(`DROP DATABASE IF EXISTS ${database} WITH (FORCE)`).finally(() => server.end())
  })
  await server.query(`CREATE DATABASE ${database}`)
  await sql.connect()
  const config = { host: sql.host, port: sql.port, user: sql.user, database, ca }
  return { sql, config, password: sql.password ?? '' }
}
