/** The processes that hold the light members of a bench, and the orders that it gives them. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import type { Order, Report } from './light-members.ts'

const PROCESSES = 2
const PROGRAM = new URL('light-members.ts', import.meta.url)

export class LightCluster {
  /** Detached, because Linux shares the CPU between sessions, and these processes stand for many machines. */
  readonly #children = Array.from({ length: PROCESSES }, () => fork(PROGRAM, { detached: true }))

  /** The bench ends with any of these processes, and they end with it. */
  constructor() {
    process.on('exit', () => {
      for (const child of this.#children) child.kill('SIGKILL')
    })
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))
    for (const child of this.#children) child.on('exit', () => process.exit(1))
  }

  async join(count: number, address: string, token: string): Promise<void> {
    const names = Array.from({ length: count }, (_, at) => `m${at}`)
    await this.#ask(at => ({ type: 'join', address, token, names: names.filter((_, n) => n % PROCESSES === at) }))
  }

  /** Let all members fetch the log, and follow it from now on. */
  async follow(): Promise<void> {
    await this.#ask(() => ({ type: 'follow' }))
  }

  /** Close the members' ports, so that a voter cannot dial them. */
  async closePorts(): Promise<void> {
    await this.#ask(() => ({ type: 'close-ports' }))
  }

  /** For each entry, the time at which the last member had it. */
  async arrivals(indexes: readonly number[]): Promise<readonly number[]> {
    const reports = await this.#ask(() => ({ type: 'arrivals', indexes }))
    return indexes.map((_, at) => Math.max(...reports.map(({ times }) => times[at] ?? Infinity)))
  }

  /** @param type - see `Order` */
  async count(type: 'facts' | 'connected'): Promise<number> {
    return (await this.#ask(() => ({ type }))).reduce((sum, { count }) => sum + count, 0)
  }

  async #ask(orderOf: (at: number) => Order): Promise<readonly Report[]> {
    return await Promise.all(
      this.#children.map(async (child, at) => {
        child.send(orderOf(at))
        return (await once(child, 'message'))[0] as Report
      })
    )
  }
}
