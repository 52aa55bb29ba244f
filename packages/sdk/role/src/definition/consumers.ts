/** `consumes`: the durable consumers with which a role applies events of the log, as its author writes them. */
import { HivemindError } from '@hivemind/base'
import type { z } from 'zod'
import type { Context } from '../context/context.ts'
import type { EventType, NewPayloadOf, PayloadOf } from '../kinds/event-type.ts'
import { type ManifestInput, manifestError } from '../manifest/manifest.ts'

/** An event of a client or a role that has taken effect. */
export interface LoggedEvent<Type extends string = string, Payload = unknown> {
  /** An opaque text that names this entry in this history of the log. Store it with the work. */
  readonly position: string
  readonly index: number
  readonly type: Type
  readonly payload: Payload
  /** When the leader appended it, in milliseconds since 1970. */
  readonly at: number
  readonly actor: string
}

/** The schema of the payload, by the type of the event. */
export type EventSchemas = Readonly<Record<string, z.ZodType>>

/** The events that a consumer wants: a list from `defineEvent`, or schemas by type. */
export type ConsumedEvents = readonly EventType[] | EventSchemas

type EventOfType<Of> = Of extends EventType ? LoggedEvent<Of['type'], PayloadOf<Of>> : never

/** One of the events of a consumer. Its `type` tells the type of its payload. */
export type EventOf<Events> =
  Events extends ReadonlyArray<infer Of>
    ? EventOfType<Of>
    : { [Type in keyof Events & string]: LoggedEvent<Type, z.output<Events[Type]>> }[keyof Events & string]

export interface ConsumerContext<Config = unknown, View = unknown> extends Context<Config, View> {
  /** Changes with each restore or recovery. Fences can go backwards then, so compare them only within one lineage. */
  readonly lineage: string
  /** The key for its position in a store: `ROLE/CONSUMER`, followed by `/NODE-ID` in a role for every node. */
  readonly consumer: string
  /** In `resume`: the keys of its predecessors. A store moves a row that it has under one of them to `consumer`. */
  readonly formerKeys?: readonly string[]
}

export type QueueFollowUp = <Of extends EventType>(
  type: Of,
  payload: NewPayloadOf<Of>,
  options: { readonly after: LoggedEvent }
) => void

export interface ApplyContext<Config = unknown, View = unknown> extends ConsumerContext<Config, View> {
  /** The position of the event before this batch; null for none. A store must refuse the batch if it has another. */
  readonly previous: string | null
  /**
   * With `after`, queue a follow-up of that event, which is appended exactly once. An event must get the same
   * follow-ups, in the same order, each time that it is delivered.
   */
  readonly append: QueueFollowUp & Context<Config, View>['append']
  /**
   * Append the queued follow-ups. Only a hand-written store calls this, once, right before it commits.
   *
   * @returns what it must save with the position, and return from `resume` as `followUp`
   */
  readonly flush: () => Promise<string | null>
}

/** The position of the last event in a store, or null if it has none; with follow-ups, also what `flush` returned. */
export type Stored = string | null | { readonly position: string | null; readonly followUp: string | null }

export interface Consumer<Config = unknown, Events = EventSchemas, View = unknown> {
  readonly events: Events & NoInfer<ConsumedEvents>
  /** Start with the oldest event that the log keeps. By default, a new consumer gets only later events. */
  readonly from?: 'oldest'
  /** The consumer whose work this one continues, as `ROLE/CONSUMER`. A rename within a role does not need it. */
  readonly formerly?: `${string}/${string}`
  /**
   * Store the fence and read the stored position, in one transaction. With it, each event is applied exactly once. It
   * is called at each start and after every failed `apply`, because the answer to a commit can be lost.
   */
  readonly resume?: (context: ConsumerContext<Config, View>) => Promise<Stored> | Stored
  /** Also call `resume` after ten seconds without events, to notice a store that has lost its latest work. */
  readonly recheck?: boolean
  /** Set by `inPostgres` and `inSqlite`. Without `initialPosition`, they cannot continue the work of other code. */
  readonly startsEmpty?: boolean
  /** Apply one or more events, in the order of the log. If it throws, they are delivered again. */
  readonly apply: (
    events: readonly [EventOf<Events>, ...Array<EventOf<Events>>],
    context: ApplyContext<Config, View>
  ) => unknown
}

/** A consumer without a store, for effects that cannot be undone. */
export interface EachConsumer<Config = unknown, Events = EventSchemas, View = unknown>
  extends Pick<Consumer<Config, Events, View>, 'events' | 'from' | 'formerly'> {
  /**
   * Handle one event. It is done when this has returned and its follow-ups are in the log. An error, an update or a
   * crash repeats only this event.
   */
  readonly each: (event: EventOf<Events>, context: ApplyContext<Config, View>) => unknown
  readonly apply?: never
  readonly resume?: never
  readonly recheck?: never
  readonly startsEmpty?: never
}

export type AnyConsumer<Config = unknown, Events = EventSchemas, View = unknown> =
  (Consumer<Config, Events, View> & { readonly each?: never }) | EachConsumer<Config, Events, View>

/** A consumer as the runner uses it. One with `each` has got an `apply` that calls it. */
export type PreparedConsumer = Consumer & Partial<Pick<EachConsumer, 'each'>>
export type Consumers = Readonly<Record<string, PreparedConsumer>>
export type GivenConsumers = Readonly<Record<string, { readonly events: ConsumedEvents }>>

/**
 * Give each consumer its schemas by type, and an `apply`. `manifestConsumers` reports whatever else is wrong with it.
 *
 * @throws {HivemindError} HIVE_ROLE_MANIFEST
 */
export const prepareConsumers = (given: GivenConsumers): Consumers =>
  Object.fromEntries(Object.entries(given).map(([name, consumer]) => [name, withApply(name, withSchemas(consumer))]))

function withSchemas(consumer: GivenConsumers[string]): PreparedConsumer {
  const listed: unknown = consumer?.events
  if (!Array.isArray(listed)) return consumer as PreparedConsumer
  return { ...consumer, events: Object.fromEntries(listed.map(one => [one?.type, one?.schema])) } as PreparedConsumer
}

function withApply(name: string, consumer: PreparedConsumer): PreparedConsumer {
  const each = consumer?.each
  if (each === undefined) return consumer
  if (typeof each !== 'function' || (consumer.apply ?? consumer.resume) !== undefined)
    throw new HivemindError(manifestError(`consumes.${name}.each: expected a function, and neither apply nor resume`))
  return {
    ...consumer,
    async apply(events, context) {
      for (const event of events) await each(event, context)
    }
  }
}

/**
 * The consumers as the manifest has them. The field is left out where there are none, as in stored manifests.
 *
 * @throws {HivemindError} HIVE_ROLE_MANIFEST with the name of the invalid field
 */
export function manifestConsumers(
  consumers: Consumers,
  { name: role, holders, degraded }: Pick<ManifestInput, 'name' | 'holders' | 'degraded'>
): Pick<ManifestInput, 'consumes'> {
  const consumes = Object.entries(consumers).map(([name, consumer]) => {
    const problem = consumerProblem(Object(consumer), `${role}/${name}`)
    if (problem !== null) throw new HivemindError(manifestError(`consumes.${name}.${problem}`))
    const { events, from = 'now' as const, resume, recheck, startsEmpty, each, formerly } = consumer
    return {
      name,
      events: Object.keys(events),
      from,
      resumes: resume !== undefined,
      ...(recheck && { rechecks: recheck }),
      ...(startsEmpty !== undefined && { startsEmpty }),
      ...(each !== undefined && { each: true as const }),
      ...(formerly !== undefined && { formerly })
    }
  })
  if (consumes.length === 0) return {}
  if (holders === 'every') return { consumes }
  if (holders !== 'one' && holders !== 1)
    throw new HivemindError(manifestError('holders: a role with consumers needs "one" or "every"'))
  if (degraded === 'continue')
    throw new HivemindError(manifestError('degraded: a role with consumers and one holder needs "stop"'))
  return { consumes }
}

/** @param path - `ROLE/CONSUMER` */
function consumerProblem({ formerly, ...consumer }: PreparedConsumer, path: string): string | null {
  const { events, from: _from, startsEmpty: _startsEmpty, resume, recheck, apply, each: _each, ...others } = consumer
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) return `${unknown}: expected only events, from, formerly, resume, recheck, apply and each`
  if (formerly === path) return 'formerly: expected the name of another consumer'
  if (typeof apply !== 'function') return 'apply: expected a function, or "each" instead'
  if (resume !== undefined && typeof resume !== 'function') return 'resume: expected a function'
  if (recheck && resume === undefined) return 'recheck: can only be used together with resume'
  const schemas = Object.values(events ?? {})
  const areSchemas = schemas.length > 0 && schemas.every(schema => typeof schema?.safeParse === 'function')
  return areSchemas ? null : 'events: expected a zod schema for each type of event, or a list from defineEvent'
}
