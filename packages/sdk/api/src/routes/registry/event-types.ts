/** The routes for the types of events that roles have declared. */
import { EVENT_AUTHORS } from '@hivemind/base'
import * as z from 'zod'
import { list, one, written } from '../../schemas/envelope.ts'
import { eventType, index, jsonValue, reasonQuery, strings } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

const byType = z.strictObject({ type: eventType })

const declaredType = z
  .object({
    type: z.string(),
    role: z.string().meta({ description: 'The role that owns it.' }),
    enabled: z.boolean().meta({
      description: 'Whether an enabled version of that role declares it. Appends are checked either way.'
    }),
    needs: z
      .enum(EVENT_AUTHORS)
      .nullable()
      .meta({
        description:
          'Who may append it besides its owner; null for every node and operator. Unless this is role, so may ' +
          'the producer tokens that name it.'
      }),
    restrictedIndex: index.nullable().meta({ description: 'Event authors are checked after this log entry.' }),
    schema: z.record(z.string(), jsonValue).meta({ description: 'Schema of its payload, in a subset of JSON Schema.' }),
    producers: strings.meta({ description: 'Enabled roles that list it among the events that they append.' }),
    consumers: strings.meta({ description: 'Enabled roles that consume it.' }),
    declaredIndex: index
  })
  .meta({ id: 'DeclaredEventType' })
export type DeclaredEventType = z.output<typeof declaredType>

export const routes = {
  'event-type-list': {
    about: 'List the declared event types.',
    method: 'GET',
    path: '/v1/event-types',
    permission: 'viewer',
    response: list('EventTypeList', declaredType),
    errors: []
  },

  'event-type-show': {
    about: 'Show a declared event type. Write a slash in its name as %2F.',
    method: 'GET',
    path: '/v1/event-types/{type}',
    permission: 'viewer',
    params: byType,
    response: one('EventType', declaredType),
    errors: ['HIVE_NOT_FOUND']
  },

  'event-type-remove': {
    about: 'Remove an event type that no enabled role declares. Events of that type are no longer checked.',
    method: 'DELETE',
    path: '/v1/event-types/{type}',
    permission: 'admin',
    params: byType,
    query: reasonQuery,
    response: one('EventTypeRemoved', written.extend({ type: z.string() }).meta({ id: 'EventTypeRemoved' })),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  }
} as const satisfies Routes
