/** The route for the status of an agent and its cluster. */
import * as z from 'zod'
import { counts, one } from '../../schemas/envelope.ts'
import { count, epoch, index, milliseconds, nodeId, term, time } from '../../schemas/primitive.ts'
import type { Routes } from '../../schemas/route.ts'
import { joining } from '../cluster/joining.ts'
import { problemSummary } from './problems.ts'

const agentFacts = z
  .object({
    version: z.string(),
    nodeVersion: z.string(),
    pid: z.int(),
    startedAt: time,
    dataDirectory: z.string(),
    listen: z.array(z.string()),
    advertise: z.array(z.string()).default([]).meta({ description: 'Addresses at which other nodes reach this one.' }),
    tickMs: milliseconds,
    rssBytes: count,
    logBytes: count,
    eventLoopDelayMs: milliseconds.meta({ description: '99th percentile since the agent started.' }),
    diskNotes: z
      .array(z.string())
      .meta({ description: 'Problems of the data directory, such as repaired damage or a full disk.' }),
    diskFull: z.string().optional().meta({ description: 'The note that reports a full disk.' }),
    flushMs: milliseconds.optional().meta({ description: 'Median time of the last flushes of the log. Since 0.1.9.' }),
    clockStep: z
      .object({
        at: time,
        byMs: z.int(),
        used: z.boolean().meta({ description: 'Whether jobs and log entries use the new time.' })
      })
      .nullable()
      .meta({ description: 'Latest step of the system clock by ten seconds or more.' })
  })
  .meta({ id: 'AgentFacts' })

const quorum = z
  .object({
    voters: count,
    needed: count,
    reachable: count.meta({ description: 'Voters that this agent can reach, including itself.' }),
    tolerates: count.meta({ description: 'Number of voters that can still fail without losing the quorum.' }),
    stalled: z.array(z.string()).optional().meta({
      description: 'Names of reachable voters that cannot write to the log; absent if there is none.'
    }),
    answering: z.array(z.string()).optional().meta({
      description:
        'Names of the voters that answer, if they are a majority and still elect no leader; otherwise absent.'
    }),
    brokenLinks: z.array(z.array(z.string())).optional().meta({
      description: 'Names of each pair of running voters that have no connection; absent if there is none.'
    })
  })
  .meta({ id: 'Quorum' })

export const status = z
  .object({
    id: nodeId,
    name: z.string(),
    phase: z.enum(['joining', 'member', 'fenced']),
    health: z.enum(['healthy', 'degraded', 'repairing', 'joining', 'fenced']),
    cluster: z.object({ id: z.string(), name: z.string() }).nullable(),
    epoch,
    lineage: count,
    degraded: z.boolean(),
    degradedReason: z.string(),
    leader: z.object({ id: nodeId, name: z.string() }).nullable(),
    term,
    firstIndex: index.meta({ description: 'First entry on the disk of this agent.' }),
    commitIndex: index,
    leaderCommitIndex: index.optional().meta({ description: 'Highest commit index known to this agent. Since 0.1.8.' }),
    appliedIndex: index,
    lastIndex: index,
    snapshotIndex: index,
    stateHash: z.string(),
    source: z.object({
      mode: z.enum(['raft', 'follow']),
      standing: z.enum(['follower', 'pre-candidate', 'candidate', 'leader', 'none']),
      from: nodeId.nullable()
    }),
    quorum,
    members: z.object({
      total: count,
      alive: count,
      suspect: count,
      unreachable: count,
      unknown: count,
      draining: count.optional().meta({ description: 'Number of draining members; absent if there are none.' }),
      names: z.array(z.string()).meta({ description: 'Names of unreachable members, at most 16.' })
    }),
    unmet: z
      .array(z.object({ role: z.string(), capability: z.string() }))
      .default([])
      .meta({
        description: 'Required capabilities that no reachable member provides, at most 16.'
      }),
    addressErrors: z
      .array(z.object({ name: z.string(), addresses: z.array(z.string()), error: z.string() }))
      .default([])
      .meta({
        description:
          'Connected members that this agent cannot reach at their advertised addresses, and this one if ' +
          'others cannot reach it; at most 16.'
      }),
    observedAddress: z
      .string()
      .optional()
      .meta({ description: 'The IP address of the router of this node; absent unless it is behind NAT.' }),
    problems: problemSummary.optional(),
    joinsWaiting: count,
    events: count,
    unknownEntries: count,
    shutOut: z
      .array(z.string())
      .optional()
      .meta({ description: 'Names of the members that are shut out, if any. They also count in joinsWaiting.' }),
    heldBack: z
      .array(z.object({ name: z.string(), since: z.string(), behind: z.array(z.string()) }))
      .optional()
      .meta({ description: 'Features that are held back until the nodes in `behind` run release `since`.' }),
    neededReleases: z
      .array(z.object({ version: z.string(), feature: z.string(), index }))
      .optional()
      .meta({ description: 'Releases that every node must run, because entry `index` uses one of their features.' }),
    sessions: count,
    repair: z
      .object({ index, term })
      .nullable()
      .meta({ description: 'Set while the agent fetches entries that its disk has lost. It cannot lead until then.' }),
    joining: joining.nullable(),
    refusedFrames: counts,
    agent: agentFacts
  })
  .meta({ id: 'Status' })
export type Status = z.output<typeof status>

export const routes = {
  status: {
    about: 'Show the status of this agent and its cluster.',
    method: 'GET',
    path: '/v1/status',
    permission: 'viewer',
    response: one('Status', status),
    errors: []
  }
} as const satisfies Routes
