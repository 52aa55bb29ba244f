/** Tasks and the ledger of their attempts, as stored in the applied state. Pure data. */
import type { Index, NodeId, WallMs } from '@hivemind/base'
import type { Target } from './entries.ts'

export interface Task {
  readonly id: string
  readonly role: string
  readonly action: string
  readonly input: Readonly<Record<string, unknown>>
  readonly queue: string
  readonly holds: boolean
  readonly triesMax: number
  /** Each once. */
  readonly targets: readonly Target[]
  readonly state: 'open' | 'done' | 'failed' | 'cancelled'
  /** Its position in the queue: the lower index first. */
  readonly order: Index
  readonly actor: string
  /** What added it, such as `cron NAME`, or empty. */
  readonly cause: string
  readonly addedIndex: Index
  readonly addedAt: WallMs
  /** 0 while it is open. */
  readonly endedIndex: Index
  readonly endedAt: WallMs
}

/** The state of a task at one target. A target without a row has not started. */
export interface LedgerRow {
  /** `task/target`. */
  readonly id: string
  readonly task: string
  readonly target: Target
  /** `gone`: the target no longer holds the role. */
  readonly state: 'waiting' | 'begun' | 'done' | 'failed' | 'gone' | 'cancelled'
  /** Number of the last attempt. */
  readonly attempt: number
  /** Attempts that reported a failure. */
  readonly tries: number
  /** The member of the last attempt; empty before the first. */
  readonly member: NodeId | ''
  readonly fence: Index
  readonly result: unknown
  readonly problem: string
  readonly beganAt: WallMs
  /** The last change. */
  readonly index: Index
  readonly at: WallMs
}
