/** The events of a test harness, and their delivery to the consumers of its role. */
import { randomBytes } from 'node:crypto'
import type { Consumers, LoggedEvent } from '../definition/consumers.ts'
import type { ConsumerOutcome, Restriction } from '../protocol/consumers.ts'
import type { Runner } from '../runner/runner.ts'

/** The events that each consumer has applied, by its name. */
export type Delivered = Readonly<Record<string, readonly LoggedEvent[]>>

interface Delivery {
  readonly runner: Pick<Runner, 'consume'>
  readonly consumer: string
  readonly lineage: string
}

export class LogDouble {
  readonly #consumers: Consumers
  readonly #restrictions: Restriction[]
  readonly #events: LoggedEvent[] = []
  /** Each harness has a history of its own, so a position that an earlier test has stored is noticed. */
  readonly #history = randomBytes(6).toString('hex')
  /** The last index that each consumer has applied. It is absent after a start, and after a failure with `resume`. */
  readonly #applied = new Map<string, number>()
  /** These stay one batch behind, as those of an agent may when it crashes. */
  readonly #checkpoints = new Map<string, number>()

  constructor(consumers: Consumers, restrictions: Restriction[]) {
    this.#consumers = consumers
    this.#restrictions = restrictions
  }

  payloadsOf(type: string): unknown[] {
    return this.#events.filter(event => event.type === type).map(({ payload }) => structuredClone(payload))
  }

  append(index: number, type: string, payload: unknown, actor: string): LoggedEvent {
    const stored: unknown = JSON.parse(JSON.stringify(payload))
    const event = { position: `${index}-${this.#history}`, index, type, payload: stored, at: Date.now(), actor }
    this.#events.push(event)
    return structuredClone(event)
  }

  /** The role has a new process or a new fence. */
  restart(): void {
    this.#applied.clear()
  }

  /** A consumer that fails does not hold up the others. @throws the first failure */
  async deliver(runner: Delivery['runner'], lineage: string): Promise<Delivered> {
    const batches = Object.keys(this.#consumers).map(
      async consumer => [consumer, await this.#deliverTo({ runner, consumer, lineage })] as const
    )
    await Promise.allSettled(batches)
    return Object.fromEntries(await Promise.all(batches))
  }

  async #deliverTo(delivery: Delivery): Promise<readonly LoggedEvent[]> {
    const { consumer } = delivery
    if (this.#consumers[consumer]?.recheck) this.#applied.delete(consumer)
    const after = this.#applied.get(consumer) ?? (await this.#startOf(delivery))
    this.#applied.set(consumer, after)
    const schemas = this.#consumers[consumer]?.events ?? {}
    const events = this.#events.filter(({ index, type }) => index > after && Object.hasOwn(schemas, type))
    const isSingle = this.#consumers[consumer]?.each !== undefined
    for (const batch of isSingle ? Map.groupBy(events, ({ index }) => index).values() : [events])
      await this.#apply(delivery, this.#applied.get(consumer) ?? after, batch)
    return structuredClone(events)
  }

  #resumes(consumer: string): boolean {
    return this.#consumers[consumer]?.resume !== undefined
  }

  async #startOf({ runner, consumer, lineage }: Delivery): Promise<number> {
    if (!this.#resumes(consumer)) return this.#checkpoints.get(consumer) ?? 0
    const outcome = await runner.consume({ type: 'resume', consumer, lineage })
    if (outcome.type !== 'resumed') throw failure(consumer, outcome)
    if (outcome.position === null) return 0
    const last = this.#events.find(({ position }) => position === outcome.position)
    if (last !== undefined) return last.index
    throw new Error(
      `consumer ${consumer}: resume returned ${outcome.position}, which is not the position of any ` +
        'event in this test; begin each test with an empty store'
    )
  }

  async #apply(delivery: Delivery, after: number, events: readonly LoggedEvent[]): Promise<void> {
    const { runner, consumer, lineage } = delivery
    const last = events.at(-1)
    if (last === undefined) return
    const outcome = await runner.consume({
      type: 'apply',
      consumer,
      lineage,
      events: structuredClone(events),
      restrictions: this.#restrictions,
      previous: this.#events.find(({ index }) => index === after)?.position
    })
    if (outcome.type === 'applied') {
      this.#checkpoints.set(consumer, after)
      this.#applied.set(consumer, last.index)
      return
    }
    if (outcome.type === 'invalid') await this.#apply(delivery, after, events.slice(0, outcome.offset))
    else if (this.#resumes(consumer)) this.#applied.delete(consumer)
    throw failure(consumer, outcome)
  }
}

/** If the consumer has thrown, the stack is that of its error. */
function failure(consumer: string, outcome: ConsumerOutcome): Error {
  const error = new Error(`consumer ${consumer}: ${'error' in outcome ? outcome.error : 'the role is not held'}`)
  if (outcome.type === 'failed' && outcome.stack !== undefined)
    error.stack = `Error: ${error.message}\n${outcome.stack}`
  return error
}
