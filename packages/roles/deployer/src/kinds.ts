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
  discardedFiles,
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
    .describe('Name of a guest that shows the failure; empty for none. It is kept, stopped, until the next release.'),
  reason: z.string().max(REASON_MAX).describe('What has happened.')
})

export type Failure = z.output<typeof failure>

const shadowResult = z.object({
  verdict: z.enum(['same', 'different', 'too little traffic', 'failed']).describe('`failed`: the clone did not work.'),
  reason: z.string().max(REASON_MAX).describe('Reason for the verdict.'),
  replica: failure.shape.replica
})

export type ShadowResult = z.output<typeof shadowResult>

/** What the log keeps about the last rollout. All other progress follows from the replicas and the nodes' facts. */
const rolloutRecord = z.object({
  release: z.int().min(1).describe('Number of the release being rolled out.'),
  phase: z.enum(PHASES).describe('How far it is.'),
  since: z.int().min(0).describe('When it entered the phase, in milliseconds since 1970.'),
  outcome: z.enum(OUTCOMES).optional().describe('Set once the phase is finishing or returning.'),
  failure: failure.optional().describe('Why the release has failed.'),
  isWatchOver: z
    .boolean()
    .optional()
    .describe('Whether the old replicas stop, so that dependents are tested without them.'),
  hasRunJob: z.boolean().optional().describe('Whether a job had started when the release failed.'),
  shadow: shadowResult.optional().describe('Outcome of the shadow test.')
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
  version: count('Number of the last request. Requests planned before it are rejected.'),
  wanted: count('Number of the newest release. It only increases: a rollback is a new release.'),
  serving: count('Number of the last release that has passed; 0 for none.'),
  canaryPercent: z
    .int()
    .min(1)
    .max(99)
    .optional()
    .describe('Share of requests sent to the desired release until it is promoted.'),
  shadow: shadowOrder
    .extend({ unscaled: z.array(z.string()) })
    .optional()
    .describe('Shadow test options for the desired release, and the services whose `scale` is reset afterwards.'),
  scale: z.record(z.string(), z.int().min(0)).describe('Replica counts by service, overriding the release.'),
  stopped: z
    .array(z.string())
    .optional()
    .describe('Services waiting for `app start`. While this is set and no release is serving, no rollout starts.'),
  starting: z.array(z.string()).optional().describe('The services that `app start` has not brought up yet.'),
  startedEarly: z
    .array(z.string())
    .optional()
    .describe('Services of the desired release that `app start` started before the first rollout.'),
  past: z.array(pastRelease).describe('Retained earlier releases and their outcomes, newest first.'),
  preview: z
    .object({ seconds: z.int(), expiresAt: z.int().min(0).max(8e15) })
    .optional()
    .describe('For a preview: its lifetime after an apply, and its expiry time in milliseconds since 1970.'),
  copyOf: z.string().optional().describe('ID of the application that `app restore --as` copied it from.'),
  sourceHosts: z
    .array(z.string())
    .optional()
    .describe('For a copy: some of its hosts that previously belonged to the source, or that it has taken over.'),
  limited: z.boolean().optional().describe('Whether default limits apply, because a deployer submitted a release.'),
  scheduledSince: z
    .record(z.string(), z.int())
    .optional()
    .describe('When each job got its schedule, in milliseconds since 1970.'),
  ceded: z.array(z.string()).optional().describe('The names of its routes that another application has taken over.'),
  removing: z.boolean().optional().describe('Whether it is being removed.'),
  rollout: rolloutRecord.optional().describe('Progress of the last rollout.')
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
  number: count('Sequence number of the release within its application.'),
  origin: z.enum(['apply', 'rollback', 'restart', 'restore', 'env']).describe('The command that created the release.'),
  restores: z
    .int()
    .min(1)
    .optional()
    .describe('For a release not created by apply: the applied release that it repeats.'),
  author: z.string().describe('Who ordered it.'),
  commit: z.string().optional().describe('Git commit of its files, as reported by the client.'),
  places: z.array(z.string()).optional().describe('Digests of the folder and the Git repository of its files.'),
  message: z.string().optional().describe('Reason given by the author.'),
  at: count('When, in milliseconds since 1970.'),
  services: z
    .record(z.string(), z.object({ revision: z.int(), replicas: z.int() }))
    .describe('Revision number and replica count of each service.'),
  stopFirst: z.array(z.string()).optional().describe('The services whose `update_config.order` is `stop-first`.'),
  fills: z
    .record(z.string(), z.string())
    .optional()
    .describe('By service, the replica from which its new volumes are filled.'),
  discards: z
    .record(z.string(), discardedFiles)
    .optional()
    .describe(
      'By service, the replicas and paths whose data outside volumes is not saved, because the order gave it up.'
    ),
  backups: z.record(z.string(), z.string()).optional().describe('Backup schedule of each volume.'),
  standbys: z.record(z.string(), z.int()).optional().describe('Seconds between standby transfers for each volume.'),
  unsaved: z
    .array(z.string())
    .optional()
    .describe('The volumes and host paths for which the file says `backup: none`.'),
  leaves: z
    .record(z.string(), z.array(z.string()))
    .optional()
    .describe('By service, the IDs of the nodes whose data in host paths it gives up.'),
  takes: z
    .object({ from: z.string(), routes: z.array(z.string()), isByAdmin: z.boolean() })
    .optional()
    .describe('The names of the routes that it takes over from another application once it has passed.'),
  templates: secretUse.optional().describe('Secret that records where its services use stored variables.'),
  variables: variableNames.optional().describe('The names of the variables in its files, with and without a value.')
})
export type Release = DefinitionOf<typeof RELEASE>

/** A revision is never changed either. */
export const REVISION = defineKind(RELEASE_KINDS.revision, {
  app,
  service: z.string().describe('Name of its service.'),
  number: count('Number of the release that introduced it.'),
  spec: serviceSpec.describe('The service, without its environment and secrets.'),
  images: z.record(z.string(), z.string()).describe('SHA-256 of each of its images, by name.'),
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
  number: count('Sequence number of the run within its service.'),
  release: count('Number of the release that it runs.'),
  author: z.string().optional().describe('Who started the run; absent for a scheduled run.'),
  at: time('When it was due or requested'),
  oneOff: oneOff
    .optional()
    .describe('Except for scheduled jobs: its revision, its program, and the paths of its read-only volumes.'),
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
      'For `app cp`: the path, the source and its hash, the volumes, whether it deletes files, and whether ' +
        'a forced start accepted it.'
    ),
  attachHash: z.string().optional().describe("SHA-256 of the client's key; absent for a detached run."),
  state: z.enum(RUN_STATES).describe('How far it is.'),
  guest: z
    .object({ vm: z.string(), on: z.string(), node: z.string() })
    .optional()
    .describe('The id of the only guest that may run it, and the id and name of its node.'),
  startedAt: time('When it was started').optional(),
  ending: z
    .object({ state: z.enum(['failed', 'cancelled']), note })
    .optional()
    .describe('The result to record if the run must stop early.'),
  endedAt: time('When its result was recorded').optional(),
  exitCode: z.int().optional().describe('Exit code of the program, if known.'),
  note: note.describe('Why the run did not succeed.')
})
export type Run = DefinitionOf<typeof RUN>

/** All stored variables of an application after one change. Its values never change. See `state/variable-sets.ts`. */
export const VARIABLE_SET = defineKind(VARIABLES_KIND, {
  app,
  number: count('Sequence number of the variable set. The highest stored set is in effect.'),
  state: z
    .enum(['pending', 'stored', 'ended'])
    .describe('`pending` until the set is complete and its release passes; `ended` when its preview ends.'),
  release: z
    .int()
    .min(1)
    .optional()
    .describe('Number of the release that tests the set; absent if no service changes.'),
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
          .describe('Whether the variables belonged to a removed application that was open to operators.')
      })
    )
    .describe('Variable names, grouped by who last set them and when.'),
  isAdminOnly: z.boolean().optional().describe('Whether its application is admin-only, or was when it was removed.'),
  ...secretUse.shape
})
export type VariableSet = DefinitionOf<typeof VARIABLE_SET>

/** The last access rules of an application's route. It has the name of that route, and outlives it. */
export const ACCESS_RECORD = defineKind('hivemind-route-access', {
  app,
  auth: z.string().describe('Name of the secret with its users; empty for no password.'),
  allow: z.array(z.string()).describe('Allowed networks, other than those listed in a Compose file.'),
  directives: z.array(z.string()).describe('Its directives `allow`, `deny` and `satisfy`.'),
  isOfPreview: z
    .boolean()
    .optional()
    .describe('Whether its application was a preview, in which case both are removed together.')
})

/** The capability of a deployer that may write `HOME`. */
export const HOST_PATH_HOMES = 'deployer.host-path-homes/1'

/** Where a service has data in host paths. It has the name `APP.SERVICE`, and outlives its application. */
export const HOME = defineKind('hivemind-host-paths', {
  app,
  service: z.string().describe('Name of its service.'),
  paths: z.array(z.string()).describe('The host paths that the service writes to.'),
  nodes: z
    .array(z.object({ id: z.string(), name: z.string() }))
    .describe('The nodes that have its data. Those that ran a replica last come first.')
})
export type Home = DefinitionOf<typeof HOME>

export const KINDS = [APP, RELEASE, REVISION, RUN, RELEASE_SNAPSHOT, VARIABLE_SET, ACCESS_RECORD, HOME] as const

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
