/** Tells how much each replica that shares memory has grown: in the last minute, and in the last hour. No I/O. */
import * as z from 'zod'
import { type ServiceName, serviceOf } from '../problem-types/node.ts'

const MINUTE_MS = 60_000
const HOUR_MS = 3_600_000
/** The lowest use is kept for each period of this length, so that its file rarely changes. */
const PERIOD_MS = 300_000

/** What the node sees of a replica whose program runs. */
export interface Observation extends ServiceName {
  readonly id: string
  /** What it has in memory and in swap, without the page cache. */
  readonly usedMiB: number
  /** When its program started, in milliseconds since 1970. */
  readonly startedAt: number
  readonly isSettled: boolean
  readonly isTransient: boolean
  /** While it is new: the use with which it got its node, or Infinity if it only takes back an unknown amount. */
  readonly admittedMiB: number | undefined
}

export interface Consumer extends Observation {
  /** How far it is above the lowest settled use of its service in the last hour, or all of its use if there is none. */
  readonly grownMiB: number
  /** What it has gained in the last minute. */
  readonly recentMiB: number
}

const sample = z.object({ at: z.number(), mib: z.int() })
type Sample = z.output<typeof sample>
type RecentSample = Sample & Pick<Observation, 'isSettled'>

/** By `APPLICATION/SERVICE`, so that they outlast a kill and an update: the lowest settled use of each period. */
export const lows = z.record(z.string(), z.array(sample).readonly())
export type Lows = z.output<typeof lows>

const within = <One extends Sample>(spanMs: number, now: number, samples: readonly One[] = []): readonly One[] =>
  samples.filter(({ at }) => Math.abs(now - at) <= spanMs)

function withLow(samples: readonly Sample[], mib: number, now: number): readonly Sample[] {
  const at = now - (now % PERIOD_MS)
  const known = samples.find(one => one.at === at)
  return known !== undefined && known.mib <= mib ? samples : [...samples.filter(one => one !== known), { at, mib }]
}

export class Growth {
  #lows: ReadonlyMap<string, readonly Sample[]>
  /** By replica: its samples of the last minute. */
  #recent: ReadonlyMap<string, readonly RecentSample[]> = new Map()

  constructor(stored: Lows) {
    this.#lows = new Map(Object.entries(stored))
  }

  get lows(): Lows {
    return Object.fromEntries(this.#lows)
  }

  /** Call this every few seconds, with all replicas. */
  note(replicas: readonly Observation[], now: number): void {
    this.#recent = new Map(
      replicas.map(one => [
        one.id,
        [...this.#samplesOf(one, now), { at: now, mib: one.usedMiB, isSettled: one.isSettled }]
      ])
    )
    const next = new Map([...this.#lows].map(([service, samples]) => [service, within(HOUR_MS, now, samples)]))
    for (const replica of replicas.filter(({ isSettled, isTransient }) => isSettled && !isTransient))
      next.set(serviceOf(replica), withLow(next.get(serviceOf(replica)) ?? [], replica.usedMiB, now))
    this.#lows = new Map([...next].filter(([, samples]) => samples.length > 0))
  }

  /** The lowest settled use of a service in the last hour, if it has any. */
  lowestMiBOf(service: ServiceName): number | undefined {
    const samples = this.#lows.get(serviceOf(service))
    return samples && Math.min(...samples.map(({ mib }) => mib))
  }

  of(replica: Observation, now: number): Consumer {
    const { usedMiB, isSettled, isTransient, admittedMiB } = replica
    const lowestMiB = isTransient ? 0 : this.lowestMiBOf(replica)
    return {
      ...replica,
      // A new replica that has settled once is expected to have that size again.
      admittedMiB: admittedMiB === undefined ? undefined : Math.max(admittedMiB, lowestMiB ?? 0),
      grownMiB: usedMiB - (lowestMiB ?? (isSettled ? usedMiB : 0)),
      recentMiB: usedMiB - this.#minuteAgoMiB(replica, now)
    }
  }

  #minuteAgoMiB(replica: Observation, now: number): number {
    const isStarting = !replica.isSettled && Math.abs(now - replica.startedAt) <= MINUTE_MS
    return isStarting ? 0 : (this.#samplesOf(replica, now)[0]?.mib ?? replica.usedMiB)
  }

  /** What a program has taken in order to start is no recent growth once it has settled. */
  #samplesOf({ id, startedAt, isSettled }: Observation, now: number): readonly RecentSample[] {
    const samples = within(MINUTE_MS, now, this.#recent.get(id)).filter(({ at }) => at >= startedAt)
    return isSettled
      ? samples.slice(
          Math.max(
            0,
            samples.findLastIndex(one => !one.isSettled)
          )
        )
      : samples
  }
}
