/** Histories of routes and pools, as charts need them. Pure. */
import type { RouteHistoryRow } from '@hivemind/contracts'
import { HISTORY_SLOT_MS } from '@hivemind/contracts/route-history'
import type { Tone } from './states.ts'

export interface Timeline<Slot> {
  /** When each slot begins, in milliseconds since 1970. */
  readonly times: readonly number[]
  /** Undefined where nothing was measured, so that a line has a gap there. */
  readonly slots: ReadonlyArray<Slot | undefined>
}

/** The last hour has slots of this length. */
export const RECENT_SLOT_MS = 10_000

export type Span = { readonly lastHours: number } | { readonly lastSeconds: number }
/** How far back the figures reach that the console labels "now". */
export const NOW: Span = { lastSeconds: 20 }
export const spanOf = (hours: number): Span => (hours === 1 ? { lastSeconds: 3_600 } : { lastHours: hours })
export const slotMsOf = (hours: number): number => (hours === 1 ? RECENT_SLOT_MS : HISTORY_SLOT_MS)

/**
 * Fills in every slot from the first to the last. It covers one day at most, because a wrong clock may have left a slot
 * in another year.
 */
export function timelineOf<Slot extends { readonly at: string }>(
  rows: readonly Slot[],
  slotMs = HISTORY_SLOT_MS
): Timeline<Slot> {
  const byTime = new Map(rows.map(row => [Date.parse(row.at), row]))
  const last = Math.max(...byTime.keys())
  const count = rows.length === 0 ? 0 : Math.min(last - Math.min(...byTime.keys()), 86_400_000) / slotMs + 1
  const times = Array.from({ length: count }, (_, at) => last - (count - 1 - at) * slotMs)
  return { times, slots: times.map(time => byTime.get(time)) }
}

type Counts = Pick<RouteHistoryRow, 'requests' | 'errors'>

export const errorShare = ({ requests, errors }: Counts): number | null => (requests === 0 ? null : errors / requests)

export const toneOfErrors = (share: number | null): Tone =>
  share === null || share < 0.01 ? 'idle' : share < 0.05 ? 'warning' : 'bad'

/** The median response time as a multiple of the baseline; null if either is unknown. */
export const slowness = ({ medianMs, baselineMs }: Pick<RouteHistoryRow, 'medianMs' | 'baselineMs'>): number | null =>
  medianMs === null || !baselineMs ? null : medianMs / baselineMs

export const sumOf = <Row>(rows: readonly Row[], numberOf: (row: Row) => number): number =>
  rows.reduce((sum, row) => sum + numberOf(row), 0)

export const totalOf = (rows: readonly Counts[]): Counts => ({
  requests: sumOf(rows, row => row.requests),
  errors: sumOf(rows, row => row.errors)
})

export interface Outage extends Counts {
  readonly from: number
  readonly to: number
}

/** Fewer failed requests may be one visitor on one broken page. */
const OUTAGE_ERRORS_MIN = 3

/** The times in which at least half of the requests failed, the oldest first. A slot without requests ends none. */
export function outagesIn(slots: ReadonlyArray<Counts & { readonly at: string }>, slotMs: number): readonly Outage[] {
  const outages: Outage[] = []
  let wasFailing = false
  for (const slot of slots.filter(({ requests }) => requests > 0)) {
    const at = Date.parse(slot.at)
    const isFailing = slot.errors * 2 >= slot.requests
    if (isFailing) {
      const begun = wasFailing ? outages.splice(-1) : []
      outages.push({ from: begun[0]?.from ?? at, to: at + slotMs, ...totalOf([...begun, slot]) })
    }
    wasFailing = isFailing
  }
  return outages.filter(({ errors }) => errors >= OUTAGE_ERRORS_MIN)
}
