/** The routes for the control plane: list, add, remove and replace voters, and transfer the leadership. */
import * as z from 'zod'
import { list, one } from '../../schemas/envelope.ts'
import { byName, count, index, nodeId, reason, reasonBody, reasonQuery } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'
import { condition, memberWritten } from './members.ts'

const controlPlanePeer = z
  .object({
    id: nodeId,
    name: z.string(),
    raft: z.enum(['voter', 'learner', 'none']),
    wanted: z.enum(['voter', 'member']),
    standing: z.enum(['leader', 'follower', 'pre-candidate', 'candidate', 'learner', 'unknown']),
    condition,
    match: index.nullable().meta({
      description: 'Last index known to match the log of the leader; null unless this agent is the leader.'
    }),
    lag: z.int().min(0).nullable().meta({ description: 'Number of missing entries; null if `match` is null.' }),
    self: z.boolean(),
    connected: z.boolean().meta({ description: 'Whether this agent has a connection to it.' }),
    stalled: z.literal(true).optional().meta({ description: 'The node is running, but does not store entries.' }),
    cutOff: z
      .array(z.object({ id: nodeId, name: z.string() }))
      .optional()
      .meta({
        description: 'Running members that it cannot reach, as far as this agent knows; absent if there are none.'
      })
  })
  .meta({ id: 'ControlPlanePeer' })
export type ControlPlanePeer = z.output<typeof controlPlanePeer>

const controlPlaneLoad = z
  .object({
    id: nodeId,
    name: z.string(),
    members: count.meta({ description: 'Reachable members assigned to this voter by rendezvous hashing.' }),
    followers: count.nullable().meta({
      description: 'Members that currently replicate from it; null for voters other than this agent.'
    })
  })
  .meta({ id: 'ControlPlaneLoad' })
export type ControlPlaneLoad = z.output<typeof controlPlaneLoad>

const added = memberWritten
  .extend({
    warnings: z.array(z.string()).optional().meta({
      description: 'Present if the new voter is behind NAT, or has no connection to another voter.'
    })
  })
  .meta({ id: 'VoterAdded' })

/** `member` is the old voter, `by` the new one. */
const replaced = added.extend({ by: z.object({ id: nodeId, name: z.string() }) }).meta({ id: 'VoterReplaced' })

const transferred = z
  .object({
    leader: z.object({ id: nodeId, name: z.string() }),
    unchanged: z.boolean().optional().meta({ description: 'True if the node was the leader already.' })
  })
  .meta({ id: 'Transferred' })
export type Transferred = z.output<typeof transferred>

export const routes = {
  'control-plane-list': {
    about: 'List voters, and members that are being promoted or demoted.',
    method: 'GET',
    path: '/v1/control-plane',
    permission: 'viewer',
    query: z.object({
      lag: z.enum(['true', 'false']).optional().describe('Ask the leader for `match` and `lag`, which only it knows.')
    }),
    response: list('ControlPlanePeerList', controlPlanePeer),
    errors: []
  },

  'control-plane-load': {
    about: 'Show how members are distributed over the voters.',
    method: 'GET',
    path: '/v1/control-plane/load',
    permission: 'viewer',
    response: list('ControlPlaneLoadList', controlPlaneLoad),
    errors: []
  },

  'control-plane-add': {
    about: 'Add a member to the control plane. It becomes a voter when it has caught up.',
    method: 'POST',
    path: '/v1/control-plane/{name}',
    permission: 'admin',
    params: byName,
    body: reasonBody,
    response: one('VoterWanted', added),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'control-plane-remove': {
    about: 'Remove a voter from the control plane. It remains a member.',
    method: 'DELETE',
    path: '/v1/control-plane/{name}',
    permission: 'admin',
    params: byName,
    query: reasonQuery,
    response: one('VoterUnwanted', memberWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'control-plane-replace': {
    about: 'Replace a voter with another member, in a single configuration change.',
    method: 'POST',
    path: '/v1/control-plane/{name}/replace',
    permission: 'admin',
    params: byName,
    body: z.strictObject({ by: z.string().min(1).max(128), reason: reason.optional() }),
    response: one('VoterReplaced', replaced),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'control-plane-transfer': {
    about: 'Transfer leadership to a voter; by default to the one with the most complete log.',
    method: 'POST',
    path: '/v1/control-plane/transfer',
    permission: 'admin',
    body: z.strictObject({ to: z.string().min(1).max(128).optional() }),
    response: one('LeadershipTransferred', transferred),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  }
} as const satisfies Routes
