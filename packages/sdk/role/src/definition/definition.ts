/** `defineRole`: types and checks a role as its author writes it, and turns it into the form that the runner uses. */
import { type ErrorDetails, HivemindError, isNodeEventType } from '@hivemind/base'
import * as z from 'zod'
import type { ActionContext, Context } from '../context/context.ts'
import { errorOf } from '../errors.ts'
import { defaultsOf } from '../kinds/defaults.ts'
import type { EventType } from '../kinds/event-type.ts'
import type { Kind } from '../kinds/kind.ts'
import { usesText } from '../kinds/text.ts'
import type { WatchedRow } from '../kinds/typed-rows.ts'
import {
  describeIssue,
  type Manifest,
  type ManifestInput,
  manifestError,
  type PublishedTopics,
  readManifest,
  topicsOf
} from '../manifest/manifest.ts'
import type { RolePort, SystemPackages } from '../manifest/node-needs.ts'
import { permissionProblem } from '../manifest/permissions.ts'
import { limitsOf, type ProcessLimits, stallLimitOf } from '../manifest/process-limits.ts'
import type { ProcessInput } from '../manifest/process-template.ts'
import type { Metric } from '../monitoring/metrics.ts'
import type { Problem } from '../monitoring/problems.ts'
import type { ResourceRow, RoleState, Self } from '../state/state.ts'
import type { StateTracker } from '../state/state-tracker.ts'
import { type Ask, broadcastsOf, type Receive } from './asks.ts'
import { type CommandInput, type RoleCommand, readCommands } from './commands.ts'
import {
  type AnyConsumer,
  type Consumers,
  type EventSchemas,
  type GivenConsumers,
  manifestConsumers,
  prepareConsumers
} from './consumers.ts'
import { manifestEvents, typedEvents } from './events.ts'
import {
  type Action,
  type AnyAction,
  manifestAction,
  persistently,
  type Release,
  type ReleaseDetails,
  type ReleaseReason,
  type ResourceVerdict,
  type ResourceWrite,
  releaseOf,
  runAction,
  type Sleep,
  sleepOf
} from './hooks.ts'
import { checkingKinds, type KindParts, manifestKinds, stateReader, typedKinds } from './kinds.ts'
import { type Losses, lossesAsk } from './losses.ts'
import { type Program, type ProgramInput, separatePrograms } from './program.ts'
import { shippedImports } from './shipped-imports.ts'
import { type Interval, LAST_RUN_KIND, type Schedule, type TimedWork, timedWorkOf } from './timed-work.ts'

/** Where settings are checked, and for what. */
export interface ConfigCheck<Config> {
  readonly self: Self
  /** Whether the role may run on this node. If not, files and addresses of this node do not matter. */
  readonly runsHere: boolean
  /** Settings with which the role was last ready on this node, so it may use those ports itself; otherwise null. */
  readonly present: Config | null
  /**
   * The settings that the cluster has stored, or null if the role is not enabled. It is given only before settings are
   * written, so a check can refuse a new value and still accept a stored one.
   */
  readonly stored?: Config | null
}

type Inputs = Readonly<Record<string, z.ZodType<Readonly<Record<string, unknown>>>>>
/** The compiler checks a store last, so its events are still unknown when those of the other consumers are inferred. */
type EventsByConsumer = Readonly<Record<string, unknown>>
type SchemasByConsumer = Readonly<Record<string, EventSchemas>>

/** A state for `hivemind role test`. */
export interface Sample {
  readonly config?: Readonly<Record<string, unknown>>
  /** Values of the secrets that the role reads, by name. */
  readonly secrets?: Readonly<Record<string, string | Uint8Array>>
  readonly state: Partial<Omit<RoleState, 'self'>>
  /** Events for its consumers. They are really applied, so `config` must name an empty store for tests. */
  readonly events?: ReadonlyArray<{ readonly type: string; readonly payload: unknown }>
}

type Collector<Config, View, Item> = (context: Context<Config, View>) => Promise<readonly Item[]> | readonly Item[]

type PlainParts = Omit<
  ManifestInput,
  'actions' | 'consumes' | 'events' | 'sdk' | 'processes' | 'publishes' | 'feedKiB' | keyof KindParts
>

export interface RoleDefinition<
  Schema extends z.ZodType<Readonly<Record<string, unknown>>>,
  View,
  Actions extends Inputs = Inputs,
  Events extends EventsByConsumer = SchemasByConsumer,
  Watched extends Kind | string = string
> extends PlainParts,
    KindParts<Watched> {
  /** Schema of its configuration. A field without a default must be set when the role is enabled. */
  readonly config?: Schema
  /**
   * Check settings beyond their schema: whether a key file can be read, or an address belongs to the node. It runs
   * before they are written to the log, and again on each node that starts the role. A node that cannot use new
   * settings keeps the last good ones. It must change nothing.
   *
   * @returns what is wrong and how to correct it, or null
   */
  readonly checkConfig?: (
    config: z.output<Schema>,
    node: ConfigCheck<z.output<Schema>>
  ) => Promise<string | null> | string | null
  /** More settings for a cluster that enables the role for the first time. Others keep the defaults of the schema. */
  readonly initialConfig?: (config: z.output<Schema>) => Readonly<Record<string, unknown>>
  /**
   * Check a resource before it is created or changed, if its kind is in `watches`. It must be quick and change nothing.
   *
   * @param view - the present view, to compare it with others
   */
  readonly checkResource?: (
    resource: WatchedRow<Watched>,
    view: NoInfer<View>,
    config: z.output<Schema>,
    write: ResourceWrite
  ) => ResourceVerdict
  /** Say what a change would take away, given the present view and settings. It must be pure; viewers can ask it. */
  readonly losses?: Losses<z.output<Schema>, NoInfer<View>>
  /** Select the part of the state that matters. It must be pure, and return JSON. By default the view is null. */
  readonly select?: (state: RoleState<WatchedRow<Watched>>, config: z.output<Schema>) => View
  /**
   * Make the managed system match the view. It is called with each new view, after a failure, and at every start, so it
   * must be idempotent.
   */
  readonly reconcile?: (view: View, context: Context<z.output<Schema>, NoInfer<View>>) => Promise<void> | void
  /**
   * Clean up when this node stops working for the role. It is called when `reconcile` and all actions have ended, or,
   * if the process or the agent was down, in a process that is started for it. Writes are refused if another node holds
   * the role, or none, except while the node is leaving. With `removed`, it is called again until it does not throw.
   */
  readonly release?: (
    reason: ReleaseReason,
    context: Context<z.output<Schema>, NoInfer<View>>,
    details: ReleaseDetails
  ) => Promise<void> | void
  /**
   * Time limit of `release`, 5,000 by default and at most 20,000. Then its signal is aborted and the process killed.
   */
  readonly releaseMs?: number
  /**
   * How long `reconcile` or a call of a consumer may run without progress (see `context.progress`) before the process
   * is restarted: from 5,000 to a day. Without it, such a role is only reported.
   */
  readonly stallMs?: number
  /**
   * Memory that its process may use, in MiB: 512 by default, at least 128. Half of it is for JavaScript objects. The
   * process is killed when it uses more.
   */
  readonly memoryMiB?: number
  /** How far its CPU priority is below that of the agent: a nice value from 0 to 19, 5 by default. */
  readonly nice?: number
  /** Whether its child processes end with it, unless they are detached. Those of a role with a lease always do. */
  readonly endsChildren?: boolean
  /** Lets it give up its process while it has nothing to do. */
  readonly sleep?: Sleep<z.output<Schema>, NoInfer<View>>
  /** Readiness check, run after each `reconcile`. By default a role is ready after the first success. */
  readonly ready?: (context: Context<z.output<Schema>, NoInfer<View>>) => Promise<boolean> | boolean
  /** Whether work that `reconcile` has left for later, such as a delayed reload, is not done. Commands wait for it. */
  readonly pending?: () => boolean
  /** Health check, run every ten seconds. @returns a problem, or null */
  readonly health?: (context: Context<z.output<Schema>, NoInfer<View>>) => Promise<string | null> | string | null
  /**
   * All that is wrong now with what it manages. It is called every five seconds, and must return within two. A problem
   * is shown when it has lasted ten seconds.
   */
  readonly problems?: Collector<z.output<Schema>, NoInfer<View>, Problem>
  /** Its metrics on this node, made with `gauge`, `counter` and `histogram`. It is called for each scrape. */
  readonly metrics?: Collector<z.output<Schema>, NoInfer<View>, Metric>
  /** Work at intervals, by name, such as statistics. */
  readonly every?: Readonly<Record<string, Interval<z.output<Schema>, NoInfer<View>>>>
  /** Work at times of the day, by name, such as a backup. */
  readonly schedules?: Readonly<Record<string, Schedule<z.output<Schema>, NoInfer<View>>>>
  /** Requests that it answers, by name: `hivemind role ask`. Answers are JSON. */
  readonly asks?: Readonly<Record<string, Ask<NoInfer<z.output<Schema>>, NoInfer<View>>>>
  /**
   * Topics on which it publishes facts. Each node may publish 32 KiB and 256 facts on a topic, or up to 1,024 KiB and
   * 8,192 facts if the topic declares it: `{ stats: { kiB: 1024 } }`.
   */
  readonly publishes?: PublishedTopics
  /** Topics on which it sends broadcasts. */
  readonly broadcasts?: readonly string[]
  /**
   * Handle broadcasts, by topic, in parallel with everything else. They may be lost, so use them for hints only.
   */
  readonly receives?: Readonly<Record<string, Receive<z.output<Schema>, NoInfer<View>>>>
  /** Commands that it adds to the command line, by name: `hivemind ROLE NAME`. Each sends one of its asks. */
  readonly commands?: Readonly<Record<string, CommandInput>>
  /** Types from `defineEvent` that it declares to the cluster, which then checks every append. It may append them. */
  readonly events?: readonly EventType[]
  /** Durable consumers of events, by name. They start after the first `reconcile`, and run in parallel with it. */
  readonly consumes?: { readonly [Name in keyof Events]: AnyConsumer<z.output<Schema>, Events[Name], NoInfer<View>> }
  /** Actions for tasks, by name. An action runs in parallel with `reconcile`. */
  readonly actions?: { readonly [Name in keyof Actions]: Action<z.output<Schema>, Actions[Name], NoInfer<View>> }
  /**
   * Its processes by name: templates for `hivemind process add`, or with `lifetime: 'role'` programs that the role
   * itself runs, with `context.process(name)`.
   */
  readonly processes?: Readonly<Record<string, ProcessInput | ProgramInput<z.output<Schema>>>>
  /** Debian's packages that it needs, each with a program or path that it installs: `{ nginx: '/usr/sbin/nginx' }`. */
  readonly systemPackages?: SystemPackages
  /** Ports on which it listens. Machines that the cluster creates open them, and are ready when they answer. */
  readonly ports?: (config: z.output<Schema>) => readonly RolePort[]
  /** States for `hivemind role test`; by default an empty one. */
  readonly samples?: readonly Sample[]
}

/** A role with a large state: instead of `select`, a tracker gets the changes, so that each costs what it touches. */
export interface TrackingRoleDefinition<
  Schema extends z.ZodType<Readonly<Record<string, unknown>>>,
  View,
  Actions extends Inputs = Inputs,
  Events extends EventsByConsumer = SchemasByConsumer,
  Watched extends Kind | string = string
> extends Omit<RoleDefinition<Schema, View, Actions, Events, Watched>, 'select'> {
  readonly track: (config: z.output<Schema>) => StateTracker<View>
  readonly select?: undefined
}

/** A role as the runner uses it. It may come from another version of this package, so its fields must not change. */
export interface Role {
  readonly manifest: Manifest
  readonly readConfig: (
    raw: unknown
  ) => { readonly config: Readonly<Record<string, unknown>> } | { readonly refusal: ErrorDetails }
  /** Absent for roles whose settings need no check beyond their schema, and those of earlier releases. */
  readonly checkConfig?: (config: unknown, node: ConfigCheck<unknown>) => Promise<string | null>
  readonly initialConfig?: (config: unknown) => Readonly<Record<string, unknown>>
  readonly checkResource?: (
    resource: ResourceRow,
    view: unknown,
    config: unknown,
    write?: ResourceWrite
  ) => ResourceVerdict
  readonly losses?: Losses
  readonly select: (state: RoleState, config: unknown) => unknown
  /** Absent for roles that select their view from the whole state. */
  readonly track?: (config: unknown) => StateTracker<unknown>
  readonly reconcile: (view: unknown, context: Context<unknown>) => Promise<void>
  readonly ready: (context: Context<unknown>) => Promise<boolean>
  /** The hooks above that the author left out, and that are defaults. Absent in roles of earlier releases. */
  readonly omitted?: readonly LoopHook[]
  readonly pending?: (() => boolean) | undefined
  readonly health: ((context: Context<unknown>) => Promise<string | null>) | null
  readonly problems?: Collector<never, never, Problem> | undefined
  readonly metrics?: Collector<never, never, Metric> | undefined
  /** Absent for roles that clean up nothing, and those of earlier versions of this package. */
  readonly release?: Release
  /** Absent for roles of earlier versions of this package. */
  readonly limits?: ProcessLimits
  readonly endsChildren?: true
  /** Absent for roles that are never restarted for a lack of progress. */
  readonly stallMs?: number
  /** Absent for roles without `every` or `schedules`, and those of earlier versions of this package. */
  readonly timedWork?: readonly TimedWork[]
  /** Absent for roles that keep their process. */
  readonly sleep?: Sleep
  readonly asks: Readonly<Record<string, Ask>>
  /** Topics on which it sends broadcasts. Absent in roles of earlier releases. */
  readonly broadcasts?: readonly string[]
  /** Absent in roles of earlier releases. */
  readonly consumers?: Consumers
  /** The kinds from `defineKind` that it reads, by name. Absent in roles of earlier releases. */
  readonly typedKinds?: ReadonlyMap<string, Kind>
  /** The kinds of shipped roles that it has from the SDK. Absent in roles of earlier releases. */
  readonly importedKinds?: readonly string[]
  /** The types from `defineEvent` that it names, by name. Absent in roles of earlier releases. */
  readonly typedEvents?: ReadonlyMap<string, EventType>
  /** Absent for roles that run none. */
  readonly programs?: Readonly<Record<string, Program>>
  /** Absent for roles without commands. */
  readonly commands?: readonly RoleCommand[]
  /** Absent in roles of earlier releases, as is `configSchema`. */
  readonly systemPackages?: SystemPackages
  readonly configSchema?: z.ZodType
  readonly ports?: ((config: never) => readonly RolePort[]) | undefined
  /** Run an action. @throws {HivemindError} HIVE_ROLE_ACTION for an unknown action or invalid input */
  readonly act: (action: string, input: unknown, context: ActionContext<unknown>) => Promise<unknown>
  readonly samples: readonly Sample[]
}

/** Marks a role, even one that was defined with another copy of this package. */
const MARK = 'hivemind-role/1'

/**
 * Define a role. The module must export the result.
 *
 * @throws {HivemindError} HIVE_ROLE_MANIFEST with the name of the invalid field
 */
export function defineRole<
  Schema extends z.ZodType<Readonly<Record<string, unknown>>>,
  View,
  Actions extends Inputs = Record<never, never>,
  Events extends EventsByConsumer = Record<never, never>,
  const Watched extends Kind | string = string
>(
  definition:
    | RoleDefinition<Schema, View, Actions, Events, Watched>
    | TrackingRoleDefinition<Schema, View, Actions, Events, Watched>
): Role & { readonly mark: typeof MARK } {
  checkDefinition(definition)
  const {
    config: schema = z.object({}),
    checkConfig,
    checkResource,
    initialConfig,
    select,
    track,
    reconcile,
    ready,
    health,
    asks = {},
    events = [],
    commands = {},
    samples = [{ state: {} }],
    actions,
    processes = {},
    release,
    releaseMs,
    every = {},
    schedules = {},
    memoryMiB,
    nice,
    publishes,
    broadcasts = [],
    receives = {},
    systemPackages = {},
    problems,
    metrics,
    ports,
    sleep,
    pending,
    endsChildren,
    stallMs,
    losses,
    consumes,
    ...rest
  } = { track: undefined, ...definition }
  const actionsByName = new Map(Object.entries(actions ?? {}) as Array<[string, AnyAction]>)
  const { templates, ...programs } = separatePrograms(processes, definition)
  const givenConsumers = (consumes ?? {}) as GivenConsumers
  const consumers = prepareConsumers(givenConsumers)
  const eventTypes = typedEvents({ ...definition, consumes: givenConsumers })
  const converted = { schedules, events, eventTypes, publishes, actionsByName, templates, consumers }
  const manifest = manifestOf(rest, converted, eventTypes.size > 0 || needsLaterSdk(definition, consumers))
  const kinds = typedKinds(rest)
  const imported = shippedImports({ ...rest, events }, eventTypes)
  if (usesText(kinds, eventTypes) || imported.kinds.length + imported.events.length > 0) manifest.sdk = '0.1.8'
  const checkByKinds = checkingKinds(kinds, checkResource as Role['checkResource'])
  const checks = checksOf({ checkConfig, checkResource: checkByKinds, initialConfig, losses })
  const ownAsks = lossesAsk(checks, schema, defaultsOf(manifest.kinds))
  const stores = Object.values(consumers).filter(({ recheck }) => recheck)
  return {
    mark: MARK,
    manifest,
    samples,
    systemPackages,
    configSchema: schema,
    problems,
    metrics,
    ports,
    consumers,
    typedKinds: kinds,
    importedKinds: imported.kinds,
    typedEvents: eventTypes,
    commands: readCommands(commands, asks as Role['asks']),
    ...broadcastsOf(broadcasts, receives, { ...(asks as Role['asks']), ...ownAsks }),
    readConfig: configReader(manifest.name, schema),
    ...checks,
    ...reconcileLoopOf({ select, track, reconcile, ready, health }, stateReader(kinds), manifest),
    ...(pending !== undefined && { pending }),
    ...(endsChildren === true && { endsChildren }),
    ...stallLimitOf(stallMs),
    ...releaseOf(release, releaseMs),
    timedWork: timedWorkOf(every, schedules),
    limits: limitsOf({ memoryMiB, nice }),
    ...programs,
    ...sleepOf(sleep, { processes: programs.programs, receives, schedules, health, stores }),
    act: async (name, input, context) => await runAction(actionsByName.get(name), name, input, context)
  }
}

/** The parts of a definition that have another form in its manifest. */
interface ConvertedParts {
  readonly schedules: Readonly<Record<string, { readonly catchUp?: boolean }>>
  readonly events: readonly EventType[]
  readonly eventTypes: ReadonlyMap<string, EventType>
  readonly publishes: PublishedTopics | undefined
  readonly actionsByName: ReadonlyMap<string, AnyAction>
  readonly templates: ReadonlyArray<ProcessInput & { readonly name: string }>
  readonly consumers: Consumers
}

/** @throws {HivemindError} HIVE_ROLE_MANIFEST */
function manifestOf(
  rest: PlainParts & KindParts,
  { schedules, events, eventTypes, publishes, actionsByName, templates, consumers }: ConvertedParts,
  hasLaterFeatures: boolean
): Manifest {
  const plain = withLastRuns({ ...rest, ...manifestKinds(rest) }, schedules)
  const manifest = readManifest({
    ...plain,
    ...manifestEvents(eventTypes, events, plain.proposes),
    ...topicsOf(publishes),
    actions: [...actionsByName].map(manifestAction),
    processes: templates,
    ...manifestConsumers(consumers, rest),
    ...(hasLaterFeatures && { sdk: '0.1.7' })
  })
  if ('code' in manifest) throw new HivemindError(manifest)
  return manifest
}

function configReader(name: string, schema: z.ZodType<Readonly<Record<string, unknown>>>): Role['readConfig'] {
  return raw => {
    const read = schema.safeParse(raw)
    if (read.success) return { config: read.data }
    return { refusal: errorOf('HIVE_ROLE_CONFIG', `${name}: ${describeIssue(read.error)}`) }
  }
}

type LoopHook = 'select' | 'track' | 'reconcile' | 'ready' | 'health'

/** The hooks that lead from the state to a ready and healthy role, with defaults for those that the author left out. */
function reconcileLoopOf(
  hooks: Readonly<Record<LoopHook, unknown>>,
  readState: (state: RoleState) => RoleState,
  { prepares }: Manifest
): Pick<Role, LoopHook | 'omitted'> {
  const { select, track, reconcile, ready, health } = hooks as { readonly [Name in LoopHook]?: NonNullable<Role[Name]> }
  const isReady: Role['ready'] = async context => ready === undefined || (await ready(context))
  return {
    omitted: (Object.keys(hooks) as LoopHook[]).filter(name => hooks[name] === undefined),
    select: (state, config) => select?.(readState(state), config) ?? null,
    ...(track === undefined ? {} : { track: (config: unknown) => track(config) }),
    reconcile: async (view, context) => {
      await reconcile?.(view, context)
    },
    ready: prepares ? persistently(isReady) : isReady,
    health: health === undefined ? null : async context => await health(context)
  }
}

/** Whether a definition has or lacks something that the SDK of 0.1.6 would refuse. */
function needsLaterSdk({ config, select, track, reconcile, events }: Parts, consumers: Consumers): boolean {
  return (
    [config, track ?? select, reconcile].includes(undefined) ||
    events !== undefined ||
    Object.values(consumers).some(
      one => 'recheck' in one || 'each' in one || Object.keys(one.events).some(isNodeEventType)
    )
  )
}

/**
 * Schedules that catch up write when they ran last, unless each node remembers it for itself. A schedule without
 * `catchUp` declares the kind in either case, because that tells the agent that this version has the new default.
 */
function withLastRuns<Input extends Pick<ManifestInput, 'holders' | 'proposes'>>(
  input: Input,
  schedules: ConvertedParts['schedules']
): Input {
  const { holders, proposes = {} } = input
  if (!Object.values(schedules).some(({ catchUp }) => catchUp === undefined || (catchUp && holders !== 'every')))
    return input
  return { ...input, proposes: { ...proposes, resources: [...(proposes.resources ?? []), LAST_RUN_KIND] } }
}

type Checks = Pick<Role, 'checkConfig' | 'checkResource' | 'initialConfig' | 'losses'>

/** The runner passes the settings and the view that the role made itself. */
const checksOf = ({
  checkConfig,
  checkResource,
  initialConfig,
  losses
}: Readonly<Record<keyof Checks, unknown>>): Checks => ({
  ...(checkConfig === undefined
    ? {}
    : {
        checkConfig: async (config, node) => await (checkConfig as NonNullable<Checks['checkConfig']>)(config, node)
      }),
  ...(checkResource === undefined
    ? {}
    : {
        checkResource: (resource, view, config, write = {}) =>
          (checkResource as NonNullable<Checks['checkResource']>)(resource, view, config, write)
      }),
  ...(losses === undefined ? {} : { losses: losses as Losses }),
  ...(initialConfig === undefined ? {} : { initialConfig: initialConfig as NonNullable<Checks['initialConfig']> })
})

/** Find the role that a module exports under any name. @returns HIVE_ROLE_LOAD when there is none, or several */
export function roleIn(module: object, where: string): Role | ErrorDetails {
  const found = [...new Set(Object.values(module))].filter(isRole)
  const [role] = found
  if (role !== undefined && found.length === 1) return role
  return errorOf('HIVE_ROLE_LOAD', `${where} exports ${found.length} roles, expected one made by defineRole`)
}

const isRole = (value: unknown): value is Role =>
  typeof value === 'object' && value !== null && (value as { readonly mark?: unknown }).mark === MARK

interface Parts {
  readonly config?: unknown
  readonly select?: unknown
  readonly track?: unknown
  readonly reconcile?: unknown
  readonly watches?: unknown
  readonly prepares?: unknown
  readonly holders?: unknown
  readonly ready?: unknown
  readonly events?: unknown
  readonly asks?: Readonly<Record<string, Parameters<typeof permissionProblem>[0]>>
}

/** @throws {HivemindError} HIVE_ROLE_MANIFEST with the field that is missing or of another type */
function checkDefinition(definition: Parts | undefined): void {
  const problem = problemOf(definition ?? {})
  if (problem !== null) throw new HivemindError(manifestError(problem))
}

function problemOf({
  config,
  select,
  track,
  reconcile,
  watches,
  prepares,
  holders,
  ready,
  asks = {}
}: Parts): string | null {
  if (prepares === true && holders !== 'every') return "prepares: expected holders: 'every'"
  if (prepares === true && typeof ready !== 'function')
    return 'ready: expected a function in a role that prepares nodes'
  if (config !== undefined && typeof Object(config).safeParse !== 'function')
    return 'config: expected a zod schema, such as z.object({ port: z.int() })'
  if (reconcile !== undefined && typeof reconcile !== 'function') return 'reconcile: expected a function'
  for (const [name, ask] of Object.entries(asks)) {
    const problem = permissionProblem(ask)
    if (problem !== null) return `asks.${name}.${problem}`
  }
  if ((track ?? select) === undefined) {
    const isDeaf = reconcile !== undefined && watches !== undefined
    return isDeaf ? 'select: expected a function, or reconcile would never see what the role watches' : null
  }
  return typeof (track ?? select) === 'function' ? null : 'select: expected a function, or "track"'
}
