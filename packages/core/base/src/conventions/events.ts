/** What the log and the SDK both know about events. Pure. */

/** The events about nodes. No append can have these types, because they contain a colon. */
export const NODE_EVENT_TYPES = ['node:joined', 'node:failed', 'node:returned', 'node:left'] as const
export type NodeEventType = (typeof NODE_EVENT_TYPES)[number]

export const isNodeEventType = (type: unknown): type is NodeEventType =>
  NODE_EVENT_TYPES.includes(type as NodeEventType)

/** Who may append a declared type, besides the role that declares it. */
export const EVENT_AUTHORS = ['operator', 'admin', 'role'] as const
export type EventAuthor = (typeof EVENT_AUTHORS)[number]

/** Whether everybody who passes one restriction also passes the other. Undefined stands for no restriction. */
export const isAsStrict = (one: EventAuthor | undefined, other: EventAuthor | undefined): boolean =>
  other === undefined || one === other || (one === 'admin' && other === 'operator')

/** The index of a source event and the number of its follow-up, or a sequence number and 0. */
export type Ordinal = readonly [number, number]

export const BEFORE_FIRST: Ordinal = [0, 0]

/** How a role numbers an event that it appends exactly once. */
export type Numbering =
  { readonly sequence: number } | { readonly consumer: string; readonly ordinal: Ordinal; readonly after: Ordinal }

/** What has a high-water mark: the follow-ups of one consumer, or the numbered events of one type. */
export const seriesOf = (type: string, once: Numbering): string =>
  'sequence' in once ? type : followUpSeries(once.consumer)

export const followUpSeries = (consumer: string): string => `consumer:${consumer}`

export const ordinalOf = (once: Numbering): Ordinal => ('sequence' in once ? [once.sequence, 0] : once.ordinal)

const isBelow = (one: Ordinal, other: Ordinal): boolean => (one[0] - other[0] || one[1] - other[1]) < 0

/** Compare a numbered event with the high-water mark of its series. With a `gap`, its predecessor is missing. */
export function turnOf(once: Numbering, mark: Ordinal = BEFORE_FIRST): 'repeated' | 'next' | 'gap' {
  if (!isBelow(mark, ordinalOf(once))) return 'repeated'
  return isBelow(mark, 'sequence' in once ? [once.sequence - 1, 0] : once.after) ? 'gap' : 'next'
}

export const gapText = (type: string, once: Numbering, [last]: Ordinal = BEFORE_FIRST): string =>
  'sequence' in once
    ? `${type} has the sequence number ${once.sequence}, expected ${last + 1}`
    : `${type} follows another event of consumer ${once.consumer}, which was not appended`

/** Why a role with several elected holders cannot number its events. */
export const sharedSequenceText = (role: string, holders: number): string =>
  `role ${role} cannot use sequence or lastSequence, because its ${holders} holders would share one series and drop ` +
  "each other's events as repeated; set holders to 'one' or 'every', or append without a sequence"

/** Events in a range of log entries. The range is complete, but a long one was not counted to its end. */
export interface EventSpan {
  readonly count: number
  readonly first: number
  readonly last: number
}

export function eventSpanText({ count, first, last }: EventSpan): string {
  const entries = first === last ? `entry ${first}` : `entries ${first} to ${last}`
  return count === 0 ? `any events in ${entries}` : `at least ${count} event${count === 1 ? '' : 's'} (${entries})`
}
