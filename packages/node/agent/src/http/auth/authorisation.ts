/**
 * Authorisation: decides whether a caller may make a call. The definition of each route names the permission that it
 * needs. Some log entries need a higher permission than their route, and an unknown path needs that of a viewer.
 */
import type { RouteName } from '@hivemind/api'
import { errorOf, isOpenToDeployers, permissionOf } from '@hivemind/api/internal'
import { HivemindError, invariant } from '@hivemind/base'
import type { Operation } from '@hivemind/catalogue'
import { adminsPartOf, checkVoterOnly, type Draft, includesPermission, type Permission } from '@hivemind/control'
import type { Asker } from '@hivemind/role/protocol'
import { checkReserves } from '../../admission/reserves.ts'
import { MONITOR_ROUTES } from '../../generated/routes.ts'
import type { Applied, LocalNode } from '../../status/local-node.ts'
import { type Caller, localTokenHolder } from './authentication.ts'
import { closedOperation, closedPartOf } from './operator-writes.ts'
import { checkProducerRoute } from './producers.ts'

export const CUT_OFF = 'without a quorum, tokens are limited to viewer access'
const DEPLOYER_HINT =
  'A deployer can use plan, apply, why, problems and most app commands. Its scope: hivemind auth whoami.'

/**
 * @param route - undefined for a path that no route has
 * @throws {HivemindError} HIVE_API_UNAUTHENTICATED, HIVE_API_FORBIDDEN
 */
export function checkAccess(caller: Caller, route: RouteName | undefined): void {
  if (caller.monitors === true && route !== undefined && MONITOR_ROUTES.has(route)) return
  const needed = route === undefined ? 'viewer' : permissionOf(route)
  if (needed === 'none') return
  if (caller.permission === 'producer') return checkProducerRoute(caller, route)
  if (caller.scope !== undefined && (route === undefined || !isOpenToDeployers(route))) {
    const message = `${caller.actor} has the deployer permission, but ${route ?? 'this path'} needs ${needed}`
    throw new HivemindError(errorOf('HIVE_API_FORBIDDEN', message, { hint: DEPLOYER_HINT }))
  }
  if (caller.permission === 'deployer') return
  // Only the role knows the exact permission of an ask. A viewer is refused before that, so the error says "or more".
  const what = route === 'role-ask' ? 'any role command that makes changes' : (route ?? 'this path')
  requirePermission(caller, needed, what, route === 'role-ask' ? `${needed} or more` : needed)
}

/**
 * Check the content of an entry. Operators may write resources and tasks, except those that are reserved for admins.
 * In the kinds of shipped roles, they may write only what the catalogue lists. Every entry of a caller passes here.
 *
 * @throws {HivemindError} HIVE_API_FORBIDDEN; as `checkReserves`
 */
export function checkDraft(caller: Caller, control: Applied, draft: Draft): void {
  if (caller.permission === 'admin') return
  const part = adminsPartOf(control, draft) ?? closedPartOf(control, draft)
  if (part !== null) requirePermission(caller, 'admin', part)
  checkReserves(control, draft)
}

/** Check what no entry shows, such as who has chosen an ID. @throws {HivemindError} HIVE_API_FORBIDDEN */
export function checkOperation(caller: Caller, control: Applied, kind: string, operation: Operation): void {
  const part = closedOperation(control, kind, operation)
  if (part !== null) requirePermission(caller, 'admin', part)
}

/**
 * The caller as a role sees it in an ask. Root on a node that does not vote is not an admin of the whole cluster, so it
 * gets the permission of its token, or that of a viewer if it has no token.
 */
export function askerOf({ caller, node }: { readonly caller: Caller; readonly node: LocalNode }): Asker {
  invariant(caller.permission !== 'producer', 'a producer reaches no route that asks a role')
  if (caller.isLocal !== true) return { permission: caller.permission ?? 'viewer', scope: caller.scope }
  const isVoter = checkVoterOnly(node.control(), node.view().self, '') === null
  const { permission } = isVoter ? caller : localTokenHolder(node, caller.token)
  // A deployer counts as a viewer here. Its writes are then refused and delegated to a voter, which applies the scope.
  return {
    permission: permission === 'operator' || permission === 'admin' ? permission : 'viewer',
    isLocal: true,
    isVoter
  }
}

/** @throws {HivemindError} HIVE_API_UNAUTHENTICATED, HIVE_API_FORBIDDEN */
export function requirePermission(
  { permission, actor, rejected, shown, readsOnly, isCutOff }: Caller,
  needed: Permission,
  what: string,
  neededText: string = needed
): void {
  if (permission !== null && includesPermission(permission, needed)) return
  if (readsOnly === true) {
    const hint = 'For a console that can change the cluster: hivemind ui --write.'
    throw new HivemindError(
      errorOf('HIVE_API_FORBIDDEN', `this is read-only, and ${what} needs ${neededText}`, { hint })
    )
  }
  if (permission !== null) {
    const who = isCutOff === true ? CUT_OFF : `${actor} has the permission ${permission}`
    const message = `${who}, and ${what} needs ${neededText}`
    throw new HivemindError(errorOf('HIVE_API_FORBIDDEN', message))
  }
  throw new HivemindError(
    errorOf(
      'HIVE_API_UNAUTHENTICATED',
      (rejected ?? shown) === undefined
        ? 'the call has no valid token; expected the header authorization: Bearer TOKEN'
        : 'the token is unknown, revoked or expired, or is not valid from this address'
    )
  )
}
