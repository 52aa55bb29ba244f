/** What the runner and the SDK's own stores tell each other during `resume`, beside the position. */
import type { ConsumerContext } from '../definition/consumers.ts'
import type { StoreTable } from '../protocol/consumers.ts'

/** Both are absent if a test calls the store without the runner. */
export interface ResumeContext<Config = unknown, View = unknown> extends ConsumerContext<Config, View> {
  /** A store without a position must then look for it in other schemas before it starts again. */
  readonly hasApplied?: boolean
  readonly reportTable?: (table: StoreTable) => void
}

/** The store has no position, but a table outside its search path may have it. */
export class MisplacedPosition extends Error {
  override readonly name = 'MisplacedPosition'
}

/** A role may bring its own copy of the SDK, so `instanceof` would not do. */
export const isMisplaced = (error: unknown): error is MisplacedPosition => Object(error).name === 'MisplacedPosition'
