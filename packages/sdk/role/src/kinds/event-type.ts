/** `defineEvent`: a type of events, declared once for the log, for its producers and for its consumers. Pure. */
import type { EventAuthor } from '@hivemind/base'
import * as z from 'zod'
import type { Fields } from './kind.ts'

export interface EventOptions {
  /** Who may append it, besides the role that declares it. By default, every node and every operator may. */
  readonly needs?: EventAuthor | undefined
}

export interface EventType<Shape extends Fields = Fields, Type extends string = string> extends EventOptions {
  readonly type: Type
  /** It fills in defaults and drops unknown fields, which a later version of the producer may send. */
  readonly schema: z.ZodObject<Shape>
}

/** A payload as a consumer gets it, with its defaults. */
export type PayloadOf<Of extends EventType> = z.output<Of['schema']>
/** A payload as it may be appended. */
export type NewPayloadOf<Of extends EventType> = z.input<Of['schema']>

/**
 * Describe a type of events by the zod schemas of its fields. One role lists it in `events`, and from then on the
 * cluster checks every append. Other roles list it only in `proposes` or in a consumer.
 */
export function defineEvent<Shape extends Fields, Type extends string = string>(
  type: Type,
  fields: Shape,
  { needs, ...others }: EventOptions = {}
): EventType<Shape, Type> {
  const [unknown] = Object.keys(others) // A misspelt option must not leave the type open.
  if (unknown !== undefined) throw new TypeError(`defineEvent ${type}: the only option is "needs", found "${unknown}"`)
  if (typeof fields['safeParse'] === 'function')
    throw new TypeError(`defineEvent ${type}: expected the fields themselves, without z.object()`)
  return { type, schema: z.object(fields), needs }
}

export const isEventType = (value: unknown): value is EventType =>
  typeof Object(value).type === 'string' && typeof Object(value).schema?.safeParse === 'function'

/** Events from before release 0.1.9 have no addresses and tags. */
const node = {
  id: z.string(),
  name: z.string(),
  addresses: z.array(z.string()).optional(),
  tags: z.record(z.string(), z.string()).optional()
}

/** A node has become a member. A node that replaces another one has the same name, and a new ID. */
export const NODE_JOINED = defineEvent('node:joined', node)
/** The cluster has found a node unreachable. It remains a member. */
export const NODE_FAILED = defineEvent('node:failed', node)
/** A node that had failed is reachable again. */
export const NODE_RETURNED = defineEvent('node:returned', node)
/** A node has left, or was removed or replaced. Its ID never comes back. */
export const NODE_LEFT = defineEvent('node:left', node)
