/** The permission that each route needs. */
import { PATHS, type RouteName } from './paths.ts'

/** Each one includes those before it. */
export type RoutePermission = 'none' | 'viewer' | 'operator' | 'admin'

/** Writes of daily work. All others need an admin, so a new route is not open by mistake. */
const OPERATED: ReadonlySet<RouteName> = new Set([
  'member-drain', 'resource-create', 'resource-change', 'resource-remove', 'resource-batch', 'role-ask', 'task-add',
  'task-retry', 'task-cancel', 'cron-add', 'cron-remove', 'cron-pause', 'cron-run', 'process-add', 'process-want',
  'process-remove', 'key-claim', 'key-release', 'broadcast-send', 'log-append', 'problem-mute', 'problem-unmute'
])

/** Their callers have no token yet. */
const SIGNING_IN: ReadonlySet<RouteName> = new Set(['login', 'sign-on-begin', 'sign-on-finish'])

export function permissionOf (route: RouteName): RoutePermission {
  const { access } = PATHS[route]
  if (access === 'probe' || SIGNING_IN.has(route)) return 'none'
  if (access === 'read' || route === 'logout') return 'viewer'
  return OPERATED.has(route) ? 'operator' : 'admin'
}

/** The asks, which say by themselves how they are scoped, and what a client must know to send them. */
const SCOPED: ReadonlySet<RouteName> =
  new Set(['role-ask', 'role-look', 'role-list', 'command-list', 'member-list', 'access-show', 'logout'])

/** Whether a token with the permission `deployer` may use a route. It reads and writes no resources. */
export const isOpenToDeployers = (route: RouteName): boolean => SCOPED.has(route) || permissionOf(route) === 'none'
