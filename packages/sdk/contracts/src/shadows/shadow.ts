/**
 * Shadows: balancers send copies of the requests of a route to a candidate, and compare its answers with those of the
 * old instances. This is the resource, and what each balancer publishes about it. Pure.
 */
import * as z from 'zod'
import { type DefinitionOf, defineKind, logSchemas } from '../kind.ts'
import { targetList } from '../routes/route.ts'

/** Every copied request has this header, with the ID of its shadow. */
export const SHADOW_HEADER = 'x-hivemind-shadow'
/** The most shadows that run in a cluster at once, since each takes one fact of every balancer. */
export const SHADOWS_MAX = 32

const time = z
  .string()
  .max(40)
  .refine(text => z.iso.datetime().safeParse(text).success, 'expected a time such as 2027-01-05T08:00:00Z')
const headerName = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,63}$/, 'expected a header name')

/** What users set on a shadow. */
export const shadowSettings = {
  to: z.array(z.string().max(1_024)).min(1).max(64).describe('Where to mirror requests: service:NAME, or a URL.'),
  instances: z
    .array(z.string().min(1).max(63))
    .max(400)
    .optional()
    .describe('Only these instances of the service, by lower-case guest ID or node name.'),
  isolated: z
    .boolean()
    .default(false)
    .describe('The target has its own data and no outbound access, so write requests are mirrored too.'),
  credentials: z
    .boolean()
    .optional()
    .describe("Send users' cookies and passwords to a URL target too; a service always gets them."),
  percent: z.number().min(0.01).max(100).default(100).describe('Share of GET and HEAD requests to mirror.'),
  perSecond: z
    .int()
    .min(1)
    .max(1_000)
    .default(100)
    .describe('Maximum GET and HEAD requests that a balancer mirrors per second.'),
  answers: z.int().min(1).max(10_000_000).default(3_000).describe('Responses to compare before the verdict is "same".'),
  ignorePaths: z
    .array(z.string().max(512).regex(/^\//, 'expected a path such as /health'))
    .max(64)
    .default([])
    .describe('Paths to ignore, including their subpaths; * is any one segment.'),
  ignoreFields: z
    .array(z.string().min(1).max(200))
    .max(64)
    .default([])
    .describe('Fields that may differ, including nested ones, named as in the report.'),
  headers: z.array(headerName).max(16).default([]).describe('Headers to compare in addition to the defaults.')
}

/** Each balancer has a fact for each shadow that it follows. */
export const SHADOW_TALLIES = { name: 'hivemind-shadows', kiB: 8 * SHADOWS_MAX + 8 } as const
export const shadowFactName = (id: string): string => `shadow/${id.toLowerCase()}`

/** The field of a difference if the candidate did not answer in time, or at all. */
export const NO_ANSWER_FIELD = '(no answer)'

/** The suffix of a field that cannot be judged, because it has serial IDs that no write has returned. */
export const UNPAIRED_ID = '(unpaired ID)'
/** The path of a row that adds up those that did not fit. */
export const OTHER_PATHS = '*'

const count = z.number().min(0)
/** A counter that the tallies and reports of release 0.1.2 lack. */
const newCount = count.default(0)

const pathTally = z.object({
  path: z.string(),
  /** Requests of clients that reached an instance, whether or not they were copied. */
  requests: count,
  compared: count,
  /** Of the compared answers, those for which the candidate took more than twice as long. */
  slower: count
})
export type PathTally = z.output<typeof pathTally>

/** How many answers have differed in one field of one path. It holds no data from requests or answers. */
const fieldTally = z.object({
  /** Such as `GET /orders/*`; `*` for those that did not fit. */
  path: z.string(),
  /** Such as `(status)`, `(header location)`, `items[].price` or `(text in <p> #3fa2)`. */
  field: z.string(),
  /** Two old answers agreed, and the candidate did not. */
  differing: count,
  /** Of those, the ones that differed again each time the request was repeated. */
  confirmed: count,
  /** Two old answers differed. */
  noise: count,
  /** A clone differed, but the order of overlapping writes or its own serial IDs may be why. */
  unjudged: newCount
})
export type FieldTally = z.output<typeof fieldTally>

/** A histogram of response times, whose buckets `timeClassOf` gives. */
const times = z.record(z.string(), count)
const CLASSES_PER_DOUBLING = 4
export const timeClassOf = (ms: number): number => Math.round(Math.log2(Math.max(ms, 0.1)) * CLASSES_PER_DOUBLING)
export const timeOfClass = (timeClass: number): number => 2 ** (timeClass / CLASSES_PER_DOUBLING)

const counts = {
  compared: count,
  /** Answers in which the candidate alone differed somewhere, and those in which the second old answer alone did. */
  differing: count,
  unsteady: count,
  /** Differences that are being repeated, and are not counted yet. */
  checking: count,
  /** Requests that were chosen and not compared: a queue was full, or old instances failed or refused the copy. */
  dropped: count,
  /** Requests other than GET and HEAD that an isolated target has got, and those that it has missed. */
  writes: count,
  lostWrites: count,
  /** Writes that were not copied, because the target is not isolated. */
  skippedWrites: newCount,
  /** Copies that have not been sent yet. */
  waiting: newCount,
  /** Answers that do not count as compared: those with only unjudged differences, and equal ones to health checks. */
  unjudged: newCount,
  healthChecks: newCount,
  /** Requests that the shadow has sent to the old instances. */
  extraRequests: newCount
}
export type ShadowCounts = Record<keyof typeof counts, number>
export const SHADOW_COUNTS = Object.keys(counts) as ReadonlyArray<keyof ShadowCounts>

export const shadowTally = z.object({
  /** The version of the shadow's resource that nginx has loaded. */
  version: z.int(),
  /** Why the balancer sends no copies; empty if it does. */
  problem: z.string(),
  ...counts,
  oldTimes: times,
  candidateTimes: times,
  paths: z.array(pathTally).default([]),
  fields: z.array(fieldTally)
})
export type ShadowTally = z.output<typeof shadowTally>

const quantiles = z.object({ medianMs: count, p90Ms: count, p99Ms: count })
export type ShadowTimes = z.output<typeof quantiles>

const texts = z.array(z.string())
const report = z.object({
  /** Only the verdict "too little traffic" is a reason to keep waiting. */
  verdict: z.enum(['same', 'different', 'too little traffic']),
  /** Why, as a sentence without a full stop. */
  reason: z.string(),
  ...counts,
  /** Answers that the verdict "same" needs. */
  needed: count,
  /** The worst first. `doubtful`: more traffic will tell. `noise`: old answers differ as well, or it is too rare. */
  differences: z.array(fieldTally.extend({ judgement: z.enum(['different', 'doubtful', 'noise']) })),
  /** Fields in which old answers differ from each other, the most frequent first. */
  noise: texts,
  /** Differences that count neither for nor against the candidate, the most frequent first. */
  unjudgedFields: z.array(fieldTally).default([]),
  /** The traffic of the route without health checks and ignored paths, the busiest first. */
  paths: z.array(pathTally).default([]),
  /** Paths on which the candidate is clearly slower. With any, a release is not promoted by itself. */
  slowerPaths: texts.default([]),
  /** The times until the headers of the answer; absent before the first answer. */
  times: z.object({ old: quantiles.optional(), candidate: quantiles.optional() }),
  /** Names of the balancers that have compared answers. */
  balancers: texts,
  /** The names of the reachable balancers that have not loaded this version of the shadow yet. */
  behind: texts,
  /** Why balancers send no copies, each with its name. */
  problems: texts
})
export type ShadowReport = z.output<typeof report>
export type ShadowVerdict = ShadowReport['verdict']
export type ShadowDifference = ShadowReport['differences'][number]

export const SHADOW = defineKind('hivemind-shadow', {
  route: z.string().min(1).max(253).describe('Name of the route.'),
  ...shadowSettings,
  adminTargets: targetList('Entries of `to` chosen by an admin, which may point to any address.'),
  until: time.describe('When mirroring ends. The report is kept until the shadow is removed.'),
  held: z
    .boolean()
    .default(false)
    .describe('Buffer writes and send nothing yet, because the data of an isolated target has not been copied.'),
  since: time.optional().describe('When the data of an isolated target was copied. Earlier writes are not sent to it.'),
  report: report
    .optional()
    .describe('The final report. Once it is set, mirroring stops and balancers discard their counts.')
})
export type ShadowDefinition = DefinitionOf<typeof SHADOW>

/** For the field `kinds` of the role. The log takes no schema as deep as that of a report, so only readers check it. */
export function shadowSchemas(): ReturnType<typeof logSchemas> {
  const { properties, ...rest } = logSchemas(SHADOW)[SHADOW.name] ?? {}
  return { [SHADOW.name]: { ...rest, properties: { ...(properties as object), report: { type: 'object' } } } }
}

/** A row of the ask `shadow-list`. The ask `shadow-report` answers with it and the report. */
export interface ShadowSummary
  extends Pick<ShadowDefinition, 'route' | 'isolated' | 'until'>,
    Pick<ShadowReport, 'verdict' | 'reason' | 'compared' | 'differing'> {
  readonly name: string
  readonly to: string
  readonly state: 'held' | 'copying' | 'ended'
}

/** A row of the ask `shadow-examples`. It has data of users, so it never leaves its balancer in another way. */
export interface ShadowExample extends Pick<FieldTally, 'path' | 'field'> {
  readonly request: string
  readonly old: string
  readonly candidate: string
}
