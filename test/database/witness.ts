/**
 * Finds out whether a balancer ever gives traffic to two databases of a `Bank` at a time. It connects through each
 * balancer again and again, and also keeps a session with each database that it has met there, as a pool would.
 *
 * Starts psql. Each answer has the time of its database, which is comparable because all nodes are on one machine.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { HOSTS } from '../support/app-hosts.ts'
import { until } from '../support/fleet.ts'
import { type Bank, clientProgram } from './bank.ts'

const PAUSE_MS = 500
/** A database is known by the time of its start. */
const QUESTION = 'SELECT extract(epoch FROM pg_postmaster_start_time()), extract(epoch FROM clock_timestamp())'

/** When a database has answered through a balancer, in seconds since 1970. */
interface Span {
  first: number
  last: number
}

class Witness {
  readonly #bank: Bank
  readonly #host: string
  readonly #spans = new Map<string, Span>()
  readonly #clients = new Set<ChildProcess>()
  #isOver = false

  constructor(bank: Bank, host: string) {
    this.#bank = bank
    this.#host = host
  }

  get overlaps(): readonly string[] {
    const spans = [...this.#spans.values()].sort((one, other) => one.first - other.first)
    return spans.flatMap(({ last }, at) => {
      const seconds = last - (spans[at + 1]?.first ?? Infinity)
      return seconds > 0 ? [`two databases have answered through ${this.#host} for ${seconds.toFixed(1)} s`] : []
    })
  }

  async awaitAnswer(): Promise<void> {
    const since = Date.now() / 1_000
    await until(`a database through ${this.#host}`, async () =>
      [...this.#spans.values()].some(({ last }) => last > since)
    )
  }

  async watch(): Promise<void> {
    for (; !this.#isOver; await delay(PAUSE_MS)) {
      const known = this.#spans.size
      await this.#ask(`${QUESTION};`, 5_000)
      if (this.#spans.size > known && !this.#isOver) void this.#ask(`${QUESTION} \\watch ${PAUSE_MS / 2_000}`)
    }
  }

  stop(): void {
    this.#isOver = true
    for (const client of this.#clients) client.kill('SIGKILL')
  }

  async #ask(input: string, timeout?: number): Promise<void> {
    const env = this.#bank.environment(this.#host)
    const client = spawn(clientProgram('psql'), ['-qAt'], { env, timeout, stdio: ['pipe', 'pipe', 'ignore'] })
    this.#clients.add(client)
    client.stdin.on('error', () => {}).end(`${input}\n`)
    for await (const line of createInterface(client.stdout)) {
      const [, database, time] = /^([\d.]+)\|(\d+\.\d{6})$/.exec(line) ?? []
      if (database === undefined) continue
      const { first = Infinity, last = 0 } = this.#spans.get(database) ?? {}
      this.#spans.set(database, { first: Math.min(first, Number(time)), last: Math.max(last, Number(time)) })
    }
    this.#clients.delete(client)
  }
}

/** @returns what was wrong while the work lasted, and until each balancer serves after it */
export async function witnessed(bank: Bank, work: () => Promise<void>): Promise<readonly string[]> {
  const witnesses = HOSTS.map(host => new Witness(bank, host))
  const watches = witnesses.map(async one => await one.watch())
  try {
    await work()
    await Promise.all(witnesses.map(async one => await one.awaitAnswer()))
  } finally {
    for (const one of witnesses) one.stop()
    await Promise.all(watches)
  }
  return witnesses.flatMap(one => one.overlaps)
}
