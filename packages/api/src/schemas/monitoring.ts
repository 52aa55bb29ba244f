/** Problems and changes of the cluster, and targets for Prometheus. */
import * as z from 'zod'
import { list, meta } from './envelope.ts'
import { count, time } from './primitive.ts'

const severity = z.enum(['critical', 'warning', 'info'])
const identity = z.object({ role: z.string(), type: z.string(), object: z.string() })

export const clusterProblem = z
  .object({
    role: z.string().meta({ description: 'The role that reports it; empty if an agent has found it.' }),
    type: z.string().meta({ description: 'With role and object it identifies the problem, such as no-instance.' }),
    object: z.string().meta({ description: 'What it is about, such as route/shop.' }),
    severity,
    cause: z.string(),
    remedy: z.string(),
    since: time,
    nodes: z
      .array(z.string())
      .meta({ description: 'Nodes that report it, at most 16; none if it follows from the log.' }),
    nodeCount: count,
    dependsOn: z.array(z.string()).optional().meta({ description: 'Objects whose problems would explain this one.' }),
    causedBy: identity.optional().meta({ description: 'The listed problem from which this one follows.' }),
    adminOnly: z.boolean().optional().meta({ description: 'It is about security or backups: only admins mute it.' }),
    muted: z.object({ severity, until: time, reason: z.string(), by: z.enum(['order', 'cause', 'drain']) }).optional()
      .meta({
        description: 'A muted problem sends no notices. Its severity is info, and this has the real one; but what ' +
          'follows from the absence of a drained node stays critical if it is.'
      })
  })
  .meta({ id: 'ClusterProblem' })
export type ClusterProblem = z.output<typeof clusterProblem>

const complete = z.boolean().meta({ description: 'False if no voter answered, so that other nodes\' are missing.' })

export const problemList = list('ProblemList', clusterProblem).extend({ complete })

const problemGroup = z.object({ problem: clusterProblem, effects: z.array(clusterProblem) })
/** A problem, and those that follow from it. */
export type ProblemGroup = z.output<typeof problemGroup>

export const problemSummary = z.object({
  critical: count, warning: count, info: count, complete,
  worst: z.array(clusterProblem).meta({ description: 'The worst five.' }),
  groups: z.array(problemGroup).optional()
    .meta({ description: 'The worst five causes, each with its worst two effects. Absent if no problem has a cause.' }),
  muted: z.array(identity).optional().meta({ description: 'The muted problems, if there are any.' })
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
