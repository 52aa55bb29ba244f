/**
 * The manifest: what a role declares about itself, and what the log stores when the role is enabled. The log checks it
 * again (`@hivemind/control`); the check here tells the author which field is invalid.
 */
import { type ErrorDetails, EVENT_AUTHORS, HivemindError, isNodeEventType, LIMITS, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { errorOf } from '../errors.ts'
import { named } from './named.ts'
import { template } from './process-template.ts'

function isConsumerPath(text: string): boolean {
  const parts = text.split('/')
  return parts.length === 2 && parts.every(part => named(NAMES.role).safeParse(part).success)
}

const capability = named(NAMES.capability)
const capabilities = z.array(capability).max(LIMITS.roleWordsMax).default([])
const patternList = (form: RegExp) =>
  z
    .array(z.union([z.literal('*'), z.string().regex(form)]))
    .max(LIMITS.roleWordsMax)
    .default([])
const topics = z.array(named(NAMES.word)).max(LIMITS.roleWordsMax).default([])
const consumedType = z
  .string()
  .refine(type => isNodeEventType(type) || NAMES.event.pattern.test(type), `expected ${NAMES.event.expected}`)

export const manifest = z.strictObject({
  name: named(NAMES.role),
  version: z.string().regex(/^\d{1,9}\.\d{1,9}\.\d{1,9}(-[A-Za-z0-9.-]{1,32})?$/, 'expected a version such as 1.4.2'),
  about: z.string().max(256).default(''),
  performs: capabilities,
  requires: capabilities,
  bootstrapRequires: capabilities,
  /** How many members hold the role at once. */
  holders: z.union([z.literal('one'), z.literal('every'), z.int().min(1).max(100)]),
  /** Whether a new node serves only after this role has been ready there. Its `release` is the node's teardown. */
  prepares: z.boolean().optional(),
  /** Whether it goes on working without a quorum. */
  degraded: z.enum(['continue', 'stop']).default('stop'),
  watches: z
    .strictObject({
      members: z.boolean().default(false),
      resources: patternList(NAMES.word.pattern),
      feeds: topics
    })
    .prefault({}),
  /** Topics on which it publishes facts of its node. Only one role of a node may publish on a topic. */
  publishes: topics,
  /** Size of these topics for each node in KiB; set by `defineRole`. */
  feedKiB: z.record(z.string(), z.int().min(1).max(LIMITS.feedKiBMax)).optional(),
  /** Kinds of resources whose observed state it publishes. */
  observes: patternList(NAMES.word.pattern),
  proposes: z
    .strictObject({
      events: patternList(NAMES.event.pattern),
      resources: patternList(NAMES.word.pattern),
      keys: patternList(NAMES.family.pattern)
    })
    .prefault({}),
  /** Kinds of resources that not everybody may write; also those of other roles, and those without a schema. */
  protects: z
    .strictObject({
      /** A node that does not vote writes them only through a role that it holds. Those in `kinds` are so anyway. */
      reserved: z.array(named(NAMES.word)).max(LIMITS.roleWordsMax).default([]),
      /** Reserved, and a role that writes them works only on voters and on nodes that an admin chose for it. */
      privileged: z.array(named(NAMES.word)).max(LIMITS.roleWordsMax).default([]),
      /** Reserved, and only admins write them; with `KIND.FIELD`, only admins set or change that field. */
      admin: z.array(named(NAMES.kindField)).max(LIMITS.roleWordsMax).default([]),
      /** They are data on their parent node, which is not removed; with `KIND.FIELD`, only while that field is true. */
      data: z.array(named(NAMES.kindField)).max(LIMITS.roleWordsMax).optional(),
      /** As `KIND.FIELD`. A role looks after the resources that have the field, and operators cannot write them. */
      managed: z.array(named(NAMES.kindField)).max(LIMITS.roleWordsMax).optional(),
      /** As `KIND.FIELD`. The parent node of a resource may read the secret of this role that the field names. */
      secrets: z.array(named(NAMES.kindField)).max(LIMITS.roleWordsMax).optional()
    })
    .optional(),
  /** Secrets that it reads: names, or the beginning of some as `tls.*`. */
  secrets: z
    .array(z.union([named(NAMES.secret), z.string().regex(/^[a-z0-9][a-z0-9._-]{0,61}\*$/)]))
    .max(LIMITS.roleWordsMax)
    .default([]),
  /** Actions for tasks; set by `defineRole`. */
  actions: z
    .array(
      z.strictObject({
        name: named(NAMES.role),
        about: z.string().max(256),
        /** Whether it may run again after an interrupted attempt. */
        repeatable: z.boolean(),
        needs: z.enum(['operator', 'admin']).optional()
      })
    )
    .max(LIMITS.roleWordsMax)
    .default([]),
  /** Its consumers; set by `defineRole`, and absent for none. */
  consumes: z
    .array(
      z.strictObject({
        name: named(NAMES.role),
        events: z.array(consumedType).min(1).max(LIMITS.roleWordsMax),
        from: z.enum(['now', 'oldest']),
        resumes: z.boolean(),
        rechecks: z.literal(true).optional(),
        startsEmpty: z.boolean().optional(),
        each: z.literal(true).optional(),
        formerly: z.string().refine(isConsumerPath, 'expected ROLE/CONSUMER').optional()
      })
    )
    .min(1)
    .max(LIMITS.roleConsumersMax)
    .optional(),
  /** The types from `defineEvent` that it declares, and those of other roles that it uses; set by `defineRole`. */
  events: z
    .strictObject({
      declares: z
        .array(
          z.strictObject({
            type: named(NAMES.event),
            schema: z.record(z.string(), z.json()),
            needs: z.enum(EVENT_AUTHORS).optional()
          })
        )
        .max(LIMITS.roleWordsMax),
      imports: z.array(named(NAMES.event))
    })
    .optional(),
  /** Set by `defineRole` for a role that needs the SDK of this release, so that earlier agents refuse it. */
  sdk: z.literal(['0.1.7', '0.1.8']).optional(),
  /** Templates of its processes; set by `defineRole`. */
  processes: z.array(template).max(LIMITS.templatesMax).default([]),
  /** Kinds of resources that it defines; set by `defineRole`. The log checks the keywords of their schemas. */
  kinds: z
    .array(
      z.strictObject({
        kind: named(NAMES.word),
        schema: z
          .record(z.string(), z.json())
          .refine(({ type }) => type === 'object', 'expected a schema of type object')
      })
    )
    .max(LIMITS.roleKindsMax)
    .default([])
})
export type Manifest = z.output<typeof manifest>
export type ManifestInput = z.input<typeof manifest>

/** Parse a manifest. @returns HIVE_ROLE_MANIFEST with the name of the invalid field */
export function readManifest(raw: unknown): Manifest | ErrorDetails {
  const read = manifest.safeParse(raw)
  return read.success ? read.data : errorOf('HIVE_ROLE_MANIFEST', describeIssue(read.error))
}

/** The first problem, with its path. */
export function describeIssue(error: z.ZodError): string {
  const [first] = error.issues
  if (first === undefined) return 'it is invalid'
  const path = first.path.map(String).join('.')
  return `${path === '' ? 'it' : path}: ${first.message}`.slice(0, 500)
}

/** Number of holders as the log stores it: 0 for every member. */
export const holdersCount = (holders: Manifest['holders']): number =>
  holders === 'every' ? 0 : holders === 'one' ? 1 : holders

/**
 * Whether installed code may run a role that was enabled with another version: it needs the same major version (semver
 * 2.0.0), and must not be older.
 */
export function isCompatible(found: string, enabled: string): boolean {
  const [have, want] = [found, enabled].map(version => version.split('-')[0]?.split('.').map(Number) ?? [])
  const [major = 0, minor = 0, patch = 0] = have ?? []
  const [wantedMajor = 0, wantedMinor = 0, wantedPatch = 0] = want ?? []
  if (major !== wantedMajor) return false
  return minor !== wantedMinor ? minor > wantedMinor : patch >= wantedPatch
}

export const manifestError = (problem: string): ErrorDetails => errorOf('HIVE_ROLE_MANIFEST', problem)

/** @throws {HivemindError} HIVE_ROLE_MANIFEST when a number is not whole, or out of range */
export function checkNumber(field: string, value: number, min: number, max: number, what = 'a whole number'): void {
  if (Number.isInteger(value) && value >= min && value <= max) return
  throw new HivemindError(manifestError(`${field}: expected ${what} from ${min} to ${max}`))
}

/** @throws {HivemindError} HIVE_ROLE_MANIFEST when a time is no whole number of milliseconds from `min` to `max` */
export function checkMs(field: string, ms: number, max: number, min = 1): void {
  checkNumber(field, ms, min, max, 'whole milliseconds')
}

/** The topics of a role as its author writes them: a list, or an object with the size of each topic. */
export type PublishedTopics = readonly string[] | Readonly<Record<string, { readonly kiB?: number }>>

/** The size is left out where it is the default, which nodes of earlier releases know. */
export function topicsOf(topics: PublishedTopics = []): Pick<ManifestInput, 'publishes' | 'feedKiB'> {
  if (Array.isArray(topics)) return { publishes: [...topics] }
  const sizes = Object.entries(topics as Readonly<Record<string, { readonly kiB?: number }>>).flatMap(
    ([topic, { kiB }]): Array<[string, number]> => (kiB === undefined ? [] : [[topic, kiB]])
  )
  return { publishes: Object.keys(topics), ...(sizes.length === 0 ? {} : { feedKiB: Object.fromEntries(sizes) }) }
}
