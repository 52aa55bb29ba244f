/** The routes for the problems of the cluster: list present and past problems, and mute them. */
import * as z from 'zod'
import { list, one, written } from '../../schemas/envelope.ts'
import { count, reason, time } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

/** A year. */
const MUTE_MS_MAX = 365 * 24 * 3_600_000

const problemRef = z.strictObject({ role: z.string().max(63), type: z.string().max(48), object: z.string().max(160) })
const severity = z.enum(['critical', 'warning', 'info'])
const identity = z.object({ role: z.string(), type: z.string(), object: z.string() })

const step = z.object({
  text: z.string().meta({ description: 'Includes the command.' }),
  command: z
    .array(z.string())
    .readonly()
    .optional()
    .meta({ description: "The command's words, starting with the program. A word in capitals is a placeholder." }),
  needs: z.enum(['operator', 'admin', 'root']).optional().meta({
    description: 'Permission needed for the command, if the caller lacks it. root means root on the node itself.'
  })
})

export const clusterProblem = z
  .object({
    role: z.string().meta({ description: 'The role that reports it; empty if an agent has found it.' }),
    type: z
      .string()
      .meta({ description: 'Identifies the problem together with role and object, such as no-instance.' }),
    object: z.string().meta({ description: 'The affected object, such as route/shop.' }),
    severity,
    cause: z.string(),
    remedy: z.string(),
    steps: z
      .array(step)
      .readonly()
      .optional()
      .meta({ description: 'The remedy in structured form, if the problem type is declared.' }),
    impact: z
      .enum(['outage', 'aside'])
      .optional()
      .meta({ description: 'outage: its node or role does not work. aside: it never causes another failure.' }),
    hidesOthers: z
      .boolean()
      .optional()
      .meta({ description: 'The object may have other problems that are not listed.' }),
    since: time,
    nodes: z
      .array(z.string())
      .meta({ description: 'Nodes that report it, at most 16; none if it is derived from the log.' }),
    nodeCount: count,
    dependsOn: z.array(z.string()).optional().meta({ description: 'Objects whose problems would explain this one.' }),
    causedBy: identity.optional().meta({ description: 'The listed problem that causes this one.' }),
    isCauseInferred: z.boolean().optional().meta({
      description:
        "causedBy is derived from the object's dependencies, not from dependsOn. Mutes do not propagate through it."
    }),
    adminOnly: z
      .boolean()
      .optional()
      .meta({ description: 'The problem concerns security or backups, so only admins can mute it.' }),
    muted: z
      .object({ severity, until: time, reason: z.string(), by: z.enum(['order', 'cause', 'drain']) })
      .optional()
      .meta({
        description:
          'A muted problem sends no notices. Its severity is info, and this field holds the real severity. Critical ' +
          'problems caused by the absence of a drained node stay critical.'
      })
  })
  .meta({ id: 'ClusterProblem' })
export type ClusterProblem = z.output<typeof clusterProblem>

const complete = z
  .boolean()
  .meta({ description: 'False if no voter answered, so the problems of other nodes are missing.' })
const problemList = list('ProblemList', clusterProblem).extend({
  complete,
  apps: z.array(z.string()).optional().meta({ description: 'For a deployer: the list covers only these applications.' })
})

const problemGroup = z.object({ problem: clusterProblem, effects: z.array(clusterProblem) })
/** A problem, and those that follow from it. */
export type ProblemGroup = z.output<typeof problemGroup>

export const endedProblem = clusterProblem
  .pick({ role: true, type: true, object: true, severity: true, cause: true, since: true, nodes: true })
  .extend({ endedAt: time })
  .meta({ id: 'EndedProblem', description: 'Severity and cause are taken from when the problem was worst.' })
export type EndedProblem = z.output<typeof endedProblem>

const endedProblemList = list('EndedProblemList', endedProblem).extend({ complete })

export const problemSummary = z
  .object({
    critical: count,
    warning: count,
    info: count,
    complete,
    worst: z.array(clusterProblem).meta({ description: 'The worst five.' }),
    groups: z.array(problemGroup).optional().meta({
      description: 'The worst five causes, each with its worst two effects. Absent if no problem has a cause.'
    }),
    muted: z.array(identity).optional().meta({ description: 'The muted problems, if there are any.' })
  })
  .meta({ id: 'ProblemSummary' })
export type ProblemSummary = z.output<typeof problemSummary>

export const routes = {
  'problem-list': {
    about: 'List the problems of the cluster, worst first.',
    method: 'GET',
    path: '/v1/problems',
    permission: 'viewer',
    openToDeployers: true,
    response: problemList,
    errors: []
  },

  'problem-mute': {
    about: 'Mute a listed problem temporarily. Security and backup problems require an admin.',
    method: 'POST',
    path: '/v1/problems/mute',
    permission: 'operator',
    body: problemRef.extend({
      forMs: z.int().min(1_000).max(MUTE_MS_MAX, 'expected at most 365 days'),
      reason: reason.refine(text => text.trim() !== '', 'is empty')
    }),
    response: one('ProblemMuted', written),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'problem-unmute': {
    about: 'Unmute a problem.',
    method: 'POST',
    path: '/v1/problems/unmute',
    permission: 'operator',
    body: problemRef.extend({ reason: reason.optional() }),
    response: one('ProblemUnmuted', written),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'problem-history': {
    about: 'List the problems that have ended within 30 days, the latest first.',
    method: 'GET',
    path: '/v1/problems/history',
    permission: 'viewer',
    openToDeployers: true,
    query: z.strictObject({
      since: z.iso
        .datetime({ offset: true })
        .optional()
        .meta({ description: 'Only problems that ended after this time (RFC 3339).' })
    }),
    response: endedProblemList,
    errors: []
  }
} as const satisfies Routes
