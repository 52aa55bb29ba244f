/**
 * Authorisation: each route needs a permission, some entries need more, and other paths need as much as a read.
 */
import { errorOf, permissionOf, type RouteName } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Draft, givesRights, includesPermission, type Permission } from '@hivemind/control'
import type { FastifyInstance } from 'fastify'
import type { Caller } from './authentication.ts'
import type { Applied } from './local-node.ts'

declare module 'fastify' {
  interface FastifyContextConfig { route?: RouteName }
}

/** What monitoring reads. */
const MONITORED: ReadonlySet<RouteName | undefined> = new Set(['metrics', 'healthz'])

export function authorise (app: FastifyInstance): void {
  app.addHook('onRequest', async ({ caller, routeOptions }) => { checkAccess(caller, routeOptions.config.route) })
}

/**
 * @param route - undefined for a path that no route has
 * @throws {HivemindError} HIVE_API_UNAUTHENTICATED, HIVE_API_FORBIDDEN
 */
export function checkAccess (caller: Caller, route: RouteName | undefined): void {
  if (caller.monitors === true && MONITORED.has(route)) return
  const needed = route === undefined ? 'viewer' : permissionOf(route)
  if (needed !== 'none') requirePermission(caller, needed, route ?? 'this path')
}

/** Operators write resources, but not those that give rights. @throws {HivemindError} HIVE_API_FORBIDDEN */
export function checkDraft (caller: Caller, control: Pick<Applied, 'resources' | 'kinds'>, draft: Draft): void {
  if (caller.permission !== 'admin' && givesRights(control, draft)) requirePermission(caller, 'admin', 'this change')
}

function requirePermission ({ permission, actor }: Caller, needed: Permission, what: string): void {
  if (permission !== null && includesPermission(permission, needed)) return
  throw new HivemindError(permission === null
    ? errorOf(
        'HIVE_API_UNAUTHENTICATED',
        'the call bears no valid token; expected the header authorization: Bearer TOKEN'
      )
    : errorOf('HIVE_API_FORBIDDEN', `${actor} has the permission ${permission}, and ${what} needs ${needed}`))
}
