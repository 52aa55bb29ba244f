/** Status of an agent and its cluster, and the internal state for checkers. */
import * as z from 'zod'
import { counts } from './envelope.ts'
import { joining } from './joins.ts'
import { problemSummary } from './monitoring.ts'
import { count, epoch, index, milliseconds, nodeId, term, time } from './primitive.ts'

export const agentFacts = z.object({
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
  clockStep: z.object({
    at: time, byMs: z.int(),
    used: z.boolean().meta({ description: 'Whether jobs and log entries use the new time.' })
  }).nullable().optional().meta({
    description: 'Latest step of the system clock by ten seconds or more. Releases before 0.1.1 do not send it.'
  })
}).meta({ id: 'AgentFacts' })

export const quorum = z.object({
  voters: count,
  needed: count,
  reachable: count.meta({ description: 'Voters that are reachable for this agent, including itself.' }),
  tolerates: count.meta({ description: 'Number of voters that can still fail without losing the quorum.' })
}).meta({ id: 'Quorum' })

export const status = z.object({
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
  unmet: z.array(z.object({ role: z.string(), capability: z.string() })).default([]).meta({
    description: 'Required capabilities that no reachable member provides, at most 16.'
  }),
  addressErrors: z.array(z.object({ name: z.string(), addresses: z.array(z.string()), error: z.string() })).default([])
    .meta({ description: 'Connected members that this agent cannot reach at their advertised addresses, and this one if others cannot reach ' +
      'it; at most 16.' }),
  problems: problemSummary.optional().meta({ description: 'Releases before 0.1.2 do not send it.' }),
  joinsWaiting: count,
  events: count,
  unknownEntries: count,
  heldBack: z.array(z.object({ name: z.string(), since: z.string(), behind: z.array(z.string()) })).optional()
    .meta({ description: 'Features that wait until the nodes in `behind` run release `since`.' }),
  neededReleases: z.array(z.object({ version: z.string(), feature: z.string(), index })).optional()
    .meta({ description: 'Releases that every node needs, since entry `index` uses a feature of them.' }),
  sessions: count,
  repair: z
    .object({ index, term })
    .nullable()
    .meta({ description: 'Set while the agent fetches entries that its disk has lost. It cannot lead until then.' }),
  joining: joining.nullable(),
  refusedFrames: counts,
  agent: agentFacts
}).meta({ id: 'Status' })
export type Status = z.output<typeof status>

/** Internal state for checkers. The hashes are equal on all members at the same applied index. */
export const debugState = z.object({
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
}).meta({ id: 'DebugState' })
export type DebugState = z.output<typeof debugState>

/** The applied state in its stored format, which has a version of its own. */
export const exportedState = z.object({
  chain: z.string().regex(/^[0-9a-f]{64}$/),
  state: z.looseObject({ version: z.literal(1), appliedIndex: count, hash: z.string() })
}).meta({ id: 'ExportedState' })
