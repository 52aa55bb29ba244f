/** `context.membership`: lets new nodes join the cluster, and removes those that are gone. */
import { HivemindError, invariant, NAMES, type Tags } from '@hivemind/base'
import * as z from 'zod'
import { errorFrom } from '../errors.ts'
import type { Manifest } from '../manifest/manifest.ts'
import { named } from '../manifest/named.ts'
import type { NeedsOfRoles } from '../manifest/node-needs.ts'
import type { MemberRow } from '../state/state.ts'
import type { SendRequest } from './requests.ts'
import { causeText, type WriteOptions } from './writes.ts'

export interface JoinTokenOptions extends WriteOptions {
  /** How long it is valid: by default 15 minutes, at most a day. */
  readonly ttlMs?: number
  /** Tags that the node gets. */
  readonly tags?: Tags
}

export interface RemoveNodeOptions extends WriteOptions {
  /**
   * Also remove its processes, and accept a reachable node if the `machine` resource of its name is `deleting` or
   * `failed`. Such a node is torn down first, and leaves without a `node:failed` event. If that takes more than a few
   * seconds, the call throws HIVE_MEMBER_LEAVING and must be repeated, for at most ten minutes.
   */
  readonly retire?: boolean
}

export interface NewJoinToken {
  /** For `revokeToken`. */
  readonly id?: string
  /** For `hivemind join --token`. The cluster stores only a hash of it, so it cannot be read again. */
  readonly token: string
  /** Addresses of the voters, to join through: `host:port`. */
  readonly peers: readonly string[]
  /** Milliseconds since 1970. */
  readonly expiresAt: number
}

/** The status of a role on a node that holds it. */
export interface RoleOnNode {
  readonly role: string
  /** As in `hivemind role show`: `ready`, `failing`, `waiting` and others; null when the node does not answer. */
  readonly state: string | null
  readonly problem: string
}

export interface Membership {
  /**
   * Create a token with which one node can join. A role that crashes before it has used one just creates another.
   *
   * The role must declare the event `token-created` in `proposes`, by its name.
   *
   * @throws {HivemindError} HIVE_ROLE_UNDECLARED; HIVE_TOKEN_LIMIT when the cluster has too many
   */
  readonly createToken: (options?: JoinTokenOptions) => Promise<NewJoinToken>
  /**
   * Revoke a token of `createToken`, with the same declaration. It may be used or gone already.
   *
   * @throws {HivemindError} HIVE_ROLE_UNDECLARED
   */
  readonly revokeToken: (id: string, options?: WriteOptions) => Promise<void>
  /**
   * Remove a node that does not exist any more. It may have been removed already. Its identity cannot return.
   *
   * The role must declare the event `member-removed` in `proposes`, by its name.
   *
   * @throws {HivemindError} HIVE_ROLE_UNDECLARED; HIVE_MEMBER_REACHABLE, but see `retire`;
   *   HIVE_MEMBER_IS_VOTER; HIVE_MEMBER_KEPT when the setting `members.failed` forbids it; HIVE_MEMBER_DATA while
   *   it `hasData`
   */
  readonly removeNode: (node: Pick<MemberRow, 'id'>, reason: string, options?: RemoveNodeOptions) => Promise<void>
  /** Ask a node for the status of its roles. A new node is ready when all of its roles are. */
  readonly rolesOf: (node: Pick<MemberRow, 'id'>) => Promise<readonly RoleOnNode[]>
  /**
   * The system packages and ports of the roles that a new node with these tags would get.
   *
   * The role must declare the event `token-created` in `proposes`, by its name.
   */
  readonly needsOf: (tags: Tags) => Promise<NeedsOfRoles>
}

export const MEMBERSHIP_REQUEST = 'membership'
export const NEEDS_REQUEST = 'node-needs'
export const needsRequest = z.record(z.string(), z.string())

const TTL_MS = 15 * 60_000
const TTL_MS_MAX = 24 * 3_600_000
const cause = z.string().max(128)

export const membershipRequest = z.discriminatedUnion('event', [
  z.strictObject({
    event: z.literal('token-created'),
    cause,
    ttlMs: z.int().min(1_000).max(TTL_MS_MAX),
    tags: z.record(z.string(), z.string())
  }),
  z.strictObject({
    event: z.literal('member-removed'),
    cause,
    member: named(NAMES.reference),
    reason: z.string().max(512),
    retire: z.literal(true).optional()
  }),
  z.strictObject({ event: z.literal('token-revoked'), cause, id: z.string().max(64) }),
  z.strictObject({ event: z.null(), member: named(NAMES.reference) })
])
export type MembershipRequest = z.output<typeof membershipRequest>
/** A token for `token-created`, the roles for a request without an event, and otherwise null. */
export type MembershipAnswer = NewJoinToken | readonly RoleOnNode[] | null

export function makeMembership(
  { name: role, proposes }: Pick<Manifest, 'name' | 'proposes'>,
  signal: AbortSignal,
  request: SendRequest
): Membership {
  const send = async (input: MembershipRequest): Promise<MembershipAnswer> => {
    signal.throwIfAborted()
    const event = input.event === 'token-revoked' ? 'token-created' : input.event
    if (event === null || proposes.events.includes(event)) return await request(MEMBERSHIP_REQUEST, input)
    const message = `role ${role} does not declare ${event} in "proposes.events"`
    throw new HivemindError(errorFrom('HIVE_ROLE_UNDECLARED', message))
  }
  return {
    async createToken({ ttlMs = TTL_MS, tags = {}, cause } = {}) {
      const answer = await send({ event: 'token-created', ttlMs, tags: { ...tags }, cause: causeText(cause) ?? '' })
      invariant(answer !== null && 'token' in answer, 'the agent answers with a token')
      return answer
    },
    async revokeToken(id, { cause } = {}) {
      await send({ event: 'token-revoked', id, cause: causeText(cause) ?? '' })
    },
    async removeNode({ id }, reason, { cause, retire = false } = {}) {
      const grounds = { reason: reason.slice(0, 512), cause: causeText(cause) ?? '' }
      await send({ event: 'member-removed', member: id, ...grounds, ...(retire && { retire }) })
    },
    async rolesOf({ id }) {
      const answer = await send({ event: null, member: id })
      invariant(answer !== null && !('token' in answer), 'the agent answers with a list of roles')
      return answer
    },
    needsOf: async tags => await request(NEEDS_REQUEST, { ...tags })
  }
}
