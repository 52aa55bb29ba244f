/** Metrics of a role, which the agent adds to `/metrics` as `hivemind_ROLE_NAME`. */
import * as z from 'zod'
import { describeIssue } from '../manifest/manifest.ts'

export type Labels = Readonly<Record<string, string>>
type Samples<Value> = Iterable<readonly [labels: Labels, value: Value]>

/** Observations of a histogram. */
export interface Distribution {
  /** Observations that are at most each bound and above the one before; one more counts those above the last bound. */
  readonly counts: readonly number[]
  readonly sum: number
}

export interface Metric {
  /** Lower-case words with underscores and the base unit last, such as `request_seconds`; without `_total`. */
  readonly name: string
  readonly type: 'gauge' | 'counter' | 'histogram'
  readonly about: string
  /** One for each line of the exposition; those of a histogram have a suffix such as `_bucket`. */
  readonly samples: ReadonlyArray<readonly [labels: Labels, value: number, suffix?: string]>
}

/** A value such as 0 / 0 is unknown, and so is left out. */
const listOf = (samples: Samples<number> | number): Metric['samples'] =>
  (typeof samples === 'number' ? [[{}, samples] as const] : [...samples]).filter(([, value]) => Number.isFinite(value))

/** A value that goes up and down: one number, or one for each set of labels. */
export const gauge = (name: string, about: string, samples: Samples<number> | number): Metric => ({
  name,
  type: 'gauge',
  about,
  samples: listOf(samples)
})

/** A value that only grows, and may begin at 0 again. Its name gets the suffix `_total`. */
export const counter = (name: string, about: string, samples: Samples<number> | number): Metric => ({
  name,
  type: 'counter',
  about,
  samples: listOf(samples)
})

/** @param bounds - upper bounds of the buckets, ascending */
export function histogram(
  name: string,
  about: string,
  bounds: readonly number[],
  samples: Samples<Distribution>
): Metric {
  const lines = [...samples].flatMap(([labels, { counts, sum }]): Metric['samples'] => {
    let total = 0
    const buckets = [...bounds.map(String), '+Inf'].map((le, at) => {
      total += counts[at] ?? 0
      return [{ ...labels, le }, total, '_bucket'] as const
    })
    return [...buckets, [labels, total, '_count'], [labels, sum, '_sum']]
  })
  return { name, type: 'histogram', about, samples: lines }
}

/** Limits the samples of one role on one node. Each is a time series that Prometheus must keep. */
export const SAMPLES_MAX = 2_000
/**
 * Labels that are refused. A series for each user would grow without bound, and reveal the users to everybody who reads
 * metrics.
 */
const PERSONAL = /^(user|username|user_name|user_id|person|email|client|client_ip|client_address)$/

const name = z.string().regex(/^[a-z][a-z0-9_]{0,63}$/, 'expected lower-case letters, digits and underscores')
const labels = z
  .record(z.string(), z.string().max(256))
  .refine(given => Object.keys(given).every(key => name.safeParse(key).success), 'a label has an invalid name')
  .refine(given => !Object.keys(given).some(key => PERSONAL.test(key)), 'a label must not identify a user or a client')
  .refine(given => Object.keys(given).length <= 8, 'expected at most 8 labels')

const metrics = z
  .array(
    z.object({
      name: name.refine(given => !/_(total|count|sum|bucket|created|info)$/.test(given), 'its suffix is reserved'),
      type: z.enum(['gauge', 'counter', 'histogram']),
      about: z.string().min(1).max(256),
      samples: z.array(z.tuple([labels, z.number(), z.enum(['_bucket', '_count', '_sum']).optional()]))
    })
  )
  .max(100)
  .refine(all => new Set(all.map(one => one.name)).size === all.length, 'two metrics have the same name')

/** The metrics of a role within the limit, and how many samples were left out. */
export interface RoleMetrics {
  readonly metrics: readonly Metric[]
  readonly dropped: number
}

/** Check what the `metrics` of a role returned. The largest ones are cut to the limit. @throws when one is invalid */
export function readMetrics(given: unknown): RoleMetrics {
  const { data, error } = metrics.safeParse(given)
  if (error !== undefined) throw new Error(`metrics: ${describeIssue(error)}`)
  const all = data as readonly Metric[]
  let room = SAMPLES_MAX
  let dropped = 0
  const kept = new Map(
    all
      .toSorted((one, other) => one.samples.length - other.samples.length)
      .map(metric => {
        const samples = firstSeries(metric, room)
        room -= samples.length
        dropped += metric.samples.length - samples.length
        return [metric.name, { ...metric, samples }]
      })
  )
  return { metrics: all.flatMap(metric => kept.get(metric.name) ?? []), dropped }
}

/** For the agent: what a role process has sent; null while it has no view. @throws when it is invalid */
export function parseMetrics(sent: unknown): RoleMetrics | null {
  const told = z
    .object({ metrics: z.unknown(), dropped: z.int().min(0) })
    .nullable()
    .parse(sent)
  return told === null ? null : { metrics: readMetrics(told.metrics).metrics, dropped: told.dropped }
}

/** A histogram is cut after a `_sum`, which ends the lines of one set of labels. */
function firstSeries({ type, samples }: Metric, max: number): Metric['samples'] {
  const first = samples.slice(0, max)
  return type === 'histogram' ? first.slice(0, first.findLastIndex(([, , suffix]) => suffix === '_sum') + 1) : first
}
