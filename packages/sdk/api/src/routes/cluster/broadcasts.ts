/** The routes for broadcasts, which are best-effort messages to all nodes that are not stored in the log. */
import { NAMES } from '@hivemind/base'
import * as z from 'zod'
import { one } from '../../schemas/envelope.ts'
import { count, jsonValue, named, nodeId, time } from '../../schemas/primitive.ts'
import type { Routes } from '../../schemas/route.ts'

const topic = named(NAMES.word)

const sent = z.object({
  topic: z.string(),
  peers: count.meta({ description: 'Number of nodes that it was sent to directly. They forward it to the others.' })
})

const broadcast = z.object({
  topic: z.string(),
  value: z.json(),
  from: z
    .object({ id: nodeId, name: z.string() })
    .meta({ description: 'The node that sent it, according to its signature.' }),
  at: time.meta({ description: 'When it reached this node.' })
})
export type Broadcast = z.output<typeof broadcast>

export const routes = {
  'broadcast-send': {
    about: 'Send a value to all nodes on a topic. Delivery is not guaranteed.',
    method: 'POST',
    path: '/v1/broadcasts',
    permission: 'operator',
    needsNoVoter: true,
    body: z.strictObject({ topic, value: jsonValue.default(null) }),
    response: one('BroadcastSent', sent),
    errors: ['HIVE_BUSY', 'HIVE_API_TOO_LARGE']
  },

  'broadcast-watch': {
    about: 'Stream the broadcasts of a topic that reach this node.',
    method: 'GET',
    path: '/v1/broadcasts/{topic}',
    permission: 'viewer',
    params: z.strictObject({ topic }),
    response: broadcast,
    stream: { media: 'text/event-stream', row: broadcast, when: 'always' },
    errors: []
  }
} as const satisfies Routes
