/**
 * What the deployer keeps in the log. Pure.
 *
 * An *application* has numbered *releases*, one for each `apply`, rollback, restart or change of a variable. A release
 * names a *revision* of each service, and shares it with other releases for as long as that service does not change. A
 * *run* is one execution of a scheduled job or of `app run`.
 */
import {
  type DefinitionOf,
  defineKind,
  type Kind,
  RELEASE_KINDS,
  RELEASE_SNAPSHOT,
  RUN_STATES,
  serviceSpec,
  shadowOrder,
  VARIABLES_KIND,
  variableNames
} from '@hivemind/contracts'
import * as z from 'zod'

const SHADOW_PHASES = ['cloning', 'shadowing', 'clearing'] as const

/**
 * The phases of a rollout. `rollout/phases.ts` has the transitions.
 *
 * - `starting`: the services are updated, in the order of their dependencies.
 * - `canary`: the release has a share of the requests until somebody promotes it.
 * - `watching`: the release has all requests, and is compared with the previous release.
 * - `finishing`: the release has passed, and the old replicas end.
 * - `returning`: the release has failed, and the previous release takes over again.
 */
const PHASES = [...SHADOW_PHASES, 'starting', 'canary', 'watching', 'finishing', 'returning', 'done'] as const

export type Phase = (typeof PHASES)[number]

export const isShadowPhase = (phase: Phase): boolean => SHADOW_PHASES.some(one => one === phase)

/** `failed` means that there was no release to go back to, and `shadowed` that no rollout followed the shadow. */
const OUTCOMES = ['succeeded', 'rolled-back', 'failed', 'shadowed'] as const

const REASON_MAX = 600

export const shortReason = (text: string): string => text.slice(0, REASON_MAX).toWellFormed()

const failure = z.object({
  service: z.string().max(63).describe('The service that has failed.'),
  replica: z
    .string()
    .max(128)
    .describe('Name of a guest that shows it; empty for none. It is kept, stopped, until the next release.'),
  reason: z.string().max(REASON_MAX).describe('What has happened.')
})

export type Failure = z.output<typeof failure>

const shadowResult = z.object({
  verdict: z.enum(['same', 'different', 'too little traffic', 'failed']).describe('`failed`: the clone did not work.'),
  reason: z.string().max(REASON_MAX).describe('Why it has that verdict.'),
  replica: failure.shape.replica
})

export type ShadowResult = z.output<typeof shadowResult>

/** What the log keeps about the last rollout. All other progress follows from the replicas and the nodes' facts. */
const rolloutRecord = z.object({
  release: z.int().min(1).describe('Number of the release that it is about.'),
  phase: z.enum(PHASES).describe('How far it is.'),
  since: z.int().min(0).describe('When it entered the phase, in milliseconds since 1970.'),
  outcome: z.enum(OUTCOMES).optional().describe('Set from the phases finishing and returning on.'),
  failure: failure.optional().describe('Why the release has failed.'),
  isWatchOver: z
    .boolean()
    .optional()
    .describe('Whether the old replicas stop, so that dependents are tested without them.'),
  hasRunJob: z.boolean().optional().describe('Whether a job had begun when the release failed.'),
  shadow: shadowResult.optional().describe('How its shadow has ended.')
})

export type RolloutRecord = z.output<typeof rolloutRecord>

const count = (about: string): z.ZodInt => z.int().min(0).describe(about)
const app = z.string().describe('Name of its application.')

const pastRelease = z.object({
  release: z.int(),
  outcome: z.enum(['served', 'failed', 'replaced', 'shadowed']),
  reason: z.string().max(REASON_MAX).optional(),
  verdict: shadowResult.shape.verdict.optional()
})
export type PastRelease = z.output<typeof pastRelease>

/**
 * An application. The planner writes `serving`, `scheduledSince`, `rollout`, `ceded` and, after a shadow, `scale`.
 * People's orders write the other fields, each order in one write.
 */
export const APP = defineKind(RELEASE_KINDS.app, {
  version: count('Number of the last order. One that was planned before it is refused.'),
  wanted: count('Number of the newest release. It only grows: going back is a new release.'),
  serving: count('Number of the last release that has passed; 0 for none.'),
  canaryPercent: z
    .int()
    .min(1)
    .max(99)
    .optional()
    .describe('Share of the requests that the wanted release gets until it is promoted.'),
  shadow: shadowOrder
    .extend({ unscaled: z.array(z.string()) })
    .optional()
    .describe(
      'How the wanted release is tried as a shadow first, and the services that lose their `scale` after that.'
    ),
  scale: z.record(z.string(), z.int().min(0)).describe('Replicas by service, instead of those of the release.'),
  stopped: z
    .array(z.string())
    .optional()
    .describe('The services that wait for `app start`. While it is set and no release serves, no rollout begins.'),
  starting: z.array(z.string()).optional().describe('The services that `app start` has not brought up yet.'),
  startedEarly: z
    .array(z.string())
    .optional()
    .describe('The services of the wanted release that `app start` has started before the first rollout.'),
  past: z.array(pastRelease).describe('The earlier releases that are kept, and what became of them; the newest first.'),
  preview: z
    .object({ seconds: z.int(), expiresAt: z.int().min(0).max(8e15) })
    .optional()
    .describe('For a preview: how long it lives after an apply, and when it is removed, in milliseconds since 1970.'),
  copyOf: z.string().optional().describe('The ID of the application from which `app restore --as` has made it.'),
  sourceHosts: z.array(z.string()).optional().describe('For such a copy: some of its hosts that its source has had.'),
  limited: z.boolean().optional().describe('Whether it gets default limits, because a deployer has ordered a release.'),
  scheduledSince: z
    .record(z.string(), z.int())
    .optional()
    .describe('By job, since when it has had its schedule, in milliseconds since 1970.'),
  ceded: z.array(z.string()).optional().describe('The names of its routes that another application has taken over.'),
  removing: z.boolean().optional().describe('Whether it is being removed.'),
  rollout: rolloutRecord.optional().describe('How far the last rollout is.')
})
export type App = DefinitionOf<typeof APP>

const secretUse = z.object({
  secret: z.string().describe('Name of the secret with its values; empty if it has none.'),
  secretBytes: count('Size of that secret.')
})
export type SecretUse = z.output<typeof secretUse>

/** A release is never changed after it was written. */
export const RELEASE = defineKind(RELEASE_KINDS.release, {
  app,
  number: count('Counts the releases of the application.'),
  origin: z.enum(['apply', 'rollback', 'restart', 'restore', 'env']).describe('The command that made it.'),
  restores: z.int().min(1).optional().describe('Unless it was applied, the applied release that it repeats.'),
  author: z.string().describe('Who ordered it.'),
  commit: z.string().optional().describe('The Git commit of its files, as the client named it.'),
  places: z.array(z.string()).optional().describe('Digests of the folder and the Git repository of its files.'),
  message: z.string().optional().describe('The reason that its author gave.'),
  at: count('When, in milliseconds since 1970.'),
  services: z
    .record(z.string(), z.object({ revision: z.int(), replicas: z.int() }))
    .describe('By service, the number of its revision and of its replicas.'),
  stopFirst: z.array(z.string()).optional().describe('The services whose `update_config.order` is `stop-first`.'),
  backups: z.record(z.string(), z.string()).optional().describe('By volume, how often it is backed up.'),
  standbys: z
    .record(z.string(), z.int())
    .optional()
    .describe('By volume, the seconds between transfers to its standby.'),
  takes: z
    .object({ from: z.string(), routes: z.array(z.string()), isByAdmin: z.boolean() })
    .optional()
    .describe('The names of the routes that it takes over from another application once it has passed.'),
  templates: secretUse.optional().describe('The secret that tells where stored variables go in its services.'),
  variables: variableNames.optional().describe('The names of the variables in its files, with and without a value.')
})
export type Release = DefinitionOf<typeof RELEASE>

/** A revision is never changed either. */
export const REVISION = defineKind(RELEASE_KINDS.revision, {
  app,
  service: z.string().describe('Name of its service.'),
  number: count('That of the release that brought it.'),
  spec: serviceSpec.describe('The service, without its environment and secrets.'),
  images: z.record(z.string(), z.string()).describe('By name, the SHA-256 that its images had.'),
  secret: z.string().describe('Name of the secret with its environment and secrets; empty if it has none.'),
  secretBytes: count('Size of that secret.')
})
export type Revision = DefinitionOf<typeof REVISION>

const oneOff = z.object({
  revision: z.string(),
  program: z.object({ command: z.array(z.string()).optional(), entrypoint: z.array(z.string()).optional() }),
  readOnly: z.array(z.string())
})
export type OneOff = z.output<typeof oneOff>

const time = (about: string): z.ZodInt => z.int().min(0).max(8e15).describe(`${about}, in milliseconds since 1970.`)
const note = z.string().max(REASON_MAX)

/** The record of a copy keeps this many characters of the path of its source. */
export const SOURCE_PATH_MAX = 255

/** One time of a schedule, or one order of `app run` or `app trigger`. */
export const RUN = defineKind('hivemind-run', {
  app,
  service: z.string().describe('Name of its service.'),
  number: count('Counts the runs of the service.'),
  release: count('Number of the release that it runs.'),
  author: z.string().optional().describe('Who ordered it; absent if the schedule did.'),
  at: time('When it was due or ordered'),
  oneOff: oneOff
    .optional()
    .describe('Unless it is a scheduled job: its revision, its program, and the paths of volumes that it only reads.'),
  copy: z
    .object({
      path: z.string(),
      source: z.string().optional(),
      volumes: z.array(z.string()),
      isAccepted: z.boolean().optional(),
      sourcePath: z.string().optional(),
      deletes: z.boolean().optional()
    })
    .optional()
    .describe(
      'For `app cp`: its path, its source and a hash of that, its volumes, whether it deletes, and whether ' +
        'a forced start has accepted it.'
    ),
  attachHash: z.string().optional().describe('SHA-256 of the key of its client; absent if it is detached.'),
  state: z.enum(RUN_STATES).describe('How far it is.'),
  guest: z
    .object({ vm: z.string(), on: z.string(), node: z.string() })
    .optional()
    .describe('The id of the only guest that may run it, and the id and name of its node.'),
  startedAt: time('When it was started').optional(),
  ending: z
    .object({ state: z.enum(['failed', 'cancelled']), note })
    .optional()
    .describe('Set when it has to stop early: the result that it gets then.'),
  endedAt: time('When its result was recorded').optional(),
  exitCode: z.int().optional().describe('That of its program, if anybody saw it.'),
  note: note.describe('Why it has not succeeded.')
})
export type Run = DefinitionOf<typeof RUN>

/** All stored variables of an application after one change. Its values never change. See `state/variable-sets.ts`. */
export const VARIABLE_SET = defineKind(VARIABLES_KIND, {
  app,
  number: count('Counts the changes of its variables. The highest set that is stored holds.'),
  state: z
    .enum(['pending', 'stored', 'ended'])
    .describe('It is `pending` until it is complete and its release has passed, and `ended` with its preview.'),
  release: z.int().min(1).optional().describe('Number of the release that tries it; absent if no service changes.'),
  changes: z
    .array(
      z.object({
        names: z.array(z.string()),
        author: z.string(),
        isAdmin: z.boolean(),
        at: time('When'),
        wasOpen: z
          .boolean()
          .optional()
          .describe('Whether a removed application that was open to operators has had them.')
      })
    )
    .describe('The names of the variables, grouped by who has last set them and when.'),
  isAdminOnly: z
    .boolean()
    .optional()
    .describe('Whether only an admin may change its application, or could at its removal.'),
  ...secretUse.shape
})
export type VariableSet = DefinitionOf<typeof VARIABLE_SET>

/** The last access rules of an application's route. It has the name of that route, and outlives it. */
export const ACCESS_RECORD = defineKind('hivemind-route-access', {
  app,
  auth: z.string().describe('Name of the secret with its users; empty for no password.'),
  allow: z.array(z.string()).describe('Its allowed networks, apart from those that a Compose file names.'),
  directives: z.array(z.string()).describe('Its directives `allow`, `deny` and `satisfy`.'),
  isOfPreview: z.boolean().optional().describe('Whether its application was a preview, with which it ends.')
})

export const KINDS = [APP, RELEASE, REVISION, RUN, RELEASE_SNAPSHOT, VARIABLE_SET, ACCESS_RECORD] as const

export const releaseName = ({ app, number }: Pick<Release, 'app' | 'number'>): string => `${app}.${number}`
export const revisionName = ({ app, service, number }: Pick<Revision, 'app' | 'service' | 'number'>): string =>
  `${app}.${service}.${number}`
/** The name of a run's record, and of its guest. */
export const runName = ({ app, service, number }: Run): string => `${app}.${service}.run-${number}`

/**
 * The schema against which the log checks a kind. It has only the types of the top-level fields, because the log's
 * validator does not support `z.record`, and nobody but this role writes these kinds.
 */
export function logOutline({ schema }: Kind) {
  const { properties = {}, required = [] } = z.toJSONSchema(schema, { io: 'input' })
  const types = Object.entries(properties).map(([name, field]) => [name, { type: (field as { type: string }).type }])
  return { type: 'object', required, properties: Object.fromEntries(types) as Record<string, { type: string }> }
}
