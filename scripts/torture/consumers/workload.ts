/**
 * The clients of the run, which go on through all faults. They append numbered events, add tasks, read the log, and
 * fill it with other entries, so that it is compacted.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { Client } from '@hivemind/api'
import { HivemindError, LIMITS } from '@hivemind/base'
import { appendNumbers, newLedger } from '../../../test/support/writers.ts'
import { ExpectedEvents } from './checker.ts'
import { CONSUMERS, NODES, RETAINED_ENTRIES, type Site } from './site.ts'

const DEADLINE = { deadlineMs: 3_000 }
/** The mean time between two steps of a client. */
const PAUSE_MS = 1_000
const EVENTS_AT_ONCE = 3
/** Only whole segments are compacted. At this size, about one is filled between two snapshots. */
const FILLERS = Array.from({ length: 250 }, () => ({ type: 'test.filler', payload: 'x'.repeat(1_000) }))

export class Workload {
  readonly answers = newLedger()
  readonly expected = new ExpectedEvents()
  /** Errors that no fault explains. */
  readonly failures: string[] = []
  acceptedTasks = 0
  /** The last entry that `expected` has seen. */
  readIndex = 0
  readonly #site: Site
  readonly #loops: Array<Promise<void>> = []
  #nextNumber = 1
  #mailerCheckpoint = 0
  #isStopped = false

  constructor (site: Site) { this.#site = site }

  start (): void {
    this.#loops.push(
      ...NODES.map(node => this.#repeat(() => this.#append(this.#site.client(node)))),
      this.#repeat(client => this.#addTask(client)),
      this.#repeat(client => this.#fill(client))
    )
  }

  async stop (): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#loops)
  }

  /** @returns the first of so many unused numbers for events */
  takeNumbers (count: number): number {
    this.#nextNumber += count
    return this.#nextNumber - count
  }

  /** Read all that is committed. */
  async readLog (client: Client): Promise<void> {
    for (let end = Infinity; this.readIndex < end;) {
      const query = { from: this.readIndex + 1, limit: 1_000 }
      const { items, page } = await client.call('log-read', { query }, DEADLINE)
      end = page.end
      // Another call may have read some of them meanwhile.
      for (const row of items.filter(({ index }) => index > this.readIndex)) {
        this.expected.add(row)
        this.readIndex = row.index
        if (row.type !== 'consumer-checkpointed' || row.outcome !== undefined) continue
        const { role, scanned } = row.payload as { role: string, scanned: number }
        if (role === 'mailer') this.#mailerCheckpoint = scanned
      }
    }
  }

  /** The index through which all consumers have applied their events. */
  async slowestIndex (): Promise<number> {
    const numbers = await Promise.all(CONSUMERS.map(consumer => this.#site.lastApplied(consumer)))
    const indexOf = (number: number): number =>
      this.answers.acknowledged.get(number) ?? this.expected.indexes.get(number) ?? 0
    return Math.min(...numbers.map(indexOf))
  }

  /** Take a step through each node in turn. */
  async #repeat (step: (client: Client) => Promise<void>): Promise<void> {
    for (let turn = 0; !this.#isStopped; turn++) {
      await step(this.#site.client(NODES[turn % NODES.length] ?? NODES[0])).catch((error: unknown) => {
        if (!(error instanceof HivemindError)) this.failures.push(`a client failed: ${String(error)}`)
      })
      await pause(PAUSE_MS * (0.5 + Math.random()))
    }
  }

  async #append (client: Client): Promise<void> {
    const count = EVENTS_AT_ONCE
    await appendNumbers([client], this.answers, { first: this.takeNumbers(count), count, inFlight: count, ...DEADLINE })
  }

  /** A task is offered with the same ID until it is accepted, so the queue has the order of the numbers. */
  async #addTask (client: Client): Promise<void> {
    const number = this.acceptedTasks + 1
    const task = { id: `T-${number}`, role: 'mailer', action: 'send', input: { number } }
    await client.call('task-add', { body: { ...task, queue: 'mail', tries: LIMITS.taskTriesMax } }, DEADLINE)
    this.acceptedTasks = number
  }

  /** Consumers do not hold back compaction, so this waits for them. A compacted position is then always a fault. */
  async #fill (client: Client): Promise<void> {
    await this.readLog(client)
    const neededIndex = Math.min(await this.slowestIndex(), this.#mailerCheckpoint)
    if (this.readIndex - neededIndex > RETAINED_ENTRIES / 2) return
    await client.call('log-append', { body: { events: FILLERS } }, DEADLINE)
  }
}
