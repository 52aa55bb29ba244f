/** Types of the parameters and responses of each route. They load no validator at run time. */
import type { z } from 'zod'
import type { Contract } from './contract.ts'
import type { RouteName } from './paths.ts'
import type { Requests, RouteRequest } from './requests.ts'

/** A part of a request, optional if all of its fields are. */
type Part<Key extends string, Value> =
  Record<never, never> extends Value ? { readonly [key in Key]?: Value } : { readonly [key in Key]: Value }

/** Schema of a part of a request, or never. */
type Schema<Name extends RouteName, Key extends keyof RouteRequest> = Name extends keyof Requests
  ? Requests[Name] extends { readonly [key in Key]: infer Found extends z.ZodType }
    ? Found
    : never
  : never

type Given<Name extends RouteName, Key extends keyof RouteRequest> = [Schema<Name, Key>] extends [never]
  ? unknown
  : Part<Key, z.input<Schema<Name, Key>>>

/** Arguments of a route: `params` of the path, `query`, `body`. */
export type Args<Name extends RouteName> = Given<Name, 'params'> & Given<Name, 'query'> & Given<Name, 'body'>

/** A validated part of a request, or undefined if the route has none. */
export type Checked<Name extends RouteName, Key extends keyof RouteRequest> = [Schema<Name, Key>] extends [never]
  ? undefined
  : z.output<Schema<Name, Key>>

/** The response of a route, with its envelope. */
export type Reply<Name extends RouteName> = z.output<Contract[Name]['response']>

/** Options of every call. */
export interface CallOptions {
  /** Timeout in milliseconds, at least 1. */
  readonly deadlineMs?: number
  readonly signal?: AbortSignal
}

/** Arguments of `call`, optional if the route requires none. */
export type CallArguments<Name extends RouteName> =
  Record<never, never> extends Args<Name>
    ? [args?: Args<Name>, options?: CallOptions]
    : [args: Args<Name>, options?: CallOptions]
