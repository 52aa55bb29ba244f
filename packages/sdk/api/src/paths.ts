/**
 * The method and path of each route, which is all that a client needs at run time. The tables are generated from the
 * definitions in `routes/`, so that a short-lived command does not have to load zod and the schemas.
 */
export { PATHS, type RouteName, STREAM_ROUTES, TEXT_ROUTES } from './generated/paths.ts'

/** `probe` is open to everyone who can connect; `read` and `write` need authentication, except to sign in. */
export type Access = 'probe' | 'read' | 'write'

export interface RoutePath {
  readonly method: 'GET' | 'POST' | 'DELETE'
  /** Placeholders in braces, as in OpenAPI: `/v1/members/{name}`. */
  readonly path: `/${string}`
  readonly access: Access
}

export const METRICS_MEDIA = 'application/openmetrics-text; version=1.0.0; charset=utf-8'

/** The version in the envelope of every response. */
export const API_VERSION = 'hivemind/v1'
