/** `consumes`: the durable consumers with which a role applies events of the log, as its author writes them. */
import { HivemindError } from '@hivemind/base'
import type { z } from 'zod'
import type { Context } from '../context/context.ts'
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

/** One of the declared events. Its `type` tells the type of its payload. */
export type EventOf<Events extends EventSchemas> = {
  [Type in keyof Events & string]: LoggedEvent<Type, z.output<Events[Type]>>
}[keyof Events & string]

export interface ConsumerContext<Config = unknown, View = unknown> extends Context<Config, View> {
  /** Changes with each restore or recovery. Fences can go backwards then, so compare them only within one lineage. */
  readonly lineage: string
}

export interface Consumer<Config = unknown, Events extends EventSchemas = EventSchemas, View = unknown> {
  readonly events: Events
  /** Start with the oldest event that the log keeps. By default, a new consumer gets only later events. */
  readonly from?: 'oldest'
  /**
   * Store the fence and read the stored position, in one transaction. With it, each event is applied exactly once. It
   * is called at each start and after every failed `apply`, because the answer to a commit can be lost.
   *
   * @returns the position of the last event that the store has, or null if it has none
   */
  readonly resume?: (context: ConsumerContext<Config, View>) => Promise<string | null> | string | null
  /** Apply one or more events, in the order of the log. If it throws, they are delivered again. */
  readonly apply: (
    events: readonly [EventOf<Events>, ...Array<EventOf<Events>>], context: ConsumerContext<Config, View>
  ) => unknown
}

export type Consumers = Readonly<Record<string, Consumer>>

/**
 * The consumers as the manifest has them. Agents up to 0.1.5 refuse a manifest with this field, which keeps them from
 * running the role without its consumers. So it is left out where there are none.
 *
 * @throws {HivemindError} HIVE_ROLE_MANIFEST with the name of the invalid field
 */
export function manifestConsumers (
  consumers: Consumers, { holders, degraded }: Pick<ManifestInput, 'holders' | 'degraded'>
): Pick<ManifestInput, 'consumes'> {
  const consumes = Object.entries(consumers).map(([name, consumer]) => {
    const problem = consumerProblem(Object(consumer))
    if (problem !== null) throw new HivemindError(manifestError(`consumes.${name}.${problem}`))
    const { events, from = 'now' as const, resume } = consumer
    return { name, events: Object.keys(events), from, resumes: resume !== undefined }
  })
  if (consumes.length === 0) return {}
  if (holders === 'every') return { consumes }
  if (holders !== 'one' && holders !== 1)
    throw new HivemindError(manifestError('holders: a role with consumers needs "one" or "every"'))
  if (degraded === 'continue')
    throw new HivemindError(manifestError('degraded: a role with consumers and one holder needs "stop"'))
  return { consumes }
}

function consumerProblem ({ events, from: _from, resume, apply, ...others }: Consumer): string | null {
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) return `${unknown}: expected only events, from, resume and apply`
  if (typeof apply !== 'function') return 'apply: expected a function'
  if (resume !== undefined && typeof resume !== 'function') return 'resume: expected a function'
  const schemas = Object.values(events ?? {})
  const areSchemas = schemas.length > 0 && schemas.every(schema => typeof schema?.safeParse === 'function')
  return areSchemas ? null : 'events: expected a zod schema for each type of event'
}
