/** Problems and changes of the cluster, and targets for Prometheus. */
import * as z from 'zod'
import { list, meta } from './envelope.ts'
import { count, time } from './primitive.ts'

export const clusterProblem = z
  .object({
    role: z.string().meta({ description: 'The role that reports it; empty if an agent has found it.' }),
    type: z.string().meta({ description: 'With role and object it identifies the problem, such as no-instance.' }),
    object: z.string().meta({ description: 'What it is about, such as route/shop.' }),
    severity: z.enum(['critical', 'warning', 'info']),
    cause: z.string(),
    remedy: z.string(),
    since: time,
    nodes: z
      .array(z.string())
      .meta({ description: 'Nodes that report it, at most 16; none if it follows from the log.' }),
    nodeCount: count,
    acknowledged: z.object({ severity: z.enum(['critical', 'warning']), until: time, reason: z.string() }).optional()
      .meta({ description: 'While an admin has acknowledged it, its severity is info, and this has the real one.' })
  })
  .meta({ id: 'ClusterProblem' })
export type ClusterProblem = z.output<typeof clusterProblem>

const complete = z.boolean().meta({ description: 'False if no voter answered, so that other nodes\' are missing.' })

export const problemList = list('ProblemList', clusterProblem).extend({ complete })

export const problemSummary = z.object({
  critical: count, warning: count, info: count, complete,
  worst: z.array(clusterProblem).meta({ description: 'The worst five.' }),
  acknowledged: z.array(z.object({ role: z.string(), type: z.string(), object: z.string() })).optional()
    .meta({ description: 'Those that an admin has acknowledged, if there are any. They are counted as info.' })
}).meta({ id: 'ProblemSummary' })
export type ProblemSummary = z.output<typeof problemSummary>

export const changes = z.object({
  topics: z.array(z.string()).meta({
    description: 'What has changed since the previous event: log, status, members, join-requests, roles, problems, ' +
      'resources/KIND, and of the facts that this node stores facts/hosts and facts/TOPIC.'
  }),
  meta
}).meta({ id: 'Changes' })
export type Changes = z.output<typeof changes>

/** The format of Prometheus's `http_sd_configs`. */
export const targetGroup =
  z.object({ targets: z.array(z.string()), labels: z.record(z.string(), z.string()) }).meta({ id: 'TargetGroup' })
export type TargetGroup = z.output<typeof targetGroup>
