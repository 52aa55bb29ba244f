/** The database of one example, which can be copied and later replaced by that copy. */
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import pg from 'pg'
import { until } from '../../../rig/until.ts'
import { type DatabaseServer, LOOPBACK } from '../site.ts'

export class Database {
  /** Also the name of its owner and of its role. */
  readonly name: string
  readonly password = randomBytes(12).toString('hex')
  readonly #server: DatabaseServer

  constructor(server: DatabaseServer, name: string) {
    this.#server = server
    this.name = name
  }

  /** The server trusts all other users, but asks this one for its password. */
  async create(): Promise<void> {
    const { name, password } = this
    await this.#server.query(`create user ${name} password '${password}'`)
    await this.#server.query(`create database ${name} owner ${name}`)
    for (const { hba_file: file } of await this.#server.query<{ hba_file: string }>('show hba_file'))
      writeFileSync(file, `host all ${name} all scram-sha-256\n${readFileSync(file, 'utf8')}`)
    await this.#server.query('select pg_reload_conf()')
  }

  async query<Row extends object>(text: string, database = this.name): Promise<Row[]> {
    const client = new pg.Client({ host: LOOPBACK, port: 5_432, user: 'postgres', database })
    client.on('error', () => {}) // The query fails too.
    await client.connect()
    return (await client.query<Row>(text).finally(() => client.end())).rows
  }

  async copy(): Promise<void> {
    await this.#withoutSessions(`create database ${this.name}_copy template ${this.name} owner ${this.name}`)
  }

  async replaceByCopy(): Promise<void> {
    const { name } = this
    await this.#withoutSessions(`alter database ${name} rename to lost; alter database ${name}_copy rename to ${name}`)
    await this.#server.query('drop database lost')
  }

  /** New connections wait, as behind a pooler during a failover. An error would make the consumer call `resume`. */
  async #withoutSessions(statement: string): Promise<void> {
    await this.#server.proxy.delayConnections(() =>
      until(statement, async () => {
        await this.#server.query('select pg_terminate_backend(pid) from pg_stat_activity where datname = $1', [
          this.name
        ])
        await this.query(statement, 'postgres') // It fails if a session was just logging in.
        return true
      })
    )
  }
}
