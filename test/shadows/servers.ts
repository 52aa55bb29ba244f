/** Runs releases under gunicorn and Puma, each with a database of its own, and the PostgreSQL that the shop needs. */
import { type ChildProcess, execFile, type SpawnOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type Instance, instanceAt } from '../../packages/roles/nginx/src/routes/instance.ts'
import { type Release, SOURCES, shop, sourceOf } from './release.ts'

const POSTGRESQL = '/usr/lib/postgresql'
const NEEDED = [POSTGRESQL, '/usr/bin/gunicorn', '/usr/bin/puma', '/usr/lib/python3/dist-packages/psycopg2']
export const skip =
  !NEEDED.every(path => existsSync(path)) &&
  'needs postgresql, python3-django, python3-psycopg2, gunicorn, ruby-sinatra, ruby-sqlite3 and puma'

const COMMANDS = {
  shop: ['gunicorn', '--preload', '--threads', '4', '--bind', '127.0.0.1:0', 'shop:application'],
  tracker: ['puma', '--environment', 'production', '--threads', '4:4', '--bind', 'tcp://127.0.0.1:0', 'config.ru']
} as const
/** What PostgreSQL does when it starts from a copy of a running database. */
const SKIP_IDS = "SELECT setval(oid, nextval(oid) + 31) FROM pg_class WHERE relkind = 'S'"

const run = promisify(execFile)

export class Servers {
  readonly #directory = mkdtempSync(join(tmpdir(), 'hm-shadows-'))
  readonly #env = { ...process.env, PGHOST: this.#directory, PGUSER: 'postgres', PGDATABASE: 'postgres' }
  readonly #programs = join(POSTGRESQL, readdirSync(POSTGRESQL).at(-1) ?? '', 'bin')
  /** PostgreSQL is the first. */
  readonly #children: ChildProcess[] = []
  #count = 0

  async start(): Promise<void> {
    const cwd = this.#directory
    // PostgreSQL refuses to run as root.
    const { uid, gid } = statSync(process.getuid?.() === 0 ? '/var/lib/postgresql' : cwd)
    chmodSync(cwd, 0o1777)
    await run(join(this.#programs, 'initdb'), ['--no-sync', '--username=postgres', 'data'], { cwd, uid, gid })
    const postgres = [join(this.#programs, 'postgres'), '-D', 'data', '-F', '-h', '', '-k', cwd, '--lc-messages=C']
    await this.#launch(postgres, /ready to accept/, { cwd, uid, gid })
    await this.#sql('postgres', 'CREATE DATABASE seed')
    writeFileSync(join(cwd, SOURCES.shop), sourceOf(shop('seed')))
    await run('/usr/bin/python3', [SOURCES.shop], { cwd, env: { ...this.#env, PGDATABASE: 'seed' } })
  }

  async serve(release: Release, side: 'old' | 'clone'): Promise<Instance> {
    const name = `${side}${++this.#count}`
    const cwd = join(this.#directory, name)
    const isShop = release.application === 'shop'
    mkdirSync(cwd)
    writeFileSync(join(cwd, isShop ? SOURCES.shop : 'config.ru'), sourceOf(release))
    if (isShop) await this.#sql('postgres', `CREATE DATABASE ${name} TEMPLATE seed`)
    if (isShop && side === 'clone') await this.#sql(name, SKIP_IDS)
    const options = { cwd, env: { ...this.#env, PGDATABASE: name } }
    const [, port] = await this.#launch(COMMANDS[release.application], /Listening .*127\.0\.0\.1:(\d+)\s/, options)
    return instanceAt('127.0.0.1', Number(port), name)
  }

  async stopReleases(): Promise<void> {
    await Promise.all(this.#children.splice(1).map(end))
  }

  async stop(): Promise<void> {
    await this.stopReleases()
    await Promise.all(this.#children.map(end))
    rmSync(this.#directory, { recursive: true, force: true })
  }

  async #sql(database: string, statement: string): Promise<void> {
    await run(join(this.#programs, 'psql'), ['-X', '-c', statement, database], { env: this.#env })
  }

  /** @throws with its output, if the program ends before it is ready */
  async #launch([program = '', ...words]: readonly string[], ready: RegExp, options: SpawnOptions): Promise<string[]> {
    const child = spawn(program, words, options)
    this.#children.push(child)
    return await new Promise((resolve, reject) => {
      let output = ''
      for (const stream of [child.stdout, child.stderr])
        stream?.on('data', part => {
          output = `${output}${part}`.slice(-10_000)
          const match = ready.exec(output)
          if (match !== null) resolve(match)
        })
      child.on('error', reject).on('close', () => reject(new Error(`${program} has ended:\n${output}`)))
    })
  }
}

async function end(child: ChildProcess): Promise<void> {
  if (child.kill('SIGINT')) await once(child, 'exit')
}
