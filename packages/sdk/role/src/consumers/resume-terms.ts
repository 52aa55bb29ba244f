/** What the runner and the SDK's own stores tell each other during `resume`, beside the position. */
import type { ConsumerContext } from '../definition/consumers.ts'
import type { ResumeTerms, StoreTable } from '../protocol/consumers.ts'

export interface StoreReport {
  readonly table?: StoreTable
  readonly rows?: Record<string, string | null>
}

/** All of these are absent if a test calls the store without the runner. */
export interface ResumeContext<Config = unknown, View = unknown>
  extends ConsumerContext<Config, View>,
    Omit<ResumeTerms, 'formerKeys'> {
  readonly reportStore?: (report: StoreReport) => void
  /** The stores of 0.1.8 call this, if a role brings its own copy of the SDK. */
  readonly reportTable?: (table: StoreTable) => void
}

/** The store has no position, although the consumer has applied events. */
export class MissingPosition extends Error {
  override readonly name = 'MissingPosition'
}

/** The store has no position, but a table outside its search path may have it. */
export class MisplacedPosition extends Error {
  override readonly name = 'MisplacedPosition'
}

/** A role may bring its own copy of the SDK, so `instanceof` would not do. */
export function positionFault(error: unknown): 'missing' | 'misplaced' | null {
  const { name } = Object(error)
  return name === 'MissingPosition' ? 'missing' : name === 'MisplacedPosition' ? 'misplaced' : null
}
