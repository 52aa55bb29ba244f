/**
 * The protocol between the agent and a role process, version 1: the messages of both sides and their schemas.
 *
 * State comes as `rows` that change what the role knows, followed by `now`, which says that they are complete as of an
 * index. An invalid message ends the process.
 */
import { LOSS_LIMITS, readScope, type TokenScope } from '@hivemind/base'
import * as z from 'zod'
import { BATCH_MAX } from '../context/writes.ts'
import { releaseReason } from '../definition/hooks.ts'
import { REPORT_MAX } from '../failures/error-report.ts'
import { manifest } from '../manifest/manifest.ts'
import { nodeNeeds } from '../manifest/node-needs.ts'
import { PERMISSIONS } from '../manifest/permissions.ts'
import { processLimits } from '../manifest/process-limits.ts'
import { resource } from '../state/resource-schema.ts'
import { consumerCall, consumerOutcome } from './consumers.ts'
import { activity } from './progress.ts'

/** Versions of this protocol that this release speaks. */
export const PROTOCOL = { min: 1, max: 1 } as const

/** Request that checks a resource before it is written. No request of a role has this name. */
export const CHECK_RESOURCE = '.check-resource'
/** Requests about a streamed answer (runner/ask-server.ts), with its number as input. */
export const NEXT_VALUES = '.next-values'
export const END_STREAM = '.end-stream'
/** Request for the commands that a role adds to `hivemind`. */
export const LIST_COMMANDS = '.commands'
/** Requests for its problems and its metrics. The answer is null while it has no view. */
export const LIST_PROBLEMS = '.problems'
export const LIST_METRICS = '.metrics'
/** With this input, `LIST_PROBLEMS` returns the problems by which an update is judged. */
export const FOR_UPDATE = 'update'
/** Request whether the role may sleep (definition/hooks.ts). The answer is its consent, or null. */
export const OFFER_SLEEP = '.offer-sleep'
export const sleepConsent = z.object({
  untilMs: z.number(),
  problems: z.unknown(),
  metrics: z.unknown(),
  saved: z.unknown().optional()
})
export type SleepConsent = z.output<typeof sleepConsent>

/** Why a role with these protocol versions cannot work with this agent; null when it can. */
export const protocolProblem = ({ min, max }: { readonly min: number; readonly max: number }): string | null =>
  min <= PROTOCOL.max && max >= PROTOCOL.min
    ? null
    : `it supports protocol ${min} to ${max}, but the agent supports ${PROTOCOL.min} to ${PROTOCOL.max}`

/** Longest line from a role: it must hold the largest event. */
export const ROLE_LINE_MAX = 1_200_000
/** Longest line from the agent: it must hold `ROWS_MAX` rows with the largest definitions. */
export const AGENT_LINE_MAX = 16 * 1024 * 1024
/** Rows in one message. */
export const ROWS_MAX = 200

const id = z.string().min(1).max(256)
const index = z.int().min(0)
const text = z.string().max(4_096)
/** An error with its stack and its causes, for the log. */
const stack = z.string().max(REPORT_MAX).optional()
const topic = z.string().max(64)
const member = z.object({
  id,
  name: id,
  addresses: z.array(text),
  reachable: z.boolean(),
  publishes: z.array(topic),
  isVoter: z.boolean().optional(),
  joinedIndex: index.optional(),
  isDraining: z.boolean().optional(),
  isPreparing: z.boolean().optional(),
  isLeaving: z.boolean().optional(),
  drainedIndex: index.optional(),
  failedIndex: index.optional(),
  failedAt: z.number().optional(),
  isStopped: z.boolean().optional(),
  isShutOut: z.boolean().optional(),
  hasData: z.boolean().optional(),
  isBehindNat: z.boolean().optional(),
  observedAddress: text.optional(),
  tags: z.record(z.string(), z.string()).optional()
})
/** The input of `CHECK_RESOURCE`. Earlier releases neither send nor read `write`. */
export const checkedResource = resource.extend({
  /** A guard also gets names that the log would refuse, so that it can say what it expects. */
  name: z.string(),
  write: z
    .object({ isAdmin: z.boolean(), isRemoval: z.boolean(), before: resource.shape.definition })
    .partial()
    .default({}),
  /** Whether the write depends on this answer, so that the role must not accept it unseen. */
  isGuard: z.boolean().default(false),
  /** The role's kinds as the log has them, with their retired fields. */
  enabledKinds: z.array(z.object({ kind: z.string(), schema: z.unknown() })).default([])
})
const feed = z.object({
  topic,
  origin: id,
  boot: index,
  seq: index,
  at: z.number(),
  facts: z.record(z.string(), z.unknown())
})
const self = z.object({ id, name: id })
const config = z.record(z.string(), z.unknown())
const error = z.object({ code: z.string().max(64), message: text, changed: z.enum(['no', 'unknown']).optional() })
const position = z.object({ index, term: index, epoch: index, txid: z.string().max(64).optional() })
const packages = z.array(id).max(64)

/** The caller on whose behalf a role acts, and the caller's reason. Both go into the entries that the role writes. */
const origin = z.object({ author: id.optional(), reason: text.optional() })
const cause = z.string().max(128)
export type Origin = z.output<typeof origin>

/** Characters that an audit record says about an ask. The longest path fits, so that no padding can hide its end. */
export const AUDITED_MAX = 5_000

/** Who sends an ask, and how. */
const askTerms = origin.extend({
  /** The caller has read access only. */
  readsOnly: z.boolean(),
  /** Another node got the request, and chose this one. */
  passedOn: z.boolean().optional(),
  /** The rights of the caller on this node. Absent for asks of the agent itself. */
  asker: z
    .object({
      permission: z.enum([...PERMISSIONS, 'deployer']),
      isLocal: z.boolean().optional(),
      isVoter: z.boolean().optional(),
      scope: z.custom<TokenScope>(value => readScope(value) !== null).optional()
    })
    .optional(),
  dryRun: z.boolean().optional(),
  /** The losses that the caller accepts. */
  accept: z.array(z.string()).readonly().optional(),
  /** This process does not hold the role, and answers because no holder does. */
  standby: z.boolean().optional()
})
export type AskTerms = z.output<typeof askTerms>

/** How old the state of the node may be. Agents before 0.1.8 do not tell. */
const stateAge = z.object({ ms: z.number().min(0), behind: z.boolean() })
export type StateAge = z.output<typeof stateAge>

const scheduleTerms = z.object({
  /** Whether they wait for an admin after a restore. */
  isOnHold: z.boolean(),
  /** The default of `catchUp`. */
  catchUp: z.boolean()
})
export type ScheduleTerms = z.output<typeof scheduleTerms>

export const fromAgent = z.discriminatedUnion('type', [
  /** Which role to load. No state follows when only the manifest is needed. */
  z.object({
    type: z.literal('begin'),
    path: text,
    /** The folder with the agent's own copies of its TypeScript files without their types, if there is one. */
    strippedPath: text.optional(),
    self,
    config,
    /** Absent when only the manifest is needed. */
    cluster: self.nullish(),
    age: stateAge.optional(),
    /** What the role has saved before it slept. */
    saved: z.unknown().optional(),
    /** These settings are only proposed, and are refused if this node cannot use them. */
    proposed: z
      .object({
        runsHere: z.boolean(),
        /** Settings of the roles that work on this node now, by name. */
        present: z.record(id, config),
        /** Settings of the roles that the cluster has. */
        enabled: z.record(id, config).optional()
      })
      .optional(),
    /** Settings to use instead when this node cannot use the new ones, and when to check these again. */
    lastGood: z.object({ config, checkAgainMs: index.min(1) }).optional()
  }),
  z.object({
    type: z.literal('rows'),
    lineage: z.string().max(64).optional(),
    capabilities: z.array(id).optional(),
    members: z.object({ put: z.array(member), drop: z.array(id) }),
    resources: z.object({ put: z.array(resource), drop: z.array(id) }),
    feeds: z.object({ put: z.array(feed), drop: z.array(z.object({ topic, origin: id })) })
  }),
  z.object({
    type: z.literal('now'),
    index,
    fence: index.min(1),
    degraded: z.boolean(),
    schedules: scheduleTerms.optional()
  }),
  /**
   * This node has confirmed with a quorum that it holds the role: it may work until then, in milliseconds since the
   * system started. Null for a role without a lease.
   */
  z.object({ type: z.literal('lease'), untilMs: z.number().nullable() }),
  /**
   * Stop all work, clean up for this reason, and answer `revoked`. `after`: the fence under which an earlier process of
   * the role has worked, which did not clean up.
   */
  z.object({
    type: z.literal('revoke'),
    reason: releaseReason.optional(),
    after: index.min(1).optional(),
    isNodeRemoved: z.boolean().optional()
  }),
  z.object({
    type: z.literal('answer'),
    id: index,
    place: position.nullable(),
    refusal: error.nullable()
  }),
  /** A request to the role, which answers with `answered`. */
  askTerms.extend({ type: z.literal('ask'), id: index, ask: z.string().max(64), input: z.unknown() }),
  z.object({ type: z.literal('ping'), id: index, age: stateAge.optional() }),
  /** The agent's time (agent-clock.ts). It comes before `begin`, and when it drifts, or a clock has stepped. */
  z.object({ type: z.literal('clock'), offsetMs: z.number() }),
  /** Run an action, and answer `acted`. Only sent while the role works, for actions of its manifest. */
  origin.extend({ type: z.literal('act'), id: index, task: id, attempt: index.min(1), action: id, input: config }),
  /** Call a consumer, and answer `consumed`. */
  z.object({ type: z.literal('consume'), call: consumerCall }),
  /** Cancel an action. Its `acted` still follows. */
  z.object({ type: z.literal('cease'), id: index }),
  /** Reconcile the present view again, since a secret has changed. */
  z.object({ type: z.literal('again') }),
  /** The answer to a `request`. */
  z.object({ type: z.literal('reply'), id: index, value: z.unknown(), refusal: error.nullable() })
])
export type FromAgent = z.output<typeof fromAgent>

const fact = z.object({ type: z.string().max(64), body: z.record(z.string(), z.unknown()) })

export const fromRole = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('hello'),
    protocol: z.object({ min: z.int(), max: z.int() }),
    manifest,
    config,
    rssBytes: index,
    /** Why it uses its last good settings instead of the new ones. */
    unusable: error.optional(),
    /** Time that the role may need to clean up after `revoke`. */
    releaseMs: index.optional(),
    /** Whether its process group must end with it. */
    endsChildren: z.boolean().optional(),
    /** How long `reconcile` may make no progress before the process is restarted. */
    stallMs: index.optional(),
    /** The kinds of shipped roles that its code has imported from the SDK. */
    importedKinds: z.array(id).max(64).readonly().optional(),
    /** Topics whose broadcasts it handles. */
    receives: z.array(id).max(64).optional(),
    /** Present if it can sleep. */
    sleep: z.object({ ignores: z.record(topic, z.array(id).readonly()) }).optional(),
    /** Asks and actions that do not say who may use them. */
    undeclared: z.array(text).optional(),
    /** Why this code is refused as a new version, although it may go on running; only with proposed settings. */
    flaw: text.optional(),
    /** Types of which the cluster would accept events that its zod refuses; only with proposed settings. */
    disagreements: z.array(z.object({ type: text, problem: text })).optional(),
    /** Memory and priority that its process needs. */
    limits: processLimits.optional(),
    /** What any node needs for it; only with proposed settings. */
    needs: nodeNeeds.optional(),
    /** System packages that it needs and this node lacks; also in each `pong`. */
    missingPackages: packages.optional()
  }),
  /** The new settings can be used now, after a restart. */
  z.object({ type: z.literal('usable') }),
  /** The code cannot be loaded, or the configuration is invalid. */
  z.object({ type: z.literal('unfit'), refusal: error }),
  z.object({ type: z.literal('reconciled'), index, ready: z.boolean() }),
  z.object({ type: z.literal('failed'), message: text, tries: index, at: text.optional(), stack }),
  z.object({ type: z.literal('health'), problem: text.nullable(), stack }),
  /** An interval or a schedule has failed, or has succeeded after a failure. `name` is its place in the definition. */
  z.object({ type: z.literal('ran'), name: z.string().max(64), problem: text.nullable(), at: text.optional(), stack }),
  z.object({ type: z.literal('report'), text }),
  z.object({
    type: z.literal('log'),
    level: z.enum(['debug', 'info', 'warn', 'error']),
    message: text,
    fields: z.record(z.string(), z.unknown()),
    stack
  }),
  /** The teardown of a preparing role has begun, and may take `TEARDOWN_MS`. */
  z.object({ type: z.literal('tearing-down') }),
  /** `problem`: what `release` has thrown. */
  z.object({ type: z.literal('revoked'), problem: text.optional() }),
  z.object({ type: z.literal('consumed'), consumer: id, outcome: consumerOutcome }),
  /** A long call of a consumer has got further. */
  z.object({ type: z.literal('consuming'), consumer: id }),
  /** A request to the agent, which answers with `reply`; context/requests.ts lists them by name. */
  origin.extend({
    type: z.literal('request'),
    id: index,
    fence: index.min(1),
    name: z.string().max(64),
    input: z.unknown()
  }),
  origin.extend({ type: z.literal('propose'), id: index, fence: index.min(1), fact, cause }),
  /** An ask that changes something begins: for the audit log. */
  origin.extend({ type: z.literal('asked'), ask: z.string().max(64), about: z.string().max(AUDITED_MAX) }),
  /** All facts of this node on a topic. */
  z.object({ type: z.literal('publish'), topic, facts: z.record(z.string(), z.unknown()) }),
  /** All observations of resources, by id. */
  z.object({ type: z.literal('observe'), seen: z.record(id, z.unknown()) }),
  /**
   * `streams`: the values follow on request (runner/ask-server.ts); with `isList`, they are one answer that is too long
   * for a line. `written`: the last write of the ask. `losses`: what a dry run has found that the ask takes away.
   */
  z.object({
    type: z.literal('answered'),
    id: index,
    value: z.unknown(),
    refusal: error
      .extend({
        notFound: z.boolean().optional(),
        isPartial: z.boolean().optional(),
        needsRoot: z.boolean().optional(),
        issue: z.object({ field: text, text }).optional(),
        losses: z.array(z.unknown()).max(LOSS_LIMITS.listedMax).readonly().optional()
      })
      .nullable(),
    streams: z.boolean().optional(),
    isList: z.boolean().optional(),
    written: position.optional(),
    losses: z.array(text).optional()
  }),
  /** `reconcilingMs`: how long the present `reconcile` has been running; 0 for none. */
  z.object({
    type: z.literal('pong'),
    id: index,
    rssBytes: index,
    reconcilingMs: z.number().optional(),
    activity: activity.optional(),
    missingPackages: packages.optional()
  }),
  z.object({
    type: z.literal('acted'),
    id: index,
    outcome: z.enum(['done', 'failed', 'interrupted']),
    result: z.unknown().nonoptional(), // `z.json()` would silently drop a key `__proto__`.
    problem: text
  })
])
export type FromRole = z.output<typeof fromRole>

const ordinal = z.tuple([index, index])
const numbering = z.union([z.object({ sequence: index }), z.object({ consumer: id, ordinal, after: ordinal })])

/** Input of the requests BATCH_REQUEST and CHECK_REQUEST. */
export const batchInput = z.object({
  facts: z
    .array(fact.extend({ cause: cause.optional(), reason: text.optional(), once: numbering.optional() }))
    .max(BATCH_MAX),
  cause
})

/** Parse a message. @returns null when it is invalid */
export const readFromRole = (value: unknown): FromRole | null => fromRole.safeParse(value).data ?? null
export const readFromAgent = (value: unknown): FromAgent | null => fromAgent.safeParse(value).data ?? null
