/** The routes for debugging an agent: its internal state, its log level, its Raft trace and its bug report. */
import * as z from 'zod'
import { one } from '../../schemas/envelope.ts'
import { count, epoch, index, label, milliseconds, nodeId, reason, term, time } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'
import { status } from './status.ts'

/** A week. */
const FOR_MS_MAX = 7 * 24 * 3_600_000

const node = label.optional().meta({ description: 'Name or ID of a member. The default is this node.' })
const debugQuery = z.strictObject({ node })

const debugChange = z.strictObject({
  logLevel: z
    .enum(['trace', 'debug', 'info', 'warn', 'error', 'reset'])
    .optional()
    .meta({ description: '`reset` restores the level set in agent.json.' }),
  trace: z.boolean().optional().meta({ description: 'Whether to write the Raft trace.' }),
  forMs: z
    .int()
    .min(0)
    .max(FOR_MS_MAX)
    .default(0)
    .meta({ description: 'When the change expires; with 0 it lasts until the agent stops.' }),
  reason: reason.optional()
})
export type DebugChange = z.output<typeof debugChange>

const until = time.nullable().meta({ description: 'When the change expires; null if it does not.' })

const debugSettings = z
  .object({
    node: z.string(),
    log: z.object({
      level: z.string(),
      configured: z.string().meta({ description: 'The level of agent.json.' }),
      until
    }),
    trace: z.object({
      on: z.boolean(),
      file: z.string().meta({ description: 'Its path on that node.' }),
      until,
      inRaft: z
        .boolean()
        .meta({ description: 'Whether the node takes part in Raft; otherwise it has nothing to trace.' }),
      problem: z.string().meta({ description: 'Why the last trace ended early, or empty.' })
    })
  })
  .meta({ id: 'DebugSettings' })
export type DebugSettings = z.output<typeof debugSettings>

/** Internal state for checkers. The hashes are equal on all members at the same applied index. */
const debugState = z
  .object({
    id: nodeId,
    name: z.string(),
    cluster: z.string().nullable(),
    epoch,
    lineage: count,
    term,
    firstIndex: index,
    commitIndex: index,
    appliedIndex: index,
    appliedTerm: term,
    lastIndex: index,
    snapshotIndex: index,
    stateHash: z.string(),
    chain: z
      .object({ index, hash: z.string() })
      .nullable()
      .meta({ description: 'Chain hash of the last applied entry.' }),
    standing: z.string(),
    voters: z.array(nodeId),
    learners: z.array(nodeId),
    outgoing: z.array(nodeId).meta({
      description: 'Voters of the old configuration during a joint change. They vote as well.'
    }),
    leaders: z
      .array(z.object({ term, leader: nodeId }))
      .meta({ description: 'Leaders seen by this agent, newest last.' }),
    tombstones: z.array(
      z.object({ id: nodeId, name: z.string(), how: z.enum(['left', 'removed']), index, epoch, reason: z.string() })
    ),
    events: count,
    unknownEntries: count,
    sessions: count
  })
  .meta({ id: 'DebugState' })
export type DebugState = z.output<typeof debugState>

const debugReport = z
  .object({
    status,
    state: debugState,
    peers: z.array(z.object({ id: nodeId, connected: z.boolean(), rttMs: milliseconds.nullable() })),
    metrics: z.string().meta({ description: "The agent's metrics, excluding those of roles and problems." }),
    log: z.array(z.record(z.string(), z.json())).nullable().meta({
      description:
        "The last lines of the agent's log, with known messages and fields only; null if it cannot read its log."
    })
  })
  .meta({ id: 'DebugReport' })
export type DebugReport = z.output<typeof debugReport>

export const routes = {
  'debug-state': {
    about: 'Show the internal state for checkers and bug reports.',
    method: 'GET',
    path: '/v1/debug/state',
    permission: 'viewer',
    response: one('DebugState', debugState),
    errors: []
  },

  'debug-show': {
    about: 'Show the log level and the trace of an agent.',
    method: 'GET',
    path: '/v1/debug/settings',
    permission: 'viewer',
    query: debugQuery,
    response: one('DebugSettings', debugSettings),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'debug-set': {
    about:
      'Change the log level of an agent, or switch its trace on or off. The change ends at the latest when the agent ' +
      'stops.',
    method: 'POST',
    path: '/v1/debug/settings',
    permission: 'admin',
    needsNoVoter: true,
    body: debugChange.extend({ node }),
    response: one('DebugSettings', debugSettings),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'debug-report': {
    about: 'Get the state, the metrics and the filtered log of an agent, for a bug report.',
    method: 'GET',
    path: '/v1/debug/report',
    permission: 'viewer',
    query: debugQuery,
    response: one('DebugReport', debugReport),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  }
} as const satisfies Routes
