/**
 * The definition of a route. Each file below `routes/` exports the definitions for one noun as `routes`.
 *
 * Everything else is derived from the definitions: the types of `client.call` and of the agent's handlers, the
 * validation of requests, the OpenAPI document, and the tables that `npm run fix` writes for programs without zod.
 */
import type * as z from 'zod'
import type { ApiErrorCode } from '../errors.ts'
import type { RouteName, RoutePath } from '../paths.ts'
import type { RoutePermission } from '../permissions.ts'

export interface Route extends Pick<RoutePath, 'method' | 'path'>, RouteRequest, RouteContract {
  /** The lowest permission that may call the route. A handler may demand more because of what a call contains. */
  readonly permission: RoutePermission
  /**
   * Admits tokens with the permission `deployer`, which are limited to some applications. Set it only if the route
   * enforces that limit, as asks do, or tells a client no more than it needs to send an ask.
   */
  readonly openToDeployers?: true
  /** Admits callers without a token from the networks of `hivemind agent https on --monitors`. */
  readonly openToMonitors?: true
  /**
   * Marks a write that any node may make by itself, for example because it concerns only that node. This grants
   * nothing: `hivemind auth can` reads it to predict what a node that does not vote will answer.
   */
  readonly needsNoVoter?: true
}

/** The schemas against which the agent validates a request. A handler does not receive a part that has no schema. */
export interface RouteRequest {
  readonly params?: z.ZodType
  readonly query?: z.ZodType
  readonly body?: z.ZodType
}

/** What a route does, and how it responds. */
export interface RouteContract {
  readonly about: string
  readonly response: z.ZodType
  /** Media type of `response` when it is not JSON. */
  readonly media?: string
  /** Set if the route sends a stream: always, or when the client accepts its media type. */
  readonly stream?: {
    readonly media: 'text/event-stream' | 'application/x-ndjson' | 'application/octet-stream'
    readonly row: z.ZodType
    readonly when: 'always' | 'accepted'
  }
  /** Error codes besides the common ones. */
  readonly errors: readonly ApiErrorCode[]
}

/** Definitions by the name of their route. The compiler rejects a new name until `npm run fix` has run. */
export type Routes = { readonly [Name in RouteName]?: Route }

/** The errors of every route that waits for the leader. */
export const LEADER_ERRORS: readonly ApiErrorCode[] = ['HIVE_TIMEOUT', 'HIVE_BUSY']

/** The errors of a route that takes `accept`. */
export const LOSS_ERRORS: readonly ApiErrorCode[] = [...LEADER_ERRORS, 'HIVE_LOSS_REFUSED']
