/** The route for the stream of changes, which tells a live view what to read again. */
import * as z from 'zod'
import { meta } from '../../schemas/envelope.ts'
import type { Routes } from '../../schemas/route.ts'

const changes = z
  .object({
    topics: z.array(z.string()).meta({
      description:
        'What has changed since the previous event: log, status, members, join-requests, roles, problems, ' +
        'resources/KIND, and, for facts that this node stores, facts/hosts and facts/TOPIC.'
    }),
    meta
  })
  .meta({ id: 'Changes' })
export type Changes = z.output<typeof changes>

export const routes = {
  'change-follow': {
    about:
      'Stream notifications of which data has changed. An event is sent immediately, after changes, and at least ' +
      'every five seconds.',
    method: 'GET',
    path: '/v1/changes',
    permission: 'viewer',
    openToDeployers: true,
    response: changes,
    stream: { media: 'text/event-stream', row: changes, when: 'always' },
    errors: []
  }
} as const satisfies Routes
