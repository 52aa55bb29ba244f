/** `context.history`: reads back the events that a role has written to the log. */
import { HivemindError, NAMES } from '@hivemind/base'
import * as z from 'zod'
import type { Manifest } from '../definition/manifest.ts'
import { named } from '../definition/named.ts'
import { errorFrom } from '../errors.ts'
import type { RoleFact } from '../state/state.ts'

export interface RoleEvent {
  /** Its place in the log. */
  readonly index: number
  /** When it was written, in milliseconds since 1970. */
  readonly at: number
  readonly payload: unknown
}

/**
 * Read the latest events of a type, the oldest of them first, as far back as the log of this node reaches. One that was
 * written within the last seconds may be missing.
 *
 * @param limit - at most 1,000
 * @throws {HivemindError} HIVE_ROLE_UNDECLARED when the type is not in `proposes.events`
 */
export type EventHistory = (event: string, limit: number) => Promise<readonly RoleEvent[]>

/** Name of the request to the agent. */
export const EVENTS_REQUEST = 'events'

export const eventsRequest = z.strictObject({ event: named(NAMES.event), limit: z.int().min(1).max(1_000) })

export const makeEventHistory = (
  { name: role, proposes: { events } }: Pick<Manifest, 'name' | 'proposes'>,
  request: (name: string, input: unknown) => Promise<unknown>
): EventHistory => async (event, limit) => {
  if (events.includes(event) || events.includes('*'))
    return await request(EVENTS_REQUEST, { event, limit }) as readonly RoleEvent[]
  const message = `role ${role} does not declare ${event} in "proposes.events"`
  throw new HivemindError(errorFrom('HIVE_ROLE_UNDECLARED', message))
}

/** The answer of a test harness, from what a role has written. */
export function eventsIn (written: ReadonlyArray<{ readonly fact: RoleFact }>, input: unknown): readonly RoleEvent[] {
  const { event, limit } = eventsRequest.parse(input)
  return written.flatMap(({ fact }, at) => fact.type === 'event-appended' && fact.body.event === event
    ? [{ index: at + 1, at: 0, payload: fact.body.payload }]
    : []).slice(-limit)
}
