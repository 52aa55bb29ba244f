/** What entries and the state say about declared types, numbered events and events about nodes. Since 0.1.7. Pure. */
import type { EventAuthor, Index, NodeEventType, NodeId, Ordinal, Tags } from '@hivemind/base'

/** A type of events that a role declares. */
export interface EventTypeSpec {
  readonly type: string
  readonly schema: Readonly<Record<string, unknown>>
  /** Absent if every node may append it. */
  readonly needs?: EventAuthor | undefined
}

export interface RoleEvents {
  readonly declares: readonly EventTypeSpec[]
  /** Types that the role uses, and expects another role to declare. */
  readonly imports: readonly string[]
}

export interface NodeEvent {
  readonly type: NodeEventType
  readonly id: NodeId
  readonly name: string
  /** Since 0.1.9. A dead node cannot clean up after itself, so others need to know what it had. */
  readonly addresses?: readonly string[]
  readonly tags?: Tags
}

/** The leader adds these to an entry for its readers. They have no effect on the state. */
export interface WithNodeEvents {
  readonly nodes?: readonly NodeEvent[]
}

/** The last event that a role has appended in a numbered series (events/high-water-marks.ts). */
export interface HighWaterMark {
  /** `role/member/series`. */
  readonly id: string
  /** One node of a role for every node, or empty. */
  readonly member: NodeId | ''
  readonly ordinal: Ordinal
  readonly index: Index
}
