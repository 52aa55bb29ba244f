import * as z from 'zod'
import type { RouteContract } from '../contract.ts'
import { METRICS_MEDIA } from '../paths.ts'
import { one, written } from '../schemas/envelope.ts'
import { health } from '../schemas/health.ts'
import { changes, endedProblemList, problemList, serviceList, targetGroup, usageList } from '../schemas/monitoring.ts'
import { found, waits } from './route-errors.ts'

export const monitoringContract = {
  'change-follow': {
    about: 'Stream what to read again. An event comes at once, after changes, and at least every five seconds.',
    response: changes,
    stream: { media: 'text/event-stream', row: changes, when: 'always' },
    errors: []
  },
  'problem-list': { about: 'List the problems of the cluster, worst first.', response: problemList, errors: [] },
  'problem-mute': {
    about: 'Mute a listed problem for a time. One of security or backups needs an admin.',
    response: one('ProblemMuted', written),
    errors: [...waits, ...found]
  },
  'problem-unmute': {
    about: 'Let a muted problem count again.', response: one('ProblemUnmuted', written), errors: [...waits, ...found]
  },
  'problem-history': {
    about: 'List the problems that have ended within 30 days, the latest first.', response: endedProblemList, errors: []
  },
  'livez': { about: 'Liveness probe: the process runs and responds.', response: health, errors: [] },
  'readyz': { about: 'Readiness probe: the agent is a working member.', response: health, errors: [] },
  'healthz': { about: 'Health check with all results of a level; 503 when one fails.', response: health, errors: [] },
  'metrics': {
    about: 'Get the metrics of this node or of another one, in the OpenMetrics text format.',
    response: z.string(),
    media: METRICS_MEDIA,
    errors: [...found, 'HIVE_API_NOT_KNOWN']
  },
  'service-list': { about: 'List all instances of services, with their health.', response: serviceList, errors: [] },
  'usage-list': {
    about: 'Show the present CPU, memory and disk of up to 100 nodes, or the last hour of one node.',
    response: usageList,
    errors: found
  },
  'prometheus-nodes': {
    about: 'List the agents as targets for Prometheus.', response: z.array(targetGroup), errors: ['HIVE_API_NOT_KNOWN']
  },
  'prometheus-services': {
    about: 'List the instances of services as targets for Prometheus.',
    response: z.array(targetGroup),
    errors: ['HIVE_API_NOT_KNOWN']
  }
} as const satisfies Readonly<Record<string, RouteContract>>
