/** The routes for join tokens and join requests, with which a cluster admits new nodes. */
import * as z from 'zod'
import { list, one, written } from '../../schemas/envelope.ts'
import {
  byId,
  count,
  epoch,
  index,
  label,
  nodeId,
  reason,
  reasonBody,
  reasonQuery,
  tags,
  time
} from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

/** The tags are encoded in the token, which must also hold the IDs of the voters within its 4,096 characters. */
const TAGS_CHARACTERS_MAX = 1_024

const joinToken = z
  .object({
    id: z.string(),
    role: z.string(),
    voter: z.boolean(),
    uses: count,
    usesLeft: count,
    expiresAt: time,
    status: z.enum(['usable', 'used', 'expired', 'revoked']),
    createdIndex: index
  })
  .meta({ id: 'JoinToken' })
export type JoinToken = z.output<typeof joinToken>

/** The only response that contains the text of a token. */
const joinTokenCreated = written
  .extend({
    id: z.string(),
    token: z.string(),
    role: z.string(),
    voter: z.boolean(),
    uses: count,
    expiresAt: time
  })
  .meta({ id: 'JoinTokenCreated' })
export type JoinTokenCreated = z.output<typeof joinTokenCreated>

const joinRequest = z
  .object({
    id: z.string(),
    claim: z.object({ id: nodeId, name: z.string(), addresses: z.array(z.string()), version: z.string() }),
    voter: z.boolean(),
    token: z.string().nullable().meta({ description: 'ID of the token that was used.' }),
    replaces: z
      .object({
        id: nodeId,
        name: z.string(),
        data: z
          .array(z.string())
          .meta({ description: 'Guests and other data on its disks, as KIND/NAME; at most 100.' })
      })
      .optional()
      .meta({ description: 'While the request is waiting: the member that approving it removes permanently.' }),
    shutOutEpoch: epoch
      .optional()
      .meta({ description: 'For a member that is shut out, running or not: the epoch that it missed.' }),
    via: nodeId.meta({ description: 'Member that received the request.' }),
    status: z.enum(['waiting', 'approved', 'denied']),
    code: z.string(),
    message: z.string().meta({ description: 'Why it was denied, or an empty string.' }),
    requestedIndex: index,
    requestedAt: time,
    decidedIndex: index,
    decidedBy: z.string()
  })
  .meta({ id: 'JoinRequest' })
export type JoinRequest = z.output<typeof joinRequest>

const decided = written.extend({ request: z.string() }).meta({ id: 'JoinDecided' })
export type JoinDecided = z.output<typeof decided>

const tokenWritten = written.extend({ id: z.string() }).meta({ id: 'JoinTokenRevoked' })
export type JoinTokenRevoked = z.output<typeof tokenWritten>

export const routes = {
  'join-token-list': {
    about: 'List join tokens, without their secrets.',
    method: 'GET',
    path: '/v1/join-tokens',
    permission: 'viewer',
    response: list('JoinTokenList', joinToken),
    errors: []
  },

  'join-token-create': {
    about: 'Create a join token. Only this response contains its text.',
    method: 'POST',
    path: '/v1/join-tokens',
    permission: 'admin',
    body: z.strictObject({
      role: z.union([label, z.literal('')]).default(''),
      uses: z.int().min(1).max(10_000).default(1),
      ttlMs: z
        .int()
        .min(1_000)
        .max(90 * 24 * 3_600_000)
        .default(3_600_000),
      voter: z.boolean().default(false),
      tags: tags
        .refine(given => JSON.stringify(given).length <= TAGS_CHARACTERS_MAX, 'they are too long for a token')
        .optional()
        .meta({ description: 'Tags of the nodes that join with it.' }),
      replaces: label.optional().meta({
        description:
          'The unreachable node to replace. Its replacement also gets its roles that manage ' + 'machines or users.'
      }),
      reason: reason.optional()
    }),
    response: one('JoinTokenCreated', joinTokenCreated),
    errors: LEADER_ERRORS
  },

  'join-token-revoke': {
    about: 'Revoke a join token.',
    method: 'DELETE',
    path: '/v1/join-tokens/{id}',
    permission: 'admin',
    params: byId,
    query: reasonQuery,
    response: one('JoinTokenRevoked', tokenWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'join-request-list': {
    about: 'List join requests.',
    method: 'GET',
    path: '/v1/join-requests',
    permission: 'viewer',
    query: z.strictObject({ status: z.enum(['waiting', 'approved', 'denied']).optional() }),
    response: list('JoinRequestList', joinRequest),
    errors: []
  },

  'join-request-show': {
    about: 'Show a join request.',
    method: 'GET',
    path: '/v1/join-requests/{id}',
    permission: 'viewer',
    params: byId,
    response: one('JoinRequest', joinRequest),
    errors: ['HIVE_NOT_FOUND']
  },

  'join-request-approve': {
    about: 'Approve a join request.',
    method: 'POST',
    path: '/v1/join-requests/{id}/approve',
    permission: 'admin',
    params: byId,
    body: reasonBody,
    response: one('JoinApproved', decided),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'join-request-deny': {
    about: 'Deny a join request. The joining node gets the reason.',
    method: 'POST',
    path: '/v1/join-requests/{id}/deny',
    permission: 'admin',
    params: byId,
    body: z.strictObject({ reason: reason.min(1) }),
    response: one('JoinDenied', decided),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  }
} as const satisfies Routes
