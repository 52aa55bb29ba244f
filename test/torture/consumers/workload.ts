/**
 * The clients of the run, which go on through all faults. They append numbered events, add tasks, change users,
 * connect to the nodes, read the log, and fill it with other entries, so that it is compacted.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { Client } from '@hivemind/api'
import { HivemindError, LIMITS } from '@hivemind/base'
import { appendNumbers, newLedger } from '../../rig/clients/writers.ts'
import type { Site } from '../../rig/index.ts'
import { until } from '../../rig/until.ts'
import { ExpectedEvents } from './checker.ts'
import type { Deployment } from './examples/deployment.ts'
import { ExampleLaws } from './examples/laws.ts'
import { CONSUMERS, type DatabaseServer, NODES, RETAINED_ENTRIES } from './site.ts'

const DEADLINE = { deadlineMs: 3_000 }
/** The mean time between two steps of a client. */
const PAUSE_MS = 1_000
const EVENTS_AT_ONCE = 3
/** Only whole segments are compacted. At this size, about one is filled between two snapshots. */
const FILLERS = Array.from({ length: 250 }, () => ({ type: 'test.filler', payload: 'x'.repeat(1_000) }))
const USERS = 7

/** The clients that a fault or a check can pause. */
type Activity = 'fillers' | 'users'

export class Workload {
  readonly answers = newLedger()
  readonly expected = new ExpectedEvents()
  readonly laws = new ExampleLaws()
  /** Errors that no fault explains. */
  readonly failures: string[] = []
  acceptedTasks = 0
  /** The last entry that `expected` has seen. */
  readIndex = 0
  /** The entry of a user who is never changed again. */
  firstUserIndex = 0
  readonly #site: Site
  readonly #server: DatabaseServer
  readonly #paused = new Set<Activity>()
  readonly #loops: Array<Promise<void>> = []
  #nextNumber = 1
  #userChanges = 0
  #isStopped = false

  constructor(site: Site, server: DatabaseServer) {
    this.#server = server
    this.#site = site
  }

  async start(examples: Deployment): Promise<void> {
    const firstUser = { type: 'account.set', payload: { name: 'first', publicKey: 'first' } }
    this.firstUserIndex = (await this.#site.a.client.log.append(firstUser)).index
    this.#loops.push(
      ...NODES.map(node => this.#repeat(() => this.#append(this.#site.node(node).client))),
      this.#repeat(client => this.#addTask(client)),
      this.#repeat(client => this.#changeUser(client)),
      this.#repeat(() => examples.visitHosts()),
      this.#repeat(client => this.#fill(client))
    )
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#loops)
  }

  async without<Result>(activity: Activity, work: () => Promise<Result>): Promise<Result> {
    this.#paused.add(activity)
    return await work().finally(() => this.#paused.delete(activity))
  }

  /** @returns the first of so many unused numbers for events */
  takeNumbers(count: number): number {
    this.#nextNumber += count
    return this.#nextNumber - count
  }

  /** Read all that is committed. */
  async readLog(client: Client): Promise<void> {
    for (let end = Infinity; this.readIndex < end;) {
      const query = { from: this.readIndex + 1, limit: 1_000 }
      const { items, page } = await client.call('log-read', { query }, DEADLINE)
      end = page.end
      // Another call may have read some of them meanwhile.
      for (const row of items.filter(({ index }) => index > this.readIndex)) {
        this.expected.add(row)
        this.laws.add(row)
        this.readIndex = row.index
      }
    }
  }

  async readLeadersLog(): Promise<void> {
    await until('the log', async () => {
      await this.readLog((await this.#site.leader()).client)
      return true
    })
  }

  /** The index through which all consumers have applied their events. */
  async slowestIndex(): Promise<number> {
    const numbers = await Promise.all(CONSUMERS.map(consumer => this.#server.lastApplied(consumer)))
    const indexOf = (number: number): number =>
      this.answers.acknowledged.get(number) ?? this.expected.indexes.get(number) ?? 0
    return Math.min(...numbers.map(indexOf))
  }

  /** Take a step through each node in turn. */
  async #repeat(step: (client: Client) => Promise<void>): Promise<void> {
    for (let turn = 0; !this.#isStopped; turn++) {
      await step(this.#site.node(NODES[turn % NODES.length] ?? NODES[0]).client).catch((error: unknown) => {
        if (!(error instanceof HivemindError)) this.failures.push(`a client failed: ${String(error)}`)
      })
      await pause(PAUSE_MS * (0.5 + Math.random()))
    }
  }

  async #append(client: Client): Promise<void> {
    const count = EVENTS_AT_ONCE
    await appendNumbers([client], this.answers, { first: this.takeNumbers(count), count, inFlight: count, ...DEADLINE })
  }

  /** A task is offered with the same ID until it is accepted, so the queue has the order of the numbers. */
  async #addTask(client: Client): Promise<void> {
    const number = this.acceptedTasks + 1
    const task = { id: `T-${number}`, role: 'mailer', action: 'send', input: { number } }
    await client.call('task-add', { body: { ...task, queue: 'mail', tries: LIMITS.taskTriesMax } }, DEADLINE)
    this.acceptedTasks = number
  }

  /** Each user in turn is added, gets another key, and is removed. */
  async #changeUser(client: Client): Promise<void> {
    if (this.#paused.has('users')) return
    const change = this.#userChanges++
    const name = `user ${change % USERS}`
    const event =
      change % 3 === 0
        ? { type: 'account.removed', payload: { name } }
        : { type: 'account.set', payload: { name, publicKey: `key ${change}` } }
    await client.call('log-append', { body: { events: [event] } }, DEADLINE)
  }

  /**
   * A node keeps its log only for its own `cache`, so this waits for a node that is away. It does not wait for the
   * examples, whose events compaction must keep.
   */
  async #fill(client: Client): Promise<void> {
    await this.readLog(client)
    if (this.#paused.has('fillers') || this.readIndex - (await this.slowestIndex()) > RETAINED_ENTRIES / 2) return
    await client.call('log-append', { body: { events: FILLERS } }, DEADLINE)
  }
}
