/**
 * Broadcasts of a role: the topics that it sends on, and a function for each topic that it receives.
 *
 * Each function becomes a request to the role, which the agent sends when a broadcast arrives.
 */
import { HivemindError, NAMES } from '@hivemind/base'
import * as z from 'zod'
import type { Ask } from '../definition/asks.ts'
import { errorOf } from '../errors.ts'
import type { Self } from '../state/state.ts'
import type { Context } from './context.ts'

/** Handles a broadcast. `from` is the node that sent it, which has signed it. */
export type Receive<Config, View> = (
  value: unknown, from: Self, context: Context<Config, View>
) => Promise<void> | void

/** Sends a value to all nodes on a topic. */
export type Broadcast = (topic: string, value: unknown) => Promise<void>

/** No request of a role has a name like this. */
const PREFIX = '.receive-'
export const receiveAsk = (topic: string): string => PREFIX + topic

const delivered = z.object({ value: z.unknown(), from: z.object({ id: z.string(), name: z.string() }) })

/** Adds what a role receives to its requests. @throws {HivemindError} HIVE_ROLE_MANIFEST when a topic is invalid */
export function broadcastsOf<Config, View> (
  broadcasts: readonly string[], receives: Readonly<Record<string, Receive<Config, View>>>,
  asks: Readonly<Record<string, Ask>>
): { readonly broadcasts: readonly string[], readonly asks: Readonly<Record<string, Ask>> } {
  for (const [field, names] of Object.entries({ broadcasts, receives: Object.keys(receives) })) {
    const invalid = names.find(name => !NAMES.word.pattern.test(name))
    if (invalid === undefined) continue
    throw new HivemindError(errorOf('HIVE_ROLE_MANIFEST', `${field}: ${invalid} is no topic, ${NAMES.word.expected}`))
  }
  const received = Object.entries(receives).map(([topic, receive]): [string, Ask] => [receiveAsk(topic), {
    input: delivered, reads: false,
    async answer ({ value, from }: z.output<typeof delivered>, context: Context<unknown>) {
      await receive(value, from, context as Context<Config, View>)
    }
  }])
  return { broadcasts, asks: { ...asks, ...Object.fromEntries(received) } }
}

/** The names of the requests among these that a user can send. */
export const namedAsks = (asks: Readonly<Record<string, Ask>>): readonly string[] =>
  Object.keys(asks).filter(name => !name.startsWith(PREFIX))

/** The topics among these requests. */
export const receivedTopics = (asks: Readonly<Record<string, Ask>>): string[] =>
  Object.keys(asks).filter(name => name.startsWith(PREFIX)).map(name => name.slice(PREFIX.length))

/** @param request - sends the request to the agent */
export const makeBroadcast = (
  role: string, topics: readonly string[], signal: AbortSignal, request: (input: unknown) => Promise<unknown>
): Broadcast => async (topic, value) => {
  signal.throwIfAborted()
  if (!topics.includes(topic))
    throw new HivemindError(errorOf('HIVE_ROLE_MANIFEST', `${role} does not declare topic ${topic} in "broadcasts"`))
  await request({ topic, value })
}
