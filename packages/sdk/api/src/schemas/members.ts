/** Members and the control plane. */
import * as z from 'zod'
import { written } from './envelope.ts'
import { hostFacts } from './facts.ts'
import { count, epoch, index, milliseconds, nodeId, time } from './primitive.ts'

export const condition = z.enum(['self', 'alive', 'suspect', 'unreachable', 'unknown'])

export const member = z.object({
  id: nodeId,
  name: z.string(),
  addresses: z.array(z.string()),
  version: z.string(),
  role: z.string(),
  tags: z.record(z.string(), z.string()).optional()
    .meta({ description: 'Tags for selectors; absent if there are none.' }),
  draining: z.boolean().optional()
    .meta({ description: 'Whether the member is draining; absent if not.' }),
  wanted: z.enum(['voter', 'member']).meta({ description: 'The desired membership.' }),
  raft: z.enum(['voter', 'learner', 'none']).meta({ description: 'The membership in the Raft configuration.' }),
  condition: condition.meta({
    description: 'Unreachable if the leader declared it so; otherwise the result of this agent\'s own probes.'
  }),
  stopped: z.boolean().meta({ description: 'Whether it is unreachable because it was shut down cleanly.' }),
  sinceMs: milliseconds.meta({ description: 'Duration of the current condition.' }),
  connected: z.boolean(),
  remoteAddress: z.string(),
  rttMs: milliseconds.nullable(),
  addressError: z.string().optional().meta({
    description: 'Why this agent cannot reach the advertised addresses, although the member is connected.'
  }),
  joinedIndex: index,
  joinedEpoch: epoch,
  joinedAt: time
}).meta({ id: 'Member' })
export type Member = z.output<typeof member>

const seen = z.object({
  resource: z.string().meta({ description: 'Kind and name.' }), id: z.string(), role: z.string(), at: time,
  ageMs: milliseconds, value: z.json()
})
export type Seen = z.output<typeof seen>

export const memberShown = member.extend({
  facts: hostFacts.nullable().meta({
    description: 'Facts about its host; null if unknown.'
  }),
  observed: z.array(seen).default([]).meta({ description: 'Observations of resources by its roles.' }),
  data: z.array(z.string()).optional().meta({ description: 'What it has the data of, such as vm/db.' })
}).meta({ id: 'MemberShown' })
export type MemberShown = z.output<typeof memberShown>

const accuser = z.object({
  id: nodeId,
  name: z.string(),
  missed: z.int().min(0).meta({ description: 'Missed probes since the last response.' }),
  denied: z.int().min(0).meta({ description: 'Indirect probes that failed as well.' }),
  silentMs: milliseconds.meta({ description: 'Time since the last response.' }),
  connected: z.boolean().meta({ description: 'Whether the observer had an open connection to the member.' })
})

export const memberWhy = z.object({
  id: nodeId,
  name: z.string(),
  condition,
  failure: z.object({
    index,
    at: time,
    observers: z.int().min(1).meta({ description: 'Observers that were reachable for the leader.' }),
    accusers: z.array(accuser),
    stopped: z.boolean().meta({ description: 'Whether most of them had received its shutdown notice.' }),
    returned: z.object({ index, at: time }).nullable()
  }).nullable().meta({ description: 'The latest time it was declared unreachable.' }),
  accusations: z.array(accuser.extend({
    unreachable: z.boolean().meta({
      description: 'Whether the suspicion timeout has passed; until then, the member is suspect.'
    }),
    ageMs: milliseconds
  })).meta({ description: 'Current reports that are not sufficient to declare it unreachable.' }),
  complete: z.boolean().meta({
    description: 'Whether these are all reports. Only the leader has them; other agents know their own.'
  })
}).meta({ id: 'MemberWhy' })
export type MemberWhy = z.output<typeof memberWhy>

export const controlPlanePeer = z.object({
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
  self: z.boolean()
}).meta({ id: 'ControlPlanePeer' })
export type ControlPlanePeer = z.output<typeof controlPlanePeer>

export const controlPlaneLoad = z.object({
  id: nodeId,
  name: z.string(),
  members: count.meta({ description: 'Reachable members assigned to this voter by rendezvous hashing.' }),
  followers: count.nullable().meta({
    description: 'Members that currently replicate from it; null for voters other than this agent.'
  })
}).meta({ id: 'ControlPlaneLoad' })
export type ControlPlaneLoad = z.output<typeof controlPlaneLoad>

/** The result of a change to a member. */
export const memberWritten = written
  .extend({ member: z.object({ id: nodeId, name: z.string() }) })
  .meta({ id: 'MemberWritten' })
export type MemberWritten = z.output<typeof memberWritten>

/** `before` is the old name. */
export const renamed = memberWritten.extend({ before: z.string() }).meta({ id: 'MemberRenamed' })

/** `member` is the old voter, `by` the new one. */
export const replaced = memberWritten
  .extend({ by: z.object({ id: nodeId, name: z.string() }) })
  .meta({ id: 'VoterReplaced' })
export type Replaced = z.output<typeof replaced>

export const transferred = z.object({
  leader: z.object({ id: nodeId, name: z.string() }),
  unchanged: z.boolean().optional().meta({ description: 'True if the node was the leader already.' })
}).meta({ id: 'Transferred' })
export type Transferred = z.output<typeof transferred>
