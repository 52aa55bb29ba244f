/** The routes for the health probes of an agent, which follow those of the Kubernetes API server. */
import * as z from 'zod'
import type { Routes } from '../../schemas/route.ts'

const healthLevel = z.enum(['agent', 'data', 'control'])
export type HealthLevel = z.output<typeof healthLevel>

const healthQuery = z.strictObject({
  level: healthLevel.optional().meta({
    description: 'agent: the process; data: also its disk and state; control: also the quorum.'
  }),
  verbose: z.enum(['', '0', '1', 'false', 'true']).optional().meta({ description: 'Include successful checks.' })
})

const health = z
  .object({
    status: z.enum(['ok', 'failing']),
    level: healthLevel,
    checks: z.array(z.object({ name: z.string(), level: healthLevel, ok: z.boolean(), reason: z.string() }))
  })
  .meta({ id: 'Health' })
export type Health = z.output<typeof health>

export const routes = {
  livez: {
    about: 'Liveness probe: the process runs and responds.',
    method: 'GET',
    path: '/livez',
    permission: 'none',
    query: healthQuery,
    response: health,
    errors: []
  },

  readyz: {
    about: 'Readiness probe: the agent is a working member.',
    method: 'GET',
    path: '/readyz',
    permission: 'none',
    query: healthQuery,
    response: health,
    errors: []
  },

  healthz: {
    about: 'Health check with all results of a level; 503 when one fails.',
    method: 'GET',
    path: '/healthz',
    permission: 'viewer',
    openToMonitors: true,
    query: healthQuery,
    response: health,
    errors: []
  }
} as const satisfies Routes
