/** Join tokens, join requests and the progress of a join. */
import * as z from 'zod'
import { problem, written } from './envelope.ts'
import { count, index, nodeId, time } from './primitive.ts'

export const joinToken = z.object({
  id: z.string(),
  role: z.string(),
  voter: z.boolean(),
  uses: count,
  usesLeft: count,
  expiresAt: time,
  status: z.enum(['usable', 'used', 'expired', 'revoked']),
  createdIndex: index
}).meta({ id: 'JoinToken' })
export type JoinToken = z.output<typeof joinToken>

/** The only response that contains the text of a token. */
export const joinTokenCreated = written.extend({
  id: z.string(), token: z.string(), role: z.string(), voter: z.boolean(), uses: count, expiresAt: time
}).meta({ id: 'JoinTokenCreated' })
export type JoinTokenCreated = z.output<typeof joinTokenCreated>

export const joinRequest = z.object({
  id: z.string(),
  claim: z.object({ id: nodeId, name: z.string(), addresses: z.array(z.string()), version: z.string() }),
  voter: z.boolean(),
  token: z.string().nullable().meta({ description: 'ID of the token that was used.' }),
  replaces: z.object({
    id: nodeId, name: z.string(),
    data: z.array(z.string()).meta({ description: 'Guests and other data on its disks, as KIND/NAME; at most 100.' })
  }).optional().meta({ description: 'While it waits: the member that an approval removes for good.' }),
  via: nodeId.meta({ description: 'Member that received the request.' }),
  status: z.enum(['waiting', 'approved', 'denied']),
  code: z.string(),
  message: z.string().meta({ description: 'Why it was denied, or an empty string.' }),
  requestedIndex: index,
  requestedAt: time,
  decidedIndex: index,
  decidedBy: z.string()
}).meta({ id: 'JoinRequest' })
export type JoinRequest = z.output<typeof joinRequest>
export const decided = written.extend({ request: z.string() }).meta({ id: 'JoinDecided' })
export type JoinDecided = z.output<typeof decided>

export const tokenWritten = written.extend({ id: z.string() }).meta({ id: 'JoinTokenRevoked' })
export type JoinTokenRevoked = z.output<typeof tokenWritten>

export const joining = z.object({
  step: z.enum(['reach', 'cluster', 'approval', 'catch-up', 'requires', 'ready', 'refused']),
  peer: z.string(),
  clusterName: z.string(),
  request: z.string().meta({ description: 'ID of the join request, if there is one.' }),
  appliedIndex: index,
  targetIndex: index,
  lacks: z.array(z.object({ role: z.string(), capability: z.string() })).default([])
    .meta({
      description: 'Capabilities that roles on this node need to start and that no other reachable member provides.'
    }),
  refusal: problem.nullable()
}).meta({ id: 'Joining' })
export type Joining = z.output<typeof joining>
