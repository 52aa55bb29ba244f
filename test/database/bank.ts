/**
 * A site with PostgreSQL on three nodes, under pgbench. Its client remembers each deposit that the site has confirmed,
 * so that what a fault has lost can be counted. Call `enterOwnNetwork` first.
 *
 * Starts what `AppHosts` starts, and the client programs of PostgreSQL.
 */
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '@hivemind/api'
import { run } from '@hivemind/system'
import { CACHE } from '../docker/debian-packages.ts'
import { buildImage } from '../docker/stacks/images.ts'
import { AppHosts, appsUnavailable, HOSTS } from '../support/app-hosts.ts'
import { type Cleanup, unavailable } from '../support/cleanup.ts'
import { get } from '../support/clients.ts'
import { expectOk, until } from '../support/fleet.ts'

const IMAGE = join(CACHE, 'images/postgres.tar')
const PROGRAMS = '/usr/lib/postgresql'
const DEPOSIT_PAUSE_MS = 500
/** pgbench writes its log when it ends, so it is started again and again. */
const ROUND = ['--no-vacuum', '--client=4', '--rate=50', '--time=5', '--log']

export const clientProgram = (name: string): string => join(PROGRAMS, readdirSync(PROGRAMS).at(-1) ?? '', 'bin', name)

/** What clients have seen. */
export interface Service {
  transactions: number
  longestMs: number
  requests: number
  /** The longest time between two deposits that were confirmed. */
  pauseMs: number
  readonly failures: string[]
}

export class Bank {
  readonly cluster: AppHosts
  /** The node whose balancer the clients use. */
  entrance: string = HOSTS[0]
  /** When each deposit was confirmed, in milliseconds since 1970. */
  readonly #confirmed = new Map<number, number>()
  #number = 0

  private constructor(cluster: AppHosts) {
    this.cluster = cluster
  }

  /** @param protection - `x-hivemind` of its volume. @param scale - of pgbench, where 1 is about 15 MB */
  static async start(cleanup: Cleanup, protection: object, scale: number): Promise<Bank> {
    const lacking = appsUnavailable() || unavailable('pgbench', 'btrfs', 'restic')
    if (lacking !== false) throw new Error(`a database cannot run here: ${lacking}`)
    if (!existsSync(IMAGE)) buildImage('postgres', IMAGE)
    const bank = new Bank(new AppHosts(cleanup))
    const { cluster } = bank
    await cluster.fleet.voters(HOSTS.length)
    await cluster.hivemind('role', 'enable', 'hypervisor')
    await cluster.hivemind('image', 'import', 'postgres', IMAGE)
    await bank.apply(protection)
    await until('the database', async () => await bank.query('SELECT 1'))
    await bank.query('CREATE TABLE deposits (number int PRIMARY KEY)')
    await bank.client('pgbench', ['--initialize', '--init-steps=dtGvp', `--scale=${scale}`])
    await bank.query('CHECKPOINT')
    await bank.served()
    return bank
  }

  async apply(protection: object): Promise<void> {
    const file = join(this.cluster.fleet.directory, 'bank/compose.yaml')
    cpSync(join(import.meta.dirname, 'bank'), join(file, '..'), { recursive: true })
    writeFileSync(file, readFileSync(file, 'utf8').replace('{}', JSON.stringify(protection)))
    expectOk(await this.cluster.apply(file, ['--yes']))
  }

  /** The agent of the entrance, which stays in the cluster when another node is cut off. */
  get agent(): Client {
    return this.cluster.fleet.agent(this.entrance).client
  }

  /** Run a command there. @returns its output @throws when it fails */
  async hivemind(...words: readonly string[]): Promise<string> {
    return expectOk(await this.cluster.run(words, this.entrance)).stdout
  }

  /** The items that a command lists. */
  async list<Item>(...words: readonly string[]): Promise<readonly Item[]> {
    return (JSON.parse(await this.hivemind(...words, '-o', 'json')) as { items: Item[] }).items
  }

  /** Let the clients use a node without the database. @returns the node that has it */
  async avoidDatabaseNode(): Promise<string> {
    const volumes = await this.list<{ name: string; node: string }>('volume', 'list')
    const node = volumes.find(({ name }) => name === 'bank_data')?.node ?? ''
    this.entrance = HOSTS.find(host => host !== node && this.cluster.fleet.agent(host).pid !== 0) ?? node
    return node
  }

  /** The nodes on which a container has mounted a volume. */
  databaseNodes(): readonly string[] {
    return HOSTS.filter(host =>
      this.cluster.containers(host).some(bundle => existsSync(join(bundle, 'mounts/volume-bank_data')))
    )
  }

  /** For a client of PostgreSQL that uses the balancer of a node. */
  environment(host: string): Record<string, string> {
    return { PGHOST: this.cluster.network.ip(host), PGUSER: 'postgres', PGPASSWORD: 'example', PGCONNECT_TIMEOUT: '5' }
  }

  async client(program: string, words: readonly string[], timeoutMs = 600_000, host = this.entrance): Promise<string> {
    return (await run(clientProgram(program), words, { env: this.environment(host), timeoutMs })).stdout
  }

  async query(sql: string, host = this.entrance): Promise<string> {
    return (await this.client('psql', ['-qAtc', sql], undefined, host)).trim()
  }

  /** Wait until the site takes a deposit. */
  async served(): Promise<void> {
    await until('a deposit', async () => await this.#deposit(2_000))
  }

  /** Let pgbench and the site's client work for as long as something else lasts. */
  async underLoad(work: () => Promise<void>): Promise<Service> {
    const service: Service = { transactions: 0, longestMs: 0, requests: 0, pauseMs: 0, failures: [] }
    let isOver = false
    let confirmedMs = performance.now()
    const repeat = async (step: () => Promise<void>): Promise<void> => {
      while (!isOver) {
        await step().catch(async (error: Error) => {
          service.failures.push(error.message)
          await delay(DEPOSIT_PAUSE_MS)
        })
      }
    }
    const clients = [
      repeat(async () => await this.#benchRound(service)),
      repeat(async () => {
        service.requests++
        await this.#deposit(15_000)
        service.pauseMs = Math.max(service.pauseMs, performance.now() - confirmedMs)
        confirmedMs = performance.now()
        await delay(DEPOSIT_PAUSE_MS)
      })
    ]
    try {
      await work()
    } finally {
      isOver = true
      await Promise.all(clients)
    }
    return service
  }

  /**
   * Check the database, and forget the deposits that it was allowed to lose.
   *
   * @param lossFromMs - deposits that were confirmed before this time must be there
   * @returns what is wrong
   */
  async audit(lossFromMs = Date.now()): Promise<readonly string[]> {
    const listed = await until('the deposits', async () => await this.query('SELECT number FROM deposits'))
    const stored = new Set(listed.split('\n').map(Number))
    const missing = [...this.#confirmed].filter(([number]) => !stored.has(number))
    for (const [number] of missing) this.#confirmed.delete(number)
    const lost = missing.filter(([, atMs]) => atMs < lossFromMs)
    const difference = await this.query(
      'SELECT (SELECT sum(abalance) FROM pgbench_accounts) - (SELECT sum(bbalance) FROM pgbench_branches)'
    )
    return [
      ...(lost.length === 0 ? [] : [`${lost.length} confirmed deposits are lost`]),
      ...(difference === '0' ? [] : [`accounts and branches differ by ${difference}`]),
      ...(await this.client('pg_amcheck', ['--install-missing', '--heapallindexed', 'postgres']).then(
        () => [],
        (error: Error) => [error.message]
      ))
    ]
  }

  async #deposit(timeoutMs: number): Promise<true> {
    const number = ++this.#number
    const answer = await get({
      host: this.cluster.network.ip(this.entrance),
      path: `/cgi-bin/deposit?${number}`,
      method: 'POST',
      headers: { host: 'bank.test' },
      signal: AbortSignal.timeout(timeoutMs)
    })
    if (answer.trim() !== `200 ${number}`) throw new Error(`a deposit got: ${answer.slice(0, 200)}`)
    this.#confirmed.set(number, Date.now())
    return true
  }

  async #benchRound(service: Service): Promise<void> {
    const { directory } = this.cluster.fleet
    const logs = (): readonly string[] =>
      readdirSync(directory)
        .filter(name => name.startsWith('pgbench.'))
        .map(name => join(directory, name))
    for (const log of logs()) rmSync(log)
    await this.client('pgbench', [...ROUND, `--log-prefix=${directory}/pgbench`], 20_000)
    for (const line of logs().flatMap(log => readFileSync(log, 'utf8').trim().split('\n'))) {
      // Its time counts from when it was due, and the last column says how much later it began.
      const [, , microseconds = 0, , , , lag = 0] = line.split(' ').map(Number)
      service.transactions++
      service.longestMs = Math.max(service.longestMs, (microseconds - lag) / 1_000)
    }
  }
}

export const serviceText = ({ transactions, longestMs, requests, failures }: Service): string =>
  `${transactions} transactions, the longest ${longestMs.toFixed(0)} ms; ${requests} requests; ${failures.length} failed`
