/** The routes for metrics, the resource usage of nodes, and service discovery. */
import * as z from 'zod'
import { METRICS_MEDIA } from '../../paths.ts'
import { list } from '../../schemas/envelope.ts'
import { count } from '../../schemas/primitive.ts'
import type { Routes } from '../../schemas/route.ts'

/** Not strict: scrapers add parameters of their own. */
const metricsQuery = z.object({
  node: z.string().max(128).optional().meta({ description: 'Name of another node to query.' })
})

const capacity = z.object({ usedBytes: z.number().min(0), totalBytes: z.number().min(0) })

/** One measurement of a node's load. An agent also uses this schema to validate the samples of other agents. */
export const usageSample = z.object({
  at: z.iso.datetime().meta({ description: 'Start of the ten-second interval.' }),
  cpuPercent: z.number().min(0).max(100).nullable().meta({ description: '100 means that all CPUs are busy.' }),
  memory: capacity.meta({ description: 'Caches that the kernel can drop do not count as used.' }),
  disk: capacity.nullable().meta({ description: 'The file system of the data directory.' })
})
export type UsageSample = z.output<typeof usageSample>

const serviceTargetsQuery = z.strictObject({
  service: z.string().max(63).optional().meta({ description: 'Only the instances of this service.' })
})

const nodeUsage = z
  .object({
    node: z.string(),
    samples: z.array(usageSample).meta({ description: 'Oldest first. The samples are reset when the agent starts.' }),
    problem: z.string().optional().meta({ description: 'Why the node did not answer.' })
  })
  .meta({ id: 'NodeUsage' })
export type NodeUsage = z.output<typeof nodeUsage>

const usageList = list('NodeUsageList', nodeUsage)

const serviceInstance = z
  .object({
    service: z.string(),
    node: z.string(),
    address: z.string(),
    port: count,
    protocol: z.enum(['tcp', 'udp']),
    tags: z.array(z.string()),
    instance: z.string().optional().meta({ description: 'The ID of its guest, or of its registration.' }),
    registered: z.boolean().optional().meta({ description: 'True if it comes from service register.' }),
    standby: z.boolean().meta({ description: 'Whether it gets traffic only when no other instance is available.' }),
    health: z.enum(['unknown', 'passing', 'failing']),
    reason: z.string().meta({ description: 'Why its health check fails, if known.' })
  })
  .meta({ id: 'ServiceInstance' })
export type ServiceInstance = z.output<typeof serviceInstance>

const serviceList = list('ServiceInstanceList', serviceInstance).extend({
  complete: z
    .boolean()
    .meta({ description: 'False if instances may be missing, because the leader is not responding.' })
})

/** The format of Prometheus's `http_sd_configs`. */
const targetGroup = z
  .object({ targets: z.array(z.string()), labels: z.record(z.string(), z.string()) })
  .meta({ id: 'TargetGroup' })
export type TargetGroup = z.output<typeof targetGroup>

export const routes = {
  metrics: {
    about: 'Get the metrics of this node or of another one, in the OpenMetrics text format.',
    method: 'GET',
    path: '/metrics',
    permission: 'viewer',
    openToMonitors: true,
    query: metricsQuery,
    response: z.string(),
    media: METRICS_MEDIA,
    errors: ['HIVE_NOT_FOUND', 'HIVE_API_NOT_KNOWN']
  },

  'service-list': {
    about: 'List all instances of services, with their health.',
    method: 'GET',
    path: '/v1/services',
    permission: 'viewer',
    query: serviceTargetsQuery,
    response: serviceList,
    errors: []
  },

  'usage-list': {
    about: 'Show the current CPU, memory and disk usage of up to 100 nodes, or the last hour of one node.',
    method: 'GET',
    path: '/v1/usage',
    permission: 'viewer',
    query: z.strictObject({
      node: z
        .string()
        .max(128)
        .optional()
        .meta({ description: 'Return only this node, with samples from the last hour.' })
    }),
    response: usageList,
    errors: ['HIVE_NOT_FOUND']
  },

  'prometheus-nodes': {
    about: 'List the agents as targets for Prometheus.',
    method: 'GET',
    path: '/v1/prometheus/nodes',
    permission: 'viewer',
    openToMonitors: true,
    response: z.array(targetGroup),
    errors: ['HIVE_API_NOT_KNOWN']
  },

  'prometheus-services': {
    about: 'List the instances of services as targets for Prometheus.',
    method: 'GET',
    path: '/v1/prometheus/services',
    permission: 'viewer',
    openToMonitors: true,
    query: serviceTargetsQuery,
    response: z.array(targetGroup),
    errors: ['HIVE_API_NOT_KNOWN']
  }
} as const satisfies Routes
