/** An empty database for one test, on the server that PGHOST, PGPORT, PGUSER and PGPASSWORD name. */
import { randomBytes } from 'node:crypto'
import type { TestContext } from 'node:test'
import pg from 'pg'

const caFile = process.env['PGSSLROOTCERT']
const options = new URLSearchParams(caFile === undefined ? {} : { sslrootcert: caFile })
const urlOf = (database: string): string => `postgres:///${database}?${options}`

export async function createDatabase(t: TestContext) {
  const database = `test_${randomBytes(8).toString('hex')}`
  const server = new pg.Client(urlOf('postgres'))
  const sql = new pg.Client(urlOf(database))
  await server.connect()
  t.after(async () => {
    await sql.end()
    await server.query(`DROP DATABASE IF EXISTS ${database} WITH (FORCE)`).finally(() => server.end())
  })
  await server.query(`CREATE DATABASE ${database}`)
  await sql.connect()
  return { sql, url: urlOf(database) }
}
