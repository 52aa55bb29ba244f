/** The permission that each route needs, from a table that is generated from the definitions in `routes/`. */
import { DEPLOYER_ROUTES, PERMISSIONS } from './generated/permissions.ts'
import type { RouteName } from './paths.ts'

/** Each permission includes those before it. `none` is for probes, and for callers who are still signing in. */
export type RoutePermission = 'none' | 'viewer' | 'operator' | 'admin'

/** @throws {TypeError} for a name that is not a route */
export function permissionOf(route: RouteName): RoutePermission {
  if (!Object.hasOwn(PERMISSIONS, route)) throw new TypeError(`there is no route "${route}"`)
  return PERMISSIONS[route]
}

/** Whether a token with the permission `deployer` may use a route. Such a token reads and writes no resources. */
export const isOpenToDeployers = (route: RouteName): boolean =>
  DEPLOYER_ROUTES.has(route) || permissionOf(route) === 'none'
