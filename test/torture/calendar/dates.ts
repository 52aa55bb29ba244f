/** The dates at which the calendar stops, and what a seed lets happen there. Pure. */
import { draw, prng, type RandomSource } from '@hivemind/base'
import { NODES, pick } from '../mixed/steps.ts'

export const HOUR_MS = 3_600_000
export const DAY_MS = 86_400_000
/** Alerts begin 14 days before an expiry, so no step passes over one. */
const STEP_DAYS_MAX = 13
export const PREVIEW_DAYS = 15
export const ZONE = 'Europe/Amsterdam'

const DISTURBANCES = ['restart', 'transfer', 'power', 'restart', 'transfer', 'restart'] as const
export interface Disturbance {
  readonly name: (typeof DISTURBANCES)[number]
  readonly node: string
}

export interface Stop {
  readonly atMs: number
  readonly opensPreview: boolean
  /** Whether the run waits until idle roles sleep, for the next step to wake them. That takes over a minute. */
  readonly rests: boolean
  /** It comes when all has been checked. */
  readonly disturbance: Disturbance | undefined
}

export interface Calendar {
  /** The site is set up at the first one. */
  readonly stops: readonly Stop[]
  readonly startMs: number
  /** When the certificate that a site has moved in with expires, and the access of a guest. */
  readonly expiryMs: number
  /** The days on which summer time begins and ends. */
  readonly springMs: number
  readonly autumnMs: number
}

export const dayOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10)
export const minuteOf = (ms: number, timeZone = 'UTC'): string =>
  new Date(ms).toLocaleString('sv', { timeZone }).slice(0, 16)

/** The days whose 02:30 in `ZONE` lies in a period. That time is skipped in spring, and comes twice in autumn. */
export function nightsBetween(fromMs: number, toMs: number): readonly string[] {
  const from = minuteOf(fromMs, ZONE)
  const to = minuteOf(toMs, ZONE)
  return Array.from({ length: (toMs - fromMs) / DAY_MS + 3 }, (_, days) => dayOf(fromMs + days * DAY_MS)).filter(
    day => from < `${day} 02:30` && `${day} 02:30` <= to
  )
}

const lastSundayUpTo = (dayMs: number): number => dayMs - new Date(dayMs).getUTCDay() * DAY_MS

/** The times of as few stops as a period needs. They are by day, so that no stop lasts past midnight or 02:30. */
function fill(chance: RandomSource, fromMs: number, toMs: number): readonly number[] {
  const first = Math.floor(fromMs / DAY_MS)
  const last = Math.floor(toMs / DAY_MS)
  const steps = Math.ceil((last - first) / STEP_DAYS_MAX)
  if (steps <= 1) return []
  const spareDays = steps * STEP_DAYS_MAX - (last - first)
  const atMs = (first + STEP_DAYS_MAX - draw(chance, spareDays + 1)) * DAY_MS + (4 + draw(chance, 18)) * HOUR_MS
  return [atMs, ...fill(chance, atMs, toMs)]
}

/** One item from each of so many equal parts of a list. */
const spread = <Item>(chance: RandomSource, items: readonly Item[], count: number): readonly Item[] =>
  [...Map.groupBy(items, (_, at) => Math.floor((at * count) / items.length)).values()].map(part => pick(chance, part))

/** @param trueYear - the calendar begins later, because files keep the true time, which must not be in its future */
export function drawCalendar(seed: number, trueYear: number): Calendar {
  const chance = { prng: prng(seed) }
  const year = trueYear + 4 - ((trueYear + 1) % 4)
  const date = (text: string, years = 0): number => Date.parse(`${year + years}-${text}Z`)
  const startMs = date('01-28T12:00')
  const expiryMs = date('02-20T00:00')
  const springMs = lastSundayUpTo(date('03-31T00:00'))
  const autumnMs = lastSundayUpTo(date('10-31T00:00'))
  const landmarks = [
    startMs,
    date('01-31T23:00'),
    date('02-01T00:20'),
    date('02-10T12:00'),
    date('02-21T12:00'),
    springMs + 1.75 * HOUR_MS,
    date('06-28T12:00'),
    autumnMs + 0.55 * HOUR_MS,
    autumnMs + 1.9 * HOUR_MS,
    date('11-28T12:00'),
    date('12-31T23:00'),
    date('01-01T00:20', 1),
    date('02-29T12:00', 1),
    date('04-01T12:00', 1)
  ]
  const times = landmarks.flatMap((atMs, at) => [...fill(chance, landmarks[at - 1] ?? atMs, atMs), atMs])
  const later = times.filter(atMs => atMs > expiryMs + STEP_DAYS_MAX * DAY_MS).slice(0, -3)
  const previews = [startMs, ...spread(chance, later, 3)]
  // A process that starts looks at all dates anew, which would hide a timer that has missed an expiry.
  const calm = later.filter(atMs => previews.every(opened => atMs < opened || atMs > opened + PREVIEW_DAYS * DAY_MS))
  const disturbed = spread(chance, calm, DISTURBANCES.length)
  const rests = [
    times.findLast(atMs => atMs < expiryMs),
    pick(
      chance,
      later.filter(atMs => !disturbed.includes(atMs))
    )
  ]
  const stops = times.map(atMs => {
    const name = DISTURBANCES[disturbed.indexOf(atMs)]
    const disturbance = name && { name, node: pick(chance, NODES) }
    return { atMs, opensPreview: previews.includes(atMs), rests: rests.includes(atMs), disturbance }
  })
  return { stops, startMs, expiryMs, springMs, autumnMs }
}

/** The first weeks have the end of a month and the first expiries, and are the same for each seed. */
export function firstWeeksOf(calendar: Calendar): Calendar {
  const last = calendar.stops.findIndex(({ atMs }) => atMs > calendar.expiryMs)
  return { ...calendar, stops: calendar.stops.slice(0, last + 1).map(stop => ({ ...stop, rests: false })) }
}
