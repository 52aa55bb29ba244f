/** Log entries about the durable consumers of roles, and what a manifest says about them. Since 0.1.6. Pure. */
import type { Index, NodeId } from '@hivemind/base'

export interface ConsumerSpec {
  readonly name: string
  /** The types of the events that it gets. */
  readonly events: readonly string[]
  /** Where it starts when it first appears. */
  readonly from: 'now' | 'oldest'
  /** Whether the role keeps the position in a store of its own. */
  readonly resumes: boolean
  /** Since 0.1.7: its store is also asked for the position while there are no events. */
  readonly rechecks?: true | undefined
  /** Since 0.1.7: present for a store of the SDK, and false if that takes over the position of an earlier version. */
  readonly startsEmpty?: boolean | undefined
  /** Since 0.1.8: it gets the events of one entry at a time. */
  readonly each?: true | undefined
  /** Since 0.1.9: `role/name` of the consumer whose work it continues. */
  readonly formerly?: string | undefined
}

export interface Drops {
  /** Since 0.1.9: the consumers that may give up for good the types that nobody takes over. */
  readonly drops?: readonly string[]
}

/** How far a consumer has come. No event between `applied` and `scanned` is left to deliver. */
export interface Checkpoint {
  /** The position of the last event that was applied; null before the first. */
  readonly applied: string | null
  /** The last entry that was scanned or skipped; null if that is unknown. */
  readonly scanned: Index | null
  /** The last move that the consumer has followed, or the entry that started it. */
  readonly movedIndex: Index
  /** Since 0.1.9: the consumer has stopped here for a successor, when its node had applied that entry. */
  readonly stoppedAt?: Index | undefined
  /** Its store may have committed more before that stop, without confirming it. */
  readonly isUnsure?: true | undefined
}

export interface ConsumerBodies {
  /** The only holder of a role records the progress of a consumer, with its fencing token. */
  'consumer-checkpointed': Checkpoint & {
    readonly role: string
    readonly consumer: string
    readonly member: NodeId
    readonly fence: Index
  }
  /** Since 0.1.9: a holder has found where the predecessors of a consumer stopped. It delivers nothing before this. */
  'consumer-succeeded': Pick<Checkpoint, 'applied' | 'scanned'> & {
    readonly role: string
    readonly consumer: string
    readonly member: NodeId
    readonly fence: Index
    /** The index of the succession that this completes. */
    readonly changedIndex: Index
    /** Its store takes the row of its only predecessor. That row has the last word, as it has after a crash. */
    readonly takesRow?: true
  }
  /** An admin moves a consumer. That also lets it go on after a restore or a recovery. */
  'consumer-moved': {
    readonly role: string
    readonly consumer: string
    /** One node of a role for every node; empty for all holders. */
    readonly member: NodeId | ''
    /** The entry after which it goes on; null for the position in its store. */
    readonly target: Index | null
    /** Since 0.1.7: it skips the target alone, and still gets earlier events that its store has lost meanwhile. */
    readonly skips?: true
    /** Since 0.1.8: a consumer that waits after its successors only applies the events from before them. */
    readonly finishes?: true
    /** Since 0.1.8: the admin wants a replay after this entry, which is before the consumer has taken over. */
    readonly replaysAfter?: Index
  }
}
