/** The routes for members: list, show, rename, tag and remove them, and leave the cluster. */
import * as z from 'zod'
import { list, one, written } from '../../schemas/envelope.ts'
import { hostFacts } from '../../schemas/facts.ts'
import {
  accept,
  acceptQuery,
  byName,
  epoch,
  index,
  milliseconds,
  nodeId,
  reason,
  reasonBody,
  reasonQuery,
  tags,
  time
} from '../../schemas/primitive.ts'
import { LEADER_ERRORS, LOSS_ERRORS, type Routes } from '../../schemas/route.ts'

const FORCE =
  'Proceed even if the member has data, such as guests, or if a role cannot be asked. Do not wait for its teardown.'
export const condition = z.enum(['self', 'alive', 'suspect', 'unreachable', 'unknown'])

const member = z
  .object({
    id: nodeId,
    name: z.string(),
    addresses: z.array(z.string()),
    version: z.string(),
    role: z
      .string()
      .meta({ description: 'The label that it was given when it joined. The label does not start a role.' }),
    roles: z.array(z.string()).meta({ description: 'The roles that it holds.' }),
    tags: z
      .record(z.string(), z.string())
      .optional()
      .meta({ description: 'Tags for selectors; absent if there are none.' }),
    draining: z.boolean().optional().meta({ description: 'Whether the member is draining; absent if not.' }),
    preparing: z
      .array(z.string())
      .optional()
      .meta({ description: 'The roles that must get ready before it serves; absent for none.' }),
    leaving: z.boolean().optional().meta({ description: 'Whether its teardown has begun; absent if not.' }),
    wanted: z.enum(['voter', 'member']).meta({ description: 'The desired membership.' }),
    raft: z.enum(['voter', 'learner', 'none']).meta({ description: 'The membership in the Raft configuration.' }),
    condition: condition.meta({
      description: "Unreachable if the leader declared it so; otherwise the result of this agent's own probes."
    }),
    stopped: z.boolean().meta({ description: 'Whether it is unreachable because it was shut down cleanly.' }),
    shutOut: z.boolean().optional().meta({ description: 'True if it is shut out, and is waiting for approval.' }),
    sinceMs: milliseconds.meta({ description: 'Duration of the current condition.' }),
    connected: z.boolean(),
    remoteAddress: z.string(),
    rttMs: milliseconds.nullable(),
    addressError: z.string().optional().meta({
      description: 'Why this agent cannot reach the advertised addresses, although the member is connected.'
    }),
    behindNat: z.boolean().optional().meta({ description: 'True if it is behind NAT, and cannot be dialled.' }),
    observedAddress: z.string().optional().meta({ description: 'Behind NAT: the IP address of its router.' }),
    joinedIndex: index,
    joinedEpoch: epoch,
    joinedAt: time
  })
  .meta({ id: 'Member' })
export type Member = z.output<typeof member>

const seen = z.object({
  resource: z.string().meta({ description: 'Kind and name.' }),
  id: z.string(),
  role: z.string(),
  at: time,
  ageMs: milliseconds,
  value: z.json()
})
export type Seen = z.output<typeof seen>

const memberShown = member
  .extend({
    facts: hostFacts.nullable().meta({
      description: 'Facts about its host; null if unknown.'
    }),
    observed: z.array(seen).default([]).meta({ description: 'What its roles report about resources.' }),
    data: z.array(z.string()).optional().meta({ description: 'The resources whose data it stores, such as vm/db.' }),
    canTearDown: z
      .boolean()
      .optional()
      .meta({ description: 'False while it is unreachable, or an upgrade from 0.1.8 is unfinished.' })
  })
  .meta({ id: 'MemberShown' })
export type MemberShown = z.output<typeof memberShown>

const accuser = z.object({
  id: nodeId,
  name: z.string(),
  missed: z.int().min(0).meta({ description: 'Missed probes since the last response.' }),
  denied: z.int().min(0).meta({ description: 'Indirect probes that failed as well.' }),
  silentMs: milliseconds.meta({ description: 'Time since the last response.' }),
  connected: z.boolean().meta({ description: 'Whether the observer had an open connection to the member.' })
})

const memberWhy = z
  .object({
    id: nodeId,
    name: z.string(),
    condition,
    failure: z
      .object({
        index,
        at: time,
        observers: z.int().min(1).meta({ description: 'Observers that the leader could reach.' }),
        accusers: z.array(accuser),
        stopped: z.boolean().meta({ description: 'Whether most observers had received its shutdown notice.' }),
        returned: z.object({ index, at: time }).nullable()
      })
      .nullable()
      .meta({ description: 'The latest time it was declared unreachable.' }),
    accusations: z
      .array(
        accuser.extend({
          unreachable: z.boolean().meta({
            description: 'Whether the suspicion timeout has passed; until then, the member is suspect.'
          }),
          ageMs: milliseconds
        })
      )
      .meta({ description: 'Current reports that are not sufficient to declare it unreachable.' }),
    complete: z.boolean().meta({
      description: 'Whether these are all reports. Only the leader has them; other agents know their own.'
    })
  })
  .meta({ id: 'MemberWhy' })
export type MemberWhy = z.output<typeof memberWhy>

/** The result of a change to a member. */
export const memberWritten = written
  .extend({ member: z.object({ id: nodeId, name: z.string() }) })
  .meta({ id: 'MemberWritten' })
export type MemberWritten = z.output<typeof memberWritten>

/** `before` is the old name. */
const renamed = memberWritten.extend({ before: z.string() }).meta({ id: 'MemberRenamed' })

export const routes = {
  'member-list': {
    about: 'List members, optionally by tags.',
    method: 'GET',
    path: '/v1/members',
    permission: 'viewer',
    openToDeployers: true,
    query: z.strictObject({ selector: z.string().max(1_024).optional() }),
    response: list('MemberList', member),
    errors: []
  },

  'member-show': {
    about: 'Show a member, with facts about its host.',
    method: 'GET',
    path: '/v1/members/{name}',
    permission: 'viewer',
    params: byName,
    response: one('Member', memberShown),
    errors: ['HIVE_NOT_FOUND']
  },

  'member-why': {
    about: 'Show which observers reported a member unreachable, when and with what evidence.',
    method: 'GET',
    path: '/v1/members/{name}/why',
    permission: 'viewer',
    params: byName,
    response: one('MemberWhy', memberWhy),
    errors: ['HIVE_NOT_FOUND']
  },

  'member-rename': {
    about: 'Rename a member.',
    method: 'POST',
    path: '/v1/members/{name}/rename',
    permission: 'admin',
    params: byName,
    body: z.strictObject({ name: z.string().min(1).max(63), reason: reason.optional() }),
    response: one('MemberRenamed', renamed),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'member-tag': {
    about: 'Add and remove tags of a member.',
    method: 'POST',
    path: '/v1/members/{name}/tags',
    permission: 'admin',
    params: byName,
    body: z.strictObject({
      put: tags.default({}),
      drop: z.array(z.string().max(63)).max(64).default([]),
      accept: accept.optional(),
      reason: reason.optional()
    }),
    response: one('MemberTagged', memberWritten),
    errors: [...LOSS_ERRORS, 'HIVE_NOT_FOUND']
  },

  'member-remove': {
    about: 'Remove a member permanently.',
    method: 'DELETE',
    path: '/v1/members/{name}',
    permission: 'admin',
    params: byName,
    query: reasonQuery.extend({
      force: z.enum(['true', 'false']).optional().describe(FORCE),
      accept: acceptQuery.optional()
    }),
    response: one('MemberRemoved', memberWritten),
    errors: [...LOSS_ERRORS, 'HIVE_NOT_FOUND']
  },

  leave: {
    about: 'Leave the cluster with this agent.',
    method: 'POST',
    path: '/v1/leave',
    permission: 'admin',
    needsNoVoter: true,
    body: reasonBody.extend({ force: z.boolean().optional().describe(FORCE), accept: accept.optional() }),
    response: one('MemberLeft', memberWritten),
    errors: LOSS_ERRORS
  }
} as const satisfies Routes
