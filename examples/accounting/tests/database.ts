/** An empty database for one test, on the server that PGHOST, PGPORT, PGUSER and PGPASSWORD name. */
import { randomBytes } from 'node:crypto'
import type { TestContext } from 'node:test'
import pg from 'pg'

export async function createDatabase(t: TestContext) {
  const database = `test_${randomBytes(8).toString('hex')}`
  const server = new pg.Client({ database: 'postgres' })
  const sql = new pg.Client({ database })
  await server.connect()
  t.after(async () => {
    await sql.end()
    await server.query(`DROP DATABASE IF EXISTS ${database} WITH (FORCE)`).finally(() => server.end())
  })
  await server.query(`CREATE DATABASE ${database}`)
  await sql.connect()
  return { sql, config: { host: sql.host, port: sql.port, user: sql.user, database }, password: sql.password ?? '' }
}
