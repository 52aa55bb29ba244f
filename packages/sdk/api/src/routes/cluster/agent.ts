/** The routes for the agent process itself: stop it, and get the OpenAPI document of its API. */
import * as z from 'zod'
import { one } from '../../schemas/envelope.ts'
import { reasonBody } from '../../schemas/primitive.ts'
import type { Routes } from '../../schemas/route.ts'

export const routes = {
  'agent-stop': {
    about: 'Stop this agent, as SIGTERM does. It remains a member.',
    method: 'POST',
    path: '/v1/agent/stop',
    permission: 'admin',
    needsNoVoter: true,
    body: reasonBody,
    response: one('AgentStopping', z.object({ pid: z.int() })),
    errors: []
  },

  openapi: {
    about: 'Get this API specification as OpenAPI 3.1.',
    method: 'GET',
    path: '/v1/openapi.json',
    permission: 'viewer',
    response: z.looseObject({ openapi: z.string() }),
    errors: []
  }
} as const satisfies Routes
