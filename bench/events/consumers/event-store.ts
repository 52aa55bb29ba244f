/** What the bench needs of a product with three replicas. */
import type { Order, Reading, Topic } from './meter.ts'

/** The largest batch of a role, which the peer is told to fetch too. */
export const BATCH_EVENTS = 1_000

export interface EventStore {
  readonly name: string
  readonly pids: () => readonly number[]
  /** Append through the leader, and wait for the acknowledgements. */
  readonly append: (topic: Topic, orders: readonly Order[]) => Promise<unknown>
  /** Start a durable consumer in a new process, on a follower. @returns a function that removes it */
  readonly startReader: (reading: Reading) => Promise<() => Promise<unknown>>
}
