/** Debian's PostgreSQL with an empty database of its own, and sessions of psql. Starts processes, as root. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { freePort } from '../ports.ts'
import type { Site } from '../site.ts'
import { until } from '../until.ts'

const VERSIONS = '/usr/lib/postgresql'
export const POSTGRES_BIN = join(
  VERSIONS,
  existsSync(VERSIONS) ? (readdirSync(VERSIONS).sort().at(-1) ?? '') : '',
  'bin'
)
/** It refuses to run as root. */
export const AS_POSTGRES = ['--reuid', 'postgres', '--regid', 'postgres', '--clear-groups']
const run = promisify(execFile)

export const postgresUnavailable = (): string | false =>
  !existsSync(join(POSTGRES_BIN, 'postgres')) && 'needs postgresql'

const client = (host: string, port: number): readonly string[] => [
  '--no-psqlrc',
  '--no-align',
  '--tuples-only',
  '--username',
  'postgres',
  '--host',
  host,
  '--port',
  String(port)
]

/** @returns the result of one statement, on a new connection */
export const query = async (host: string, port: number, sql: string): Promise<string> =>
  (await run(join(POSTGRES_BIN, 'psql'), [...client(host, port), '--command', sql])).stdout.trim()

/** One connection. `ask` gives the line of a result, or undefined when the connection is lost. */
export function openSession(host: string, port: number) {
  const child = spawn(join(POSTGRES_BIN, 'psql'), client(host, port), { stdio: ['pipe', 'pipe', 'ignore'] })
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  return {
    async ask(sql: string): Promise<string | undefined> {
      child.stdin.write(`${sql};\n`)
      return (await lines.next()).value
    },
    close: () => void child.stdin.end()
  }
}

/** Start a server on a free port of 127.0.0.1, which ends with the site. */
export async function startPostgres(site: Site): Promise<Postgres> {
  const postgres = new Postgres(await freePort())
  site.cleanup.add(() => postgres.end())
  await postgres.start(['127.0.0.1'])
  return postgres
}

export class Postgres {
  readonly port: number
  readonly #directory = mkdtempSync(join(tmpdir(), 'hm-postgres-'))
  #child: ChildProcess | null = null

  /** @param port - the usual one is free only in a network namespace */
  constructor(port = 5_432) {
    this.port = port
  }

  /** @returns the result of one statement, sent to 127.0.0.1 */
  async query(sql: string): Promise<string> {
    return await query('127.0.0.1', this.port, sql)
  }

  /** It trusts all of 127.0.0.0/8. */
  async start(hosts: readonly [string, ...string[]]): Promise<void> {
    const options = { cwd: this.#directory }
    await run('chown', ['postgres', this.#directory])
    await run(
      'setpriv',
      [...AS_POSTGRES, join(POSTGRES_BIN, 'initdb'), '--no-sync', '--auth=trust', '--locale=C', 'data'],
      options
    )
    await run('sh', ['-c', 'echo "host all all 127.0.0.0/8 trust" >> data/pg_hba.conf'], options)
    await this.serve(hosts)
  }

  /** Start the server on the data that it has. */
  async serve(hosts: readonly [string, ...string[]]): Promise<void> {
    const server = [join(POSTGRES_BIN, 'postgres'), '-D', 'data', '-k', '', '-p', `${this.port}`, '-h', hosts.join()]
    this.#child = spawn('setpriv', [...AS_POSTGRES, ...server], { cwd: this.#directory, stdio: 'ignore' })
    await until('PostgreSQL', async () => await query(hosts[0], this.port, 'select 1'))
  }

  /** Refuse that user without TLS. @returns the file with the certificate of a new, private authority */
  async requireTls(host: string, user: string): Promise<string> {
    const cwd = join(this.#directory, 'data')
    const create = async (name: string, ...more: string[]): Promise<unknown> => {
      const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', `${name}.key`]
      const words = ['openssl', 'req', '-x509', ...key, '-subj', `/CN=${name}`, '-out', `${name}.crt`, ...more]
      return await run('setpriv', [...AS_POSTGRES, ...words], { cwd })
    }
    await create('ca')
    await create('server', '-CA', 'ca.crt', '-CAkey', 'ca.key', '-addext', `subjectAltName=IP:${host}`)
    const rules = join(cwd, 'pg_hba.conf')
    writeFileSync(rules, `hostnossl all ${user} all reject\n${readFileSync(rules, 'utf8')}`)
    await query(host, this.port, 'ALTER SYSTEM SET ssl = on')
    await query(host, this.port, 'SELECT pg_reload_conf()')
    await until('TLS', async () => (await query(host, this.port, 'SHOW ssl')) === 'on')
    return join(cwd, 'ca.crt')
  }

  /** End the server without a checkpoint, so that it recovers from its log at the next start. */
  async crash(): Promise<void> {
    if (this.#child?.kill('SIGQUIT') === true) await once(this.#child, 'exit')
  }

  async stop(): Promise<void> {
    if (this.#child?.kill('SIGINT') === true) await once(this.#child, 'exit')
    this.end()
  }

  /** Without waiting, for exit handlers. */
  end(): void {
    this.#child?.kill('SIGQUIT')
    rmSync(this.#directory, { recursive: true, force: true, maxRetries: 10 })
  }
}
