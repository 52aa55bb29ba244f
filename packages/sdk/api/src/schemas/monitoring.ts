/** Problems and changes of the cluster, and targets for Prometheus. */
import * as z from 'zod'
import { usageSample } from '../requests/health.ts'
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

export const endedProblem = clusterProblem
  .pick({ role: true, type: true, object: true, severity: true, cause: true, since: true, nodes: true })
  .extend({ endedAt: time }).meta({ id: 'EndedProblem', description: 'Severity and cause are those at its worst.' })
export type EndedProblem = z.output<typeof endedProblem>

export const endedProblemList = list('EndedProblemList', endedProblem).extend({ complete })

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

const nodeUsage = z.object({
  node: z.string(),
  samples: z.array(usageSample).meta({ description: 'The oldest first. They begin anew when the agent starts.' }),
  problem: z.string().optional().meta({ description: 'Why the node did not answer.' })
}).meta({ id: 'NodeUsage' })
export type NodeUsage = z.output<typeof nodeUsage>
export type UsageSample = z.output<typeof usageSample>
export const usageList = list('NodeUsageList', nodeUsage)

const serviceInstance = z.object({
  service: z.string(), node: z.string(), address: z.string(), port: count, protocol: z.enum(['tcp', 'udp']),
  tags: z.array(z.string()),
  instance: z.string().optional().meta({ description: 'Tells apart several on one node. Those of guests have it.' }),
  standby: z.boolean().meta({ description: 'Whether it gets traffic only while no other instance can.' }),
  health: z.enum(['unknown', 'passing', 'failing']),
  reason: z.string().meta({ description: 'Why it does not pass, if that is known.' })
}).meta({ id: 'ServiceInstance' })
export type ServiceInstance = z.output<typeof serviceInstance>
export const serviceList = list('ServiceInstanceList', serviceInstance).extend({
  complete: z.boolean().meta({ description: 'False outside the control plane, where instances may be missing.' })
})

/** The format of Prometheus's `http_sd_configs`. */
export const targetGroup =
  z.object({ targets: z.array(z.string()), labels: z.record(z.string(), z.string()) }).meta({ id: 'TargetGroup' })
export type TargetGroup = z.output<typeof targetGroup>
